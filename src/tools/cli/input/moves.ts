/** Simulates the moves of a plan for `sim` and `verify`. */

import { ok, type Result } from '../../../base/result.ts';
import type { MoveOptions, MoveSimulation } from '../../../service/simulate/moves.ts';
import type { Failure } from '../failure.ts';
import { failedMoves } from '../report/moves-report.ts';
import type { Deployable } from './target.ts';

/** Stops at the first run that finds a defect. A program, and a plan without a directory, get no run. */
export async function checkMoves(
  plan: Deployable,
  file: string,
  schedules: readonly Pick<MoveOptions, 'seed' | 'faults'>[],
  options: Pick<MoveOptions, 'functions' | 'signal'>,
): Promise<Result<readonly MoveSimulation[], Failure>> {
  const { document, texts } = plan;
  if (document?.directory === undefined || schedules.length === 0) return ok([]);
  // The other inputs need not load the runtime.
  const { targetOf } = await import('./target.ts');
  const { simulateMoves } = await import('../../../service/simulate/moves.ts');
  const target = await targetOf(plan, file);
  if (target.kind === 'err') return target;
  if (typeof target.value === 'string') return ok([]);
  const survivesCrash = (document.survives?.machines ?? 0) > 0;
  const runs: MoveSimulation[] = [];
  for (const schedule of schedules) {
    if (failedMoves(runs) !== undefined || options.signal?.aborted) break;
    const settings = { ...options, ...schedule, survivesCrash };
    runs.push(await simulateMoves(texts.running.program, target.value, settings));
  }
  return ok(runs);
}
