/**
 * Rule schedulers. A scheduler decides which rules are applied in an iteration, so that a rule with
 * very many matches cannot starve the others.
 */

export type Scheduler = {
  /** The maximum number of matches to search for in an iteration, or 0 if the rule is banned. */
  readonly matchesMax: (rule: string, iteration: number) => number;
  /** Decides from the number of matches found whether they are applied. */
  readonly accepts: (rule: string, iteration: number, matches: number) => boolean;
  /**
   * Called with the banned rules after an iteration that changed nothing. Returns true if the run
   * is saturated, and false if the next iteration can have a different result.
   */
  readonly isDone: (iteration: number, banned: readonly string[]) => boolean;
};

/** Applies every rule in every iteration. */
export function simpleScheduler(): Scheduler {
  return {
    matchesMax: () => Number.MAX_SAFE_INTEGER,
    accepts: () => true,
    isDone: () => true,
  };
}

export type BackoffOptions = {
  /** A rule with more matches is banned. The limit doubles with each ban. The default is 1,000. */
  readonly matchesMax?: number;
  /** The length of a rule's first ban in iterations. It doubles with each ban. The default is 5. */
  readonly banLength?: number;
};

/** The state of a rule that has been banned at least once. Other rules have none. */
type BackoffState = { readonly factor: number; bannedUntil: number };

/**
 * Exponential back-off, as in egg. A rule that exceeds its match limit applies none of its matches
 * and is banned for some iterations. If an iteration changes nothing while rules are banned, all
 * bans are fast-forwarded to the end of the earliest.
 */
export function backoffScheduler(options: BackoffOptions = {}): Scheduler {
  const matchesMax = options.matchesMax ?? 1000;
  const banLength = options.banLength ?? 5;
  const states = new Map<string, BackoffState>();
  return {
    matchesMax: (rule, iteration) => {
      const state = states.get(rule);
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
  };
}
