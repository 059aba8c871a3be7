/** The refinement rule `decouple/asymmetric`. */

import { type RefinementRule, refinement } from '../../../src/rewrite/rule.ts';
import {
  deltasRequireInput,
  mayBeHeldBack,
  moveIndependent,
  nothingOnDisk,
} from '../../shared/batching/conditions.ts';
import { ownsState, redirectable } from '../../shared/conditions.ts';
import { examples } from './cases.ts';
import { asymmetricCuts } from './match.ts';
import { boundedAsymmetric } from './model.ts';

/**
 * Asymmetric decoupling: moves an upstream component to its own process. The staying component
 * reads what the moved one derives, but not the other way round (ADR 8).
 *
 *     before   alarm(x) :- report(_, x), x > 1
 *              told@c(x) :~ report(c, x)
 *              raised(x) :- alarm(x)
 *
 *     moves    derives `alarm`, and sends the `alarm` facts of a tick as one numbered batch;
 *              holds `told` back until all batches so far are acknowledged
 *     stays    applies one complete batch per tick, in order, and acknowledges it;
 *              raised(x) :- alarm(x)
 *
 * Soundness: a tick of the moved component and the tick that applies its batch together form one
 * tick of the original; a tick without a batch forms one by itself. The combined tick takes effect
 * when the batch is applied, so the outputs of that tick and of later ones wait for the
 * acknowledgement. Nothing waits while no batch is pending. The published rule also requires a
 * monotonic or functional component; atomic, ordered batches make that unnecessary
 * (docs/theory.md#batching).
 *
 * The conditions exclude these counterexamples:
 *
 * - `redirectable`: clients would keep sending a moved channel to the old address.
 * - `may-be-held-back`: held messages are released together, which reorders an `ordered` channel
 *   and merges copies on a `bag` channel. A crash loses them.
 * - `nothing-on-disk`: after a crash, the disk of the moved component could reflect a tick whose
 *   batch was never applied.
 * - `existence`: `told@c(x) :~ seen(c, x)` over a persistent `seen` fires without an input, so a
 *   held message would be sent a second time when the hold ends.
 */
export const decoupleAsymmetric: RefinementRule = refinement({
  name: 'decouple/asymmetric',
  cites: [1],
  theorem:
    'the ticks of the staying component and the ticks of the moved one, each placed where its latest batch was applied, form a run of the original, because batches are applied atomically, one per tick and in order, and outputs wait for them (technical report, A.5, with batches instead of monotonicity)',
  choose: asymmetricCuts,
  where: [
    redirectable,
    moveIndependent,
    ownsState,
    mayBeHeldBack,
    nothingOnDisk,
    deltasRequireInput,
  ],
  bounded: boundedAsymmetric,
  // Conditions without a rejected example: the matcher closes the moved set under its dependencies,
  // so `independent(move, stay)` and `owns-its-state` hold by construction.
  examples,
});
