/** What the original may do in a search, and how far it is followed. */
import type { SendChoice } from '../model/client-interface.ts';
import type { Bounds, CrashTarget } from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';
import type { Independence } from '../reduction/independence.ts';
import type { Symmetry } from '../reduction/symmetry.ts';
import type { CompletenessLimits, Losing } from './completeness.ts';

export interface ReferenceLimits extends CompletenessLimits {
  /** States of the original that one event of a history leads through, before one run has to do. */
  readonly statesPerEventMax: number;
  /** States searched for one run with a history. */
  readonly statesPerWitnessMax: number;
  /** Steps that all searches may look at together. */
  readonly originalStepsMax: number;
}

export interface ReferenceOptions {
  /** Bounds of each level; a history is `violated` only when raising them changes nothing. */
  readonly levels: readonly Bounds[];
  readonly crashes: readonly CrashTarget[];
  /** It crashes where the history says so, and only there (crash-marks.ts); by default wherever it likes. */
  readonly marksCrashes?: boolean;
  /** What clients may send at all. */
  readonly choices: readonly SendChoice[];
  /** The states that runs start from. */
  readonly starts: readonly WorldState[];
  /** By level. */
  readonly independence: readonly Independence[];
  readonly symmetry: Symmetry;
  /** Messages that may count as lost without limit. */
  readonly free: Losing['free'];
  /** Outputs that may be lost on their way to the client, so that a complete history is without them. */
  readonly lostOutput: (output: number) => boolean;
  readonly limits: ReferenceLimits;
}
