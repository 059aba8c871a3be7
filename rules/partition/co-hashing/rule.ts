/** The refinement rule `partition/co-hashing`. */

import { type RefinementRule, refinement } from '../../../src/optimizer/rewrite/rule.ts';
import { byColumns } from '../../shared/partitioning.ts';

const RESEND = 'timer beat every 100  answer@c(k, x) :~ beat(), cell(k, x), client(c)';
const MARKED = `timer beat every 100  old(k) :+ beat(), cell(k, _)  persist old
  answer@c(k, x) :~ beat(), old(k), cell(k, x), client(c)`;

/**
 * Partitions a component by key columns, chosen so that facts that meet are on the same partition.
 * Facts meet in joins, antijoins and aggregation groups, and in the head of a local clause.
 *
 *     before   cell(k, x) :- put(_, k, x)
 *              answer@c(k, x) :~ get(c, k), cell(k, x)
 *
 *     after    the same clauses on every partition; senders route `put` and `get` by `k`
 *
 * Soundness: all facts of a derivation are on one partition, so each partition derives from its
 * share what the original derives from that share. The ticks of different partitions commute. Each
 * partition has its own timers. When one fires, the original fires it for all keys, and loses the
 * messages of the other partitions.
 *
 * The conditions exclude these counterexamples:
 *
 * - `co-hashing`: in `answer@c(0, 0) :~ get(c, j), cell(k, _), j < k`, the two facts may be on
 *   different partitions, and the answer is lost.
 * - `keyed-inputs`: an initial fact has no key. With `cell(k, x) :+ cell(k, x), !beat()`, a client
 *   could find one key cleared, and then another that is not.
 * - `own-messages-stay`: another process could act on a message to the own member, although a
 *   crash then loses what the sender wrote in that tick.
 * - `keeps-order`: messages of an `ordered` channel that go to different partitions lose their
 *   order.
 * - `messages-carry-key`: two partitions could each send a message that the original sends once.
 */
export const partitionCoHashing: RefinementRule = refinement({
  name: 'partition/co-hashing',
  cites: [1],
  theorem:
    'if all facts of every proof tree are on one partition, each partition derives what the original derives from its share, and the partitions interleave freely (technical report, B.1)',
  ...byColumns,
  keepsBatches: true,
  standsFor: 'partition',
  // test/rules/wrong-plans.test.ts has a program that violates `own-messages-stay`.
  examples: {
    fires: [
      { program: program({}), role: 'server' },
      { program: program({ also: RESEND }), role: 'server' },
      { program: program({ also: MARKED }), role: 'server' },
    ],
    rejects: [
      {
        program: program({ also: RESEND, answers: 'reliable' }),
        role: 'server',
        condition: 'keyed-inputs',
      },
      {
        program: program({
          also: 'timer beat every 100  cell(k, 0) :+ beat(), !cell(k, 1), cell(k, _)',
        }),
        role: 'server',
        condition: 'keyed-inputs',
      },
      { program: program({ flags: 'ordered' }), role: 'server', condition: 'keeps-order' },
      {
        program: program({ sent: '0, x', answers: 'bag' }),
        role: 'server',
        condition: 'messages-carry-key',
      },
      {
        program: program({ also: 'answer@c(0, 0) :~ get(c, j), cell(k, _), j < k' }),
        role: 'server',
        condition: 'co-hashing',
      },
    ],
  },
});

/** The example program. The options introduce the counterexamples. */
function program({ state = '', sent = 'k, x', also = '', flags = '', answers = '' }): string {
  return `
role client external
role front {
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  relation cell(k: int, x: int)
  cell(k, x) :- put(_, k, x)
  persist cell
  ${state}
  answer@c(${sent}) :~ get(c, k), cell(k, x)
  ${also}
}
channel write(c: client, k: int, x: int): client -> front
channel read(c: client, k: int): client -> front
channel put(c: client, k: int, x: int): front -> server ${flags}
channel get(c: client, k: int): front -> server
channel answer(k: int, x: int): server -> client ${answers}
`;
}
