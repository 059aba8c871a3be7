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
  let slots = new Set(options.candidates);
  for (;;) {
    const known = slots;
    const isRecomputed = (plan: ClausePlan): boolean => isCheap(plan, known, registers, options);
    const kept = [...known].filter((slot) => staysTransient(slot, clauses, isRecomputed));
    if (kept.length === known.size) break;
    slots = new Set(kept);
  }
  const run = clauses.filter(
    (plan) =>
      plan.reads.some((slot) => slots.has(slot)) ||
      (plan.clause.kind === 'now' && slots.has(plan.slot)),
  );
  const recomputed = run.filter((plan) => isCheap(plan, slots, registers, options));
  return { registers, slots, clauses: new Set(recomputed.map(({ index }) => index)) };
}

/**
 * Returns the relations that have a clause like `r(x) :+ r(x), !a(_), !b(_)` and other `:+` clauses
 * that supply the next value.
 */
function registersOf(clauses: readonly ClausePlan[]): ReadonlySet<number> {
  const slots = new Set(clauses.map(({ slot }) => slot));
  return new Set(
    [...slots].filter((slot) => {
      const writers = clauses.filter((plan) => plan.slot === slot);
      return (
        slot !== -1 &&
        writers.length > 1 &&
        writers.every(({ clause }) => clause.kind === 'next') &&
        writers.some(isRegisterClause)
      );
    }),
  );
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

function staysTransient(
  slot: number,
  clauses: readonly ClausePlan[],
  isRecomputed: (plan: ClausePlan) => boolean,
): boolean {
  const writers = clauses.filter((plan) => plan.slot === slot);
  const readers = clauses.filter((plan) => plan.reads.includes(slot));
  return (
    writers.length > 0 &&
    writers.every((plan) => plan.clause.kind === 'now' && isRecomputed(plan)) &&
    readers.every((plan) => {
      const isPositive = plan.goals.some((goal) => goal.kind === 'match' && goal.slot === slot);
      if (plan.defaultDomains.some((over) => over.slot === slot)) return false;
      return (
        !isPositive ||
        plan.clause.kind === 'send' ||
        plan.strategy === 'event' ||
        isRecomputed(plan)
      );
    })
  );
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
