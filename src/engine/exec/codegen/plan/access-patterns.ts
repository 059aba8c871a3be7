/**
 * Computes access patterns: the columns that are bound when a fully evaluated clause reads a
 * relation. Planning uses them before any code is emitted.
 */
import { defined } from '../../../../base/assert.ts';
import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { bindingOf, isKnown, orderGoals } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';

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
