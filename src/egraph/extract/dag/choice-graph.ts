/**
 * The input of DAG extraction: an AND/OR graph, called a choice graph here. A class (OR) has
 * alternative nodes. A node (AND) has a cost and needs all its child classes.
 *
 * A solution selects one node for each class reachable from the roots, without a cycle. Its cost
 * counts each selected node once. The e-graphs of any engine can be converted to this form.
 */

import { stronglyConnected } from '../../../base/graph.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { at, IntVector, valueAt } from '../../typed-arrays.ts';

export type ChoiceGraph = {
  readonly classCount: number;
  /** The distinct root classes, in increasing order. */
  readonly roots: Int32Array;
  /** Class `c` has the nodes from `nodeStart[c]` up to, but excluding, `nodeStart[c + 1]`. */
  readonly nodeStart: Int32Array;
  /** The class of each node. */
  readonly classOf: Int32Array;
  /** The non-negative cost of each node. Infinity forbids the node. */
  readonly costs: Float64Array;
  /** Node `n` has the `children` from `childStart[n]` up to, but excluding, `childStart[n + 1]`. */
  readonly childStart: Int32Array;
  /** The child class of each edge. A child that is used twice occurs twice. */
  readonly children: Int32Array;
};

export type ChoiceNode = { readonly cost: number; readonly children: readonly number[] };

/** A reason why the input is not a valid choice graph. */
export type ChoiceProblem = {
  readonly kind: 'no such root' | 'no such child' | 'cost';
  readonly message: string;
};

/** The maximum number of problems reported. */
const problemsMax = 20;

/**
 * Builds a choice graph from the nodes of each class. Returns problems for unknown roots or
 * children and for negative or NaN costs. Empty classes and cycles are valid, though they may leave
 * a root without a solution.
 */
export function choiceGraph(
  classes: readonly (readonly ChoiceNode[])[],
  roots: readonly number[],
): Result<ChoiceGraph, readonly ChoiceProblem[]> {
  const problems: ChoiceProblem[] = [];
  for (const problem of problemsOf(classes, roots)) {
    problems.push(problem);
    if (problems.length === problemsMax) break;
  }
  return problems.length > 0 ? err(problems) : ok(pack(classes, roots));
}

function* problemsOf(
  classes: readonly (readonly ChoiceNode[])[],
  roots: readonly number[],
): Iterable<ChoiceProblem> {
  const exists = (id: number): boolean => Number.isInteger(id) && id >= 0 && id < classes.length;
  for (const root of roots) {
    if (exists(root)) continue;
    yield {
      kind: 'no such root',
      message: `root ${root} is not one of the ${classes.length} classes`,
    };
  }
  for (const [id, nodes] of classes.entries()) {
    for (const [position, { cost, children }] of nodes.entries()) {
      const name = `node ${position} of class ${id}`;
      const missing = children.find((child) => !exists(child));
      if (missing !== undefined) {
        const message = `${name} has child ${missing}, which is not one of the ${classes.length} classes`;
        yield { kind: 'no such child', message };
      }
      if (!(cost >= 0)) {
        yield { kind: 'cost', message: `${name} costs ${cost}; costs must be 0 or more` };
      }
    }
  }
}

function pack(classes: readonly (readonly ChoiceNode[])[], roots: readonly number[]): ChoiceGraph {
  const nodeStart = new Int32Array(classes.length + 1);
  const classOf = new IntVector();
  const costs: number[] = [];
  const childStart = new IntVector();
  const children = new IntVector();
  for (const [id, nodes] of classes.entries()) {
    for (const node of nodes) {
      classOf.push(id);
      costs.push(node.cost);
      childStart.push(children.length);
      for (const child of node.children) children.push(child);
    }
    nodeStart[id + 1] = classOf.length;
  }
  childStart.push(children.length);
  return {
    classCount: classes.length,
    roots: Int32Array.from(new Set(roots)).sort(),
    nodeStart,
    classOf: classOf.data.slice(0, classOf.length),
    costs: Float64Array.from(costs),
    childStart: childStart.data.slice(0, childStart.length),
    children: children.data.slice(0, children.length),
  };
}

/**
 * The parent nodes of each class, one entry per edge. Those of class `c` are in `nodes`, from
 * `start[c]` up to `start[c + 1]`.
 */
export type Parents = { readonly start: Int32Array; readonly nodes: Int32Array };

/** Inverts the edges by a counting sort. */
export function parentsOf({ classCount, childStart, children }: ChoiceGraph): Parents {
  const start = new Int32Array(classCount + 1);
  for (const child of children) start[child + 1] = at(start, child + 1) + 1;
  for (let id = 0; id < classCount; id++) start[id + 1] = at(start, id + 1) + at(start, id);
  const next = start.slice();
  const nodes = new Int32Array(children.length);
  for (let node = 0; node + 1 < childStart.length; node++) {
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      const child = at(children, edge);
      const offset = at(next, child);
      nodes[offset] = node;
      next[child] = offset + 1;
    }
  }
  return { start, nodes };
}

/** The child classes of a node, as a view that allocates. Hot loops index the edges instead. */
export function childrenOf({ childStart, children }: ChoiceGraph, node: number): Int32Array {
  return children.subarray(at(childStart, node), at(childStart, node + 1));
}

/** The nodes of class `id` that have a finite cost. */
export function allowedNodes({ nodeStart, costs }: ChoiceGraph, id: number): number[] {
  const nodes: number[] = [];
  for (let node = at(nodeStart, id); node < at(nodeStart, id + 1); node++) {
    if (valueAt(costs, node) < Number.POSITIVE_INFINITY) nodes.push(node);
  }
  return nodes;
}

/** For each class, the index of its strongly connected component. */
export function componentIndices(graph: ChoiceGraph): Int32Array {
  const { nodeStart, childStart, children } = graph;
  const components = stronglyConnected(
    Array.from({ length: graph.classCount }, (_, id) => id),
    (id) =>
      children.subarray(at(childStart, at(nodeStart, id)), at(childStart, at(nodeStart, id + 1))),
  );
  const componentOf = new Int32Array(graph.classCount);
  for (const [number, { nodes }] of components.entries())
    for (const id of nodes) componentOf[id] = number;
  return componentOf;
}
