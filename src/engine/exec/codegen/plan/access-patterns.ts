/**
 * Computes access patterns: the columns that are bound when a fully evaluated clause reads a
 * relation. Planning uses them before any code is emitted.
 */
import { defined } from '../../../../base/assert.ts';
import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { type AbsentGoal, bindingOf, isKnown, type MatchGoal, orderGoals } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';
import { repeatsGoal } from './solutions.ts';

/** One relational goal at its position in the join order. */
export interface Access {
  readonly slot: number;
  readonly isAbsent: boolean;
  readonly args: readonly Expression[];
  /** The bound columns, in ascending order. */
  readonly known: readonly number[];
}

/** Returns the accesses of a clause, in join order. */
export function accessesOf(
  { goals }: Pick<ClausePlan, 'goals'>,
  isSmall: (slot: number) => boolean,
): readonly Access[] {
  const bound = new Set<string>();
  const accesses: Access[] = [];
  for (const at of orderGoals(goals, { bound, first: null, isSmall })) {
    const goal = defined(goals[at], 'a goal');
    switch (goal.kind) {
      case 'match':
      case 'absent': {
        const { slot, args } = goal;
        const known = args.flatMap((arg, column) => (isKnown(arg, bound) ? [column] : []));
        accesses.push({ slot, args, known, isAbsent: goal.kind === 'absent' });
        if (goal.kind === 'match') for (const name of args.flatMap(variablesOf)) bound.add(name);
        break;
      }
      case 'bind':
        bound.add(goal.variable);
        break;
      case 'test': {
        const binding = bindingOf(goal, bound);
        if (binding !== null) bound.add(binding.variable);
        break;
      }
    }
  }
  return accesses;
}

/**
 * Returns the bound columns by which an event table is probed. Constants alone do not justify an
 * index, because a tick has few events and has already visited each.
 */
export function probedColumns(
  args: readonly Expression[],
  known: readonly number[],
): readonly number[] {
  const isFixed = known.every(
    (column) => args[column] !== undefined && variablesOf(args[column]).length === 0,
  );
  return isFixed && known.length < args.length ? [] : known;
}

/** Returns the columns of a carried fact that a negation names: `k` in `r(k, v) :+ r(k, v), !e(k)`. */
export function pinnedColumns(own: MatchGoal, negated: AbsentGoal): readonly number[] {
  const names = negated.args.flatMap((arg) => (arg.kind === 'variable' ? [arg.name] : []));
  return own.args.flatMap((arg, column) =>
    arg.kind === 'variable' && names.includes(arg.name) ? [column] : [],
  );
}

/** Returns the columns by which the first negation that names any removes a slot's carried facts. */
export function removalColumns(
  { clauses }: { readonly clauses: readonly ClausePlan[] },
  slot: number,
): readonly number[] {
  const carrying = clauses.filter((plan) => plan.slot === slot && plan.clause.kind === 'next');
  const removals = carrying.flatMap((plan) => {
    const own = plan.goals.find((goal) => goal.kind === 'match' && goal.slot === slot);
    if (own?.kind !== 'match' || !repeatsGoal(plan, own)) return [];
    return plan.goals.flatMap((goal) => (goal.kind === 'absent' ? [pinnedColumns(own, goal)] : []));
  });
  return removals.find((columns) => columns.length > 0) ?? [];
}
