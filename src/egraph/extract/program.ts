/**
 * Extraction as an integer program. One column a node says that it is chosen, one a class that it is used; a class
 * that is used chooses a node, and a node uses its children. Cycles are left to `supportRows`, of which few are
 * ever needed.
 */
import { groupByEach } from '../../base/order.ts';
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { unchosen } from './selection.ts';

/** A row says that the sum of its terms is at least `lower` and at most `upper`. */
export type Row = {
  readonly columns: readonly number[];
  readonly factors: readonly number[];
  readonly lower: number;
  readonly upper: number;
};

export type Program = {
  readonly columnCount: number;
  /** The first columns, those of the nodes, are 0 or 1; the others follow from them. */
  readonly integerCount: number;
  readonly costs: Float64Array;
  readonly lower: Float64Array;
  readonly upper: Float64Array;
  /** By class, the column that says whether it is used; -1 for those that always are. */
  readonly usedBy: Int32Array;
  readonly rows: readonly Row[];
};

export function programOf(graph: ChoiceGraph): Program {
  const { classCount, classOf, nodeStart, roots } = graph;
  const usedBy = Int32Array.from({ length: classCount }, (_, id) => classOf.length + id);
  for (const root of roots) usedBy[root] = unchosen;
  const rows: Row[] = [];
  for (let id = 0; id < classCount; id++) {
    const nodes = range(at(nodeStart, id), at(nodeStart, id + 1));
    rows.push(atLeastUsed(nodes, at(usedBy, id), 'exactly'));
    for (const [child, users] of usersByChild(graph, nodes)) {
      const used = at(usedBy, child);
      if (used === unchosen) continue;
      rows.push({
        columns: [...users, used],
        factors: [...users.map(() => -1), 1],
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
  return { columnCount, integerCount, costs, lower, upper, usedBy, rows };
}

/** A class chooses one node, so what its nodes use together is used at most once. */
function usersByChild(
  { childStart, children }: ChoiceGraph,
  nodes: readonly number[],
): ReadonlyMap<number, readonly number[]> {
  return groupByEach(
    nodes,
    (node) => new Set(children.subarray(at(childStart, node), at(childStart, node + 1))),
  );
}

/** The nodes chosen among `nodes` are as many as say that a class is used, or more. */
function atLeastUsed(nodes: readonly number[], used: number, amount: 'exactly' | 'at least'): Row {
  const isAlways = used === unchosen;
  const lower = isAlways ? 1 : 0;
  return {
    columns: isAlways ? nodes : [...nodes, used],
    factors: isAlways ? nodes.map(() => 1) : [...nodes.map(() => 1), -1],
    lower,
    upper: amount === 'exactly' ? lower : Number.POSITIVE_INFINITY,
  };
}

/** The same, for an answer whose busiest part has least to do: by part, the load that each node puts on it. */
export function balanced(program: Program, loads: readonly Float64Array[]): Program {
  const busiest = program.columnCount;
  const costs = new Float64Array(busiest + 1);
  costs[busiest] = 1;
  const extended = (values: Float64Array, last: number): Float64Array =>
    Float64Array.from([...values, last]);
  const rows = loads.map((load): Row => {
    const columns = [...load.keys()].filter((node) => load[node] !== 0);
    return {
      columns: [...columns, busiest],
      factors: [...columns.map((node) => -(load[node] ?? 0)), 1],
      lower: 0,
      upper: Number.POSITIVE_INFINITY,
    };
  });
  return {
    ...program,
    columnCount: busiest + 1,
    costs,
    lower: extended(program.lower, 0),
    upper: extended(program.upper, Number.POSITIVE_INFINITY),
    rows: [...program.rows, ...rows],
  };
}

const termsMax = 100_000;

/**
 * What a choice with a cycle violates and no finite one does: if any of some classes is used, one of them has a
 * node that needs none of them (the loop formulas of Lin and Zhao, 2004).
 */
export function supportRows(
  graph: ChoiceGraph,
  { usedBy }: Program,
  loop: readonly number[],
): readonly Row[] {
  const { nodeStart, childStart, children } = graph;
  const inLoop = new Set(loop);
  const support = loop.flatMap((id) =>
    range(at(nodeStart, id), at(nodeStart, id + 1)).filter(
      (node) =>
        !children
          .subarray(at(childStart, node), at(childStart, node + 1))
          .some((child) => inLoop.has(child)),
    ),
  );
  // One row forbids the choice already; more of them save rounds, as long as there is room.
  const rowCount = Math.max(1, Math.floor(termsMax / (support.length + 1)));
  return loop.slice(0, rowCount).map((id) => atLeastUsed(support, at(usedBy, id), 'at least'));
}

function range(first: number, end: number): readonly number[] {
  return Array.from({ length: end - first }, (_, offset) => first + offset);
}
