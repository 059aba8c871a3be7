/**
 * Emits the commit phase of a fast-path function: the last checks that may bail out, and then the
 * insertions and deletions, which cannot be undone.
 */

import { pendingInsertionsOf } from '../emit-clause.ts';
import type { LocalFact } from '../join-writer.ts';
import { block, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import { carriersOf, countGoalsOn } from '../plan/idle-tick.ts';
import type { DeltaPropagator } from './delta-propagator.ts';
import { emitDropRows } from './emit-log.ts';
import { emitMoveCall } from './emit-move.ts';
import { emitOverwrite } from './emit-overwrite.ts';
import { emitRetraction, type Retraction } from './emit-retraction.ts';
import { bailOut } from './locals.ts';
import { emitSweep, type Sweep, sweepBlockers } from './sweep.ts';

/** A fact that is carried into the second tick. */
export interface Insertion extends LocalFact {
  readonly slot: number;
}

export interface Changes {
  readonly insertions: readonly Insertion[];
  /** Facts that are no longer carried. */
  readonly retractions: readonly Retraction[];
}

/**
 * Emits the end of the first tick and the propagation of its changes. `lastly` runs in the first
 * tick, once nothing can bail out.
 */
export function emitCommit(
  context: ModuleContext,
  propagator: DeltaPropagator,
  all: Changes,
  sweeps: readonly Sweep[],
  lastly: Lines,
): Lines {
  const blocked = all.insertions.flatMap(({ slot, when }) => {
    const reasons = propagator.blockers(slot, pendingInsertionsOf(all.insertions));
    return reasons.map((reason) => `if (${when} && ${reason}) ${bailOut}`);
  });
  const unswept = sweeps
    .flatMap((sweep) => sweepBlockers(context, sweep))
    .map((reason) => `if (${reason}) ${bailOut}`);
  const { slots, conflicts } = orderChanges(context, all);
  for (const slot of [...slots, ...sweeps.map(({ keeps }) => keeps.slot)])
    propagator.propagate(slot);
  const changes = slots.flatMap((slot) => {
    const { id, tail } = context.join.tableOf(slot);
    const ofSlot = {
      insertions: all.insertions.filter((change) => change.slot === slot),
      retractions: all.retractions.filter(({ plan }) => plan.slot === slot),
    };
    if (tail !== null && ofSlot.retractions.length === 0) {
      return ofSlot.insertions.map(
        ({ when, values }) => `if (${when}) append_${id}(${values.join(', ')});`,
      );
    }
    return block(`of_${id}:`, [
      ...emitReplacement(context, id, ofSlot),
      ...emitInsertThenRetract(context, id, ofSlot),
    ]);
  });
  const swept = sweeps.flatMap((sweep) => emitSweep(context, sweep));
  return [...blocked, ...unswept, ...conflicts, ...lastly, 'commitTick();', ...swept, ...changes];
}

/**
 * Orders the changed slots. The changes are logically simultaneous but applied in sequence. What a
 * relation carries depends on the old state, so it is changed before the relations that its clauses
 * read. `conflicts` bails out if two relations that read each other both change.
 */
function orderChanges(
  { plan }: ModuleContext,
  { insertions, retractions }: Changes,
): { readonly slots: readonly number[]; readonly conflicts: Lines } {
  const changes = [
    ...retractions.map((retraction) => ({
      slot: retraction.plan.slot,
      when: retraction.local.when,
    })),
    ...insertions,
  ];
  const whenOf = pendingInsertionsOf(changes);
  const waiting = new Set(changes.map(({ slot }) => slot));
  const carriers = [...waiting].flatMap((slot) => carriersOf(plan, slot));
  const readers = new Map<number, readonly number[]>();
  for (const slot of waiting) {
    const reading = carriers.filter(
      (carrier) => carrier.slot !== slot && countGoalsOn(plan, carrier, slot) > 0,
    );
    readers.set(slot, [...new Set(reading.map((carrier) => carrier.slot))]);
  }
  const readersOf = (slot: number): readonly number[] =>
    (readers.get(slot) ?? []).filter((other) => waiting.has(other));
  const slots: number[] = [];
  const conflicts: string[] = [];
  while (waiting.size > 0) {
    // Take the slot with the fewest waiting readers. It has none unless there is a cycle.
    const next = [...waiting].reduce((a, b) => (readersOf(b).length < readersOf(a).length ? b : a));
    for (const other of readersOf(next))
      conflicts.push(`if ((${whenOf(next)}) && (${whenOf(other)})) ${bailOut}`);
    slots.push(next);
    waiting.delete(next);
  }
  return { slots, conflicts };
}

/**
 * Emits the case in which only the first insertion and the first retraction happen, and one fact
 * replaces another. An overwrite ends the block of the table.
 */
function emitReplacement(
  context: ModuleContext,
  id: string,
  { insertions, retractions }: Changes,
): Lines {
  const [insertion, ...otherInsertions] = insertions;
  const [retraction, ...otherRetractions] = retractions;
  if (insertion === undefined || retraction === undefined) return [];
  const others = [...otherInsertions, ...otherRetractions.map(({ local }) => local)];
  const when = [insertion.when, ...others.map((each) => `!(${each.when})`)].join(' && ');
  return [
    ...emitOverwrite(context, { ...insertion, when }, retraction, `of_${id}`),
    ...emitMoveCall(context, { ...insertion, when }, retraction),
  ];
}

function emitInsertThenRetract(
  context: ModuleContext,
  id: string,
  { insertions, retractions }: Changes,
): Lines {
  // A fact that is both inserted and retracted stays.
  const retract = (record: string): string => {
    const guards = insertions.map((_, at) => `if (${record} !== inserted${at})`);
    return [...guards, `retract_${id}(${record});`].join(' ');
  };
  return [
    ...insertions.map(
      ({ when, values }, at) =>
        `const inserted${at} = ${when} ? carry_${id}(${values.join(', ')}) : null;`,
    ),
    ...retractions.flatMap((retraction) => [
      ...emitDropRows(context, retraction),
      ...emitRetraction(context, retraction, retract),
    ]),
  ];
}
