/** The steps of a world that a search follows: all of them, or those of what goes first (independence.ts). */

import type { System } from '../model/system.ts';
import {
  type Policy,
  type Transition,
  type Transitions,
  transitionsAt,
  transitionsOf,
  transitionsTaking,
} from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';
import type { First } from '../reduction/independence.ts';
import type { Losing } from '../refinement/completeness.ts';

export interface Stepping {
  readonly system: System;
  readonly policy: Policy;
  /** Messages that may count as lost without limit. */
  readonly free: Losing['free'];
}

export function stepsOf(
  { system, policy, free }: Stepping,
  world: WorldState,
  first: First | null,
): Transitions {
  const isFree = (input: number): boolean => free(system.input(input), world);
  switch (first?.kind) {
    case undefined:
      return transitionsOf(system, world, policy);
    case 'message': {
      const input = first.message;
      return transitionsTaking(system, world, policy, { input, isFree: isFree(input) });
    }
    case 'processes':
      return transitionsAt(system, world, policy, { processes: first.processes, isFree });
  }
}

/**
 * Whether what goes first leads on: all steps of processes, and the taking of a message (the first of its steps, beside
 * losing it), lead to worlds of a higher age. Else it could be put before everything else for ever. Any number that a
 * world has for good will do: inputs taken by then are better than the order of first sight, since a tick that takes three
 * messages leads as far as three ticks, and is met sooner.
 */
export function leadsOn(age: number, first: First, agesAfter: readonly number[]): boolean {
  const decisive = first.kind === 'processes' ? agesAfter : agesAfter.slice(0, 1);
  return decisive.length > 0 && decisive.every((after) => after > age);
}

/** Inputs that a step takes or loses; one without any counts as one. */
export function inputsOf({ move }: Transition): number {
  return move.kind === 'take' ? Math.max(move.inputs.length, 1) : 1;
}
