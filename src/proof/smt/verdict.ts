/** The solver's verdict on an obligation. Only `proved` counts as a proof. */

import { assertNever } from '../../base/assert.ts';
import type { ShownValue } from './model.ts';

export type Verdict =
  /** The hypotheses contradict the negated goal, and are not themselves contradictory. */
  | {
      readonly kind: 'proved';
      /** Names of the hypotheses that the proof used, in the obligation's order. */
      readonly core: readonly string[];
    }
  /** The hypotheses hold and the goal does not. `values` is the counterexample. */
  | { readonly kind: 'refuted'; readonly values: readonly ShownValue[] }
  /** The hypotheses contradict each other, so they would prove anything. */
  | { readonly kind: 'vacuous' }
  /** The solver gave up: its budget ran out, or it was interrupted. */
  | { readonly kind: 'unknown'; readonly reason: string }
  /** The solver or its driver failed. */
  | { readonly kind: 'error'; readonly message: string };

/** Reduces a verdict to the three values used in plan documents. */
export function verdictWord(verdict: Verdict): 'proved' | 'refuted' | 'unknown' {
  return verdict.kind === 'proved' || verdict.kind === 'refuted' ? verdict.kind : 'unknown';
}

/** Describes a verdict in one line. The caller prints any counterexample. */
export function describeVerdict(verdict: Verdict): string {
  switch (verdict.kind) {
    case 'proved':
      return verdict.core.length === 0 ? 'proved' : `proved from ${verdict.core.join(', ')}`;
    case 'refuted':
      return 'refuted';
    case 'vacuous':
      return 'not proved: the hypotheses contradict each other';
    case 'unknown':
      return `not proved: ${verdict.reason}`;
    case 'error':
      return `not proved: the solver failed, ${verdict.message}`;
    default:
      return assertNever(verdict);
  }
}
