/**
 * The delays of the language are constants, so an instance waits for its alarm in several sleeps.
 * Each ends with an entry in the log.
 */

/** The lengths of a sleep, longest first. */
export const sleepsMs: readonly number[] = [60_000, 5_000, 500, 50];

export interface Alarm {
  /** Times are milliseconds since 1970. */
  readonly atMs: number;
  /** Seeds the random numbers of its call. */
  readonly seed: number;
  /** The length of the current sleep, and its end. */
  readonly sleepMs: number;
  readonly wakesAtMs: number;
}

/** Begins the longest sleep that ends in time, or else the shortest. */
export function sleeping({ atMs, seed }: Pick<Alarm, 'atMs' | 'seed'>, nowMs: number): Alarm {
  const sleepMs = sleepsMs.find((each) => nowMs + each <= atMs) ?? Math.min(...sleepsMs);
  return { atMs, seed, sleepMs, wakesAtMs: nowMs + sleepMs };
}
