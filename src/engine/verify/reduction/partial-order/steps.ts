/** Turns an ample set (ample-sets.ts) into transitions, and checks its cycle proviso. */

import type { GlobalState } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import {
  type Environment,
  type Transition,
  type Transitions,
  transitionsAt,
  transitionsOf,
  transitionsTaking,
} from '../../model/transitions.ts';
import type { LossAllowance } from '../../refinement/quiescence.ts';
import type { AmpleSet } from './ample-sets.ts';

export interface Stepping {
  readonly system: System;
  readonly environment: Environment;
  /** Selects the messages whose loss does not count against the loss bound. */
  readonly free: LossAllowance['free'];
}

/** Returns the transitions of an ample set, or all transitions if `ample` is null. */
export function stepsOf(
  { system, environment, free }: Stepping,
  state: GlobalState,
  ample: AmpleSet | null,
): Transitions {
  const isFree = (input: number): boolean => free(system.input(input), state);
  switch (ample?.kind) {
    case undefined:
      return transitionsOf(system, state, environment);
    case 'message': {
      const input = ample.message;
      return transitionsTaking(system, state, environment, { input, isFree: isFree(input) });
    }
    case 'processes':
      return transitionsAt(system, state, environment, { processes: ample.processes, isFree });
  }
}

/**
 * The cycle proviso, which keeps an ample set from postponing other transitions indefinitely. Every
 * step of a closed set, or the delivery of a message (its first transition), must lead to a state
 * of higher age.
 *
 * Any fixed number per state is a sound age. The count of consumed inputs works better than the
 * discovery order, because one tick with three messages gets as far as three ticks but is
 * discovered sooner.
 */
export function satisfiesCycleProviso(
  age: number,
  ample: AmpleSet,
  agesAfter: readonly number[],
): boolean {
  const decisive = ample.kind === 'processes' ? agesAfter : agesAfter.slice(0, 1);
  return decisive.length > 0 && decisive.every((after) => after > age);
}

/** Counts the inputs that a transition consumes or loses, with a minimum of one. */
export function inputsOf({ move }: Transition): number {
  return move.kind === 'take' ? Math.max(move.inputs.length, 1) : 1;
}
