/**
 * Emits the delta propagation of the fast path (fast-path-writer.ts).
 *
 * For each relation that the fast path changes, it emits functions that insert or delete one fact,
 * run the delta joins of the readers, and resolve the derived relations. Records that cannot be
 * resolved this way stay touched, and the next full tick continues from them.
 */

import { defined } from '../../../../base/assert.ts';
import { readsSlot } from '../../goal.ts';
import { hasExpiry } from '../../layout.ts';
import { type IsTotal, isResidue } from '../../total.ts';
import { emitFlushCall, emitGroupUpdate } from '../aggregate/emit-groups.ts';
import { groupKind, isIncrementalAggregate } from '../aggregate/group-kind.ts';
import { carriedGoal, ownGoal, ownRecord } from '../carry-clause.ts';
import { emitCanFire, emitRows, functionName, type PendingInsertions } from '../emit-clause.ts';
import { deltaJoin, planJoin } from '../emit-delta-join.ts';
import { emitSendOnInsert, isKnownFromState } from '../emit-send.ts';
import type { JoinWriter } from '../join-writer.ts';
import { block, type Lines, list } from '../js-source.ts';
import { type ModuleContext, supportOf, tablesOf } from '../module-context.ts';
import { type ClausePlan, titleOf } from '../plan/clause-plan.ts';
import { deltaOrder } from '../plan/delta-join.ts';
import {
  carriersOf,
  countGoalsOn,
  idleClauses,
  matchesEvent,
  registerConditions,
} from '../plan/idle-tick.ts';
import { isPartial } from '../plan/partial.ts';
import {
  emitAllocate,
  emitInsertPrologue,
  emitLink,
  emitRecordEquals,
  emitRelease,
} from '../storage/emit-records.ts';
import { emitWillBeCarried } from '../storage/emit-tick.ts';
import type { Table } from '../storage/table.ts';
import { emitAppend } from './emit-log.ts';
import { boundReadersOf, emitMove } from './emit-move.ts';
import { emitOthersFilled, incrementalReaders } from './readers.ts';

/** Collects the propagation functions that all fast paths of a role share. */
export class DeltaPropagator {
  readonly #context: ModuleContext;
  /** By slot: the functions that propagate its changes. */
  readonly #texts = new Map<number, Lines>();

  /** The slots whose facts are carried again by each tick. */
  readonly #registers: ReadonlySet<number>;

  constructor(context: ModuleContext, registers: ReadonlySet<number>) {
    this.#context = context;
    this.#registers = registers;
  }

  /**
   * Whether the fast path may call `carry_` and `retract_` on the slot, provided that none of its
   * `blockers` holds.
   */
  canChange(slot: number): boolean {
    const { plan, slots } = this.#context;
    const { options } = this.#table(slot);
    const isDerivedFromState = plan.clauses.some(
      ({ clause, slot: head, strategy }) =>
        head === slot && clause.kind === 'now' && strategy !== 'event',
    );
    const isMerged = slots[slot]?.derived !== slots[slot]?.holds;
    if (options.carry === 'none' || isDerivedFromState || isMerged) return false;
    // Facts change one at a time, so whether one is carried must not depend on the others.
    const readsOnlyOwnFact = (carrier: ClausePlan): boolean => {
      const ownGoals = ownGoal(this.#context, carrier) === null ? 0 : 1;
      return countGoalsOn(plan, carrier, slot) === ownGoals;
    };
    return carriersOf(plan, slot).every(readsOnlyOwnFact) && !this.#isAlwaysBlocked(slot);
  }

  #isAlwaysBlocked(slot: number): boolean {
    return this.blockers(slot).includes('true');
  }

  /**
   * Whether a sweep may overwrite records in place: the carrying clause is their only incremental
   * reader.
   */
  canSweep(keeps: ClausePlan): boolean {
    const { slot } = keeps;
    const isAlone = this.#readers(slot).every((reader) => reader === keeps);
    return isAlone && this.canChange(slot) && !this.#context.plan.layout.stable.has(slot);
  }

