/**
 * Emits the delta joins of incremental view maintenance, by the counting algorithm (Gupta, Mumick
 * and Subrahmanian, "Maintaining Views Incrementally", SIGMOD 1993).
 *
 * A delta join starts from the changed facts of one goal and binds `sg` to 1 for an inserted
 * derivation and to -1 for a deleted one. If the changed relation only bounds other facts
 * (plan/bounds.ts), the join starts from the facts that the change can affect.
 */

import { defined, invariant } from '../../base/assert.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import type { AbsentGoal, Goal, MatchGoal } from '../goal.ts';
import { carriedGoal } from './carry-clause.ts';
import { JoinWriter, type Mode, type MovedBound } from './join-writer.ts';
import { block, type Lines, range } from './js-source.ts';
import { joinOrder, type ModuleContext } from './module-context.ts';
import { boundTestsOf, isComparison } from './plan/bounds.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { isEmptyWhenIdle } from './plan/idle-tick.ts';
import type { Table } from './storage/table.ts';

/**
 * Builds the delta join for goal `at` of a clause. It loops over `each` changed record `e`, or
 * handles the `one` record `e` that the enclosing function receives.
 */
export function deltaJoin(
  context: ModuleContext,
  plan: ClausePlan,
  at: number,
  start: 'each' | 'one',
): JoinWriter {
  const goal = defined(plan.goals[at], 'a goal');
  invariant(goal.kind === 'match' || goal.kind === 'absent', 'only relations change');
  const tests = start === 'each' && goal.kind === 'match' ? boundTestsOf(plan, goal) : null;
  if (tests !== null && goal.kind === 'match') return movingBoundJoin(context, plan, goal, tests);
  // The fast path has committed by now and cannot abort, and one record costs no more steps than a
  // full tick would.
  const join = start === 'one' ? { ...context.join, stepsMax: null } : context.join;
  const writer = new JoinWriter(join);
  const table = context.join.tableOf(goal.slot);
  const hasTests = goal.kind === 'absent' && goal.tests.length > 0;
  const shared = hasTests ? sharedColumns(context, plan, goal) : [];
  if (start === 'each' && (!hasTests || shared.length > 0)) writer.open(table.eachChange('e'));
  if (shared.length > 0) startFromShared(context, writer, goal, { columns: shared, start });
  const extra = hasTests ? [] : startFromChange(context, writer, goal);
  if (goal === carriedGoal(context, plan)) {
    // This goal's delta is applied last, so a deleted fact can drop all of its carry support.
    const next = start === 'each' ? 'continue' : 'return';
    writer.line(`if (e.n === 0) { ${table.support('e', 'k')} = 0; ${next}; }`);
  }
  // The second tick of the fast path has no events, so their negations always hold.
  const alwaysHolds = (other: Goal): boolean =>
    start === 'one' && other.kind === 'absent' && isEmptyWhenIdle(context.plan, other.slot);
  const others = plan.goals.filter((other) => other !== goal && !alwaysHolds(other));
  if (hasTests && shared.length === 0) {
    const tests = goal.tests.map((expression): Goal => ({ kind: 'test', expression }));
    const bound = boundOf(context, others, goal, tests);
    const isSingle = bound !== null && start === 'one';
    writer.moved = isSingle ? { ...bound, between: emitUpToOtherBound(table, bound.by) } : bound;
  }
  joinOthers(context, plan, writer, { changed: goal, goals: [...others, ...extra] });
  // A negation with tests may flip for many solutions. Each is examined once.
  if (hasTests) writer.absentChange(goal);
  return writer;
}

/**
 * Emits the range of facts that the insertion or deletion of the one bound `e` can affect. If
 * another bound stays, as when a register is replaced, they lie between the two.
 */
function emitUpToOtherBound(table: Table, by: number): Lines {
  const [own, other] = [table.column('e', by), table.column('r', by)];
  const widen = `if (${other} < low) low = ${other}; else high = ${other};`;
  return [
    `let low = ${own}, high = low, count = 1;`,
    `${table.probe('r', [], []).head} if (r.o === 1 && r.n === 1) { ${widen} count = 0; break; }`,
  ];
}

/**
 * Returns the columns on which a negated goal joins the rest of the clause, such as `c` and `k` in
 * `sent(c, id, k), !(latest(c, last, k), id < last)`. A change affects only solutions that agree
 * with it on these columns.
 */
