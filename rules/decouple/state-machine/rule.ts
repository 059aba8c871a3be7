/** The refinement rule `decouple/state-machine`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import { mayBeLost, nothingOnDisk } from '../../shared/batching/conditions.ts';
import { ownsState, stayIndependent } from '../../shared/conditions.ts';
import { protocolWitness } from '../../shared/cut.ts';
import { examples } from './cases.ts';
import { batchesRequireInput, neverAhead } from './conditions.ts';
import { stateMachineCuts } from './match.ts';

/**
 * State-machine decoupling: moves a downstream component to a process that follows the staying
 * component batch by batch. The staying component reads nothing that the moved one derives.
 *
 *     before   accepted(x) :- put(_, x), x > 0
 *              total(n + x) :+ total(n), accepted(x)
 *              sum@c(n) :~ ask(c), total(n)
 *
 *     stays    accepted(x) :- put(_, x), x > 0
 *              sends the `accepted` and `ask` facts of a tick as one numbered batch
 *     moves    applies one complete batch per tick, in order;
 *              total(n + x) :+ total(n), acceptedTaken(x)
 *              sum@c(n) :~ askTaken(c), total(n)
 *
 * Soundness: the moved component sees the same sequence of inputs as before, only later, and
 * clients cannot distinguish its late outputs from a slow network. It may therefore aggregate,
 * negate and delete. Unlike in `decouple/asymmetric`, nothing waits for an acknowledgement, because
 * nothing reads the moved component. All messages must pass through the staying component: if `ask`
 * went directly to the moved one, a client could see `stored(1)` and then a sum without the 1.
 *
 * The conditions exclude these counterexamples:
 *
 * - `nothing-on-disk`: after a crash, the disk of the moved component could lack a tick whose
 *   outputs clients have seen.
 * - `may-be-lost`: a crash loses the batches in flight, and with them their outputs.
 * - `never-ahead`: with `one(c) :+ put(c)` and `ok@c() :~ one(c)`, the moved component could send
 *   `ok` although a crash has lost the flush of the staying component's tick with `put`.
 * - `existence`: `flag() :+ in(_)` holds for the one tick after an input. The moved component
 *   settles between batches, so it would not see `flag` at that point.
 */
export const decoupleStateMachine: RefinementRule = refinement({
  name: 'decouple/state-machine',
  cites: [1],
  theorem:
    'a tick of the staying component and the tick that applies its batch together form a tick of the original, because batches contain every message that the moved component reads and are applied atomically, one at a time and in order, and a component without input is idle (technical report, A.4)',
  choose: stateMachineCuts,
  where: [stayIndependent, ownsState, batchesRequireInput, nothingOnDisk, mayBeLost, neverAhead],
  witness: protocolWitness,
  // Conditions without a rejected example: the matcher also moves every clause that reads or
  // derives the moved state and every persistent relation that the moved clauses read, so
  // `independent(stay, move)`, `owns-its-state` and `existence` hold by construction.
  examples,
});
