/**
 * Formulates DAG extraction as an integer linear program (ILP). There is one column per node
 * (selected) and one per class (used). A used class selects exactly one node, and a selected node
 * uses its children. Acyclicity constraints are added lazily by `loopConstraints`, since few are
 * needed.
 */
import { groupByEach } from '../../../base/collections.ts';
import { at } from '../../typed-arrays.ts';
import { type ChoiceGraph, childrenOf } from './choice-graph.ts';
import { unchosen } from './selection.ts';

/** The constraint `lower <= sum(factors[i] * x[columns[i]]) <= upper`. */
export type Row = {
  readonly columns: readonly number[];
  readonly factors: readonly number[];
  readonly lower: number;
  readonly upper: number;
};

export type Ilp = {
  readonly columnCount: number;
  /** The number of node columns, which come first and are binary. The others are continuous. */
  readonly integerCount: number;
  readonly costs: Float64Array;
  readonly lower: Float64Array;
  readonly upper: Float64Array;
  /** The column of each class, or -1 for a root, which is always used. */
  readonly classColumns: Int32Array;
  readonly rows: readonly Row[];
};

export function buildIlp(graph: ChoiceGraph): Ilp {
  const { classCount, classOf, nodeStart, roots } = graph;
  const classColumns = Int32Array.from({ length: classCount }, (_, id) => classOf.length + id);
  for (const root of roots) classColumns[root] = unchosen;
  const rows: Row[] = [];
  for (let id = 0; id < classCount; id++) {
    const nodes = range(at(nodeStart, id), at(nodeStart, id + 1));
    rows.push(selectionRow(nodes, at(classColumns, id), 'exactly'));
    // At most one node of a class is selected, so the nodes with one child can share a row.
    const parentsByChild = groupByEach(nodes, (node) => new Set(childrenOf(graph, node)));
    for (const [child, parents] of parentsByChild) {
      const used = at(classColumns, child);
      if (used === unchosen) continue;
      rows.push({
        columns: [...parents, used],
        factors: [...parents.map(() => -1), 1],
        lower: 0,
        upper: Number.POSITIVE_INFINITY,
      });
    }
  }
  const integerCount = classOf.length;
  const columnCount = integerCount + classCount;
  const costs = new Float64Array(columnCount);
  const lower = new Float64Array(columnCount);
  const upper = new Float64Array(columnCount).fill(1);
  for (const [node, cost] of graph.costs.entries()) {
    if (cost === Number.POSITIVE_INFINITY) upper[node] = 0;
    else costs[node] = cost;
  }
  for (const root of roots) lower[integerCount + root] = 1;
  return { columnCount, integerCount, costs, lower, upper, classColumns, rows };
}

/** The row that requires exactly or at least one of `nodes` if the column `used` is 1. */
function selectionRow(nodes: readonly number[], used: number, amount: 'exactly' | 'at least'): Row {
  const isRoot = used === unchosen;
  const lower = isRoot ? 1 : 0;
  return {
    columns: isRoot ? nodes : [...nodes, used],
    factors: isRoot ? nodes.map(() => 1) : [...nodes.map(() => 1), -1],
    lower,
    upper: amount === 'exactly' ? lower : Number.POSITIVE_INFINITY,
  };
}

/** Replaces the objective by the largest total load, given `loads[resource][node]`. */
export function withMinMaxObjective(ilp: Ilp, loads: readonly Float64Array[]): Ilp {
  const maxLoad = ilp.columnCount;
  const costs = new Float64Array(maxLoad + 1);
  costs[maxLoad] = 1;
  const extended = (values: Float64Array, last: number): Float64Array =>
    Float64Array.from([...values, last]);
  const rows = loads.map((load): Row => {
    const columns = [...load.keys()].filter((node) => load[node] !== 0);
    return {
      columns: [...columns, maxLoad],
      factors: [...columns.map((node) => -(load[node] ?? 0)), 1],
      lower: 0,
      upper: Number.POSITIVE_INFINITY,
    };
  });
  return {
    ...ilp,
    columnCount: maxLoad + 1,
    costs,
    lower: extended(ilp.lower, 0),
    upper: extended(ilp.upper, Number.POSITIVE_INFINITY),
    rows: [...ilp.rows, ...rows],
  };
}

const termsMax = 100_000;

/**
 * Rows that a cyclic selection violates and every acyclic one satisfies. If any class of the loop
 * is used, some class of the loop must select a node with no child in the loop. These are the loop
 * formulas of Lin and Zhao ("ASSAT", Artificial Intelligence, 2004).
 */
export function loopConstraints(
  graph: ChoiceGraph,
  { classColumns }: Ilp,
  loop: readonly number[],
): readonly Row[] {
  const { nodeStart } = graph;
  const inLoop = new Set(loop);
  const nodes = loop.flatMap((id) => range(at(nodeStart, id), at(nodeStart, id + 1)));
  const support = nodes.filter(
    (node) => !childrenOf(graph, node).some((child) => inLoop.has(child)),
  );
  // One row already excludes this selection. More rows save rounds, up to a size limit.
  const rowCount = Math.max(1, Math.floor(termsMax / (support.length + 1)));
  return loop
    .slice(0, rowCount)
    .map((id) => selectionRow(support, at(classColumns, id), 'at least'));
}

function range(first: number, end: number): readonly number[] {
  return Array.from({ length: end - first }, (_, offset) => first + offset);
}
