/** What a search of all runs found. */

import type { Violation } from '../../sim/invariants.ts';
import type { Trail } from '../model/trail.ts';

export interface Exploration extends Compared {
  /** What the search had to keep: states of the plan, or of its members and their combinations, each with what clients saw. */
  readonly states: number;
  /** False when the search was stopped by its size. */
  readonly complete: boolean;
  /** An invariant of the plan that doesn't hold. */
  readonly broken: { readonly trail: Trail; readonly violation: Violation } | null;
}

export interface Compared {
  /** Histories that differ in what was sent, what came out, or which output preceded which send. */
  readonly histories: number;
  /** States in which a run may end for good, each judged for progress; and those of which it isn't clear. */
  readonly completions: number;
  /** Of runs that may go on for ever, those judged by many rounds (completeness.ts). */
  readonly quietCompletions: number;
  readonly openCompletions: number;
  /** A history that the original doesn't have. */
  readonly violation: Trail | null;
  /** A complete history that is no complete one of the original. */
  readonly stall: Stall | null;
  /** A history that is not found, and the original's bounds can't be raised far enough to be sure. */
  readonly unknown: Trail | null;
}

export interface Stall {
  readonly trail: Trail;
  /** It may go on for ever, and is judged by many rounds. */
  readonly isQuiet: boolean;
}
