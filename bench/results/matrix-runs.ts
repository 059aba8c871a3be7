/** Decides how many runs each plan of the matrix gets. */

import type { MatrixRun } from './data.ts';
import type { Cell } from './matrix.ts';

/** A cell that exceeds one of these in its first runs gets three runs of both plans. */
const limits = { regret: 1.3, error: 0.6 };

/** Returns the plan that a cell measures next, or null if it is complete. The plans take turns. */
export function nextSide(cell: Cell, runs: readonly MatrixRun[]): MatrixRun['side'] | null {
  const chosen = runs.filter(({ side }) => side === 'chosen');
  const rival = runs.filter(({ side }) => side === 'rival');
  if (chosen[0] === undefined) return 'chosen';
  if (rival[0] === undefined) return 'rival';
  const isMispredicted = ({ predicted, ratio }: MatrixRun): boolean =>
    Math.abs(predicted / ratio - 1) > limits.error;
  const misses =
    rival[0].ratio / chosen[0].ratio > limits.regret || [chosen[0], rival[0]].some(isMispredicted);
  if (misses && rival.length < Math.min(3, chosen.length)) return 'rival';
  return (misses || cell.isHeadline) && chosen.length < 3 ? 'chosen' : null;
}
