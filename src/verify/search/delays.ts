/**
 * How far a run is from a fair one, in *delays*, after the delay-bounded scheduling of Emmi, Qadeer and Rakamarić (2011).
 *
 * In a run without delays all that is on its way arrives, one message a tick, in a fixed order, before a client sends
 * anything, a timer fires or a process crashes. Each of these is a delay:
 *
 * - a message is overtaken by one that comes after it in the order. It then is *late*, and may come at any time;
 * - a command, a timer or a crash comes while messages are on their way that aren't late;
 * - a tick takes one input more.
 *
 * Losing a message or leaving a copy of it is none: the scope says how many there are. Most mistakes in protocols take few
 * delays, and the runs that have few are few.
 */
import { compareNumbers } from '../../base/order.ts';
import type { System } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';
import type { Symmetry } from '../reduction/symmetry.ts';

export interface Delayed {
  /** Delays of the step. */
  readonly delays: number;
  /** Messages that are late after it, ascending. */
  readonly late: readonly number[];
}

export class Delays {
  readonly #system: System;
  readonly #symmetry: Symmetry;
  readonly #places = new Map<number, number>();

  constructor(system: System, symmetry: Symmetry) {
    this.#system = system;
    this.#symmetry = symmetry;
  }

  /** `late`: messages on their way that are late by then. */
  of(world: WorldState, late: readonly number[], transition: Transition): Delayed {
    const delayed = this.#of(world, late, transition);
    // A crash takes messages with it.
    const { flight, queued } = transition.next;
    const isLeft = (message: number): boolean =>
      flight.includes(message) || queued.includes(message);
    return delayed.late.every(isLeft) ? delayed : { ...delayed, late: delayed.late.filter(isLeft) };
  }

  #of(world: WorldState, late: readonly number[], { move, sends }: Transition): Delayed {
    const waiting = [...new Set([...world.flight, ...world.queued])];
    const expected = waiting.filter((message) => !late.includes(message));
    switch (move.kind) {
      case 'lose':
        return { delays: 0, late: late.filter((message) => message !== move.input) };
      case 'crash':
        // One that has begun goes on.
        return { delays: expected.length === 0 || this.#system.hangs(world) ? 0 : 1, late };
      case 'take': {
        const { inputs, crash } = move;
        const isEarly = expected.some((message) => !inputs.includes(message));
        const intrudes = sends.length > 0 || crash !== null || this.#takesOwn(inputs);
        const overtaken = this.#overtaken(expected, inputs);
        const left = late.filter((message) => !inputs.includes(message));
        return {
          delays: (isEarly && intrudes ? 1 : 0) + Math.max(inputs.length - 1, 0) + overtaken.length,
          late: overtaken.length === 0 ? left : [...left, ...overtaken].sort(compareNumbers),
        };
      }
    }
  }

  #takesOwn(inputs: readonly number[]): boolean {
    return inputs.some((input) => this.#system.input(input).kind !== 'message');
  }

  /** What is taken as soon as it arrives overtakes nothing (eager-channels.ts). */
  #overtaken(expected: readonly number[], inputs: readonly number[]): readonly number[] {
    const taken = expected.filter((message) => {
      const info = this.#system.input(message);
      return inputs.includes(message) && info.kind === 'message' && !info.eager;
    });
    if (taken.length === 0) return taken;
    const last = Math.max(...taken.map((message) => this.#placeOf(message)));
    return expected.filter((message) => !inputs.includes(message) && this.#placeOf(message) < last);
  }

  /**
   * In the order of first sight, which is that of causes. Messages that differ by the names of members have one place, since
   * a state stands for all its renamings.
   */
  #placeOf(message: number): number {
    const known = this.#places.get(message);
    if (known !== undefined) return known;
    const same = Array.from({ length: this.#symmetry.order }, (_, by) =>
      this.#symmetry.input(message, by),
    );
    const place = Math.min(...same);
    for (const each of same) this.#places.set(each, place);
    return place;
  }
}
