/**
 * Confirms a suspected violation by searching the original again with increasing bounds. A missing
 * history is a violation only once raising the bounds changes nothing: either a level was searched
 * without reaching a bound, or two consecutive levels allow the same outputs at the point where the
 * history fails.
 */
import type { MarkedEvent } from '../model/history-event.ts';
import type { SetId, Specification, TerminalCondition } from './specification.ts';

export type HistoryVerdict =
  | { readonly kind: 'matched'; readonly set: SetId }
  | { readonly kind: 'violated' }
  | { readonly kind: 'unknown' };

/** Checks whether the original has the history at any level. */
export function checkHistory(
  specification: Specification,
  events: readonly MarkedEvent[],
): HistoryVerdict {
  let outputsBelow: string | null = null;
  for (let level = 0; level < specification.levels; level++) {
    const { set, before, at } = replay(specification, level, events);
    if (!specification.isEmpty(set)) return { kind: 'matched', set };
    const exact = specification.isExact(set);
    if (!exact) {
      const witness = specification.witness(level, events, null);
      if (witness.kind === 'yes') return { kind: 'matched', set: witness.set };
      if (witness.kind === 'unknown') return { kind: 'unknown' };
    }
    if (!specification.isBounded(level)) return { kind: 'violated' };
    const outputsAtLevel = exact ? `${at} ${specification.reachableOutputs(before)}` : null;
    if (outputsAtLevel !== null && outputsAtLevel === outputsBelow) return { kind: 'violated' };
    outputsBelow = outputsAtLevel;
  }
  return { kind: 'unknown' };
}

/** Checks whether the history is a complete history of the original at any level. */
export function checkCompleteHistory(
  specification: Specification,
  events: readonly MarkedEvent[],
  terminal: TerminalCondition,
): 'matched' | 'violated' | 'unknown' {
  for (let level = 0; level < specification.levels; level++) {
    const { set } = replay(specification, level, events);
    const answer = specification.isExact(set)
      ? specification.completes(set, terminal)
      : specification.witness(level, events, terminal).kind;
    if (answer === 'yes') return 'matched';
    if (answer === 'unknown') return 'unknown';
    if (!specification.isBounded(level)) return 'violated';
  }
  return 'violated';
}

/**
 * Replays a history until the state set becomes empty. Returns the final set, the last non-empty
 * set, and the number of events matched.
 */
function replay(
  specification: Specification,
  level: number,
  events: readonly MarkedEvent[],
): { readonly set: SetId; readonly before: SetId; readonly at: number } {
  let set = specification.start(level);
  for (const [at, event] of events.entries()) {
    const before = set;
    set = specification.after(set, event);
    if (specification.isEmpty(set)) return { set, before, at };
  }
  return { set, before: set, at: events.length };
}
