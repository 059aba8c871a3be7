/** Processes at rest, which no crash can disturb by the time they take what waits there: only these may go first (independence.ts). */
import { groupBy } from '../../base/order.ts';
import type { System } from '../model/system.ts';
import type { Bounds, CrashTarget } from '../model/transitions.ts';
import { stopped, type WorldState } from '../model/world-state.ts';
import type { Losing } from '../refinement/completeness.ts';
import { roomOf } from './arrivals.ts';

export interface RestingOptions {
  /** The highest bounds of the search. */
  readonly bounds: Bounds;
  readonly crashes: readonly CrashTarget[];
  /** Messages that may count as lost without limit. */
  readonly free: Losing['free'];
}

export class Resting {
  readonly #system: System;
  readonly #options: RestingOptions;

  constructor(system: System, options: RestingOptions) {
    this.#system = system;
    this.#options = options;
  }

  /** By process: what is on its way to it. */
  waiting(world: WorldState): ReadonlyMap<number, readonly number[]> {
    return groupBy(
      [...world.flight, ...world.queued],
      (input) => this.#system.input(input).process,
    );
  }

  /** Its process may act, and a crash changes nothing about it. */
  mayTake(world: WorldState, message: number): boolean {
    const info = this.#system.input(message);
    const { process } = info;
    if (info.kind !== 'message' || !this.mayAct(world, process)) return false;
    if (!roomOf(this.#system, this.#options.bounds, world, process).crashes) return true;
    const { free } = this.#options;
    const crashed = { ...world, used: { ...world.used, crashes: 1 } };
    return free(info, world) || !free(info, crashed);
  }

  /** It is at rest, and no crash may come between. */
  mayAct(world: WorldState, process: number): boolean {
    const system = this.#system;
    const { bounds, crashes } = this.#options;
    if (system.restless.has(system.place(process).role)) return false;
    const local = world.nodes[process];
    if (local === undefined || local === stopped || system.isDoomed(local)) return false;
    if (!roomOf(system, bounds, world, process).crashes) return true;
    return !crashes.some((target) => target.processes.includes(process));
  }
}
