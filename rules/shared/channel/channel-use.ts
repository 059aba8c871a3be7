/**
 * Finds the clauses that send and read each channel, and classifies how they use it. It also defines
 * the fields that shared conditions need from a change to a channel. Each pass extends those types.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy, groupByEach } from '../../../src/base/collections.ts';
import { memoized } from '../../../src/base/memoized.ts';
import {
  type Clause,
  type HeadArgument,
  type Literal,
  namesReadBy,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { variablesOf } from '../../../src/language/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { baseRole } from '../../../src/language/ir/schema.ts';
import type { PassMatch } from '../../../src/optimizer/rewrite/rule.ts';

/** A clause and the role that it belongs to. */
export interface LocatedClause {
  readonly role: Role;
  readonly clause: Clause;
}

export function locatedClauses({ roles }: Program): readonly LocatedClause[] {
  return roles.flatMap((role) => role.clauses.map((clause) => ({ role, clause })));
}

export interface ChannelUse {
  readonly channel: Channel;
  readonly senders: readonly LocatedClause[];
  readonly readers: readonly LocatedClause[];
}

export function channelUse(program: Program, channel: Channel): ChannelUse {
  const { sent, read } = clauseIndexOf(program);
  return {
    channel,
    senders: sent.get(channel.name) ?? [],
    readers: (read.get(channel.name) ?? []).filter(({ role }) => role.name === channel.to),
  };
}

/** Returns the channels that have a sender and a reader, and no external role at either end. */
export function internalChannels(program: Program): readonly ChannelUse[] {
  const external = new Set(program.roles.filter((role) => role.external).map((role) => role.name));
  return program.channels
    .filter((channel) => !external.has(channel.from) && !external.has(channel.to))
    .map((channel) => channelUse(program, channel))
    .filter(({ senders, readers }) => senders.length > 0 && readers.length > 0);
}

interface ClauseIndex {
  /** By channel. */
  readonly sent: ReadonlyMap<string, readonly LocatedClause[]>;
  /** By name that a body reads. */
  readonly read: ReadonlyMap<string, readonly LocatedClause[]>;
}

/** Memoized, because `channelUse` is called for every channel of a program. */
const clauseIndexOf: (program: Program) => ClauseIndex = memoized((program) => {
  const places = locatedClauses(program);
  const sends = places.filter(({ clause }) => clause.kind === 'send');
  const read = groupByEach(places, ({ clause }) => new Set(namesReadBy(clause)));
  return { sent: groupBy(sends, ({ clause }) => clause.head.relation), read };
});

/** Recognizes a send to all members: `ask@a(..) :~ .., acceptor(a)`, with no other use of `a`. */
export function isBroadcast(program: Program, clause: Clause, channel: Channel): boolean {
  const { head, body } = clause;
  if (head.destination?.kind !== 'variable') return false;
  const { name } = head.destination;
  const values = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  const inHead = values.flatMap(variablesOf).includes(name);
  const [only, ...more] = body.filter((literal) => variablesIn([literal]).includes(name));
  const isEach = only?.kind === 'atom' && only.atom.relation === baseRole(program, channel.to);
  return !inHead && isEach && more.length === 0;
}

/** Returns the body without the literals that mention the destination variable. */
export function bodyWithoutDestination({
  head: { destination },
  body,
}: Clause): readonly Literal[] {
  if (destination?.kind !== 'variable') return body;
  return body.filter((literal) => !variablesIn([literal]).includes(destination.name));
}

/** Whether each message is one binding of the body, with no aggregate and no lattice column. */
export function sendsRows({ head }: Clause, { columns }: Channel): boolean {
  return (
    head.args.every(({ kind }) => kind === 'plain') &&
    columns.every(({ type }) => type.kind !== 'lattice')
  );
}

export function sends(clause: Clause, channel: string): boolean {
  return clause.kind === 'send' && clause.head.relation === channel;
}

/** Whether an aggregate with a default takes its groups from the channel's messages. */
export function isDefaultDomain({ clause }: LocatedClause, channel: string): boolean {
  return clause.head.args.some(
    (arg) => arg.kind === 'aggregate' && arg.fallback?.over.relation === channel,
  );
}

/** Returns one head argument per column, or none if a `min` or `max` fills several columns. */
export function columnArguments(clause: Clause, { columns }: Channel): readonly HeadArgument[] {
  return clause.head.args.length === columns.length ? clause.head.args : [];
}

/** A change to one channel. */
export interface ChannelChange {
  readonly channel: string;
}

/** A change to one clause that sends on a channel. */
export interface ClauseChange extends ChannelChange {
  /** The id of the sending clause. */
  readonly clause: string;
}

/** Returns the changed channel with its senders and readers, as they were before the change. */
export function changedChannel({ before, change }: PassMatch<ChannelChange>): ChannelUse {
  const channel = before.channels.find((each) => each.name === change.channel);
  return channelUse(before, defined(channel, 'the changed channel exists'));
}

/** Returns the changed sending clause as it was before the change. */
export function changedSender(match: PassMatch<ClauseChange>): LocatedClause {
  const { change } = match;
  const sender = changedChannel(match).senders.find(({ clause }) => clause.id === change.clause);
  return defined(sender, 'the changed clause exists');
}
