/**
 * Arguments in which the plan leaves out facts or messages that could have no effect, because they
 * are repeated or dominated (docs/correctness.md#redundant-facts-and-messages).
 */

import { at } from '../../base/assert.ts';
import { namesReadBy } from '../../language/ir/clause.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import type { Channel, Role } from '../../language/ir/program.ts';
import { baseRole, roleNamed } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, equal, equalAll, implies, or } from '../smt/build.ts';
import { isAggregating, messageSorts } from './clause.ts';
import { sameMessages } from './compare.ts';
import { nothing } from './execution.ts';
import { all, arbitrary, type FactSet, some, sortsOf } from './logic.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, demandedMessages, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import { type Absorbed, dominatedBy, plainFacts, Thinning } from './thinning.ts';
import { clausesOf, type Derivation, Tick, union } from './tick.ts';
import type { DerivedOnce, Orders, SentIfBest, SentOnce } from './witness.ts';

/** The argument for a role that does not derive the facts of its record again. */
export function derivedOnce(step: Step, witness: DerivedOnce): Accounted {
  const { relation, record, orders } = witness;
  const role = internalRole(step, witness.role);
  const ticks = new Thinning(step, role, { image: onlyImageOf(step, role), orders, record });
  const derived = plainFacts(ticks.original.derivations('now', relation));
  const told = ticks.checkRecord(ticks.original.columns(relation), derived);
  ticks.compare(new Map([[relation, told]]));
  return { roles: [role.name], channels: [] };
}

/** The argument for a role that does not send the messages of its record to its member again. */
export function sentOnce(step: Step, witness: SentOnce): Accounted {
  const { before, after } = step;
  const channel = reliableChannel(step, witness.channel);
  const { name } = channel;
  const role = internalRole(step, witness.role);
  covered(
    baseRole(before, channel.to) === baseRole(before, role.name),
    `\`${channel.to}\` may restart without \`${role.name}\``,
  );
  const perTick = after.invariants.filter(({ scope }) => scope === 'now');
  covered(
    demandedMessages({ ...step, after: { ...after, invariants: perTick } }, name).length === 0,
    `an invariant needs \`${name}\` to arrive again`,
  );
  const difference = { image: onlyImageOf(step, role), output: name, record: witness.record };
  const ticks = new Thinning(step, role, difference);
  const { me } = ticks.original;
  sendsFewer(ticks, name, (sent) => {
    const recorded = ticks.checkRecord(channel.columns, (fact) => sent([me, ...fact])).now;
    return (message) =>
      or([sent(message), and([equal(at(message, 0), me), recorded(message.slice(1))])]);
  });
  ignoresRepeats(step, channel, witness.orders);
  return { roles: [role.name], channels: [] };
}

/** The argument for a role that sends a message only if it sends no better one in the tick. */
export function sentIfBest(step: Step, witness: SentIfBest): Accounted {
  const channel = reliableChannel(step, witness.channel);
  const { name } = channel;
  const role = internalRole(step, witness.role);
  const order = new Map(Object.entries(witness.orders)).get(name);
  demand(order !== undefined, `the witness has no order for \`${name}\``);
  travelTogether(channel, [...order.ranked, ...order.free]);
  const ticks = new Thinning(step, role, { image: onlyImageOf(step, role), output: name });
  hasReceivers(ticks, channel);
  sendsFewer(ticks, name, (sent) => (message) => {
    const toReceiver: FactSet = (fact) => sent([at(message, 0), ...fact]);
    return dominatedBy(sortsOf(channel.columns), order, toReceiver)(message.slice(1));
  });
  // The original delivers the dominated messages together with the best one, and then their copies.
  new Thinning(step, internalRole(step, channel.to), { orders: witness.orders }).compare();
  ignoresRepeats(step, channel, witness.repeatOrders);
  return { roles: [role.name], channels: [] };
}

/**
 * Shows that the plan's sender is like the original's, except that it omits messages on a channel.
 * `implied` returns the messages that the plan's messages of the tick stand for.
 */
function sendsFewer(ticks: Thinning, channel: string, implied: (sent: FactSet) => FactSet): void {
  const originals = ticks.original.derivations('send', channel);
  const images = ticks.plan.derivations('send', channel);
  const isEvent = (each: Derivation): boolean => each.isEvent;
  sameMessages(
    ticks.comparison,
    channel,
    images.filter((each) => !isEvent(each)).map((image) => () => image),
    originals.filter((each) => !isEvent(each)),
  );
  const [wanted, sent] = [union(originals.filter(isEvent)), union(images.filter(isEvent))];
  const isImplied = implied(sent);
  ticks.claim(
    'messages',
    `the plan sends the \`${channel}\` messages of the original, except redundant ones`,
    all(messageSorts(ticks.original, channel), (message) =>
      and([implies(sent(message), wanted(message)), implies(wanted(message), isImplied(message))]),
    ),
    originals.flatMap(({ clause }) => namesReadBy(clause)),
  );
  ticks.compare();
}

