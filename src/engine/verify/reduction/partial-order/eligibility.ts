/**
 * Decides which processes and messages are eligible for an ample set (ample-sets.ts): those that no
 * crash can affect.
 */
import { groupBy } from '../../../../base/collections.ts';
import type { CrashTarget } from '../../model/crash.ts';
import { type GlobalState, stopped } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import type { Bounds } from '../../model/transitions.ts';
import type { LossAllowance } from '../../refinement/quiescence.ts';
import { budgetOf } from './may-arrive.ts';

export interface EligibilityOptions {
  /** The highest bounds of the search. */
  readonly bounds: Bounds;
  readonly crashes: readonly CrashTarget[];
  /** Selects the messages whose loss does not count against the loss bound. */
  readonly free: LossAllowance['free'];
}

export class Eligibility {
  readonly #system: System;
  readonly #options: EligibilityOptions;

  constructor(system: System, options: EligibilityOptions) {
    this.#system = system;
    this.#options = options;
  }

  /** Groups the messages in flight by receiving process. */
  waiting(state: GlobalState): ReadonlyMap<number, readonly number[]> {
    return groupBy(
      [...state.flight, ...state.queued],
      (input) => this.#system.input(input).process,
    );
  }

  /** Returns whether the receiver is eligible and a future crash cannot lose the message. */
  mayTake(state: GlobalState, message: number): boolean {
    const info = this.#system.input(message);
    const { process } = info;
    if (info.kind !== 'message' || !this.mayAct(state, process)) return false;
    if (!budgetOf(this.#system, this.#options.bounds, state, process).crashes) return true;
    const { free } = this.#options;
    const crashed = { ...state, used: { ...state.used, crashes: 1 } };
    const isLostByCrash = !free(info, state) && free(info, crashed);
    return !isLostByCrash;
  }

  /** Returns whether the process is live and cannot crash any more. */
  mayAct(state: GlobalState, process: number): boolean {
    const system = this.#system;
    const { bounds, crashes } = this.#options;
    const local = state.nodes[process];
    if (local === undefined || local === stopped || system.isCrashing(local)) return false;
    if (!budgetOf(system, bounds, state, process).crashes) return true;
    return !crashes.some((target) => target.processes.includes(process));
  }
}
