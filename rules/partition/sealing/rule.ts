import { type RefinementRule, refinement } from '../../../src/rewrite/rule.ts';
import { redirectable, stutters } from '../../shared/conditions.ts';
import {
  coHashed,
  keepsOrder,
  keyedInputs,
  mayBeLost,
  messagesCarryKey,
  replicatedAlike,
  restoredAlike,
  sumsAddUp,
} from '../../shared/coordinator/conditions.ts';
import { sealedCuts } from '../../shared/coordinator/cuts.ts';
import { boundedSealing } from '../../shared/model/partial.ts';

const program = ({ size = 'count<k>', flags = '' }): string => `
role client external
role front {
  asks@s() :~ ask(), server(s)
  put@s(k, n) :~ write(k, n), server(s)
}
role server {
  relation cell(k: int, n: int)
  relation size(s: int)
  cell(k, n) :- put(k, n)
  persist cell
  other@c(k) :~ put(k, n), cell(k, m), m < n, client(c)
  size(${size} default 0 over asks()) :- asks(), cell(k, n)
  total@c(s) :~ size(s), client(c)
  item@c(k, n) :~ asks(), cell(k, n), client(c)
}
channel ask(): client -> front
channel write(k: int, n: int): client -> front
channel asks(): front -> server
channel put(k: int, n: int): front -> server
channel total(s: int): server -> client ${flags}
channel item(k: int, n: int): server -> client
channel other(k: int): server -> client
`;

/**
 * Spreads by a key what sends a sealed set: facts, and a message that says how many they are.
 *
 * Who gets the set waits until it has as many facts as the seal says, so each process may send its own. The seal is of
 * all processes. What asks for it is an order, taken in a turn as in `partition/partial`; each process tells the coordinator its
 * share of that turn, and when all have, the coordinator adds them up and sends the seal. Nobody but messages may read the sum.
 *
 * If each process sealed its own share, a new leader of Paxos would take a part of an acceptor's log for the whole, and
 * give a slot that the others hold to another command. Shares must be of different facts: a count of values `n`
 * counts those twice that two processes have. And an order must ask for them, or there would be no turn in which they are there.
 */
export const partitionSealing: RefinementRule = refinement({
  name: 'partition/sealing',
  cites: [1],
  theorem:
    'the shares of a turn are those of one tick of the whole, since all processes are locked, so a seal that adds them up is the one that the whole would send in that tick; the rest is as under partial partitioning (technical report, B.4, with the sum at the sender in the place of the receiver)',
  choose: sealedCuts,
  where: [
    redirectable,
    keyedInputs,
    replicatedAlike,
    stutters,
    keepsOrder,
    messagesCarryKey,
    sumsAddUp,
    mayBeLost,
    restoredAlike,
    coHashed,
  ],
  bounded: boundedSealing,
  // The examples of `partition/partial` show the others: `redirectable`, `keyed-inputs`, `replicated-alike`,
  // `stutter-insensitive`, `keeps-order`, `messages-carry-key`, `restored-alike` and `co-hashing`.
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    declines: [
      { program: program({ size: 'count<n>' }), role: 'server', condition: 'sums-add-up' },
      { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
    ],
  },
});
