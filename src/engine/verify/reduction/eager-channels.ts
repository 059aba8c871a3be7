/**
 * A static partial-order reduction: finds the channels whose messages can be delivered as soon as
 * they are sent, without losing a history.
 *
 * The receiving role must handle such a channel fact by fact. Whatever it derives from a fact
 * depends only on that fact and static tables, is persistent or not stored at all, and is read by
 * nothing else. The resulting messages keep the fact's key, so two facts never merge into one
 * message. Delivering the fact now and delaying the resulting messages is then equivalent to
 * delaying the fact. Crashes, losses and duplicates still make a difference, so the search branches
 * on them.
 *
 * A clause with a join, negation or aggregate does not qualify: `done(x) :- vote(x), !stop(x)`
 * depends on when the vote arrives. Nor does a clause that drops key columns or shares its head
 * with other sources, because two facts would send one message in one tick but two in separate
 * ticks. Declared keys are trusted; command sets use fresh ids and so satisfy them.
 */
import { compareNumbers } from '../../../base/order.ts';
import type { Atom, Clause } from '../../../language/ir/clause.ts';
import type { Channel, Program, Role } from '../../../language/ir/program.ts';
import { inboundChannels } from '../../../language/ir/schema.ts';
import { hasLattice } from '../../../language/ir/type.ts';

/** Returns the names of the role's inbound channels that allow eager delivery. */
export function eagerChannels(program: Program, role: Role): ReadonlySet<string> {
  const statics = new Set([
    ...role.statics.map((table) => table.name),
    ...program.roles.map((each) => each.name),
  ]);
  const ordered = new Set(
    program.channels.filter((channel) => channel.flags.ordered).map((channel) => channel.name),
  );
  const external = new Set(program.roles.filter((each) => each.external).map(({ name }) => name));
  const outputChannels = program.channels.filter(({ to, flags }) => external.has(to) && !flags.bag);
  const idempotentOutputs = new Set(outputChannels.map(({ name }) => name));
  const eager = inboundChannels(program, role.name).filter(
    (channel) =>
      !channel.flags.ordered && isPerFact(role, channel, { statics, ordered, idempotentOutputs }),
  );
  return new Set(eager.map((channel) => channel.name));
}

interface Names {
  readonly statics: ReadonlySet<string>;
  readonly ordered: ReadonlySet<string>;
  /** The channels to clients on which repeated outputs do not count. */
  readonly idempotentOutputs: ReadonlySet<string>;
}

/**
 * Traces the channel's facts through the role's clauses, tracking the columns that hold their key.
 */
function isPerFact(role: Role, channel: Channel, names: Names): boolean {
  // The key columns of each relation that the facts reach, and of each channel that they cause.
  const reached = new Map<string, readonly number[]>([[channel.name, keyColumns(channel)]]);
  const sent = new Map<string, readonly number[]>();
  for (const [name, key] of reached) {
    for (const clause of role.clauses.filter((each) => reads(each, name))) {
      if (clause.kind === 'next' && isPersistence(clause, name)) continue;
      const moved = movedKey(clause, name, key, names);
      if (moved === null) return false;
      if (clause.kind === 'send' && names.idempotentOutputs.has(clause.head.relation)) continue;
      const heads = clause.kind === 'send' ? sent : reached;
      const known = heads.get(clause.head.relation);
      if (known !== undefined && known.join() !== moved.join()) return false;
      heads.set(clause.head.relation, moved);
    }
  }
  const read = new Set(reached.keys());
  const hasNoOtherSource = (name: string): boolean =>
    role.clauses.every((each) => each.head.relation !== name || readsSome(each, read));
  return (
    [...read].every((name) => name === channel.name || isDerivedOnlyFrom(role, name, read)) &&
    [...sent.keys()].every(hasNoOtherSource)
  );
}

/** Returns the shortest declared key, or all columns if there is none. */
function keyColumns(channel: Channel): readonly number[] {
  const all = channel.columns.map((column) => column.name);
  let shortest = [...all.keys()];
  for (const { from, to } of channel.dependencies) {
    const isKey = all.every((name) => from.includes(name) || to.includes(name));
    if (isKey && from.length < shortest.length) {
      shortest = from.map((name) => all.indexOf(name)).sort(compareNumbers);
    }
  }
  return shortest;
}

function reads(clause: Clause, name: string): boolean {
  return clause.body.some((literal) => 'atom' in literal && literal.atom.relation === name);
}

function readsSome(clause: Clause, names: ReadonlySet<string>): boolean {
  return [...names].some((name) => reads(clause, name));
}

/** Returns whether the clause is the plain persistence rule `r(x, ..) :+ r(x, ..)`. */
function isPersistence(clause: Clause, name: string): boolean {
  const [literal] = clause.body;
  return (
    clause.written === 'persist' &&
    clause.head.relation === name &&
    clause.body.length === 1 &&
    literal?.kind === 'atom'
  );
}

/**
 * Returns the head columns that hold the key. Returns null if the clause drops the key or reads
 * anything besides one such fact and static tables.
 */
function movedKey(
  clause: Clause,
  name: string,
  key: readonly number[],
  names: Names,
): readonly number[] | null {
  if (clause.kind === 'next' || names.ordered.has(clause.head.relation)) return null;
  let source: Atom | null = null;
  for (const literal of clause.body) {
    if (literal.kind === 'condition' || literal.kind === 'bind') continue;
    if (literal.kind !== 'atom' && literal.kind !== 'stable') return null;
    if (names.statics.has(literal.atom.relation)) continue;
    if (source !== null || literal.atom.relation !== name) return null;
    source = literal.atom;
  }
  return source === null ? null : keyInHead(clause, source, key);
}

/** A constant or the destination needs no head column. Returns null if a key column is dropped. */
function keyInHead(clause: Clause, source: Atom, key: readonly number[]): readonly number[] | null {
  const { args, destination } = clause.head;
  if (args.some((arg) => arg.kind !== 'plain')) return null;
  const moved: number[] = [];
  for (const column of key) {
    const arg = source.args[column];
    if (arg?.kind === 'int' || arg?.kind === 'string' || arg?.kind === 'bool') continue;
    if (arg?.kind !== 'variable') return null;
    const at = args.findIndex(
      (each) =>
        each.kind === 'plain' && each.value.kind === 'variable' && each.value.name === arg.name,
    );
    const addressed = destination?.kind === 'variable' && destination.name === arg.name;
    if (at >= 0) moved.push(at);
    else if (!addressed) return null;
  }
  return moved.sort(compareNumbers);
}

/**
 * Returns whether a relation has no lattice column and no initial facts, and is derived only from
 * the traced relations.
 */
function isDerivedOnlyFrom(role: Role, name: string, reached: ReadonlySet<string>): boolean {
  const relation = role.relations.find((each) => each.name === name);
  if (relation === undefined || hasLattice(relation.columns)) return false;
  if (role.initial.some((fact) => fact.relation === name)) return false;
  return role.clauses.every(
    (clause) =>
      clause.kind === 'send' || clause.head.relation !== name || readsSome(clause, reached),
  );
}
