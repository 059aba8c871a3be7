/** What a clause sends to one receiver in a tick as one message, which the receiver takes apart. */

import { duplicateInsensitive } from '../../../src/analysis/delivery.ts';
import { binary, call, holds, is, now, volatile } from '../../../src/ir/build.ts';
import type { Clause, HeadArgument } from '../../../src/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { INT, type Type } from '../../../src/ir/type.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import type { ProgramCondition } from '../../../src/rewrite/rule.ts';
import {
  changeRole,
  freshName,
  freshVariables,
  innerChannels,
  mapClauses,
  sendsRows,
} from '../../shared/channel/channel-use.ts';
import { decided, usedBefore } from '../../shared/channel/conditions.ts';
import { sendsSeveral } from '../../shared/channel/several-at-once.ts';

/** Of channels that one clause sends, to receivers of one process: the channel as a whole gives way to that of the batches. */
export function* batches(program: Program): Iterable<ProgramProposal> {
  for (const { channel, senders } of innerChannels(program)) {
    const [sender, ...others] = senders;
    if (sender === undefined || others.length > 0 || channel.route.length > 0) continue;
    const { role, clause } = sender;
    if (
      !sendsRows(clause, channel) ||
      !sendsSeveral(program, role, clause, [...channel.columns.keys()])
    )
      continue;
    const batch = batchOf(program, channel);
    const sending = mapClauses(program, (each) =>
      each === clause ? batching(clause, batch) : each,
    );
    yield {
      at: role.name,
      change: { kind: 'batch', channel: channel.name, clause: clause.id },
      after: {
        ...changeRole(sending, channel.to, (reader) => unbatching(program, reader, channel, batch)),
        channels: program.channels.map((each) => (each === channel ? batch : each)),
      },
      summary: `sends all \`${channel.name}\` of a tick as one \`${batch.name}\` to each receiver`,
    };
  }
}

/** `get` asks what to give beyond the end of a list, and not every type has a constant: so one of the items goes along. */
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
    // One copy of a batch would be a copy of each message.
    flags: { ...channel.flags, duplicating: false },
  };
}

function batching(clause: Clause, batch: Channel): Clause {
  const of = clause.head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
  const args = (['collect', 'choose'] as const).map(
    (aggregate): HeadArgument => ({ kind: 'aggregate', aggregate, of, fallback: null }),
  );
  return { ...clause, id: batch.name, head: { ...clause.head, relation: batch.name, args } };
}

/** The channel becomes a relation of its name, which holds in the tick in which a batch arrives: its readers stay as they are. */
function unbatching(program: Program, reader: Role, channel: Channel, batch: Channel): Role {
  const places = freshName(program, `${channel.name}Place`);
  const fresh = (hint: string): string => freshVariables(program, [hint])[0] ?? hint;
  const [items, one, at] = [
    variable(fresh('items')),
    variable(fresh('one')),
    variable(fresh('at')),
  ];
  const item = call('get', items, at, one);
  const { name, columns, dependencies } = channel;
  const message =
    columns.length === 1
      ? [item]
      : columns.map((_, index): Expression => ({ kind: 'component', of: item, index }));
  const behind = binary(at, '+', int(1));
  const size = call('size', items);
  return {
    ...reader,
    relations: [
      ...reader.relations,
      volatile(places, [{ name: 'at', type: INT }]),
      { ...volatile(name, columns), dependencies },
    ],
    clauses: [
      now(places, [int(0)], [holds(batch.name, [WILDCARD, WILDCARD])]),
      now(
        places,
        [behind],
        [holds(places, [at]), holds(batch.name, [items, WILDCARD]), is(binary(behind, '<', size))],
        `${places}Next`,
      ),
      now(name, message, [
        holds(batch.name, [items, one]),
        holds(places, [at]),
        is(binary(at, '<', size)),
      ]),
      ...reader.clauses,
    ],
  };
}

/** A message that is in two batches of one tick is there once, and a reader that counts arrivals would miss one. */
export const overlapUnseen: ProgramCondition = {
  name: 'repeats-harmless',
  holds: (match) => {
    const { channel } = usedBefore(match);
    const found = duplicateInsensitive(match.before, channel, 'same-life');
    return decided(found, `a \`${channel.name}\` that comes twice is as good as one`);
  },
};
