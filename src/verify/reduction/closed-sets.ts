/**
 * Sets of processes at which nothing more will arrive but what waits there, and what they send each other (independence.ts).
 *
 * They are found in two ways. A process with all that may send it more, and so on, is one; it is large where many may. But
 * who does nothing stops others, too: a new leader that hears from one acceptor of three sends nothing, so two acceptors
 * that wait are such a set, without the leader and the third. That matters, since a search follows every order of what the
 * processes of a set do.
 */
import { at } from '../../base/assert.ts';
import { compareNumbers, sorted } from '../../base/order.ts';
import type { System } from '../model/system.ts';
import type { Bounds } from '../model/transitions.ts';
import { type Arrivals, type Arriving, type AskedWorld, roomOf } from './arrivals.ts';
import type { CloserLooks } from './closer-looks.ts';
import { ownInputsLeft } from './commuting.ts';
import type { Resting } from './resting.ts';

export interface ClosedSetsOptions {
  readonly bounds: Bounds;
  readonly arrivals: Arrivals;
  readonly resting: Resting;
  readonly looks: CloserLooks;
}

/** What may arrive while these processes do nothing. */
type ArrivalsOf = (closed: ReadonlySet<number>) => readonly Arriving[];

/** Processes of a set that needn't be smaller. */
const smallMax = 2;

type Waiting = ReturnType<Resting['waiting']>;

export class ClosedSets {
  readonly #system: System;
  readonly #options: ClosedSetsOptions;

  constructor(system: System, options: ClosedSetsOptions) {
    this.#system = system;
    this.#options = options;
  }

  /** Smaller ones first, without those that leave nobody to wait for them. */
  of(world: AskedWorld, roughly: readonly Arriving[]): readonly (readonly number[])[] {
    const waiting = this.#options.resting.waiting(world);
    const active = [...world.nodes.keys()].filter(
      (process) =>
        waiting.has(process) || at(roughly, process).hasUnsent || this.#mayFire(world, process),
    );
    const sets = new Map<string, readonly number[]>();
    for (const process of waiting.keys()) {
      const closedBy = (arrivalsOf: ArrivalsOf): readonly number[] | null => {
        const closed = this.#closedFrom(world, process, waiting, arrivalsOf);
        return closed === null || active.every((each) => closed.has(each))
          ? null
          : sorted([...closed], compareNumbers);
      };
      const set = this.#smallest(process, roughly, world, closedBy);
      if (set !== null) sets.set(set.join(' '), set);
    }
    const served = sorted([...sets.values()], (a, b) => a.length - b.length);
    const sizeLeast = served[0]?.length ?? active.length;
    if (sizeLeast <= smallMax) return served;
    const silent = this.#silent(world, waiting);
    return silent.length > 0 && silent.length < sizeLeast ? [silent, ...served] : served;
  }

  /** Processes at which nothing arrives while none of them does anything, without one that isn't needed for that; or nobody. */
  #silent(world: AskedWorld, waiting: Waiting): readonly number[] {
    const ready = [...waiting.keys()].filter((each) => this.#mayTakeAll(world, each, waiting));
    const all = this.#largestSilent(world, ready);
    let least = all;
    for (const process of all) {
      const others = least.filter((each) => each !== process);
      const less = this.#largestSilent(world, others);
      if (less.length > 0) least = less;
    }
    return sorted(least, compareNumbers);
  }

  /** Leaves out whoever still gets something, until nobody does. Fewer stop fewer, so every such set is part of this one. */
  #largestSilent(world: AskedWorld, among: readonly number[]): readonly number[] {
    for (let set = among; ; ) {
      const arriving = this.#options.arrivals.roughly(world, new Set(set));
      const left = set.filter((process) => {
        const { senders, hasUnsent } = at(arriving, process);
        return senders.size === 0 && !hasUnsent;
      });
      if (left.length === set.length) return set;
      set = left;
    }
  }

  #smallest(
    process: number,
    roughly: readonly Arriving[],
    world: AskedWorld,
    closedBy: (arrivalsOf: ArrivalsOf) => readonly number[] | null,
  ): readonly number[] | null {
    const rough = closedBy(() => roughly);
    if (rough?.length === 1) return rough;
    const closer = this.#options.looks.at(process, () => {
      const set = closedBy((closed) => this.#arrivalsWithout(world, closed));
      return set?.length === rough?.length ? null : set;
    });
    return closer ?? rough;
  }

  /** With all that may send them more; null when one of them can't go first. */
  #closedFrom(
    world: AskedWorld,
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
        if (hasUnsent || !this.#mayTakeAll(world, each, waiting)) return null;
        for (const sender of senders) closed.add(sender);
      }
    }
    return closed;
  }

  isClosed(world: AskedWorld, processes: readonly number[]): boolean {
    const waiting = this.#options.resting.waiting(world);
    if (!processes.every((process) => this.#mayTakeAll(world, process, waiting))) return false;
    const isServed = (arriving: readonly Arriving[]): boolean =>
      processes.every((process) => {
        const { senders, hasUnsent } = at(arriving, process);
        return !hasUnsent && [...senders].every((sender) => processes.includes(sender));
      });
    return (
      isServed(this.#options.arrivals.roughly(world, new Set(processes))) ||
      isServed(this.#arrivalsWithout(world, processes))
    );
  }

  #mayTakeAll(world: AskedWorld, process: number, waiting: Waiting): boolean {
    const { resting } = this.#options;
    const here = waiting.get(process) ?? [];
    return resting.mayAct(world, process) && here.every((each) => resting.mayTake(world, each));
  }

  #arrivalsWithout(world: AskedWorld, processes: Iterable<number>): readonly Arriving[] {
    return this.#options.arrivals.of(world, { silent: new Set(processes) });
  }

  /** Some firing of its timers is left. */
  #mayFire(world: AskedWorld, process: number): boolean {
    const { firings, expiries } = roomOf(this.#system, this.#options.bounds, world, process);
    const local = at(world.nodes, process);
    return ownInputsLeft(this.#system, { process, local, firings, expiries }).length > 0;
  }
}
