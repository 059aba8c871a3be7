/** Enumerates all solutions of a small choice graph by brute force. */
import type { ChoiceGraph } from '../../../../src/egraph/extract/dag/choice-graph.ts';
import { checkSelection, restrictSelection } from '../../../../src/egraph/extract/dag/selection.ts';

export type CostedSolution = { readonly selection: Int32Array; readonly cost: number };

/** The distinct solutions by increasing cost. Unreachable classes have the node -1. */
export function allSolutions(graph: ChoiceGraph): readonly CostedSolution[] {
  const found = new Map<string, CostedSolution>();
  const selection = new Int32Array(graph.classCount).fill(-1);
  const tryFrom = (id: number): void => {
    if (id === graph.classCount) {
      const checked = checkSelection(graph, selection);
      if (checked.kind === 'invalid') return;
      const needed = restrictSelection(selection, checked.order);
      found.set(needed.join(), { selection: needed, cost: checked.cost });
      return;
    }
    const [first = 0, end = 0] = [graph.nodeStart[id], graph.nodeStart[id + 1]];
    if (first === end) tryFrom(id + 1);
    for (let node = first; node < end; node++) {
      selection[id] = node;
      tryFrom(id + 1);
    }
    selection[id] = -1;
  };
  tryFrom(0);
  return [...found.values()].sort((a, b) => a.cost - b.cost);
}