  /** Returns the conditions under which a change of the slot requires a full tick. */
  blockers(slot: number, pending?: PendingInsertions): readonly string[] {
    const { plan } = this.#context;
    const { options } = this.#table(slot);
    const hasPlainRecords =
      !options.isRecursive && !options.isEvent && options.virtualCount === null;
    const isLattice = plan.isLattice[slot] === true;
    if (!hasPlainRecords || isLattice || hasExpiry(plan.layout, slot)) return ['true'];
    const stable = plan.layout.stable.get(slot);
    const readers = [
      ...this.#readers(slot),
      ...(stable === undefined ? [] : this.#readers(stable)),
    ];
    const withView: PendingInsertions = (each) => pending?.(each === stable ? slot : each);
    const cannotFail: IsTotal = (each) =>
      plan.isTotal(each) || isResidue(each, plan.program, plan.isTotal);
    return readers.flatMap((reader) => {
      if (reader.strategy === 'recompute') return [emitCanFire(this.#context, reader, withView)];
      const isRecursive = plan.strata.some(
        (stratum) => stratum.recursive && stratum.clauses.includes(reader),
      );
      // An expression or a sum may fail, and the fast path cannot roll back.
      const isSum = reader.head.parts.some(
        (part) => part.kind === 'aggregate' && part.aggregate === 'sum',
      );
      return isRecursive || isSum || isPartial(reader, cannotFail) ? ['true'] : [];
    });
  }

  /**
   * Generates the propagation of the slot's changes, transitively. Call it before tables are
   * emitted.
   */
  propagate(slot: number): void {
    if (this.#texts.has(slot)) return;
    // The empty entry marks the slot as visited.
    this.#texts.set(slot, []);
    const { declared, calls } = this.#isBound(slot)
      ? { declared: [], calls: this.#emitBatchDeltaCalls(slot) }
      : this.#emitSingleDeltaJoins(slot);
    this.#texts.set(slot, [
      ...declared,
      ...block(`function propagate_${this.#table(slot).id}(e)`, calls),
      ...emitAppend(this.#context, slot),
    ]);
    const { plan } = this.#context;
    const stable = plan.layout.stable.get(slot);
    if (stable !== undefined && plan.watched.has(stable)) this.propagate(stable);
    for (const reader of this.#readers(slot)) {
      const isDerived = reader.clause.kind === 'now' && !this.#isAlwaysBlocked(reader.slot);
      if (isDerived) this.propagate(reader.slot);
    }
  }

  /** Emits all functions. Call it after all other code except the tables. */
  emitFunctions(): Lines {
    return Array.from(this.#texts).flatMap(([slot, text]) => {
      const table = this.#table(slot);
      if (table.options.carry === 'none') {
        return [...text, ...(this.#isBound(slot) ? emitResolveBatch(table) : emitResolve(table))];
      }
      const dropUncarried = this.mayLoseFacts(slot) ? this.#emitDropUncarried(slot, table) : [];
      return [
        ...text,
        ...this.#emitCarry(slot, table),
        ...this.#emitRetract(slot, table),
        ...emitMove(this.#context, slot),
        ...dropUncarried,
      ];
    });
  }

  /**
   * Emits code that resolves the touched relations in dependency order. It sets `TICK_OPEN` if work
   * remains for a full tick or one of `reasons` holds.
   */
  emitFinish(words: readonly number[], reasons: readonly string[]): Lines {
    const { strata } = this.#context.plan;
    const order = strata.flatMap((stratum) => stratum.slots);
    const slots = [...this.#texts.keys()];
    const derived = slots
      .filter((slot) => this.#table(slot).options.carry === 'none')
      .sort((a, b) => order.indexOf(a) - order.indexOf(b));
    const carried = slots.filter((slot) => this.mayLoseFacts(slot));
    const others = emitMaskedWords('D', words, [
      ...carried.map((slot) => this.#table(slot)),
      ...this.#context.out.values(),
    ]);
    const blocked = (slot: number): readonly string[] =>
      this.blockers(slot).map((each) => `(${each})`);
    return [
      ...derived.map((slot) => {
        const { id, isTouched } = this.#table(slot);
        const tests = [isTouched, ...blocked(slot).map((each) => `!${each}`)];
        return `if (${tests.join(' && ')}) resolve_${id}();`;
      }),
      `TICK_OPEN = ${[`(${others.join(' | ')}) !== 0`, ...reasons].join(' || ')};`,
      ...carried.map((slot) => {
        const { id, isTouched } = this.#table(slot);
        return `if (${isTouched} && (${[...blocked(slot), `needs_tick_${id}()`].join(' || ')})) TICK_OPEN = true;`;
      }),
    ];
  }

  /** Emits code that deletes the facts that are not carried. No full tick may need them. */
  emitDrops(): Lines {
    return [...this.#texts.keys()].flatMap((slot) => {
      const { id, isTouched } = this.#table(slot);
      return this.mayLoseFacts(slot) ? [`if (${isTouched}) drop_uncarried_${id}();`] : [];
    });
  }

  #table(slot: number): Table {
    return tablesOf(this.#context, slot).holds;
  }

  #readers(slot: number): readonly ClausePlan[] {
    return incrementalReaders(this.#context, slot);
  }

  #emitSingleDeltaJoins(slot: number): { readonly declared: Lines; readonly calls: Lines } {
    const declared: string[] = [];
    const calls: string[] = [];
    const boundReaders = boundReadersOf(this.#context, slot);
    for (const reader of this.#readers(slot)) {
      if (reader.strategy !== 'delta') continue;
      for (const [at, goal] of reader.goals.entries()) {
        if (!readsSlot(goal, slot)) continue;
        // The second tick has no events, so this join would be empty.
        const others = reader.goals.filter((other) => other !== goal);
        if (others.some((other) => matchesEvent(this.#context.plan, other))) continue;
        const name = functionName(reader, `one${at}`);
        const writer = deltaJoin(this.#context, reader, at, 'one');
        const solution = this.#emitSolution(reader, writer);
        declared.push(...titleOf(reader), ...block(`function ${name}(e, replaced)`, solution), '');
        // A deleted fact is not carried.
        const holds = ownRecord(this.#context, reader, writer) === 'e' ? 'e.n === 1 && ' : '';
        const isFilled = emitOthersFilled(this.#context, reader, goal);
        const hasSeen = boundReaders.some((each) => each.goal === goal) ? '!MOVING && ' : '';
        calls.push(`if (${hasSeen}${holds}${isFilled}) ${name}(e, null);`);
      }
      if (isIncrementalAggregate(reader)) calls.push(...this.#flush(reader));
    }
    return { declared, calls };
  }

  /**
   * Whether the slot is a derived relation that some clause uses as a bound. Propagated fact by
   * fact, a replaced bound would be compared with every fact twice. As one delta, it affects only
   * the facts between the old and the new value (plan/bounds.ts).
   */
  #isBound(slot: number): boolean {
    if (this.#table(slot).options.carry !== 'none') return false;
    for (const reader of this.#readers(slot)) {
      if (reader.strategy !== 'delta') continue;
      for (const [at, goal] of reader.goals.entries()) {
        if (!readsSlot(goal, slot)) continue;
        const { kind } = planJoin(this.#context, reader, at, 'each').start;
        if (kind === 'negation' || kind === 'bound') return true;
      }
    }
    return false;
  }

  /** Emits calls of the delta joins that a full tick runs for the slot. */
  #emitBatchDeltaCalls(slot: number): Lines {
    const calls: string[] = [];
    for (const reader of this.#readers(slot)) {
      if (reader.strategy !== 'delta') continue;
      for (const at of deltaOrder(reader.goals)) {
        const goal = defined(reader.goals[at], 'a goal');
        if (readsSlot(goal, slot)) calls.push(`${functionName(reader, `change${at}`)}();`);
      }
      if (isIncrementalAggregate(reader)) calls.push(...this.#flush(reader));
    }
    return calls;
  }

  #emitSolution(reader: ClausePlan, writer: JoinWriter): Lines {
    const context = this.#context;
    if (isKnownFromState(context, reader)) return emitSendOnInsert(context, reader, writer);
    // The clause carries the changed record itself.
    if (ownRecord(context, reader, writer) === 'e') {
      const counted = `${this.#table(reader.slot).support('e', supportOf(context, reader))} += 1;`;
      return writer.text([counted]);
    }
    if (!isIncrementalAggregate(reader)) return emitRows(context, reader, writer, 'signed');
    const row = reader.head.row.map((expression) => writer.expression(expression));
    const hasOwnTable = groupKind(context, reader) !== null;
    return writer.text([
      hasOwnTable
        ? emitGroupUpdate(reader, row, 'sg')
        : `GROUPS[${reader.index}].change(sg, ${list(row)});`,
    ]);
  }

  #flush(reader: ClausePlan): Lines {
    const { index } = reader;
    const kind = groupKind(this.#context, reader);
    if (kind !== null) {
      const flush = emitFlushCall(reader, kind);
      return flush === null ? [] : [`if (${flush.condition}) ${flush.statement}`];
    }
    return [
      `if (GROUPS[${index}].isDirty) GROUPS[${index}].flush(${functionName(reader, 'flush')});`,
    ];
  }

  /** Emits `carry_id(..)`, which inserts a fact that is carried into the second tick. */
  #emitCarry(slot: number, table: Table): Lines {
    const { id, parameters } = table;
    const isKept = table.options.carry !== 'next' || this.#registers.has(slot);
    return block(`function carry_${id}(${parameters})`, [
      ...emitInsertPrologue(table),
      `for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x) if (${emitRecordEquals(table)}) return r;`,
      ...emitAllocate(table),
      ...emitLink(table),
      `r.n = 1; r.q = 1; Q_${id} += 1; F_${id} = T;`,
      `propagate_${id}(r);`,
      'r.o = 1;',
      ...this.#emitDiskUpdate(slot, table, 'store'),
      ...(isKept ? [] : [`if (!${emitWillBeCarried(table, 'true')}) touch_${id}(r);`]),
      'return r;',
    ]);
  }

  /** Emits `retract_id(r)`, which deletes a fact that is not carried into the second tick. */
  #emitRetract(slot: number, table: Table): Lines {
    const { id } = table;
    const counts = table.supports.filter((field) => field === 'k' || field === 's');
    return block(`function retract_${id}(r)`, [
      // A touched record is examined again later, so clearing its support is enough.
      `if (r.l === T) { ${counts.map((field) => `r.${field} = 0;`).join(' ')} return; }`,
      `r.n = 0; r.q = 0; Q_${id} -= 1; F_${id} = T;`,
      `propagate_${id}(r);`,
      `r.o = 0; ${counts.map((field) => `r.${field} = 0;`).join(' ')}`,
      ...this.#emitDiskUpdate(slot, table, 'erase'),
      ...emitRelease(table),
    ]);
  }

  /** Whether propagation can leave facts of the slot that hold but are not carried. */
  mayLoseFacts(slot: number): boolean {
    return this.#table(slot).options.carry === 'next' && !this.#registers.has(slot);
  }

  /**
   * Emits the update of the disk and the stable view. It comes after the change has propagated, so
   * that a join of the relation with its stable view sees one change at a time.
   */
  #emitDiskUpdate(slot: number, table: Table, verb: 'store' | 'erase'): Lines {
    const { plan } = this.#context;
    const stable = plan.layout.stable.get(slot);
    if (stable === undefined) return [];
    const flip = `${verb}_${slot}(r);`;
    if (!plan.watched.has(stable)) return [flip];
    const view = this.#table(stable);
    const columns = table.columnsOf('r').join(', ');
    const change =
      verb === 'store'
        ? `carry_${view.id}(${columns});`
        : `retract_${view.id}(${view.seek}(${columns}));`;
    return [flip, change];
  }

  /**
   * Emits two functions over the touched records that may no longer be carried. `needs_tick_id()`
   * tests whether losing them requires a full tick, and `drop_uncarried_id()` deletes them.
   */
  #emitDropUncarried(slot: number, table: Table): Lines {
    const { id } = table;
    const stays = `r.q === 1 && ${emitWillBeCarried(table, 'true')}`;
    const isLeft = this.#isDeletionSilent(slot) ? 'r.q !== 1' : 'true';
    return [
      ...block(`function needs_tick_${id}()`, [
        `${table.eachTouched('r')} if (!(${stays}) && ${isLeft}) return true;`,
        'return false;',
      ]),
      ...block(
        `function drop_uncarried_${id}()`,
        emitDrainTouched(table, [`if (!(${stays})) retract_${id}(r);`]),
      ),
    ];
  }

  /** Whether deleting a fact of the slot can never derive or send anything. */
  #isDeletionSilent(slot: number): boolean {
    const { plan } = this.#context;
    const isNegated = idleClauses(plan, 'now').some(({ goals }) =>
      goals.some((goal) => goal.kind === 'absent' && goal.slot === slot),
    );
    const isIgnored = (reader: ClausePlan): boolean => {
      const isCarrier = reader.slot === slot && carriedGoal(this.#context, reader) !== null;
      if (isCarrier) return reader.goals.filter((goal) => readsSlot(goal, slot)).length === 1;
      // Such a send clause acts only on insertions, and a virtual count has no facts to change.
      if (isKnownFromState(this.#context, reader)) return true;
      return reader.clause.kind === 'now' && this.#table(reader.slot).options.virtualCount !== null;
    };
    const isRead = isNegated || registerConditions(plan).includes(slot);
    return !isRead && !plan.layout.stable.has(slot) && this.#readers(slot).every(isIgnored);
  }
}

/** Emits the dirty-bit words `name` with the bits of these tables masked out. */
export function emitMaskedWords(
  name: 'A' | 'D',
  words: readonly number[],
  tables: readonly Table[],
): readonly string[] {
  return words.map((at) => {
    let bits = 0;
    for (const { word, bit } of tables) if (word === at) bits |= bit;
    return bits === 0 ? `${name}${at}` : `(${name}${at} & ~${bits})`;
  });
}

/**
 * Emits `resolve_id()`, which decides outside a tick which touched records of a derived relation
 * hold, and propagates each change.
 */
function emitResolve(table: Table): Lines {
  const { id } = table;
  const counts = table.supports.map((field) => `r.${field} === 0`);
  return block(`function resolve_${id}()`, [
    ...emitDrainTouched(table, [
      `const n = ${table.supported(['t', 's'], null)} ? 1 : 0;`,
      `if (n !== r.n) { r.n = n; F_${id} = T; propagate_${id}(r); r.o = n; }`,
      ...block(`if (${['n === 0', ...counts].join(' && ')})`, emitRelease(table)),
    ]),
  ]);
}

/** Like `emitResolve`, but propagates all changes as one delta. */
function emitResolveBatch(table: Table): Lines {
  const { id } = table;
  const counts = table.supports.map((field) => `r.${field} === 0`);
  return block(`function resolve_${id}()`, [
    ...emitDrainTouched(table, [
      `r.n = ${table.supported(['t', 's'], null)} ? 1 : 0;`,
      // Every touched record is listed, so that the second loop can release it.
      table.listChange('r'),
    ]),
    `F_${id} = T; propagate_${id}();`,
    `next = E_${id}; E_${id} = null; ET_${id} = null;`,
    ...block('while (next !== null)', [
      'const r = next; next = r.v; r.v = null; r.o = r.n;',
      ...block(`if (${['r.n === 0', ...counts].join(' && ')})`, emitRelease(table)),
    ]),
  ]);
}

/** Emits a loop that empties the table's touched list and runs `body` for each record `r`. */
export function emitDrainTouched(table: Table, body: Lines): Lines {
  const { id, word, bit } = table;
  return [
    `let next = L_${id}; L_${id} = null; LT_${id} = null; D${word} &= ~${bit};`,
    ...block('while (next !== null)', [
      'const r = next; next = r.w; r.w = null; r.l = 0;',
      ...body,
    ]),
  ];
}
