/** The compiler's decisions about one clause. */
import type { Clause } from '../../../../language/ir/clause.ts';
import type { Expression } from '../../../../language/ir/expression.ts';
import { printClause } from '../../../../language/ir/print/clause.ts';
import { type Goal, isRelational } from '../../goal.ts';
import type { HeadPlan } from '../../head.ts';
import { comment, type Lines } from '../js-source.ts';

/**
 * How a clause is evaluated:
 * - `event`: from scratch in each tick, starting from an event or transient relation in its body.
 * - `delta`: incrementally, by counting the derivations that each inserted or deleted fact changes.
 * - `recompute`: from scratch whenever a relation that it reads has changed.
 * - `view`: inlined into the clauses that read its head (views.ts), and run only for observers.
 */
export type Strategy = 'event' | 'delta' | 'recompute' | 'view';

export interface ClausePlan {
  readonly clause: Clause;
  /** The position among the role's clauses. */
  readonly index: number;
  readonly goals: readonly Goal[];
  readonly head: HeadPlan;
  readonly strategy: Strategy;
  /** The slot of the head, or -1 for a send clause. */
  readonly slot: number;
  /** Every slot that the body or a `default` reads. */
  readonly reads: readonly number[];
  /** For each `default`, the slot and the arguments of its `over`. */
  readonly defaultDomains: readonly {
    readonly slot: number;
    readonly args: readonly Expression[];
  }[];
}

/** Returns the distinct slots that the goals and the `over` atoms read. */
export function readsOf(
  goals: readonly Goal[],
  defaultDomains: ClausePlan['defaultDomains'],
): readonly number[] {
  const atoms = [...goals.filter(isRelational), ...defaultDomains];
  return [...new Set(atoms.map(({ slot }) => slot))];
}

/** Emits the comment above a clause's code. runtime/meter.ts finds the code by it. */
export function titleOf({ clause }: ClausePlan): Lines {
  return comment(`${clause.id}  ${printClause(clause)}`);
}
