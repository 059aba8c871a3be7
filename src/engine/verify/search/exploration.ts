/** The result of searching one configuration. */

import type { Violation } from '../../sim/invariant-monitor.ts';
import type { Trail } from '../model/trail.ts';

export interface Exploration extends Compared {
  /** The number of states stored. */
  readonly states: number;
  /** False if the search stopped early. */
  readonly complete: boolean;
  /** The first invariant violation, or null. */
  readonly broken: { readonly trail: Trail; readonly violation: Violation } | null;
}

export interface ComparisonCounts {
  /** The number of histories that differ in their sends, outputs or output-before-send pairs. */
  readonly histories: number;
  /** The number of terminal states, each of which was checked for liveness. */
  readonly completions: number;
  /** The number of states of infinite runs that were accepted as quiet (quiescence.ts). */
  readonly quietCompletions: number;
  /** The number of states for which liveness is undecided. */
  readonly openCompletions: number;
}

export interface Compared extends ComparisonCounts {
  /** A safety violation: a history that the original lacks. */
  readonly violation: Trail | null;
  /** A liveness violation: a complete history that is not a complete history of the original. */
  readonly stall: Stall | null;
  /** A history that the original lacks at every level tried, but may have with higher bounds. */
  readonly unknown: Trail | null;
}

export interface Stall {
  readonly trail: Trail;
  /** True if the run is quiet and not known to be complete. */
  readonly isQuiet: boolean;
}
