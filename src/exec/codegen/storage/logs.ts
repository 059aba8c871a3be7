/** Logs: relations whose facts are kept until a bound has passed them, and which of those may have a tail (tail-text.ts). */
import { type Expression, variablesOf } from '../../../ir/expression.ts';
import type { Goal } from '../../goal.ts';
import { goalsAbout } from '../fast-path/at-rest.ts';
import { isComparison } from '../plan/bounds.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import type { RolePlan } from '../plan/role-plan.ts';
import { repeatsGoal, solutionsDiffer } from '../plan/solutions.ts';

/** The clause that makes the slot a log: `persist r(x, s) until bound(t), s < t`, however it is written. */
export function logClause({ clauses, isSmall }: RolePlan, slot: number): ClausePlan | null {
  const keeps = clauses.find(
    ({ clause, slot: head, goals }) =>
      clause.kind === 'next' &&
      head === slot &&
      goals.some((goal) => goal.kind === 'absent' && goal.tests.length > 0),
  );
  return isSmall[slot] === true ? null : (keeps ?? null);
}

/** Clauses that follow the log's changes, beside its own. */
export function logReaders({ clauses }: RolePlan, keeps: ClausePlan): readonly ClausePlan[] {
  return clauses.filter(
    (each) =>
      each !== keeps &&
      each.reads.includes(keeps.slot) &&
      !['event', 'view'].includes(each.strategy),
  );
}

/** The column by which the tail of the slot is numbered; null where it has none. */
export function tailColumn(plan: RolePlan, slot: number): number | null {
  const keeps = logClause(plan, slot);
  if (keeps === null || plan.layout.stable.has(slot) || plan.persisted.has(slot)) return null;
  const column = boundedColumn(keeps);
  if (column === null || plan.columnTypes[slot]?.[column]?.kind !== 'int') return null;
  // Unpacking moves records, so it must not happen inside of a loop over them.
  const isAskedOnce = plan.clauses.every((each) => goalsAbout(plan, each, slot) <= 1);
  const isAskedByNumber = logReaders(plan, keeps).every((each) =>
    deniesByNumber(each, slot, column),
  );
  // What holds in the tick of its message, as a vote does, is mostly gone long before the bound comes.
  const isAppended = plan.clauses.every(
    (each) => each.slot !== slot || each.clause.kind === 'next',
  );
  return isAskedOnce && isAskedByNumber && isAppended ? column : null;
}

/** The one column that the clause compares with its bounds. It writes into the records that it meets, so it must look none up by a column. */
function boundedColumn(keeps: ClausePlan): number | null {
  const own = keeps.goals.find((goal) => goal.kind === 'match' && goal.slot === keeps.slot);
  if (own?.kind !== 'match' || keeps.strategy !== 'delta' || keeps.head.shape !== 'plain')
    return null;
  if (!repeatsGoal(keeps, own) || !solutionsDiffer(keeps)) return null;
  const names = own.args.flatMap(variablesOf);
  if (new Set(names).size < names.length) return null;
  const ownIn = (expressions: readonly Expression[]): readonly string[] =>
    names.filter((name) => expressions.flatMap(variablesOf).includes(name));
  const isApart = (goal: Goal): boolean =>
    goal === own || ('args' in goal && ownIn(goal.args).length === 0);
  const tests = keeps.goals.flatMap((goal) => (goal.kind === 'absent' ? goal.tests : []));
  const [name, ...more] = ownIn(tests);
  if (name === undefined || more.length > 0) return null;
  return keeps.goals.every(isApart) && tests.every(isComparison) ? names.indexOf(name) : null;
}

/** All that the clause says of the log is `!log(_, s)`, with the `s` of another goal. */
function deniesByNumber(reader: ClausePlan, slot: number, column: number): boolean {
  const goal = reader.goals.find((each) => 'slot' in each && each.slot === slot);
  if (reader.strategy !== 'delta' || reader.slot === slot || goal?.kind !== 'absent') return false;
  const bound = reader.goals.flatMap((each) =>
    each.kind === 'match' ? each.args.flatMap(variablesOf) : [],
  );
  const sequence = goal.args[column];
  return (
    asksOnlyFor(goal, column) && sequence?.kind === 'variable' && bound.includes(sequence.name)
  );
}

/** Any fact with the value that the goal has in this column meets it. */
export function asksOnlyFor(
  { args, tests }: Extract<Goal, { readonly kind: 'absent' }>,
  column: number,
): boolean {
  return tests.length === 0 && args.every((arg, at) => at === column || arg.kind === 'wildcard');
}
