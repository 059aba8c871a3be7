import { type RefinementRule, refinement } from '../../../src/rewrite/rule.ts';
import { mayBeLost, nothingOnDisk, toldOfInputs } from '../../shared/batching/conditions.ts';
import { ownsState, stayIndependent } from '../../shared/conditions.ts';
import { boundedStateMachine } from './model.ts';
import { sequencedCuts } from './sequenced-cuts.ts';

const program = ({ total = '', sum = '' }): string => `
role client external
role server {
  relation accepted(x: int)
  ${total} relation total(n: int)
  init total(0)
  accepted(x) :- put(_, x), x > 0
  stored@c(x) :~ put(c, x), accepted(x)
  total(n + x) :+ total(n), accepted(x)
  total(n) :+ total(n), !accepted(_)
  sum@c(n) :~ ask(c), total(n)
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> server
channel stored(x: int): server -> client
channel sum(n: int): server -> client ${sum}
`;

/**
 * Moves clauses that the rest doesn't listen to, to a process that follows the rest batch by batch.
 *
 * The staying part takes all messages, those for the moved clauses too, and what a tick has for them goes over as one
 * batch. Batches are taken whole, one at a time, in order, so the moved part is the state machine that it was, only behind:
 * what it sends leaves late, and no client can tell that from a slow network. It may count, ask what is missing, and
 * forget. Unlike `decouple/asymmetric` nothing waits for an acknowledgement, since nobody reads the moved part.
 *
 * No message may go to the moved part by itself: with `ask` sent there a client that has seen `stored(1)` would find a sum
 * without it. Nor may it have a disk: after a crash that would lack a tick whose answers clients have seen.
 */
export const decoupleStateMachine: RefinementRule = refinement({
  name: 'decouple/state-machine',
  cites: [1],
  theorem:
    'a tick of the staying part together with the tick that takes its batch is a tick of the whole: batches are taken whole, one at a time, in order, with every message that the moved part reads, and a part without input rests (technical report, A.4)',
  choose: sequencedCuts,
  where: [stayIndependent, ownsState, toldOfInputs, nothingOnDisk, mayBeLost],
  bounded: boundedStateMachine,
  // What the rule proposes to move takes along what would read it, derive it, or last: `independent(stay, move)`,
  // `owns-its-state` and `existence` decline nothing of it.
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    declines: [
      { program: program({ total: 'durable' }), role: 'server', condition: 'nothing-on-disk' },
      { program: program({ sum: 'reliable' }), role: 'server', condition: 'may-be-lost' },
    ],
  },
});
