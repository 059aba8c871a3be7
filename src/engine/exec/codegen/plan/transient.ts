/**
 * Finds transient relations, which are cheaper to recompute in every tick than to maintain.
 *
 * A register is a relation whose fact is replaced again and again, such as the next slot of a log.
 * A transient relation is derived from a register by key lookups. Counting would process each of
 * its facts twice, on insertion and on deletion, while recomputation costs a few lookups regardless
 * of the size of the state.
 *
 * Transient relations are not events in the language: a send clause over one still sends only when
 * its body becomes true.
 */

import { groupBy, repeatUntilStable } from '../../../../base/collections.ts';
import { accessesOf } from './access-patterns.ts';
import type { ClausePlan } from './clause-plan.ts';
import { repeatsGoal } from './solutions.ts';

export interface TransientOptions {
  /** By slot: the columns of its key. */
  readonly keyColumns: readonly (readonly number[])[];
  readonly arityOf: (slot: number) => number;
  /**
   * The slots that may be transient. They have no initial facts, lattices, expiry or durability.
   */
  readonly candidates: ReadonlySet<number>;
}

export interface Transients {
  /** The slots of the registers. */
  readonly registers: ReadonlySet<number>;
  /** The slots of the transient relations. */
  readonly slots: ReadonlySet<number>;
  /** The indexes of the clauses that are recomputed in every tick. */
  readonly clauses: ReadonlySet<number>;
}

/** Computes the largest set of transient relations, as a greatest fixpoint over the candidates. */
export function findTransients(
  clauses: readonly ClausePlan[],
  options: TransientOptions,
): Transients {
  const registers = registersOf(clauses);
  const slots = new Set(options.candidates);
  const isRecomputed = (plan: ClausePlan): boolean => isCheap(plan, slots, registers, options);
  repeatUntilStable(slots, () => {
    const rejected = [...slots].filter((slot) => !staysTransient(slot, clauses, isRecomputed));
    for (const slot of rejected) slots.delete(slot);
  });
  const involved = clauses.filter(
    (plan) =>
      plan.reads.some((slot) => slots.has(slot)) ||
      (plan.clause.kind === 'now' && slots.has(plan.slot)),
  );
  const recomputed = involved.filter(isRecomputed);
  return { registers, slots, clauses: new Set(recomputed.map(({ index }) => index)) };
}

/**
 * Returns the relations that have a clause like `r(x) :+ r(x), !a(_), !b(_)` and other `:+` clauses
 * that supply the next value.
 */
function registersOf(clauses: readonly ClausePlan[]): ReadonlySet<number> {
  const registers = new Set<number>();
  for (const [slot, writers] of groupBy(clauses, (plan) => plan.slot)) {
    const isOnlyCarried = writers.every(({ clause }) => clause.kind === 'next');
    if (isOnlyCarried && writers.length > 1 && writers.some(isRegisterClause)) registers.add(slot);
  }
  return registers;
}

/** Whether the clause carries its relation unchanged until some other relation has any fact. */
export function isRegisterClause(plan: ClausePlan): boolean {
  const { slot, head, goals } = plan;
  const own = goals.find((goal) => goal.kind === 'match' && goal.slot === slot);
  if (own?.kind !== 'match' || head.shape !== 'plain') return false;
  const others = goals.filter((goal) => goal !== own);
  const onlyTestsEmptiness = others.every((goal) => {
    if (goal.kind === 'absent') return goal.args.every(({ kind }) => kind === 'wildcard');
    return goal.kind === 'match' && goal.args.length === 0;
  });
  const hasNegation = others.some(({ kind }) => kind === 'absent');
  return own.args.length > 0 && repeatsGoal(plan, own) && hasNegation && onlyTestsEmptiness;
}

/** Whether all writers of the slot are recomputed, and no reader needs its changes counted. */
function staysTransient(
  slot: number,
  clauses: readonly ClausePlan[],
  isRecomputed: (plan: ClausePlan) => boolean,
): boolean {
  const writers = clauses.filter((plan) => plan.slot === slot);
  const readers = clauses.filter((plan) => plan.reads.includes(slot));
  const isRecomputedWriter = (plan: ClausePlan): boolean =>
    plan.clause.kind === 'now' && isRecomputed(plan);
  const toleratesTransient = (plan: ClausePlan): boolean => {
    if (plan.defaultDomains.some((over) => over.slot === slot)) return false;
    const isPositive = plan.goals.some((goal) => goal.kind === 'match' && goal.slot === slot);
    if (!isPositive) return true;
    return plan.clause.kind === 'send' || plan.strategy === 'event' || isRecomputed(plan);
  };
  // Such a relation holds between events. As a transient one, it would keep the machine from idling.
  const awaitsEvent = readers.length > 0 && readers.every(({ strategy }) => strategy === 'event');
  if (writers.length === 0 || awaitsEvent) return false;
  return writers.every(isRecomputedWriter) && readers.every(toleratesTransient);
}

/** Whether the clause starts from a register or transient relation and looks up all else by key. */
function isCheap(
  plan: ClausePlan,
  transient: ReadonlySet<number>,
  registers: ReadonlySet<number>,
  { keyColumns, arityOf }: TransientOptions,
): boolean {
  if (plan.strategy !== 'delta' || plan.head.shape !== 'plain' || plan.clause.kind === 'send')
    return false;
  const isFew = (slot: number): boolean => registers.has(slot) || transient.has(slot);
  const matches = accessesOf(plan, isFew).filter(({ isAbsent }) => !isAbsent);
  return (
    matches.some(({ slot }) => isFew(slot)) &&
    matches.every(({ slot, known }) => {
      const key = keyColumns[slot] ?? [];
      return isFew(slot) || arityOf(slot) === 0 || key.every((column) => known.includes(column));
    })
  );
}
