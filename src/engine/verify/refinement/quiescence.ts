/**
 * Decides whether a run is complete (quiescent): every message in flight is lost, and no sequence
 * of timer firings produces another output.
 *
 * Timers with numbered rounds have an infinite state space, for example when a coordinator keeps
 * resending to a dead participant. In that case one fair run is simulated (fair-run.ts). An output
 * shows that the run was not complete. Without an output in `quietRounds` rounds the run is
 * *quiet*. A quiet run of the plan must be matched by a complete or quiet run of the original. If
 * the original always continues and the plan stays quiet for `stalledRounds` rounds, that is a
 * liveness violation.
 *
 * This does not detect a livelock, a fair run without outputs in which outputs remain possible.
 * Only random testing covers that.
 */
import { getOrCompute } from '../model/caches.ts';
import { type GlobalState, GlobalStateTable, unused } from '../model/global-state.ts';
import type { InputInfo } from '../model/local-steps.ts';
import type { Scope } from '../model/scope.ts';
import { sameNumbers } from '../model/sorted-lists.ts';
import type { System } from '../model/system.ts';
import { transitionsOf } from '../model/transitions.ts';
import { fairRun } from './fair-run.ts';

/**
 * Whether a run is complete. `quiet` means that this is undecided and the fair run produces no
 * output. `pausing` means that the fair run produces no output but another timer order does.
 */
export type Answer = 'yes' | 'no' | 'quiet' | 'pausing' | 'unknown';

export type QuiescenceLimits = Pick<
  Scope,
  'deadStatesMax' | 'batchMax' | 'quietRounds' | 'stalledRounds'
>;

/** The messages that a complete run may leave undelivered. */
export interface LossAllowance {
  /** The maximum number of lost messages, including earlier losses. */
  readonly lossesMax: number;
  /**
   * Selects the *free* losses, which a crash explains and which do not count against `lossesMax`.
   */
  readonly free: (message: InputInfo, state: GlobalState) => boolean;
}

/** Decides quiescence for one system, and caches the answers. */
export class QuiescenceChecker {
  readonly #system: System;
  readonly #limits: QuiescenceLimits;
  readonly #stateTable: GlobalStateTable;
  readonly #answers = new Map<number, Answer>();

  constructor(system: System, limits: QuiescenceLimits) {
    this.#system = system;
    this.#limits = limits;
    this.#stateTable = new GlobalStateTable(system.engine.places.length);
  }

  /** Returns whether a run can end in this state if all messages in flight are lost. */
  isComplete(state: GlobalState, allowance: LossAllowance): Answer {
    const losses = state.used.losses + lossesToEnd(this.#system, state, allowance.free);
    if (losses > allowance.lossesMax) return 'no';
    const rest = withoutMessages(state);
    const hasNoTimers = state.nodes.every(
      (local, process) => this.#system.ownInputs(process, local).length === 0,
    );
    if (hasNoTimers) return 'yes';
    const id = this.#stateTable.idOf(rest);
    return getOrCompute(this.#answers, id, () => {
      const fairResult = fairRun(this.#system, rest, this.#limits.quietRounds);
      return fairResult === 'no' ? 'no' : this.#searchForOutput(rest, fairResult);
    });
  }

  /** Returns whether a quiet run stays quiet for `stalledRounds` rounds. */
  isStalled(state: GlobalState): boolean {
    return fairRun(this.#system, withoutMessages(state), this.#limits.stalledRounds) === 'quiet';
  }

  /**
   * Searches all timer firings for a new output. Returns `otherwise` if the state limit is reached.
   */
  #searchForOutput(from: GlobalState, otherwise: Answer): Answer {
    const stateTable = new GlobalStateTable(this.#system.engine.places.length);
    const faultless = { duplicates: 0, losses: 0, crashes: 0 };
    const timers = { firings: 1_000_000, expiries: 1_000_000, firingMember: null };
    const bounds = { ...faultless, ...timers, batch: this.#limits.batchMax };
    const environment = { bounds, crashes: [], choices: [] };
    stateTable.idOf(from);
    for (let next = 0; next < stateTable.size; next++) {
      if (stateTable.size > this.#limits.deadStatesMax) return otherwise;
      const state = stateTable.at(next);
      for (const transition of transitionsOf(this.#system, state, environment).list) {
        if (!sameNumbers(transition.next.emitted, from.emitted)) {
          return otherwise === 'quiet' ? 'pausing' : 'no';
        }
        stateTable.idOf({ ...transition.next, used: unused });
      }
    }
    return 'yes';
  }
}

/**
 * Counts the messages that must be lost for a run to end in this state. Returns infinity if it
 * cannot end: a reliable message is in flight, or a process is about to restart.
 */
function lossesToEnd(system: System, state: GlobalState, free: LossAllowance['free']): number {
  const pending = [...state.flight, ...state.queued].map((id) => system.input(id));
  const counted = pending.filter((info) => !free(info, state));
  const mayEnd = counted.every(isLossy) && !system.hasPendingCrash(state);
  return mayEnd ? counted.length : Number.POSITIVE_INFINITY;
}

/** Drops all messages in flight and resets the budgets. */
function withoutMessages(state: GlobalState): GlobalState {
  return { ...state, used: unused, sent: 0, flight: [], queued: [] };
}

export function isLossy(info: InputInfo): boolean {
  return info.kind === 'message' && info.channel.flags.lossy;
}
