/**
 * Decides which rules may act in an iteration, so that a rule with very many matches can't starve
 * the others.
 */

import type { Restore } from './scope.ts';

export type Scheduler = {
  /** The most matches of a rule worth searching in an iteration: 0 while it may not act. */
  readonly matchesMax: (rule: string, iteration: number) => number;
  /** Told how many were found, says whether they are applied. */
  readonly accepts: (rule: string, iteration: number, matches: number) => boolean;
  /**
   * Asked after an iteration that changed nothing, with the rules that it kept from acting: whether that
   * means saturation. If not, the next iteration can differ from this one.
   */
  readonly isDone: (iteration: number, banned: readonly string[]) => boolean;
  /** Remembers the state for an e-graph's `push`; what it returns brings it back. */
  readonly save: () => Restore;
};

/** Every rule acts in every iteration. */
export function simpleScheduler(): Scheduler {
  return {
    matchesMax: () => Number.MAX_SAFE_INTEGER,
    accepts: () => true,
    isDone: () => true,
    save: () => () => undefined,
  };
}

export type BackoffOptions = {
  /** Matches above which a rule is banned for a while; doubles with each ban of the rule. */
  readonly matchesMax?: number;
  /** Iterations of the first ban; doubles with each ban of the rule. */
  readonly banLength?: number;
};

/** Of a rule that was banned; nothing is kept for the others, which are most. */
type BackoffState = { readonly factor: number; bannedUntil: number };

/**
 * Exponential back-off as in egg: a rule that finds more than its limit applies none of its matches
 * and rests. When nothing changed while rules rest, all bans are shortened by the time until the first
 * one ends.
 */
export function backoffScheduler(options: BackoffOptions = {}): Scheduler {
  const matchesMax = options.matchesMax ?? 1000;
  const banLength = options.banLength ?? 5;
  let states = new Map<string, BackoffState>();
  return {
    matchesMax: (rule, iteration) => {
      const state = states.size === 0 ? undefined : states.get(rule);
      if (state === undefined) return matchesMax + 1;
      return iteration < state.bannedUntil ? 0 : matchesMax * state.factor + 1;
    },
    accepts: (rule, iteration, matches) => {
      if (matches <= matchesMax) return true;
      const factor = states.get(rule)?.factor ?? 1;
      if (matches <= matchesMax * factor) return true;
      states.set(rule, { factor: 2 * factor, bannedUntil: iteration + banLength * factor });
      return false;
    },
    isDone: (iteration, banned) => {
      if (banned.length === 0) return true;
      const waiting = banned.flatMap((rule) => states.get(rule) ?? []);
      const wait = Math.min(...waiting.map((state) => state.bannedUntil)) - iteration;
      for (const state of waiting) state.bannedUntil -= wait;
      return false;
    },
    save: () => {
      const saved = new Map([...states].map(([rule, state]) => [rule, { ...state }]));
      return () => {
        states = saved;
      };
    },
  };
}
