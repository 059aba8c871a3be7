/**
 * Recognizes logs: relations whose facts are kept until a bound passes them. It also decides which
 * logs can store their newest facts in a tail (storage/tail-emitter.ts).
 */

import { isInequality, variablesOf } from '../../../../language/ir/expression.ts';
import { type AbsentGoal, type Goal, isRelational, namesIn, readsSlot } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';
import { countGoalsOn } from './idle-tick.ts';
import type { RolePlan } from './role-plan.ts';
import { hasDistinctVariables, repeatsGoal, solutionsDiffer } from './solutions.ts';

/**
 * Returns the clause of the form `persist r(x, s) until bound(t), s < t` that makes the slot a log,
 * or null.
 */
export function logClause({ clauses, isSmall }: RolePlan, slot: number): ClausePlan | null {
  const keeps = clauses.find(
    ({ clause, slot: head, goals }) =>
      clause.kind === 'next' &&
      head === slot &&
      goals.some((goal) => goal.kind === 'absent' && goal.tests.length > 0),
  );
  return isSmall[slot] === true ? null : (keeps ?? null);
}

/** Returns the clauses, other than `keeps`, that react to the log's changes. */
export function logReaders({ clauses }: RolePlan, keeps: ClausePlan): readonly ClausePlan[] {
  return clauses.filter(
    (each) =>
      each !== keeps &&
      each.reads.includes(keeps.slot) &&
      !['event', 'view'].includes(each.strategy),
  );
}

/**
 * Returns the column that holds the sequence number of the slot's tail, or null if it has no tail.
 */
export function tailColumn(plan: RolePlan, slot: number): number | null {
  const keeps = logClause(plan, slot);
  if (keeps === null || plan.layout.stable.has(slot) || plan.persisted.has(slot)) return null;
  const column = boundedColumn(keeps);
  if (column === null || plan.columnTypes[slot]?.[column]?.kind !== 'int') return null;
  // Unpacking relinks records, so it must not happen inside a loop over them.
  const isReadOncePerClause = plan.clauses.every((each) => countGoalsOn(plan, each, slot) <= 1);
  const isReadBySequence = logReaders(plan, keeps).every((each) =>
    negatesBySequence(each, slot, column),
  );
  // Facts derived by `:-`, such as votes, are mostly deleted long before the bound reaches them.
  const isAppended = plan.clauses.every(
    (each) => each.slot !== slot || each.clause.kind === 'next',
  );
  return isReadOncePerClause && isReadBySequence && isAppended ? column : null;
}

/**
 * Returns the only column that the clause compares with its bounds, or null. The clause writes to
 * the records that it visits, so it must not probe the log by column, which could return a copy.
 */
function boundedColumn(keeps: ClausePlan): number | null {
  const own = keeps.goals.find((goal) => goal.kind === 'match' && goal.slot === keeps.slot);
  if (own?.kind !== 'match' || keeps.strategy !== 'delta' || keeps.head.shape !== 'plain')
    return null;
  if (!repeatsGoal(keeps, own) || !solutionsDiffer(keeps)) return null;
  if (!hasDistinctVariables(own.args)) return null;
  const names = namesIn(own);
  // The other goals must be relational, and may use the log's columns only in their tests.
  const isIndependent = (goal: Goal): boolean =>
    isRelational(goal) && !goal.args.flatMap(variablesOf).some((name) => names.includes(name));
  const others = keeps.goals.filter((goal) => goal !== own);
  const tests = others.flatMap((goal) => (goal.kind === 'absent' ? goal.tests : []));
  if (!others.every(isIndependent) || !tests.every(isInequality)) return null;
  const tested = tests.flatMap(variablesOf);
  const [name, ...more] = names.filter((candidate) => tested.includes(candidate));
  return name === undefined || more.length > 0 ? null : names.indexOf(name);
}

/** Whether the clause reads the log only as `!log(_, s)`, with `s` bound by another goal. */
function negatesBySequence(reader: ClausePlan, slot: number, column: number): boolean {
  const goal = reader.goals.find((each) => readsSlot(each, slot));
  if (reader.strategy !== 'delta' || reader.slot === slot || goal?.kind !== 'absent') return false;
  const bound = reader.goals.filter(({ kind }) => kind === 'match').flatMap(namesIn);
  const sequence = goal.args[column];
  return (
    constrainsOnly(goal, column) && sequence?.kind === 'variable' && bound.includes(sequence.name)
  );
}

/** Whether the negated goal constrains no other column than this one. */
export function constrainsOnly({ args, tests }: AbsentGoal, column: number): boolean {
  return tests.length === 0 && args.every((arg, at) => at === column || arg.kind === 'wildcard');
}
