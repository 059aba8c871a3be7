/**
 * Selections (one node per reachable class) and their checker. The checker computes validity and
 * cost from scratch, so a bug in a search cannot misreport its result.
 */
import { at, valueAt } from '../../typed-arrays.ts';
import type { ChoiceGraph } from './choice-graph.ts';

/** The selected node of each class, or -1 for none. */
export type Selection = Int32Array;

export const unchosen = -1;

export type SelectionFault = {
  readonly kind: 'nothing chosen' | 'node of another class' | 'cycle' | 'forbidden node';
  readonly classId: number;
};

export type SelectionCheck =
  | {
      readonly kind: 'valid';
      /** The total cost of the reachable classes, each counted once. */
      readonly cost: number;
      /** The reachable classes, children before parents. */
      readonly order: readonly number[];
    }
  | { readonly kind: 'invalid'; readonly fault: SelectionFault };

/** Checks a selection by depth-first search from the roots, and returns its cost or first fault. */
export function checkSelection(graph: ChoiceGraph, selection: Selection): SelectionCheck {
  const { childStart, children, costs } = graph;
  const unvisited = -1;
  const done = -2;
  /** For each class on the stack, the next edge to follow. */
  const progress = new Int32Array(graph.classCount).fill(unvisited);
  const order: number[] = [];
  const stack: number[] = [];
  let cost = 0;
  for (const root of graph.roots) {
    if (at(progress, root) === unvisited) stack.push(root);
    for (let id = stack.at(-1); id !== undefined; id = stack.at(-1)) {
      const node = selection[id] ?? unchosen;
      if (at(progress, id) === unvisited) {
        const kind = faultOf(graph, id, node);
        if (kind !== undefined) return { kind: 'invalid', fault: { kind, classId: id } };
        progress[id] = at(childStart, node);
      }
      const edge = at(progress, id);
      if (edge === at(childStart, node + 1)) {
        cost += valueAt(costs, node);
        progress[id] = done;
        order.push(id);
        stack.pop();
        continue;
      }
      progress[id] = edge + 1;
      const child = at(children, edge);
      if (at(progress, child) === unvisited) stack.push(child);
      else if (at(progress, child) !== done) {
        return { kind: 'invalid', fault: { kind: 'cycle', classId: child } };
      }
    }
  }
  return { kind: 'valid', cost, order };
}

function faultOf(
  { nodeStart, costs }: ChoiceGraph,
  id: number,
  node: number,
): SelectionFault['kind'] | undefined {
  if (node === unchosen) return 'nothing chosen';
  if (node < at(nodeStart, id) || node >= at(nodeStart, id + 1)) return 'node of another class';
  return valueAt(costs, node) === Number.POSITIVE_INFINITY ? 'forbidden node' : undefined;
}

/** Restricts a selection to the classes in `order`. */
export function restrictSelection(selection: Selection, order: readonly number[]): Selection {
  const result = new Int32Array(selection.length).fill(unchosen);
  for (const id of order) result[id] = at(selection, id);
  return result;
}
