/**
 * Emits the replacement of a carried bound (plan/bounds.ts) as one change. Propagated one after the
 * other, the insertion and the deletion would each count every fact on one side of the bound.
 */

import { type Goal, isRelational } from '../../goal.ts';
import { functionName } from '../emit-clause.ts';
import { planJoin } from '../emit-delta-join.ts';
import type { LocalFact } from '../join-writer.ts';
import { block, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import { matchesEvent } from '../plan/idle-tick.ts';
import { emitRetraction, type Retraction } from './emit-retraction.ts';
import { emitOthersFilled, incrementalReaders } from './readers.ts';

/** A delta join that takes the new and the old bound together. */
export interface BoundReader {
  readonly goal: Goal;
  readonly keyColumns: readonly number[];
  /** The statement that runs it for the records `e` and `old`. */
  readonly call: string;
}

/**
 * Returns the joins that read a carried slot as a bound, on disk or not. They run before either
 * table changes, so their clauses must have no second goal on one of the two.
 */
export function boundReadersOf(context: ModuleContext, slot: number): readonly BoundReader[] {
  const { plan } = context;
  const slots = [...plan.layout.stable].find((pair) => pair.includes(slot)) ?? [slot];
  const readers = slots.flatMap((each) => incrementalReaders(context, each));
  return readers.flatMap((reader) => {
    const { goals, strategy } = reader;
    if (strategy !== 'delta' || goals.some((each) => matchesEvent(plan, each))) return [];
    const [goal, ...more] = goals.filter((each) => isRelational(each) && slots.includes(each.slot));
    if (goal === undefined || more.length > 0) return [];
    const at = goals.indexOf(goal);
    const { start } = planJoin(context, reader, at, 'one');
    if (start.kind !== 'bound') return [];
    const isFilled = emitOthersFilled(context, reader, goal);
    const call = `if (${isFilled}) ${functionName(reader, `one${at}`)}(e, old);`;
    return [{ goal, keyColumns: start.columns, call }];
  });
}

/**
 * Emits `move_id(old, ..)`, which replaces the record by a new fact with the same key. It does
 * nothing in any other case, so the caller must still insert and retract.
 */
export function emitMove(context: ModuleContext, slot: number): Lines {
  const readers = boundReadersOf(context, slot);
  const table = context.join.tableOf(slot);
  if (readers.length === 0 || !context.plan.carried.has(slot)) return [];
  const { id, parameters } = table;
  const keyColumns = new Set(readers.flatMap((reader) => reader.keyColumns));
  const conditions = [
    // `retract_id` leaves a touched record for later.
    'old.l !== T',
    ...Array.from(keyColumns, (column) => table.equal('old', column, `c${column}`)),
    `${table.seek}(${parameters}) === null`,
  ];
  return block(`function move_${id}(old, ${parameters})`, [
    `if (!(${conditions.join(' && ')})) return;`,
    `const e = new R_${id}(0, ${parameters});`,
    'e.n = 1; old.n = 0;',
    ...readers.map(({ call }) => call),
    'old.n = 1; MOVING = true;',
    `carry_${id}(${parameters}); retract_${id}(old);`,
    'MOVING = false;',
  ]);
}

/** Emits the call of `move_id` for the inserted fact and the first retracted record. */
export function emitMoveCall(
  context: ModuleContext,
  { when, values }: LocalFact,
  retraction: Retraction,
): Lines {
  const { slot } = retraction.plan;
  if (boundReadersOf(context, slot).length === 0) return [];
  const { id } = context.join.tableOf(slot);
  const move = (record: string): string =>
    `{ move_${id}(${record}, ${values.join(', ')}); break moved; }`;
  return block(`if (${when}) moved:`, emitRetraction(context, retraction, move));
}
