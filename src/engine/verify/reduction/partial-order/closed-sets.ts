/**
 * Finds *closed sets*: sets of processes that receive nothing new from outside while they all wait.
 * Their transitions form an ample set (ample-sets.ts). The search interleaves all steps within the
 * set, so smaller sets are better.
 *
 * One construction starts with a process and adds every process that may send to the set, which can
 * make it large. The other uses the fact that waiting processes block others. A new leader with
 * only one of three promises sends nothing, so two waiting acceptors are closed without the leader
 * and the third acceptor.
 */
import { at } from '../../../../base/assert.ts';
import { compareNumbers, sorted, sortedBy } from '../../../../base/order.ts';
import type { GlobalState } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import type { Bounds } from '../../model/transitions.ts';
import { ownInputsLeft } from './commutativity.ts';
import type { Eligibility } from './eligibility.ts';
import { type Arriving, budgetOf, type MayArriveAnalysis } from './may-arrive.ts';
import type { PreciseAnalysisBudget } from './precise-analysis-budget.ts';

export interface ClosedSetsOptions {
  readonly bounds: Bounds;
  readonly mayArrive: MayArriveAnalysis;
  readonly eligibility: Eligibility;
  readonly preciseBudget: PreciseAnalysisBudget;
}

/** Computes what may arrive while the given processes wait. */
type ArrivalsOf = (closed: ReadonlySet<number>) => readonly Arriving[];

/** A set of this size is small enough to skip the second construction. */
const smallMax = 2;

type Waiting = ReturnType<Eligibility['waiting']>;

export class ClosedSets {
  readonly #system: System;
  readonly #options: ClosedSetsOptions;

  constructor(system: System, options: ClosedSetsOptions) {
    this.#system = system;
    this.#options = options;
  }

  /**
   * Returns closed sets, smallest first. A set that contains all active processes prunes nothing
   * and is omitted.
   */
  of(state: GlobalState, coarse: readonly Arriving[]): readonly (readonly number[])[] {
    const waiting = this.#options.eligibility.waiting(state);
    const active = [...state.nodes.keys()].filter(
      (process) =>
        waiting.has(process) || at(coarse, process).hasUnsent || this.#mayFire(state, process),
    );
    const sets = new Map<string, readonly number[]>();
    for (const process of waiting.keys()) {
      const closedBy = (arrivalsOf: ArrivalsOf): readonly number[] | null => {
        const closed = this.#closedFrom(state, process, waiting, arrivalsOf);
        if (closed === null || active.every((each) => closed.has(each))) return null;
        return sorted(closed, compareNumbers);
      };
      const set = this.#smallest(process, coarse, state, closedBy);
      if (set !== null) sets.set(set.join(' '), set);
    }
    const bySize = sortedBy(sets.values(), (set) => set.length);
    const sizeLeast = bySize[0]?.length ?? active.length;
    if (sizeLeast <= smallMax) return bySize;
    const silent = this.#silent(state, waiting);
    return silent.length > 0 && silent.length < sizeLeast ? [silent, ...bySize] : bySize;
  }

  /**
   * Returns a minimal set of processes that receive nothing while they all wait, or an empty list.
   */
  #silent(state: GlobalState, waiting: Waiting): readonly number[] {
    const ready = [...waiting.keys()].filter((each) => this.#mayTakeAll(state, each, waiting));
    const largest = this.#largestSilent(state, ready);
    let least = largest;
    for (const process of largest) {
      const others = least.filter((each) => each !== process);
      const smaller = this.#largestSilent(state, others);
      if (smaller.length > 0) least = smaller;
    }
    return sorted(least, compareNumbers);
  }

  /**
   * Removes processes that can still receive something, up to a fixed point. Fewer waiting
   * processes block fewer senders, so the result contains every such subset of `among`.
   */
  #largestSilent(state: GlobalState, among: readonly number[]): readonly number[] {
    for (let set = among; ; ) {
      const arriving = this.#options.mayArrive.coarse(state, new Set(set));
      const left = set.filter((process) => {
        const { senders, hasUnsent } = at(arriving, process);
        return senders.size === 0 && !hasUnsent;
      });
      if (left.length === set.length) return set;
      set = left;
    }
  }

  /** Closes the process under the coarse analysis, and under the precise one if that may help. */
  #smallest(
    process: number,
    coarse: readonly Arriving[],
    state: GlobalState,
    closedBy: (arrivalsOf: ArrivalsOf) => readonly number[] | null,
  ): readonly number[] | null {
    const coarseSet = closedBy(() => coarse);
    if (coarseSet?.length === 1) return coarseSet;
    const precise = this.#options.preciseBudget.at(process, () => {
      const set = closedBy((closed) => this.#arrivalsWithout(state, closed));
      return set?.length === coarseSet?.length ? null : set;
    });
    return precise ?? coarseSet;
  }

  /** Closes a process under its possible senders. Returns null if any of them is not eligible. */
  #closedFrom(
    state: GlobalState,
    process: number,
    waiting: Waiting,
    arrivalsOf: ArrivalsOf,
  ): ReadonlySet<number> | null {
    const closed = new Set([process]);
    for (let size = 0; size < closed.size; ) {
      size = closed.size;
      const arriving = arrivalsOf(closed);
      for (const each of [...closed]) {
        const { senders, hasUnsent } = at(arriving, each);
        if (hasUnsent || !this.#mayTakeAll(state, each, waiting)) return null;
        for (const sender of senders) closed.add(sender);
      }
    }
    return closed;
  }

  isClosed(state: GlobalState, processes: readonly number[]): boolean {
    const waiting = this.#options.eligibility.waiting(state);
    if (!processes.every((process) => this.#mayTakeAll(state, process, waiting))) return false;
    const hasNoOtherSender = (arriving: readonly Arriving[]): boolean =>
      processes.every((process) => {
        const { senders, hasUnsent } = at(arriving, process);
        return !hasUnsent && [...senders].every((sender) => processes.includes(sender));
      });
    return (
      hasNoOtherSender(this.#options.mayArrive.coarse(state, new Set(processes))) ||
      hasNoOtherSender(this.#arrivalsWithout(state, processes))
    );
  }

  #mayTakeAll(state: GlobalState, process: number, waiting: Waiting): boolean {
    const { eligibility } = this.#options;
    const here = waiting.get(process) ?? [];
    return (
      eligibility.mayAct(state, process) && here.every((each) => eligibility.mayTake(state, each))
    );
  }

  #arrivalsWithout(state: GlobalState, processes: Iterable<number>): readonly Arriving[] {
    return this.#options.mayArrive.of(state, { silent: new Set(processes) });
  }

  /** Returns whether the bounds allow one of the process's timers to fire. */
  #mayFire(state: GlobalState, process: number): boolean {
    const { firings, expiries } = budgetOf(this.#system, this.#options.bounds, state, process);
    const local = at(state.nodes, process);
    return ownInputsLeft(this.#system, { process, local, firings, expiries }).length > 0;
  }
}
