/**
 * Counts the *delays* of a run, following Emmi, Qadeer and Rakamarić, "Delay-Bounded Scheduling"
 * (POPL 2011).
 *
 * The base scheduler delivers all messages in a fixed order, one per tick, before any command,
 * timer or crash. Each of these deviations costs one delay:
 *
 * - A message is overtaken by a later one. It is then *late*, and may arrive at any time.
 * - A command, timer or crash occurs while a message that is not late is in flight.
 * - A tick consumes one more input.
 *
 * Losses and duplicates cost no delay, because the scope bounds them. Most protocol bugs need few
 * delays, and there are few such runs.
 */
import { compareNumbers } from '../../../base/order.ts';
import type { GlobalState } from '../model/global-state.ts';
import type { System } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import type { Symmetry } from '../reduction/symmetry.ts';

export interface Delayed {
  /** The number of delays that the step costs. */
  readonly delays: number;
  /** The messages that are late after the step, ascending. */
  readonly late: readonly number[];
}

export class Delays {
  readonly #system: System;
  readonly #symmetry: Symmetry;
  readonly #ranks = new Map<number, number>();

  constructor(system: System, symmetry: Symmetry) {
    this.#system = system;
    this.#symmetry = symmetry;
  }

  /** Computes the cost of a transition. `late` lists the messages that are late before it. */
  of(state: GlobalState, late: readonly number[], transition: Transition): Delayed {
    const delayed = this.#of(state, late, transition);
    // A crash may have dropped late messages.
    const { flight, queued } = transition.next;
    const isLeft = (message: number): boolean =>
      flight.includes(message) || queued.includes(message);
    return delayed.late.every(isLeft) ? delayed : { ...delayed, late: delayed.late.filter(isLeft) };
  }

  #of(state: GlobalState, late: readonly number[], { move, sends }: Transition): Delayed {
    const waiting = [...new Set([...state.flight, ...state.queued])];
    const expected = waiting.filter((message) => !late.includes(message));
    switch (move.kind) {
      case 'lose':
        return { delays: 0, late: late.filter((message) => message !== move.input) };
      case 'crash': {
        // Completing a crash that began in mid-step is free.
        const isFree = expected.length === 0 || this.#system.hasPendingCrash(state);
        return { delays: isFree ? 0 : 1, late };
      }
      case 'take': {
        const { inputs, crash } = move;
        const leavesExpected = expected.some((message) => !inputs.includes(message));
        const isIntrusion = sends.length > 0 || crash !== null || this.#hasTimer(inputs);
        const overtaken = this.#overtaken(expected, inputs);
        const left = late.filter((message) => !inputs.includes(message));
        const intrusions = leavesExpected && isIntrusion ? 1 : 0;
        const extraInputs = Math.max(inputs.length - 1, 0);
        return {
          delays: intrusions + extraInputs + overtaken.length,
          late: overtaken.length === 0 ? left : [...left, ...overtaken].sort(compareNumbers),
        };
      }
    }
  }

  #hasTimer(inputs: readonly number[]): boolean {
    return inputs.some((input) => this.#system.input(input).kind !== 'message');
  }

  /**
   * Returns the messages that the inputs overtake. An eagerly delivered message overtakes nothing.
   */
  #overtaken(expected: readonly number[], inputs: readonly number[]): readonly number[] {
    const taken = expected.filter((message) => {
      const info = this.#system.input(message);
      return inputs.includes(message) && info.kind === 'message' && !info.eager;
    });
    if (taken.length === 0) return taken;
    const last = Math.max(...taken.map((message) => this.#rankOf(message)));
    return expected.filter((message) => !inputs.includes(message) && this.#rankOf(message) < last);
  }

  /**
   * Returns a message's rank in the base order. Ids are assigned on first sight, which respects
   * causality. Symmetric messages share a rank, because a state represents all its permutations.
   */
  #rankOf(message: number): number {
    const known = this.#ranks.get(message);
    if (known !== undefined) return known;
    const same = Array.from({ length: this.#symmetry.order }, (_, by) =>
      this.#symmetry.input(message, by),
    );
    const rank = Math.min(...same);
    for (const each of same) this.#ranks.set(each, rank);
    return rank;
  }
}
