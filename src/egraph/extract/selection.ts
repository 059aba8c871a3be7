/**
 * Answers: a node for each class that the roots reach. What is said about an answer is computed here anew, by
 * code that no search shares, so that a search can't be wrong about its own result.
 */
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';
import { valueAt } from './numbers.ts';

/** By class, the chosen node, or -1 where none is needed. */
export type Selection = Int32Array;

export const unchosen = -1;

export type SelectionFault = {
  readonly kind: 'nothing chosen' | 'node of another class' | 'cycle' | 'forbidden node';
  readonly classId: number;
};

export type Judged =
  | {
      readonly kind: 'valid';
      /** The sum over the classes that are reached, each once. */
      readonly cost: number;
      /** The classes reached, children before those that need them. */
      readonly order: readonly number[];
    }
  | { readonly kind: 'invalid'; readonly fault: SelectionFault };

/** Walks from the roots, depth first; a class that is met while it is open closes a cycle. */
export function judgeSelection(graph: ChoiceGraph, selection: Selection): Judged {
  const { childStart, children, costs } = graph;
  const fresh = -1;
  const done = -2;
  /** The next edge to follow of an open class. */
  const progress = new Int32Array(graph.classCount).fill(fresh);
  const order: number[] = [];
  const stack: number[] = [];
  let cost = 0;
  for (const root of graph.roots) {
    if (at(progress, root) === fresh) stack.push(root);
    for (let id = stack.at(-1); id !== undefined; id = stack.at(-1)) {
      const node = selection[id] ?? unchosen;
      if (at(progress, id) === fresh) {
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
      if (at(progress, child) === fresh) stack.push(child);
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

/** Only what the roots reach. */
export function trimmed(selection: Selection, order: readonly number[]): Selection {
  const result = new Int32Array(selection.length).fill(unchosen);
  for (const id of order) result[id] = at(selection, id);
  return result;
}
