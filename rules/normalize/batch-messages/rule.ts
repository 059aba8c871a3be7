/** The whole-program pass `normalize/batch-messages`. */

import { binary, call, holds, is, now, volatile } from '../../../src/language/ir/build.ts';
import { type Clause, type HeadArgument, plainArguments } from '../../../src/language/ir/clause.ts';
import { changeRole, mapClauses } from '../../../src/language/ir/edit.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { INT, type Type } from '../../../src/language/ir/type.ts';
import {
  type Examples,
  type PassProposal,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import {
  type ClauseChange,
  internalChannels,
  sendsRows,
} from '../../shared/channel/channel-use.ts';
import { sentOften, unwatched } from '../../shared/channel/conditions.ts';
import { channelReliable, duplicatesHarmless, sentTogether } from './conditions.ts';
import { sendsSeveral } from './multiplicity.ts';

/** Proposes a batch channel for each unrouted channel that has a single sending clause. */
function* proposeBatches(program: Program): Iterable<PassProposal<ClauseChange>> {
  for (const { channel, senders } of internalChannels(program)) {
    const [sender, ...others] = senders;
    if (sender === undefined || others.length > 0 || channel.route.length > 0) continue;
    const { role, clause } = sender;
    const allColumns = [...channel.columns.keys()];
    if (!sendsRows(clause, channel) || !sendsSeveral(program, role, clause, allColumns)) continue;
    const batch = batchOf(program, channel);
    const sending = mapClauses(program, (each) =>
      each === clause ? sendBatch(clause, batch) : each,
    );
    yield {
      at: role.name,
      change: { channel: channel.name, clause: clause.id },
      after: {
        ...changeRole(sending, channel.to, (reader) =>
          unpackBatch(program, reader, channel, batch),
        ),
        channels: program.channels.map((each) => (each === channel ? batch : each)),
      },
      summary: `batches the \`${channel.name}\` messages of a tick into one \`${batch.name}\` per receiver`,
    };
  }
}

/**
 * Declares the batch channel. `get` needs a default for indices out of range, and not every type
 * has a literal, so the column `one` carries an arbitrary item for that purpose.
 */
function batchOf(program: Program, channel: Channel): Channel {
  const items = channel.columns.map(({ type }) => type);
  const [only] = items;
  const item: Type = only !== undefined && items.length === 1 ? only : { kind: 'tuple', items };
  return {
    ...channel,
    name: freshName(program, `${channel.name}Batch`),
    columns: [
      { name: 'items', type: { kind: 'list', item } },
      { name: 'one', type: item },
    ],
    dependencies: [],
    // Duplicating a batch would duplicate all of its messages together.
    flags: { ...channel.flags, duplicating: false },
  };
}

function sendBatch(clause: Clause, batch: Channel): Clause {
  const of = plainArguments(clause.head);
  const args = (['collect', 'choose'] as const).map(
    (aggregate): HeadArgument => ({ kind: 'aggregate', aggregate, of, fallback: null }),
  );
  return { ...clause, id: batch.name, head: { ...clause.head, relation: batch.name, args } };
}

/**
 * Unpacks each batch into a transient relation named after the old channel, so that the readers are
 * unchanged.
 */
function unpackBatch(program: Program, reader: Role, channel: Channel, batch: Channel): Role {
  const indices = freshName(program, `${channel.name}Place`);
  const [items, one, at] = [variable('items'), variable('one'), variable('at')];
  const item = call('get', items, at, one);
  const { name, columns, dependencies } = channel;
  const message =
    columns.length === 1
      ? [item]
      : columns.map((_, index): Expression => ({ kind: 'component', of: item, index }));
  const nextIndex = binary(at, '+', int(1));
  const size = call('size', items);
  return {
    ...reader,
    relations: [
      ...reader.relations,
      volatile(indices, [{ name: 'at', type: INT }]),
      { ...volatile(name, columns), dependencies },
    ],
    clauses: [
      now(indices, [int(0)], [holds(batch.name, [WILDCARD, WILDCARD])]),
      now(
        indices,
        [nextIndex],
        [
          holds(indices, [at]),
          holds(batch.name, [items, WILDCARD]),
          is(binary(nextIndex, '<', size)),
        ],
        `${indices}Next`,
      ),
      now(name, message, [
        holds(batch.name, [items, one]),
        holds(indices, [at]),
        is(binary(at, '<', size)),
      ]),
      ...reader.clauses,
    ],
  };
}

const program = ({ source = 'put(k)', flags = 'reliable', packed = '', tail = '' }): string => `
role client external
role shop {
  static kit(k: int, part: int) { (1, 10), (1, 11), (2, 20) }
  relation seen(k: int)
  seen(k) :- put(k)
  persist seen
  ok@c(k) :~ put(k), client(c)
  line@p(k, part) :~ ${source}, kit(k, part), packer(p)
}
role packer {
  packed@c(k, part) :~ line(k, part), client(c)
}
channel put(k: int): client -> shop reliable
channel line(k: int, part: int): shop -> packer ${flags}
channel ok(k: int): shop -> client reliable
channel packed(k: int, part: int): packer -> client reliable ${packed}
${tail}
`;

const examples: Examples = {
  fires: [{ program: program({}), role: 'shop' }],
  rejects: [
    {
      program: program({ tail: 'invariant told: ok(1) => line(1, _)' }),
      role: 'shop',
      condition: 'unwatched',
    },
    {
      program: program({ source: 'seen(k)', packed: 'bag' }),
      role: 'shop',
      condition: 'sent-together',
    },
    { program: program({ flags: 'lossy' }), role: 'shop', condition: 'nothing-lost' },
    { program: program({ packed: 'bag' }), role: 'shop', condition: 'repeats-harmless' },
  ],
};

/**
 * Sends all messages from one clause to one receiver in a tick as a single list. The receiver
 * unpacks the list in the tick in which it arrives. No message waits for a batch to fill.
 *
 *     before   line@p(k, part) :~ put(k), kit(k, part), packer(p)
 *     after    lineBatch@p(collect<k, part>, choose<k, part>) :~ put(k), kit(k, part), packer(p)
 *
 * Every run is a run of the original in which those messages arrive together. The pass is used only
 * on request, because a batch must fit in one frame of the runtime, and the saving depends on
 * whether the transport already coalesces writes.
 *
 * The conditions exclude:
 *
 * - `unwatched`: an invariant that needs the old channel's messages.
 * - `sent-together`: a clause over state, `line@p(k, part) :~ seen(k), ..`. It sends only new
 *   facts, but the list would contain all of them again.
 * - `nothing-lost`: a lossy channel, where one loss would drop the whole batch.
 * - `repeats-harmless`: a reader that counts arrivals.
 */
export const batchMessages: PassRule = passRule({
  name: 'normalize/batch-messages',
  cites: [],
  taken: 'on-request',
  theorem:
    'the messages of a batch were sent in one tick, and the original may also deliver them in one tick',
  choose: proposeBatches,
  where: [sentOften(2), unwatched, sentTogether, channelReliable, duplicatesHarmless],
  witness: () => ({ kind: 'none' }),
  // No counterexample: `sent-often` is a cost condition.
  examples,
});
