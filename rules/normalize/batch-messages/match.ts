/** Combines the messages that a clause sends to one receiver in a tick into one list message. */

import { binary, call, holds, is, now, volatile } from '../../../src/ir/build.ts';
import type { Clause, HeadArgument } from '../../../src/ir/clause.ts';
import { changeRole, freshName, freshVariables, mapClauses } from '../../../src/ir/edit.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { INT, type Type } from '../../../src/ir/type.ts';
import type { PassProposal } from '../../../src/rewrite/rule.ts';
import type { ClauseChange } from '../../shared/channel/change.ts';
import { internalChannels, sendsRows } from '../../shared/channel/channel-use.ts';
import { sendsSeveral } from '../../shared/channel/multiplicity.ts';

/** Proposes a batch channel for each unrouted channel that has a single sending clause. */
export function* proposeBatches(program: Program): Iterable<PassProposal<ClauseChange>> {
  for (const { channel, senders } of internalChannels(program)) {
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
  const of = clause.head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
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
