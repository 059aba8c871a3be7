/**
 * Emits the delta joins that `plan/delta-join.ts` plans. Each binds `sg` to 1 for an inserted
 * derivation and to -1 for a deleted one.
 */

import type { AbsentGoal, Goal } from '../goal.ts';
import { carriedGoal } from './carry-clause.ts';
import { JoinWriter } from './join-writer.ts';
import { block, type Lines } from './js-source.ts';
import type { ModuleContext } from './module-context.ts';
import { type BoundedGoal, boundedGoalOf, negatedBound } from './plan/bounds.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { type DeltaJoin, planDeltaJoin } from './plan/delta-join.ts';
import { negatesEvent } from './plan/idle-tick.ts';
import type { Table } from './storage/table.ts';

/**
 * Whether a join loops over `each` changed record `e`, or handles the `one` record `e` that the
 * enclosing function receives. If `e` is a bound, that function also receives the record that it
 * has `replaced`, or null.
 */
type Records = 'each' | 'one';

/** Plans the delta join for goal `at` of a clause. */
export function planJoin(
  context: ModuleContext,
  plan: ClausePlan,
  at: number,
  records: Records,
): DeltaJoin {
  const isBatch = records === 'each';
  return planDeltaJoin(context.plan, plan, at, {
    isBatch,
    // The second tick of the fast path has no events, so their negations always hold.
    holds: (goal) => !isBatch && negatesEvent(context.plan, goal),
    canScanRange: ({ slot }) => canProbe(context, slot),
  });
}

/** Builds the delta join for goal `at` of a clause. */
export function deltaJoin(
  context: ModuleContext,
  plan: ClausePlan,
  at: number,
  records: Records,
): JoinWriter {
  const isBatch = records === 'each';
  const join = planJoin(context, plan, at, records);
  const { changed, start, steps, bounded } = join;
  // The fast path has committed by now and cannot abort, and one record costs no more steps than a
  // full tick would.
  const writer = new JoinWriter(isBatch ? context.join : { ...context.join, stepsMax: null });
  const table = context.join.tableOf(changed.slot);
  const isKeyless = 'columns' in start && start.kind !== 'group' && start.columns.length === 0;
  if (!isKeyless) startFromChange(writer, table, join, isBatch);
  if (start.kind !== 'bound' && changed === carriedGoal(context, plan)) {
    // This goal's delta is applied last, so a deleted fact can drop all of its carry support.
    const next = isBatch ? 'continue' : 'return';
    writer.line(`if (e.n === 0) { ${table.support('e', 'k')} = 0; ${next}; }`);
  }
  // Emits a loop over the changes that a solution is weighed by.
  const eachChange = (record: string): string => {
    if (isBatch && isKeyless) return table.eachChange(record);
    if (start.kind === 'negation') {
      return emitWithKey(table, record, start.columns, `${record}.o !== ${record}.n`);
    }
    const next = `${record} === e ? replaced : null`;
    return `for (let ${record} = e; ${record} !== null; ${record} = ${next})`;
  };
  if (bounded !== null) {
    const between =
      isBatch || start.kind === 'bound'
        ? emitMovedRange(eachChange('r'), table.column('r', bounded.by))
        : emitUpToOtherBound(table, bounded);
    writer.moved = { ...bounded, between };
  }
  for (const { goal, isOld } of steps) writer.goal({ goal, mode: isOld ? 'o' : 'n' });
  if (start.kind === 'bound' && changed.kind === 'match') {
    writer.matchChange(changed, start.tests, eachChange);
  }
  if (start.kind === 'negation' && changed.kind === 'absent') writer.absentChange(changed);
  return writer;
}

/** Binds the columns of the changed record `e`, and emits its weight if that is known by now. */
function startFromChange(
  writer: JoinWriter,
  table: Table,
  { changed, start }: DeltaJoin,
  isBatch: boolean,
): void {
  if (isBatch) writer.open(table.eachChange('e'));
  if (start.kind === 'fact') {
    writer.line(changed.kind === 'match' ? 'const sg = e.n - e.o;' : 'const sg = e.o - e.n;');
  } else if (start.kind === 'group') startFromGroup(writer, table, start.columns);
  else if (isBatch && start.kind === 'bound') pairWithReplaced(writer, table, start.columns);
  else if (isBatch) skipAllButFirst(writer, table, start.columns);
  writer.unifyFirst('e', changed.slot, changed.args, start.args);
}

/** Returns the goal among `others` that a negation without a key bounds, or null. */
export function boundOf(
  context: ModuleContext,
  plan: ClausePlan,
  others: readonly Goal[],
  negated: AbsentGoal,
): BoundedGoal | null {
  const bound = negatedBound(plan, negated);
  if (bound.keyColumns.length > 0) return null;
  return boundedGoalOf(context.plan, others, bound, ({ slot }) => canProbe(context, slot));
}

function canProbe({ join }: ModuleContext, slot: number): boolean {
  const { isEvent, virtualCount } = join.tableOf(slot).options;
  return !isEvent && virtualCount === null;
}

/** Emits a loop header over the records that agree with `e` on the columns, with conditions. */
function emitWithKey(
  table: Table,
  record: string,
  columns: readonly number[],
  ...conditions: readonly string[]
): string {
  const values = columns.map((column) => table.column('e', column));
  const { head, test } = table.probe(record, columns, values);
  return `${head} if (${[...conditions, ...test].join(' && ')})`;
}

/** Emits the range that the changed bounds `r` span, and the net number of added bounds. */
function emitMovedRange(eachChange: string, value: string): Lines {
  const widen = `if (${value} < low) low = ${value}; if (${value} > high) high = ${value};`;
  return [
    'let low = Infinity, high = -Infinity, count = 0;',
    `${eachChange} { count += r.n - r.o; ${widen} }`,
  ];
}

/**
 * Emits the range of facts that the insertion or deletion of the one negated bound `e` can affect.
 * If another bound stays, as when a register is replaced, they lie between the two.
 */
function emitUpToOtherBound(table: Table, { bound, by }: BoundedGoal): Lines {
  const [own, other] = [table.column('e', by), table.column('r', by)];
  const widen = `if (${other} < low) low = ${other}; else high = ${other};`;
  const staying = emitWithKey(table, 'r', bound.keyColumns, 'r.o === 1 && r.n === 1');
  return [`let low = ${own}, high = low, count = 1;`, `${staying} { ${widen} count = 0; break; }`];
}

/**
 * Finds the record that `e` has `replaced`: the only other one with its key, if that has changed
 * in the opposite way. The inserted record then stands for both.
 */
function pairWithReplaced(writer: JoinWriter, table: Table, columns: readonly number[]): void {
  writer.line('let replaced = null, others = 0;');
  const look =
    'if (++others > 1) { replaced = null; break; } if (r.n === e.o && r.o === e.n) replaced = r;';
  writer.line(`${emitWithKey(table, 'r', columns, 'r !== e')} { ${look} }`);
  writer.open('if (e.n !== e.o && (replaced === null || e.n === 1))');
}

/** Continues only for the first of the changed records that agree on the columns. */
function skipAllButFirst(writer: JoinWriter, table: Table, columns: readonly number[]): void {
  writer.line('let first = null;');
  const search = block(emitWithKey(table, 'r', columns, 'r.o !== r.n'), ['first = r; break;']);
  for (const line of search) writer.line(line);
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
