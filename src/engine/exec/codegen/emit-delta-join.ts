/**
 * Emits the delta joins that `plan/delta-join.ts` plans. Each binds `sg` to 1 for an inserted
 * derivation and to -1 for a deleted one.
 */

import type { AbsentGoal, Goal, MatchGoal } from '../goal.ts';
import { carriedGoal } from './carry-clause.ts';
import { JoinWriter } from './join-writer.ts';
import { block, type Lines } from './js-source.ts';
import type { ModuleContext } from './module-context.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import {
  type BoundedGoal,
  boundedGoalOf,
  type DeltaStart,
  planDeltaJoin,
} from './plan/delta-join.ts';
import { negatesEvent } from './plan/idle-tick.ts';
import type { Table } from './storage/table.ts';

/**
 * Builds the delta join for goal `at` of a clause. It loops over `each` changed record `e`, or
 * handles the `one` record `e` that the enclosing function receives.
 */
export function deltaJoin(
  context: ModuleContext,
  plan: ClausePlan,
  at: number,
  records: 'each' | 'one',
): JoinWriter {
  const isBatch = records === 'each';
  const { changed, start, steps, bounded } = planDeltaJoin(context.plan, plan, at, {
    isBatch,
    // The second tick of the fast path has no events, so their negations always hold.
    holds: (goal) => !isBatch && negatesEvent(context.plan, goal),
    canProbe: (slot) => canProbe(context, slot),
  });
  // The fast path has committed by now and cannot abort, and one record costs no more steps than a
  // full tick would.
  const writer = new JoinWriter(isBatch ? context.join : { ...context.join, stepsMax: null });
  const table = context.join.tableOf(changed.slot);
  if (start.kind !== 'bound') startFromChange(writer, table, changed, start, isBatch);
  if (start.kind !== 'bound' && changed === carriedGoal(context, plan)) {
    // This goal's delta is applied last, so a deleted fact can drop all of its carry support.
    const next = isBatch ? 'continue' : 'return';
    writer.line(`if (e.n === 0) { ${table.support('e', 'k')} = 0; ${next}; }`);
  }
  if (bounded !== null) {
    const between = isBatch ? emitMovedRange : emitUpToOtherBound;
    writer.moved = { ...bounded, between: between(table, bounded.by) };
  }
  for (const { goal, isOld } of steps) writer.goal({ goal, mode: isOld ? 'o' : 'n' });
  if (start.kind === 'bound' && changed.kind === 'match') writer.matchChange(changed, start.tests);
  if (start.kind === 'negation' && changed.kind === 'absent') writer.absentChange(changed);
  return writer;
}

/** Binds the columns of the changed record `e`, and emits its weight if that is known by now. */
function startFromChange(
  writer: JoinWriter,
  table: Table,
  changed: MatchGoal | AbsentGoal,
  start: Exclude<DeltaStart, { readonly kind: 'bound' }>,
  isBatch: boolean,
): void {
  if (start.kind === 'negation' && start.columns.length === 0) return;
  if (isBatch) writer.open(table.eachChange('e'));
  if (start.kind === 'fact') {
    writer.line(changed.kind === 'match' ? 'const sg = e.n - e.o;' : 'const sg = e.o - e.n;');
  } else if (start.kind === 'group') startFromGroup(writer, table, start.columns);
  else if (isBatch) skipAllButFirst(writer, table, start.columns);
  writer.unifyFirst('e', changed.slot, changed.args, start.args);
}

/** See `boundedGoalOf`. */
export function boundOf(
  context: ModuleContext,
  others: readonly Goal[],
  changed: MatchGoal | AbsentGoal,
  tests: readonly Goal[],
): BoundedGoal | null {
  return boundedGoalOf(context.plan, others, changed, tests, (slot) => canProbe(context, slot));
}

function canProbe({ join }: ModuleContext, slot: number): boolean {
  const { isEvent, virtualCount } = join.tableOf(slot).options;
  return !isEvent && virtualCount === null;
}

/** Emits the range that the changed bounds span, and the net number of added bounds. */
function emitMovedRange(table: Table, by: number): Lines {
  const value = table.column('e', by);
  return [
    'let low = Infinity, high = -Infinity, count = 0;',
    `${table.eachChange('e')} { count += e.n - e.o; if (${value} < low) low = ${value}; if (${value} > high) high = ${value}; }`,
  ];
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

/** Continues only for the first of the changed records that agree on the columns. */
function skipAllButFirst(writer: JoinWriter, table: Table, columns: readonly number[]): void {
  const values = columns.map((column) => table.column('e', column));
  const { head, test } = table.probe('r', columns, values);
  const look = `if (${['r.o !== r.n', ...test].join(' && ')}) { first = r; break; }`;
  writer.line('let first = null;');
  for (const line of block(head, [look])) writer.line(line);
  writer.open('if (first === e)');
}

/** Emits the weight of the group of `e`. The first changed record represents the whole group. */
function startFromGroup(writer: JoinWriter, table: Table, columns: readonly number[]): void {
  const values = columns.map((column) => `e.c${column}`);
  const { head, test } = table.probe('r', columns, values);
  writer.line('let was = 0, is = 0, first = null;');
  const look = 'was |= r.o; is |= r.n; if (first === null && r.o !== r.n) first = r;';
  const stop = 'if ((was & is) === 1) break;';
  const body = test.length === 0 ? [look, stop] : block(`if (${test.join(' && ')})`, [look, stop]);
  for (const line of block(head, body)) writer.line(line);
  writer.open('if (first === e && was !== is)');
  writer.line('const sg = was - is;');
}
