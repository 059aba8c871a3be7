/**
 * Records of an optimizer search: the proofs of its steps, the rewrites it rejected, and its
 * statistics. The rewrite engine produces them and plan documents store them, so their field names
 * are part of the JSON format.
 */

export type ObligationVerdict = 'proved' | 'refuted' | 'unknown';

/** The evidence for one side condition of a rewrite. */
export interface ProofRecord {
  /** `sha256:` followed by the hash of the solver script, or of the text of the argument. */
  readonly id: string;
  /**
   * How the condition was checked. `instance` is a solver query about this program, `bounded` a
   * solver query about a bounded model, and `syntactic` a check of the program text. `argued` is
   * proved on paper only. `run` is tested by simulation, not proved, and only opt-in rules use it.
   */
  readonly kind: 'instance' | 'bounded' | 'syntactic' | 'argued' | 'run';
  readonly lemma: string;
  readonly verdict: ObligationVerdict;
  /** The statement that was checked, in terms of the program's own names. */
  readonly claim: string;
  /** The assumptions used: declared dependencies, invariants and conditions of the rule. */
  readonly hypotheses: readonly string[];
  readonly solver?: string;
}

/**
 * Returns true if the record is machine-checked, rather than proved on paper or tested by
 * simulation.
 */
export function isProof({ kind }: Pick<ProofRecord, 'kind'>): boolean {
  return kind !== 'argued' && kind !== 'run';
}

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
}

export type StopReason = 'saturated' | 'iterations' | 'nodes' | 'matches' | 'time' | 'interrupted';

/** Statistics of one equality saturation and extraction. */
export interface SearchReport {
  readonly enodes: number;
  readonly eclasses: number;
  readonly iterations: number;
  readonly stop: StopReason;
  /** True if the extracted plan is optimal within the searched space. */
  readonly optimal: boolean;
  /** The number of applications of each rule, by rule name. */
  readonly rules: Readonly<Record<string, number>>;
  /** The number of candidates that each search bound discarded, by the name of the bound. */
  readonly cutOff: Readonly<Record<string, number>>;
  readonly elapsedMs?: number;
}
