/** Expands the `once` channels of a role with the template `std/sessions.ir`. */

import { at, defined } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import { withParameters } from '../ir/constant.ts';
import { int } from '../ir/expression.ts';
import { SENT_AT } from '../ir/method.ts';
import type { Channel, Program } from '../ir/program.ts';
import { channelNamed, onceChannels, outboundChannels } from '../ir/schema.ts';
import { idempotentIdMin, sessionChannelNames } from '../ir/sessions.ts';
import type { Expansion, Instance, Module } from './expansion.ts';
import { boxLattices, divertSends, unboxLattices } from './messages.ts';
import { addressedColumns, copyName, type Row } from './rows.ts';

/** A channel that answers a request. `id` is the index of the request id, or -1 if it has none. */
export interface Reply {
  readonly channel: Channel;
  readonly id: number;
}

/**
 * Returns the replies to a `once` request: the messages that the workload awaits. If the workload
 * does not issue the request, they are the messages to the client with a column named like its id.
 */
export function repliesTo(program: Program, request: Channel): readonly Reply[] {
  const commands = program.workload?.commands ?? [];
  const issued = commands.filter(({ send }) => send.relation === request.name);
  if (issued.length > 0) {
    return issued.map(({ until }) => ({
      channel: defined(channelNamed(program, until.relation), 'the checker has resolved the reply'),
      id: until.args.findIndex((arg) => arg.kind === 'variable' && arg.name === 'id'),
    }));
  }
  const idName = at(request.columns, 1).name;
  return outboundChannels(program, request.to).flatMap((channel) => {
    const id = channel.columns.findIndex(
      ({ name, type }) => name === idName && type.kind === 'int',
    );
    return channel.to === request.from && id !== -1 ? [{ channel, id }] : [];
  });
}

export interface SessionOptions {
  /** Is appended to the names of the session channels. */
  readonly suffix: string;
  /** True if the role's own disk makes it durable, so that a reply must wait for the flush. */
  readonly waitsForDisk: boolean;
  /** False if the role forgets its state in a restart. It then forgets its sessions too. */
  readonly isDurable: boolean;
  /** True if the role runs in several groups, which share the request ids. */
  readonly isPartitioned?: boolean;
  /** True if the sessions move between groups, and between versions of the program. */
  readonly isMovable?: boolean;
}

/** Relations of the sessions that a replica treats specially. */
export interface Sessions {
  /** Keeps the role's replies from being sent. */
  readonly silent: string;
  /** The table of the sessions. */
  readonly table: string;
  /** The stored replies, whose first column is the session. A request may have several. */
  readonly stored: readonly string[];
  /** The channel `session_ack`, whose messages have no key and go to every group. */
  readonly ack: string;
  readonly replies: readonly Row[];
  readonly name: Instance;
}

/** Makes the role read each request at most once, and store its replies. */
export function addSessions(
  expansion: Expansion,
  role: string,
  template: Module,
  { suffix, waitsForDisk, isDurable, isPartitioned = false, isMovable = false }: SessionOptions,
): Sessions {
  const requests = onceChannels(expansion.program, role);
  const client = at(requests, 0).from;
  const replies = new Map<string, Row>();
  const awaited = requests.flatMap((each) => repliesTo(expansion.program, each));
  const idColumns = new Map(awaited.map(({ channel, id }) => [channel, id]));
  for (const [channel, id] of idColumns) {
    const columns = expansion.trusted('lattices in replies', () =>
      boxLattices(expansion, role, channel),
    );
    replies.set(channel.name, { name: channel.name, columns, key: [id] });
  }
  // A rejection is stored like a reply, so that a retry gets the same answer.
  const error = sessionChannelNames.error + suffix;
  const rejects = expansion.role(role).clauses.some(({ head }) => head.relation === error);
  const { columns } = defined(
    channelNamed(template.program, sessionChannelNames.error),
    'declared',
  );
  if (rejects) replies.set(error, { name: error, columns, key: [0] });

  const existing: Record<string, string> = { server: role, client };
  for (const request of requests) {
    const accepted = expansion.addStandIn(role, 'new', request.name, request.columns);
    expansion.readInstead(role, request.name, accepted);
    existing[copyName('arrived', request)] = request.name;
    existing[copyName('accepted', request)] = accepted;
  }
  for (const reply of replies.values()) {
    const replied = expansion.addStandIn(
      role,
      'replied',
      reply.name,
      addressedColumns(reply, client),
    );
    divertSends(expansion, role, reply.name, replied);
    existing[copyName('replied', reply)] = replied;
    existing[copyName('reply', reply)] = reply.name;
  }
  const before = new Set(expansion.role(role).relations);
  const sessionNames: readonly string[] = Object.values(sessionChannelNames);
  const idsAhead = isPartitioned ? idempotentIdMin : 0;
  const instance = expansion.instantiate(template, {
    existing,
    hint: (name) => (sessionNames.includes(name) ? name + suffix : name),
    constants: {
      waitsForDisk: int(waitsForDisk ? 1 : 0),
      forgets: int(isDurable ? 0 : 1),
      // It stays a parameter for the controller, which may add groups.
      ...(!isMovable && { idsAhead: int(idsAhead) }),
    },
    rows: {
      Request: requests.map(rowOfRequest).map((row) => (isMovable ? numberedByName(row) : row)),
      Reply: [...replies.values()],
    },
  });
  const parameter = defined(template.parameterNames.get('idsAhead'), 'the template declares it');
  if (isMovable) expansion.program = withParameters(expansion.program, { [parameter]: idsAhead });
  expansion.change(role, ({ relations }) => ({
    sequential: true,
    relations: relations.map((each) =>
      before.has(each) ? each : { ...each, durable: each.durable && isDurable },
    ),
  }));
  expansion.trusted('lattices in replies', () => {
    for (const channel of idColumns.keys()) unboxLattices(expansion, role, channel);
  });
  expansion.sessions.push({
    fresh: instance('fresh'),
    replies: [...replies.values()].map((each) => [instance(copyName('replied', each)), each.name]),
  });
  const channels = expansion.program.channels.map((channel) => {
    const { once: _, ...flags } = channel.flags;
    return requests.includes(channel) ? { ...channel, flags } : channel;
  });
  expansion.program = { ...expansion.program, channels };
  const stored = [...replies.values()].map((reply) => instance(copyName('stored', reply)));
  const [silent, table] = [instance('silent'), instance('session')];
  const names = { silent, table, stored, name: instance };
  return { ...names, ack: instance(sessionChannelNames.ack), replies: [...replies.values()] };
}

/** The digest of a request must stay the same when a new version adds a channel. */
function numberedByName(row: Row): Row {
  return { ...row, table: Number.parseInt(sha256(row.name).slice(0, 7), 16) };
}

/** The key of the row is what a repetition with the same idempotency key must not change. */
function rowOfRequest({ name, columns: all }: Channel): Row {
  const columns = all.slice(2);
  const key = [...columns.keys()].filter((index) => at(columns, index).name !== SENT_AT);
  return { name, columns, key };
}
