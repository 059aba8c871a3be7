/** The refinement rule `partition/partial`. */

import {
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { redirectable } from '../../shared/conditions.ts';
import {
  coHashed,
  keepsOrder,
  keyedInputs,
  mayBeLost,
  messagesCarryKey,
  replicatedAlike,
  restoredAlike,
} from '../../shared/coordinator/conditions.ts';
import { coordinatorProposals } from '../../shared/coordinator/match.ts';
import { protocolWitness } from '../../shared/cut.ts';

type Rejection = Examples['rejects'][number];

const program = (changes: Readonly<Record<string, string>>): string =>
  Object.entries(changes).reduce(
    (text, [from, to]) => text.replace(from, to),
    `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  durable relation raised(n: int)
  relation top(n: int)
  relation cell(k: int)
  init raised(0)
  raised(n) :- raise(_, n)
  persist raised
  top(max<n>) :- raised(n)
  level@c(m) :~ raise(c, _), top(m)
  cell(k) :- put(_, k, n), top(n)
  persist cell
  done@c(k, n) :~ put(c, k, n), top(n)
  refused@c(k, m) :~ put(c, k, n), top(m), n < m
  held@c(k, m) :~ raise(c, _), top(m), cell(k)
}
channel up(c: client, n: int): client -> front
channel write(c: client, k: int, n: int): client -> front
channel raise(c: client, n: int): front -> server
channel put(c: client, k: int, n: int): front -> server
channel level(m: int): server -> client
channel done(k: int, n: int): server -> client
channel refused(k: int, m: int): server -> client
channel held(k: int, m: int): server -> client
`,
  );

const rejectedBy = (condition: string, changes: Readonly<Record<string, string>>): Rejection => {
  return { program: program(changes), role: 'server', condition };
};

const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    rejectedBy('redirectable', {
      '  put@s(c, k, n) :~ write(c, k, n), server(s)\n': '',
      'front -> server\nchannel level': 'client -> server\nchannel level',
    }),
    rejectedBy('replicated-alike', {
      'top(max': 'timer beat every 9  raised(9) :- beat()  top(max',
    }),
    rejectedBy('keeps-order', { 'server\nchannel level': 'server ordered\nchannel level' }),
    rejectedBy('messages-carry-key', {
      'done@c(k, n)': 'done@c(0, n)',
      'client\nchannel refused': 'client bag\nchannel refused',
    }),
    rejectedBy('may-be-lost', { 'held(k: int, m: int): server -> client': '$& reliable' }),
    rejectedBy('restored-alike', {
      'relation cell': 'durable relation cell',
      'persist cell': 'cell(k) :- raise(_, n), cell(k)  persist cell',
    }),
  ],
};

/**
 * Partial partitioning: partitions the state that has a key and replicates the rest, such as a log
 * of slots next to a ballot.
 *
 *     before        raised(n) :- raise(_, n)
 *                   top(max<n>) :- raised(n)
 *                   cell(k) :- put(_, k, n), top(n)
 *
 *     coordinator   derives `raised` and `top`; broadcasts `raise` in barrier rounds
 *     partitions    receive `put` by `k`; keep copies of `raised` and `top`; derive `cell`
 *
 * The channels without a key are the replicated inputs. The coordinator keeps the member's address
 * and processes them in barrier rounds. It locks all partitions, which then buffer their keyed
 * inputs. When all have confirmed, it applies the replicated inputs and broadcasts them. When it
 * has settled, each partition replays its ticks, with a copy of its disk, and then unlocks. The
 * first tick after every start is also a round, which distributes the initial and recovered facts.
 * If the coordinator crashes during a round, the whole member crashes, and the next incarnation
 * begins with such a round.
 *
 * Soundness: a round is equivalent to one tick of the original, because a client that has seen it
 * on one partition cannot reach a partition that has not applied it. Without the lock, a client
 * could learn of a higher ballot and then still get a vote for a lower one. The published mechanism
 * lets a partition apply replicated inputs together with the buffered ones; a message caused by the
 * round would then appear simultaneous with it.
 *
 * The partitioned clauses must meet the conditions of `partition/co-hashing`. Further conditions
 * exclude these counterexamples:
 *
 * - `replicated-alike`: with `raised(9) :- beat()`, the timer fires separately on each partition
 *   and the copies diverge.
 * - `may-be-lost`: after a crash during a round, some partitions have sent their outputs of the
 *   round and others never will.
 * - `restored-alike`: after a crash, the coordinator's disk could reflect a round that a
 *   partition's disk does not, or lack the write of a delay that expired before the round.
 */
export const partitionPartial: RefinementRule = refinement({
  name: 'partition/partial',
  cites: [1],
  theorem:
    'a barrier round is one tick of the original that receives only the replicated inputs, because all partitions are locked; between rounds the replicated state is constant and the partitions interleave as under co-hashing (technical report, B.3, with a separate tick for the round instead of merging it with buffered inputs)',
  choose: partialPartitionings,
  where: [
    redirectable,
    keyedInputs,
    replicatedAlike,
    keepsOrder,
    messagesCarryKey,
    mayBeLost,
    restoredAlike,
    coHashed,
  ],
  witness: protocolWitness,
  // Conditions without a rejected example: the matcher searches for valid policies, so
  // `keyed-inputs` and `co-hashing` only confirm its result.
  examples,
});

/** Proposes the splits that need no aggregate across partitions. */
function* partialPartitionings(site: Site): Iterable<Proposal> {
  yield* coordinatorProposals(site, ({ sums }) => sums.length === 0);
}
