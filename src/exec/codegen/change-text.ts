/** The join that a change starts: from the changed fact, or, where it is a bound for others, from those that it concerns. */
import { defined, invariant } from '../../base/assert.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import type { Goal } from '../goal.ts';
import { isFleeting } from './fast-path/at-rest.ts';
import { JoinWriter, type Mode } from './join-text.ts';
import { type ModuleContext, orderOf } from './module-context.ts';
import { boundOf, type MatchGoal, testsOf } from './plan/bounds.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { carriedGoal } from './plan/own-goal.ts';
import { block, range } from './text.ts';

/** The join that starts from each record `e` of the goal's relation that changed, or from the `one` that the function is given. */
export function changeWriter(
  context: ModuleContext,
  plan: ClausePlan,
  at: number,
  start: 'each' | 'one',
): JoinWriter {
  const goal = defined(plan.goals[at], 'a goal');
  invariant(goal.kind === 'match' || goal.kind === 'absent', 'only relations change');
  const tests = start === 'each' && goal.kind === 'match' ? testsOf(plan, goal) : null;
  if (tests !== null && goal.kind === 'match') return boundWriter(context, plan, goal, tests);
  // One record leads to no more than what a tick would have to look at anyway, and it is too late to stop.
  const join = start === 'one' ? { ...context.join, stepsMax: null } : context.join;
  const writer = new JoinWriter(join);
  const table = context.join.tableOf(goal.slot);
  const isWide = goal.kind === 'absent' && goal.tests.length > 0;
  const shared = isWide ? sharedColumns(context, plan, goal) : [];
  if (start === 'each' && (!isWide || shared.length > 0)) writer.open(table.eachChange('e'));
  if (shared.length > 0) startFromShared(context, writer, goal, { columns: shared, start });
  const extra = isWide ? [] : startFromChange(context, writer, goal);
  if (goal === carriedGoal(context, plan)) {
    // Its changes come after those of whatever else says that a fact which held stays.
    const next = start === 'each' ? 'continue' : 'return';
    writer.line(`if (e.n === 0) { ${table.support('e', 'k')} = 0; ${next}; }`);
  }
  // The tick that follows a message to a machine at rest has no events.
  const isVoid = (other: Goal): boolean =>
    start === 'one' && other.kind === 'absent' && isFleeting(context.plan, other.slot);
  const others = plan.goals.filter((other) => other !== goal && !isVoid(other));
  if (isWide && shared.length === 0 && start === 'each') {
    const tests = goal.tests.map((expression): Goal => ({ kind: 'test', expression }));
    writer.moved = boundOf(context, others, goal, tests);
  }
  meetOthers(context, plan, writer, { changed: goal, goals: [...others, ...extra] });
  // With tests, a change may speak for many solutions: each of them is looked at once.
  if (isWide) writer.absentChange(goal);
  return writer;
}

/**
 * Columns by which what is absent meets the rest of the clause: `c` and `k` of `sent(c, id, k), !(latest(c, last, k), id < last)`. A change
 * concerns only what has the same there.
 */
function sharedColumns(
  { join }: ModuleContext,
  plan: ClausePlan,
  goal: Extract<Goal, { kind: 'match' | 'absent' }>,
): readonly number[] {
  const others = new Set(
    plan.goals.flatMap((other) => (other.kind === 'match' ? other.args.flatMap(variablesOf) : [])),
  );
  const columns = range(goal.args.length).filter((column) => {
    const arg = goal.args[column];
    return arg?.kind === 'variable' && others.has(arg.name);
  });
  return join.tableOf(goal.slot).options.isEvent ? [] : columns;
}

/** Binds these columns of `e`; of several changes that have the same there, the first speaks for all. */
function startFromShared(
  context: ModuleContext,
  writer: JoinWriter,
  { slot, args }: Extract<Goal, { kind: 'match' | 'absent' }>,
  { columns, start }: { readonly columns: readonly number[]; readonly start: 'each' | 'one' },
): void {
  const table = context.join.tableOf(slot);
  if (start === 'each') {
    const values = columns.map((column) => table.column('e', column));
    const { head, test } = table.probe('r', columns, values);
    const look = `if (${['r.o !== r.n', ...test].join(' && ')}) { first = r; break; }`;
    writer.line('let first = null;');
    for (const line of block(head, [look])) writer.line(line);
    writer.open('if (first === e)');
  }
  const wildcard: Expression = { kind: 'wildcard' };
  writer.meetFirst(
    'e',
    slot,
    args.map((arg, column) => (columns.includes(column) ? arg : wildcard)),
  );
}

/** Joins these goals with what holds now or held before, as they stand to the goal that changed. */
function meetOthers(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  { changed, goals }: { readonly changed: Goal; readonly goals: readonly Goal[] },
): void {
  const ranks = ranked(plan.goals).map((at) => plan.goals[at]);
  for (const next of orderOf(context, goals, writer.bound)) {
    const goal = defined(goals[next], 'a goal');
    const mode: Mode = ranks.indexOf(goal) > ranks.indexOf(changed) ? 'o' : 'n';
    writer.goal({ goal, mode });
  }
}

/** A bound that moves leaves most solutions as they are: each is told only what all changes together do to it. */
function boundWriter(
  context: ModuleContext,
  plan: ClausePlan,
  goal: MatchGoal,
  tests: readonly Goal[],
): JoinWriter {
  const writer = new JoinWriter(context.join);
  const goals = plan.goals.filter((each) => each !== goal && !tests.includes(each));
  writer.moved = boundOf(context, goals, goal, tests);
  meetOthers(context, plan, writer, { changed: goal, goals });
  writer.matchChange(goal, tests);
  return writer;
}

/**
 * The order in which changes count: those before a goal's are seen by it, those after it aren't yet. What is negated comes
 * first, so that a module that is filled from nothing never derives what it must take back.
 */
export function ranked(goals: readonly Goal[]): readonly number[] {
  const of = (kind: Goal['kind']): readonly number[] =>
    range(goals.length).filter((at) => goals[at]?.kind === kind);
  return [...of('absent'), ...of('match')];
}

/** The sign of the changed record `e`, and what it binds; what can't be said yet is tested later. */
function startFromChange(
  context: ModuleContext,
  writer: JoinWriter,
  goal: Extract<Goal, { kind: 'match' | 'absent' }>,
): readonly Goal[] {
  const table = context.join.tableOf(goal.slot);
  const columns = range(table.arity).filter((column) => goal.args[column]?.kind !== 'wildcard');
  if (goal.kind === 'match') writer.line('const sg = e.n - e.o;');
  else if (columns.length === table.arity) writer.line('const sg = e.o - e.n;');
  else {
    // The first changed fact of those that look alike to the clause speaks for all of them.
    const values = columns.map((column) => `e.c${column}`);
    const { head, test } = table.probe('r', columns, values);
    writer.line('let was = 0, is = 0, first = null;');
    const look = 'was |= r.o; is |= r.n; if (first === null && r.o !== r.n) first = r;';
    const stop = 'if ((was & is) === 1) break;';
    const body =
      test.length === 0 ? [look, stop] : block(`if (${test.join(' && ')})`, [look, stop]);
    for (const line of block(head, body)) writer.line(line);
    writer.open('if (first === e && was !== is)');
    writer.line('const sg = was - is;');
  }
  writer.meetFirst('e', goal.slot, goal.args);
  return writer.later;
}
