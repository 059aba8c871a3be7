/**
 * Random pre-exploration, which collects local steps before a search starts. Ample sets are chosen
 * from the known steps (ample-sets.ts). Choices made too early are often invalid, and expanding
 * their nodes again multiplies the states. Random runs find nearly all steps in a fraction of the
 * search time.
 */
import { Prng } from '../../../../base/prng.ts';
import type { GlobalState } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import { type Environment, transitionsOf } from '../../model/transitions.ts';
import type { AmpleSets } from './ample-sets.ts';

/** Pre-exploration stops after this many consecutive runs without a new step. */
const idleMax = 40;
const runsMax = 4_000;

/** The maximum length of one run, in transitions. Runs with periodic timers may be infinite. */
const stepsMax = 400;

/** The maximum number of transitions generated over all runs. */
const generatedMax = 150_000;

/**
 * The maximum number of known steps. With many messages in flight, a single state has thousands,
 * and random runs cannot cover them.
 */
const knownStepsMax = 5_000;

/**
 * Records the steps of random runs from `from`.. The seed is fixed, so the search stays
 * deterministic.
 */
export function preExplore(
  ampleSets: AmpleSets,
  system: System,
  environment: Environment,
  from: GlobalState,
): void {
  const random = Prng.fromSeed(0);
  const isEnough = (generated: number): boolean =>
    generated >= generatedMax || ampleSets.version >= knownStepsMax;
  for (
    let run = 0, idle = 0, generated = 0;
    run < runsMax && idle < idleMax && !isEnough(generated);
    run++
  ) {
    const before = ampleSets.version;
    let state = from;
    for (let step = 0; step < stepsMax; step++) {
      const { list } = transitionsOf(system, state, environment);
      for (const each of list) ampleSets.recordTransition(state, each);
      generated += list.length;
      if (list.length === 0) break;
      state = random.pick(list).next;
    }
    idle = ampleSets.version === before ? idle + 1 : 0;
  }
}
