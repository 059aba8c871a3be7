/** Puts `std/sessions.ir` between a role and its `once` channels. */

import { at } from '../../../base/assert.ts';
import { plain } from '../../../language/ir/build.ts';
import type { Clause } from '../../../language/ir/clause.ts';
import { type Expression, int } from '../../../language/ir/expression.ts';
import { SENT_AT } from '../../../language/ir/method.ts';
import type { Channel } from '../../../language/ir/program.ts';
import { channelNamed, onceChannels } from '../../../language/ir/schema.ts';
import { idempotentIdMin, sessionChannelNames } from '../../../language/ir/sessions.ts';
import { type Column, INT } from '../../../language/ir/type.ts';
import { repliesTo } from '../../../language/replication/once.ts';
import { type Assembly, given } from './assembly.ts';
import type { Table } from './tables.ts';
import { addTemplate, copyName, type Instance } from './template.ts';

export interface Sessions {
  readonly name: Instance;
  readonly replies: readonly Table[];
}

/**
 * Makes the role read its requests only through `accepted`, and reply only through `replied`. It
 * takes one input per tick, and a replica executes one command per tick. Returns null if no channel
 * is `once`.
 */
export function addSessions(assembly: Assembly, role: string, hasGroups: boolean): Sessions | null {
  const requests = onceChannels(assembly.written, role);
  if (requests.length === 0) return null;
  const witness = assembly.take('instance');
  const client = at(requests, 0).from;
  const ports: Record<string, string> = { server: role, client };
  for (const request of requests) {
    const accepted = copyName('accepted', request);
    ports[copyName('arrived', request)] = request.name;
    ports[accepted] = assembly.standIn(role, request, witness.names.get(accepted));
  }
  const replies = replyTables(assembly, role, witness.names.get(sessionChannelNames.error));
  const receiver: Column = { name: "to'", type: { kind: 'id', role: client } };
  for (const reply of replies) {
    const port = copyName('replied', reply);
    const replied = assembly.declare(role, witness.names.get(port), [receiver, ...reply.columns]);
    assembly.change('clause', role, (clause) => diverted(clause, reply.name, replied));
    ports[port] = replied;
    ports[copyName('reply', reply)] = reply.name;
  }

  const own = new Set(assembly.role(role).relations);
  const isReplicated = assembly.role(role).log !== undefined;
  const waitsForDisk = !isReplicated && [...own].some(({ durable }) => durable);
  const forgets = !isReplicated && !waitsForDisk;
  const isConstant = 'idsAhead' in witness.constants;
  const ahead = hasGroups ? idempotentIdMin : 0;
  const name = addTemplate(assembly, 'sessions', witness, {
    ports,
    constants: {
      waitsForDisk: int(Number(waitsForDisk)),
      forgets: int(Number(forgets)),
      idsAhead: isConstant ? int(ahead) : declareIdsAhead(assembly, ahead),
    },
    tables: { Request: requests.map(requestTable), Reply: replies },
  });
  assembly.change('role', role, (old) => ({ ...old, sequential: true }));
  assembly.change('relation', role, (each) =>
    forgets && !own.has(each) ? { ...each, durable: false } : each,
  );
  assembly.change('channel', null, (channel) => {
    const { once, ...flags } = channel.flags;
    return once && channel.to === role ? { ...channel, flags } : channel;
  });
  return { name, replies };
}

function declareIdsAhead(assembly: Assembly, value: number): Expression {
  const names = assembly.library.templates.get('sessions')?.parameterNames;
  const name = given(names?.get('idsAhead'), '`idsAhead`');
  assembly.add('parameter', '', [{ name, definition: int(value), value }]);
  return { kind: 'parameter', name };
}

/** The key is what a repetition with the same idempotency key must not change. */
function requestTable({ name, columns: all }: Channel): Table {
  const columns = all.slice(2);
  const key = [...columns.keys()].filter((index) => at(columns, index).name !== SENT_AT);
  return { name, columns, key };
}

/** The key of a reply is its request id. A rejection on the channel `error` is a reply too. */
function replyTables(
  assembly: Assembly,
  role: string,
  error: string | undefined,
): readonly Table[] {
  const { written, library } = assembly;
  const tables = new Map<string, Table>();
  for (const { channel, id } of onceChannels(written, role).flatMap((each) =>
    repliesTo(written, each),
  )) {
    // A trusted layer has put each lattice value into a tuple, so that replies do not merge.
    const columns = channel.columns.map(({ name, type }): Column => {
      return { name, type: type.kind === 'lattice' ? { kind: 'tuple', items: [type, INT] } : type };
    });
    tables.set(channel.name, { name: channel.name, columns, key: [id] });
  }
  if (
    error !== undefined &&
    assembly.role(role).clauses.some(({ head }) => head.relation === error)
  ) {
    const { program } = given(library.templates.get('sessions'), 'the template of sessions');
    const { columns } = given(channelNamed(program, sessionChannelNames.error), error);
    tables.set(error, { name: error, columns, key: [0] });
  }
  return [...tables.values()];
}

function diverted(clause: Clause, channel: string, relation: string): Clause {
  const { relation: sent, args, destination } = clause.head;
  if (sent !== channel || destination === null) return clause;
  const head = { relation, args: [plain(destination), ...args], destination: null };
  return { ...clause, kind: 'now', head };
}