/**
 * Shows that a message has no effect on a process that has received it before. The invariant is
 * that the process has absorbed whatever its clauses derive from any one received message.
 */
function ignoresRepeats(step: Step, { name, to, columns }: Channel, orders: Orders): void {
  const role = internalRole(step, to);
  const [batch, received] = [arbitrary(`batch ${name}`), arbitrary(`received ${name}`)];
  const repeated: FactSet = (fact) => and([received(fact), arbitrary(`repeated ${name}`)(fact)]);
  const either =
    (one: FactSet, other: FactSet): FactSet =>
    (fact) =>
      or([one(fact), other(fact)]);
  const ticks = new Thinning(step, role, {
    orders,
    batch: { channel: name, original: either(batch, repeated), plan: batch },
  });
  const derivedFrom =
    (messages: FactSet, relation: string): FactSet =>
    (fact) =>
      some(sortsOf(columns), (message) => {
        const alone = new Tick(step.before, role, (source) => {
          if (source.relation === name) return (each) => equalAll(each, message);
          return ticks.unfolded.has(source.relation) ? null : nothing;
        });
        const derivations = (['now', 'next'] as const)
          .flatMap((kind) => alone.derivations(kind, relation))
          .filter(({ clause }) => ticks.differs(clause));
        return and([messages(message), plainFacts(derivations)(fact)]);
      });
  const absorbed = role.relations.map(({ name: relation }): [string, Absorbed] => [
    relation,
    { now: derivedFrom(received, relation), next: derivedFrom(either(received, batch), relation) },
  ]);
  ticks.compare(new Map(absorbed));
}

/**
 * Checks whether a channel stays within a member and is only stored. If so, it also shows that the
 * receiver ignores a message that the plan sends more often than the original.
 */
export function storesRepeats(step: Step, channel: Channel): boolean {
  const { before } = step;
  const { name, to, columns } = channel;
  const senders = before.roles.flatMap((role) => clausesOf(role, 'send', name));
  const clauses = roleNamed(before, to)?.clauses ?? [];
  const readers = clauses.filter((clause) => namesReadBy(clause).includes(name));
  const persisted = clauses.filter(({ written }) => written === 'persist');
  const isStored =
    !hasLattice(columns) &&
    senders.every(({ head }) => head.destination?.kind === 'me') &&
    readers.length > 0 &&
    readers.every(
      (clause) =>
        clause.body.length === 1 &&
        !isAggregating(clause) &&
        persisted.some(({ head }) => head.relation === clause.head.relation),
    );
  if (isStored) ignoresRepeats(step, channel, {});
  return isStored;
}

/** Returns a role of the original that has clauses. */
export function internalRole({ before }: Step, name: string): Role {
  const role = roleNamed(before, name);
  demand(role?.external === false, `\`${name}\` is not a role with clauses`);
  return role;
}

/** Returns a channel of the original that neither loses nor merges different messages. */
export function reliableChannel(step: Step, name: string): Channel {
  const channel = oldChannel(step, name);
  covered(!channel.flags.lossy, `an omitted \`${name}\` message could make up for a lost one`);
  covered(!hasLattice(channel.columns), `\`${name}\` merges its messages on arrival`);
  return channel;
}

/** Checks that one batch can hold the messages of a tick that differ only in these columns. */
export function travelTogether(channel: Channel, columns: readonly number[]): void {
  const { name, flags, route } = channel;
  covered(!flags.ordered, `other \`${name}\` messages may lie between those of a group`);
  const routed = route.flatMap(variablesOf);
  covered(
    columns.every((column) => !routed.includes(at(channel.columns, column).name)),
    `the \`${name}\` messages of a group may go to different partitions`,
  );
}

/** Tells the solver that the receiving role has a member, so that a broadcast sends something. */
export function hasReceivers(ticks: Thinning, { name, to }: Channel): void {
  const { original } = ticks;
  const members = original.facts(baseRole(original.program, to));
  ticks.suppose(`\`${to}\` has a member`, some(messageSorts(original, name).slice(0, 1), members));
}
