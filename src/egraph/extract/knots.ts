/** Which classes of a graph of choices can be in one cycle: those with the same number. */
import { stronglyConnected } from '../../base/graph.ts';
import { at } from '../ints.ts';
import type { ChoiceGraph } from './choice-graph.ts';

/** By class, the number of its strongly connected component. */
export function knotsOf(graph: ChoiceGraph): Int32Array {
  const { nodeStart, childStart, children } = graph;
  const knots = stronglyConnected(
    Array.from({ length: graph.classCount }, (_, id) => id),
    (id) =>
      children.subarray(at(childStart, at(nodeStart, id)), at(childStart, at(nodeStart, id + 1))),
  );
  const knotOf = new Int32Array(graph.classCount);
  for (const [number, { nodes }] of knots.entries()) for (const id of nodes) knotOf[id] = number;
  return knotOf;
}
