/** Every answer to a small graph of choices, by trying every node of every class. */
import type { ChoiceGraph } from '../../../../src/egraph/extract/choice-graph.ts';
import { judgeSelection, trimmed } from '../../../../src/egraph/extract/selection.ts';

export type Tried = { readonly selection: Int32Array; readonly cost: number };

/** By cost, without doubles; classes that an answer doesn't need are -1. */
export function allAnswers(graph: ChoiceGraph): readonly Tried[] {
  const found = new Map<string, Tried>();
  const selection = new Int32Array(graph.classCount).fill(-1);
  const tryFrom = (id: number): void => {
    if (id === graph.classCount) {
      const judged = judgeSelection(graph, selection);
      if (judged.kind === 'invalid') return;
      const needed = trimmed(selection, judged.order);
      found.set(needed.join(), { selection: needed, cost: judged.cost });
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