function sharedColumns(
  { join }: ModuleContext,
  plan: ClausePlan,
  goal: MatchGoal | AbsentGoal,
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

/**
 * Binds the shared columns of `e`. Of the changed records that agree on them, only the first runs
 * the join.
 */
function startFromShared(
  context: ModuleContext,
  writer: JoinWriter,
  { slot, args }: MatchGoal | AbsentGoal,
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
  writer.unifyFirst(
    'e',
    slot,
    args.map((arg, column) => (columns.includes(column) ? arg : wildcard)),
  );
}

/**
 * Joins the other goals. Those after the changed goal in `deltaOrder` read the old state, and the
 * rest read the new state.
 */
function joinOthers(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  { changed, goals }: { readonly changed: Goal; readonly goals: readonly Goal[] },
): void {
  const ranks = deltaOrder(plan.goals).map((at) => plan.goals[at]);
  for (const next of joinOrder(context, goals, writer.bound)) {
    const goal = defined(goals[next], 'a goal');
    const mode: Mode = ranks.indexOf(goal) > ranks.indexOf(changed) ? 'o' : 'n';
    writer.goal({ goal, mode });
  }
}

/**
 * Builds the delta join for a moving bound. Most solutions are unaffected, so each receives only
 * the net effect of all changes.
 */
function movingBoundJoin(
  context: ModuleContext,
  plan: ClausePlan,
  goal: MatchGoal,
  tests: readonly Goal[],
): JoinWriter {
  const writer = new JoinWriter(context.join);
  const goals = plan.goals.filter((each) => each !== goal && !tests.includes(each));
  writer.moved = boundOf(context, goals, goal, tests);
  joinOthers(context, plan, writer, { changed: goal, goals });
  writer.matchChange(goal, tests);
  return writer;
}

/**
 * Returns the indexes of the relational goals in the order in which their deltas are applied.
 * Negated goals come first, so that a machine loaded from scratch never derives a fact that it must
 * retract.
 */
export function deltaOrder(goals: readonly Goal[]): readonly number[] {
  const of = (kind: Goal['kind']): readonly number[] =>
    range(goals.length).filter((at) => goals[at]?.kind === kind);
  return [...of('absent'), ...of('match')];
}

/**
 * Emits the sign of the changed record `e` and binds its columns. Returns the tests that must wait
 * for other goals.
 */
function startFromChange(
  context: ModuleContext,
  writer: JoinWriter,
  goal: MatchGoal | AbsentGoal,
): readonly Goal[] {
  const table = context.join.tableOf(goal.slot);
  const columns = range(table.arity).filter((column) => goal.args[column]?.kind !== 'wildcard');
  if (goal.kind === 'match') writer.line('const sg = e.n - e.o;');
  else if (columns.length === table.arity) writer.line('const sg = e.o - e.n;');
  else {
    // Facts that differ only in wildcard columns are equivalent to the clause. The first changed
    // one represents them all.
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
  writer.unifyFirst('e', goal.slot, goal.args);
  return writer.deferred;
}

export interface Bound extends MovedBound {
  /** The column of the changed relation that holds the bound. */
  readonly by: number;
}

/**
 * Finds the goal that one integer column of the changed relation bounds through a single
 * comparison. Returns null if there is none.
 */
export function boundOf(
  { join, plan }: ModuleContext,
  others: readonly Goal[],
  changed: MatchGoal | AbsentGoal,
  tests: readonly Goal[],
): Bound | null {
  const [test] = tests;
  if (tests.length !== 1 || test?.kind !== 'test') return null;
  const { expression } = test;
  if (expression.kind !== 'binary' || !isComparison(expression)) return null;
  const { left, right } = expression;
  if (left.kind !== 'variable' || right.kind !== 'variable') return null;
  const isInteger = (slot: number, column: number): boolean =>
    join.columnTypes(slot)[column]?.kind === 'int';
  const columnOf = (args: readonly Expression[], { name }: typeof left): number =>
    args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  const by = Math.max(columnOf(changed.args, left), columnOf(changed.args, right));
  const isAlone = changed.args.every((arg, at) => at === by || arg.kind === 'wildcard');
  if (by === -1 || !isAlone || !isInteger(changed.slot, by)) return null;
  const bounded = columnOf(changed.args, left) === -1 ? left : right;
  for (const goal of others) {
    if (goal.kind !== 'match' || plan.isSmall[goal.slot] === true) continue;
    const { isEvent, virtualCount } = join.tableOf(goal.slot).options;
    const column = columnOf(goal.args, bounded);
    if (column === -1 || isEvent || virtualCount !== null || !isInteger(goal.slot, column))
      continue;
    const bound = join.tableOf(changed.slot);
    const value = bound.column('e', by);
    const between = [
      'let low = Infinity, high = -Infinity, count = 0;',
      `${bound.eachChange('e')} { count += e.n - e.o; if (${value} < low) low = ${value}; if (${value} > high) high = ${value}; }`,
    ];
    return { between, by, args: goal.args, column };
  }
  return null;
}
