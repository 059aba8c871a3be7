/**
 * Records of an optimizer search: the rewrites it rejected, and its statistics. The rewrite engine
 * produces them and plan documents store them, so their field names are part of the JSON format.
 */

export type ObligationVerdict = 'proved' | 'refuted' | 'unknown';

/** A rewrite that matched but was rejected, and the reason. */
export interface RejectedRewrite {
  readonly rule: string;
  readonly at: string;
  /** The side condition that failed. */
  readonly condition: string;
  readonly reason: string;
  readonly verdict: 'refuted' | 'unknown' | 'not-applicable';
  /** Facts that demonstrate the failure, for example two that must join but would be separated. */
  readonly counterexample: readonly string[];
  /** Present if the condition fails because of a guarantee that a channel gives. */
  readonly blockedBy?: BlockingFlag;
  /** The first claim of a refused certificate that Z3 did not prove. Absent if Z3 was not asked. */
  readonly unproved?: string;
}

/** A channel that is `ordered` or a `bag`, or that is not `lossy` or not `duplicating`. */
export interface BlockingFlag {
  readonly channel: string;
  readonly flag: 'ordered' | 'bag' | 'lossy' | 'duplicating';
}

export type StopReason = 'saturated' | 'iterations' | 'nodes' | 'matches' | 'time' | 'interrupted';

/** Returns whether a limit or the user ended the search. */
export function isEarlyStop(stop: StopReason): boolean {
  return stop !== 'saturated';
}

/** Statistics of one equality saturation and extraction. */
export interface SearchReport {
  readonly enodes: number;
  readonly eclasses: number;
  /** Those of the chosen branch. It has none if a bound has ruled out its cuts. */
  readonly iterations: number;
  readonly stop: StopReason;
  /** True if the extracted plan is optimal within the searched space. */
  readonly optimal: boolean;
  /** The most throughput that a better placement on as many machines could add, as a fraction. */
  readonly placementGap?: number;
  /** The number of applications of each rule, by rule name. */
  readonly rules: Readonly<Record<string, number>>;
  /** The number of candidates that each search bound discarded, by the name of the bound. */
  readonly cutOff: Readonly<Record<string, number>>;
  readonly elapsedMs?: number;
}

/** The name under which the checker's refusals appear among the rejected rewrites. */
export const CERTIFICATE_CONDITION = 'certificate';

/** Identifies a rejection. Matches that are rejected for the same reason share one record. */
export function rejectionKey({ rule, at, condition, reason }: RejectedRewrite): string {
  return JSON.stringify([rule, at, condition, reason]);
}
