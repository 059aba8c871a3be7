/** Who sends and who reads a channel, and programs in which both ends of one have changed. */

import { memoized } from '../../../src/base/memoized.ts';
import { groupBy } from '../../../src/base/order.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  type HeadArgument,
  type Literal,
  variablesIn,
} from '../../../src/ir/clause.ts';
import { variablesOf } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { baseRole } from '../../../src/ir/schema.ts';
import { type PartView, viewPart } from '../../../src/rewrite/part.ts';

export interface Place {
  readonly role: Role;
  readonly clause: Clause;
}

/** With the atoms by which the clause reads the channel. */
export interface Reader extends Place {
  readonly atoms: readonly Atom[];
}

export interface ChannelUse {
  readonly channel: Channel;
  readonly senders: readonly Place[];
  readonly readers: readonly Reader[];
}

export function channelUse(program: Program, channel: Channel): ChannelUse {
  const { sent, read } = placesOf(program);
  return {
    channel,
    senders: sent.get(channel.name) ?? [],
    readers: (read.get(channel.name) ?? []).filter(({ role }) => role.name === channel.to),
  };
}

/** Channels between roles of the program, which clients neither send nor get, with a sender and a reader. */
export function innerChannels(program: Program): readonly ChannelUse[] {
  const external = new Set(program.roles.filter((role) => role.external).map((role) => role.name));
  return program.channels
    .filter((channel) => !external.has(channel.from) && !external.has(channel.to))
    .map((channel) => channelUse(program, channel))
    .filter(({ senders, readers }) => senders.length > 0 && readers.length > 0);
}

interface Places {
  /** By channel. */
  readonly sent: ReadonlyMap<string, readonly Place[]>;
  /** By name that a body reads. */
  readonly read: ReadonlyMap<string, ChannelUse['readers']>;
}

/** Asked for every channel of a program; programs never change. */
const placesOf: (program: Program) => Places = memoized((program) => {
  const places = program.roles.flatMap((role) => role.clauses.map((clause) => ({ role, clause })));
  const sends = places.filter(({ clause }) => clause.kind === 'send');
  const reads = places.flatMap(({ role, clause }) => {
    const atoms = [...clause.body.map(atomOf), ...groupAtoms(clause)].filter((a) => a !== null);
    const byName = groupBy(atoms, (atom) => atom.relation);
    return [...byName].map(([name, read]) => ({ name, place: { role, clause, atoms: read } }));
  });
  const read = groupBy(reads, ({ name }) => name);
  return {
    sent: groupBy(sends, ({ clause }) => clause.head.relation),
    read: new Map([...read].map(([name, found]) => [name, found.map(({ place }) => place)])),
  };
});

/** `ask@a(..) :~ .., acceptor(a)`, with nothing else about `a`. */
export function isBroadcast(program: Program, clause: Clause, channel: Channel): boolean {
  const { head, body } = clause;
  if (head.destination?.kind !== 'variable') return false;
  const { name } = head.destination;
  const inHead = head.args.some((arg) =>
    (arg.kind === 'plain' ? [arg.value] : arg.of).some((each) => variablesOf(each).includes(name)),
  );
  const [only, ...more] = body.filter((literal) => variablesIn([literal]).includes(name));
  const isEach = only?.kind === 'atom' && only.atom.relation === baseRole(program, channel.to);
  return !inHead && isEach && more.length === 0;
}

/** The body without what it says of the receiver. */
export function unaddressed({ head: { destination }, body }: Clause): readonly Literal[] {
  if (destination?.kind !== 'variable') return body;
  return body.filter((literal) => !variablesIn([literal]).includes(destination.name));
}

/** Its messages are rows of its body as they are: nothing is folded, and no column merges. */
export function sendsRows({ head }: Clause, { columns }: Channel): boolean {
  return (
    head.args.every(({ kind }) => kind === 'plain') &&
    columns.every(({ type }) => type.kind !== 'lattice')
  );
}

/** Variables named after the hints, which are different from each other and from the parameters. */
export function freshVariables(
  { parameters }: Program,
  hints: readonly string[],
): readonly string[] {
  const taken = new Set(parameters.map(({ name }) => name));
  return hints.map((hint) => {
    const name = unusedName(hint, taken);
    taken.add(name);
    return name;
  });
}

/** The program with another role in the place of the one that has this name. */
export function changeRole(program: Program, name: string, change: (role: Role) => Role): Program {
  return {
    ...program,
    roles: program.roles.map((role) => (role.name === name ? change(role) : role)),
  };
}

export function sends(clause: Clause, channel: string): boolean {
  return clause.kind === 'send' && clause.head.relation === channel;
}

/** The atoms that give a default aggregate its groups. */
function groupAtoms(clause: Clause): readonly Atom[] {
  return clause.head.args.flatMap((arg) =>
    arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback.over] : [],
  );
}

/** Whether every read is a positive literal: nobody asks for absence, and nobody takes groups from it. */
export function isReadAsPresent(place: Place, channel: string): boolean {
  const isAbsence = (literal: Literal): boolean =>
    literal.kind !== 'atom' && atomOf(literal)?.relation === channel;
  return !place.clause.body.some(isAbsence) && !takesGroups(place, channel);
}

/** A default aggregate has a row for every message. */
export function takesGroups({ clause }: Place, channel: string): boolean {
  return groupAtoms(clause).some((atom) => atom.relation === channel);
}

export function mapClauses(
  program: Program,
  change: (clause: Clause, role: Role) => Clause,
): Program {
  return replaceClauses(program, (clause, role) => [change(clause, role)]);
}

/** Each clause with those that stand for it; roles in which none changes stay the same objects. */
export function replaceClauses(
  program: Program,
  change: (clause: Clause, role: Role) => readonly Clause[],
): Program {
  const roles = program.roles.map((role) => {
    const clauses = role.clauses.flatMap((clause) => change(clause, role));
    return clauses.every((clause, at) => clause === role.clauses[at]) ? role : { ...role, clauses };
  });
  return { ...program, roles };
}

/** The role as a part that has all of its clauses: what lemmas encode clauses in. */
export function wholeRole(program: Program, role: Role): PartView {
  const none = { channels: new Map(), relations: new Map() };
  const { name, clauses } = role;
  return viewPart(program, none, { role: name, relayed: [], observed: [], clauses });
}

/** The channel's arguments when every one fills one column: all but a `min` or `max` of several expressions. */
export function columnArguments(clause: Clause, { columns }: Channel): readonly HeadArgument[] {
  return clause.head.args.length === columns.length ? clause.head.args : [];
}

/** The hint, or one like it that nothing in the program is called. */
export function freshName(program: Program, hint: string): string {
  const taken = new Set([
    ...program.channels.map((each) => each.name),
    ...program.functions.map((each) => each.name),
    ...program.roles.flatMap((role) => [
      role.name,
      ...[...role.relations, ...role.statics, ...role.timers].map((each) => each.name),
    ]),
  ]);
  return unusedName(hint, taken);
}
