/** The bounds of model checking. The JSON report includes them under these field names. */

import type { NamedCommand } from './command-set.ts';

/**
 * Selects the reductions of the search (docs/explanations/testing.md#verification).
 *
 * - `all`: every reduction. The shallow first pass omits partial-order reduction.
 * - `eager`: partial-order reduction in the shallow pass too.
 * - `none`: no reduction.
 */
export type Reductions = 'all' | 'eager' | 'none';

/** The finite instance that is model-checked, and the limits on the work spent on it. */
export interface Scope {
  /** Parameter values for both programs. Undeclared names are ignored. */
  readonly parameters: Readonly<Record<string, number>>;
  /** The maximum number of partitions per role. */
  readonly partsMax: number;
  /**
   * The size of the largest command set. `clients` and `keys` bound the clients and keys that it
   * uses.
   */
  readonly commands: number;
  readonly clients: number;
  readonly keys: number;
  /** If not null, only these workload commands are checked, all on one key. */
  readonly sends: readonly NamedCommand[] | null;
  /** If positive, one command of a set may be sent a second time. */
  readonly retries: number;
  /**
   * The maximum numbers of duplicates, losses and crashes in one run. A run has only one kind of
   * fault.
   */
  readonly duplicates: number;
  readonly losses: number;
  readonly crashes: number;
  /**
   * The member that may crash, such as `acceptor 1`. Null gives each member its own configurations.
   */
  readonly crashing: string | null;
  /**
   * `joint` models the runtime. `separate` lets every process restart alone, whatever its state.
   * That models a deployment without incarnations, in which splitting volatile state is incorrect.
   */
  readonly incarnations: 'joint' | 'separate';
  /**
   * Rounds of timers and deliveries in the warm-up (warm-up.ts). The initial state is searched as
   * well.
   */
  readonly warmUpRounds: number;
  /** The number of leader terms in the warm-up. */
  readonly turns: number;
  /** The maximum number of periodic timer firings in one run, all at one member. */
  readonly firings: number;
  /** The member whose periodic timers fire. Null gives each member its own configurations. */
  readonly firing: string | null;
  /** The maximum number of per-fact timer firings in one run, at any member. */
  readonly expiries: number;
  /** The maximum number of messages and timers that one tick consumes. */
  readonly batchMax: number;
  readonly reductions: Reductions;
  /**
   * The delay bound of the delay-bounded search, which runs first. A negative value skips that
   * search.
   */
  readonly delaysMax: number;
  /** The number of bound levels for the original. Each level raises the bounds by one. */
  readonly levels: number;
  /**
   * The maximum number of states over all configurations. `statesPerSearchMax` limits a single one.
   */
  readonly statesMax: number;
  readonly statesPerSearchMax: number;
  /**
   * States of the original explored for one history event, before falling back to a single witness
   * run.
   */
  readonly statesPerEventMax: number;
  /** States of the original explored in search of one witness run. */
  readonly statesPerWitnessMax: number;
  /**
   * Replaces the two limits above when a search is repeated after an `unknown` result. There is no
   * repeat unless it exceeds `statesPerEventMax`.
   */
  readonly statesUnsureMax: number;
  /**
   * Transitions of the original explored over all configurations. This needs its own limit, because
   * the cost of finding a history in the original is unrelated to the number of plan states.
   */
  readonly originalStepsMax: number;
  /** States explored to establish that timers can produce no further output. */
  readonly deadStatesMax: number;
  /** Fair rounds without an output after which an infinite run counts as quiet (quiescence.ts). */
  readonly quietRounds: number;
  /**
   * Fair rounds without an output that count as a liveness violation, if the original always
   * produces one within `quietRounds`.
   */
  readonly stalledRounds: number;
  /** Ticks without input within which a process must settle, or else it faults. */
  readonly settleTicksMax: number;
}

export const defaultScope: Scope = {
  parameters: { f: 1 },
  partsMax: 2,
  commands: 2,
  clients: 2,
  keys: 2,
  sends: null,
  retries: 1,
  duplicates: 1,
  losses: 1,
  crashes: 1,
  crashing: null,
  incarnations: 'joint',
  warmUpRounds: 3,
  turns: 1,
  firings: 1,
  firing: null,
  expiries: 2,
  batchMax: 3,
  reductions: 'all',
  delaysMax: 1,
  levels: 3,
  statesMax: 1_000_000,
  statesPerSearchMax: 400_000,
  statesPerEventMax: 5_000,
  statesPerWitnessMax: 100_000,
  statesUnsureMax: 1_000_000,
  originalStepsMax: 50_000_000,
  deadStatesMax: 1_000,
  quietRounds: 8,
  stalledRounds: 64,
  settleTicksMax: 256,
};

/**
 * Returns the scope for executing a plan. Generated clauses add a few ticks, so a plan gets twice as
 * many to settle. It would otherwise fault where its original just stays within the limit.
 */
export function scopeOfPlan(scope: Scope): Scope {
  return { ...scope, settleTicksMax: 2 * scope.settleTicksMax };
}
