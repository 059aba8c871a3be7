/**
 * A condition mutant: a rule without one of its conditions, and a program on which that matters.
 */
import type { Scope } from '../../../src/engine/verify/model/scope.ts';

export interface ConditionMutant {
  readonly rule: string;
  readonly without: string;
  readonly program: string;
  /** Client commands as text, such as `put(0, 1)`. */
  readonly commands: readonly string[];
  readonly scope?: Partial<Scope>;
  /** The expected verdict, or the other conditions that still reject the match. */
  readonly outcome: 'violated' | 'stalls' | `rejected: ${string}` | 'refines';
  /**
   * The reason why the plan is sound without the condition. Required if the outcome is `refines`.
   */
  readonly because?: string;
}
