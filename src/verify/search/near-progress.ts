/**
 * Does a plan fall silent where its original goes on? Asked of the runs nearest to a fair one, for protocols whose timers go on
 * for ever and whose runs are too many to be searched.
 *
 * A run that has come to rest is followed for many rounds in which every timer fires and everything arrives. Where clients are
 * sent nothing new, the original must have a run of the same scope that falls silent after the same commands and outputs. It is
 * looked for with more and more delays, as far as states allow, and with one more than the plan had at the least. If the original
 * has come to these commands and outputs, and always went on within a few rounds, the plan stalls.
 *
 * Judged without a crash, and with one of a member that the plan keeps in one process: where it is in parts, its crash takes
 * more with it, which the original may lose in ways that these runs don't have.
 */

import type { Scope } from '../model/scope.ts';
import type { Trail } from '../model/trail.ts';
import type { NearRuns, ViewKey } from './near-runs.ts';
import { type NearLimits, runNearOriginal } from './near-searches.ts';
import type { Search, Systems } from './searches.ts';

export interface NearProgress {
  /** States of the original. */
  readonly states: number;
  readonly stall: Trail | null;
}

/** `found`: what runs of the plan with up to `delaysMax` delays have shown. */
export function judgeNearProgress(
  systems: Systems,
  search: Search,
  found: NearRuns,
  { scope, delaysMax, statesMax }: NearLimits & { readonly scope: Scope },
): NearProgress {
  if (!isSameFault(systems, search)) return { states: 0, stall: null };
  const most = Math.min(statesMax, scope.statesPerWitnessMax);
  let wanted: readonly ViewKey[] = [...found.views.keys()].filter((view) => found.views.get(view));
  let last: NearRuns | null = null;
  let states = 0;
  for (let delays = delaysMax; states < most; delays++) {
    const limits = { wanted: new Set(wanted), delaysMax: delays, statesMax: most - states };
    const original = runNearOriginal(systems, search, scope, limits);
    states += original.states;
    wanted = wanted.filter((view) => !original.views.get(view));
    if (wanted.length === 0) return { states, stall: null };
    const isLarger = last === null || original.states > last.states;
    // What the plan does with few delays may take the original more: one relayed message stands for many.
    if (delays > delaysMax && original.complete) last = original;
    if (!original.complete || !isLarger) break;
  }
  const stalled = wanted.find((view) => last?.views.has(view));
  return { states, stall: stalled === undefined ? null : (found.views.get(stalled) ?? null) };
}

function isSameFault({ plan }: Systems, { assignment: { crash } }: Search): boolean {
  if (crash === null) return true;
  return plan.engine.places.filter((place) => place.origin === crash.origin).length === 1;
}
