/**
 * The argument for a combiner: the plan sends one aggregate for each group of messages. When it
 * delivers an aggregate, the original delivers the whole group
 * (docs/correctness.md#combined-messages).
 */

import { at } from '../../base/assert.ts';
import type { Channel, Role } from '../../language/ir/program.ts';
import { baseRole, channelNamed, inboundChannels } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { and, equalAll, falsity, iff, implies, or, variable } from '../smt/build.ts';
import type { Sort } from '../smt/sort.ts';
import { substitute, substitution } from '../smt/substitute.ts';
import { Aggregates, overflows } from './aggregates.ts';
import { messageSorts } from './clause.ts';
import { all, arbitrary, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { covered, demand, type Premise } from './proof.ts';
import { hasReceivers, internalRole, reliableChannel, travelTogether } from './redundancy.ts';
import { type Accounted, demandedMessages, onlyImageOf, type Step } from './rewrite.ts';
import { Thinning, unwatched } from './thinning.ts';
import { arbitraryTick, clausesOf, determines, pick, type Tick, union } from './tick.ts';
import type { Combined } from './witness.ts';

/** The columns of a set of facts: those that identify a group, are aggregated, and hold results. */
type Layout = Pick<Combined, 'operator' | 'groups' | 'of' | 'results'>;

/** The argument for a channel whose only sending clause aggregates each group of its messages. */
export function combined(step: Step, witness: Combined): Accounted {
  const { before, proof } = step;
  const channel = reliableChannel(step, witness.channel);
  const { name } = channel;
  checkChannel(step, channel, witness);
  const [sender, receiver] = [internalRole(step, witness.role), internalRole(step, channel.to)];
  covered(
    before.roles.flatMap((role) => clausesOf(role, 'send', name)).length === 1,
    `several clauses may send parts of one group of \`${name}\``,
  );
  // A message starts with its destination, which belongs to the group.
  const shift = (columns: readonly number[]) => columns.map((column) => column + 1);
  const addressed: Layout = {
    operator: witness.operator,
    groups: [0, ...shift(witness.groups)],
    of: shift(witness.of),
    results: shift(witness.results),
  };
  sendsWholeGroups(step, sender, name, addressed.groups);

  const batch = arbitrary(`batch ${name}`);
  for (const role of new Set([sender, receiver])) {
    const aggregates = new Aggregates(proof);
    const received =
      role === receiver ? combine(aggregates, witness, sortsOf(channel.columns), batch) : null;
    const sending = role === sender && { output: name };
    const receiving = received && {
      orders: witness.orders,
      batch: { channel: name, original: batch, plan: received.facts },
    };
    const difference = { image: onlyImageOf(step, role), ...sending, ...receiving };
    const ticks = new Thinning(step, role, difference, aggregates);
    if (received !== null) {
      const goal = implies(received.overflowsIn(received.facts), or(ticks.original.faults()));
      ticks.claim('faults', `the original faults if a sum of \`${name}\` overflows`, goal, []);
    }
    // The original can deliver a group at once, and its receiver then faults.
    const overflow =
      role === sender ? sendsAggregates(ticks, channel, aggregates, addressed) : falsity;
    ticks.compare(new Map(), overflow);
  }
  return { roles: [sender.name, receiver.name], channels: [name] };
}

/** Checks that the channel changes only by losing the columns outside the group and the result. */
function checkChannel(step: Step, channel: Channel, witness: Combined): void {
  const { name, columns } = channel;
  const { operator, groups, of, results } = witness;
  const others = [...columns.keys()].filter((column) => !groups.includes(column));
  const isTotal = operator === 'count' || operator === 'sum';
  demand(
    results.every((column) => others.includes(column)),
    `the witness does not fit \`${name}\``,
  );
  travelTogether(channel, others);
  const expected = { ...channel, columns: pick(columns, [...groups, ...results]) };
  const textOf = (each?: Channel): string => JSON.stringify({ ...each, dependencies: [] });
  demand(
    textOf(channelNamed(step.after, name)) === textOf(expected),
    `the declaration of \`${name}\` changed`,
  );
  const isSubset = !isTotal && of.join() === results.join() && results.length === others.length;
  if (!isSubset) unwatched(step, name);
  covered(demandedMessages(step, name).length === 0, `an invariant needs all of \`${name}\``);
}

/** Returns one fact for each group of `facts`, and a test for overflow among such facts. */
function combine(aggregates: Aggregates, layout: Layout, sorts: readonly Sort[], facts: FactSet) {
  const { operator, groups, of, results } = layout;
  const columnsOf = <T>(fact: readonly T[], columns: readonly number[]): readonly T[] =>
    columns.map((column) => at(fact, column));
  const has = (columns: readonly number[], values: Fact) =>
    some(sorts, (any) => {
      const fact = any.map((term, column) => values[columns.indexOf(column)] ?? term);
      return and([facts(fact), equalAll(columnsOf(fact, columns), values)]);
    });
  const resultsOf = aggregates.results({
    operator,
    groupSorts: columnsOf(sorts, groups),
    sorts: columnsOf(sorts, of),
    holds: (group, value) => has([...groups, ...of], [...group, ...value]),
  });
  const kept = pick([...sorts.keys()], [...groups, ...results]);
  const places = (columns: readonly number[]) => columns.map((column) => kept.indexOf(column));
  const combinedFacts: FactSet = (fact) => {
    const group = columnsOf(fact, places(groups));
    return and([has(groups, group), equalAll(columnsOf(fact, places(results)), resultsOf(group))]);
  };
  const sums = operator === 'sum' ? places(results) : [];
  return {
    facts: combinedFacts,
    overflowsIn: (totals: FactSet) =>
      or(sums.map((column) => overflows(pick(sorts, kept), totals, column))),
  };
}

/**
 * Shows that the plan sends exactly the aggregates of the original's messages. Returns the
 * condition under which one of them overflows.
 */
function sendsAggregates(
  ticks: Thinning,
  channel: Channel,
  aggregates: Aggregates,
  layout: Layout,
) {
  const { original, plan } = ticks;
  const { name } = channel;
  const [originals, images] = [original.derivations('send', name), plan.derivations('send', name)];
  demand(
    originals.length === 1 && images.length === 1 && originals[0]?.isEvent === images[0]?.isEvent,
    `the clauses that send \`${name}\` do not correspond`,
  );
  const wanted = combine(aggregates, layout, messageSorts(original, name), union(originals));
  ticks.claim(
    'messages',
    `the plan sends the \`${layout.operator}\` of each group of \`${name}\` messages`,
    all(messageSorts(plan, name), (message) => iff(union(images)(message), wanted.facts(message))),
    [],
  );
  hasReceivers(ticks, channel);
  return wanted.overflowsIn(union(images));
}

/** Shows that a group has the same messages whenever it is sent, and whichever member sends it. */
function sendsWholeGroups(step: Step, role: Role, channel: string, groups: readonly number[]) {
  const { before, proof } = step;
  const tickOf = (label: string): Tick => {
    const tick: Tick = arbitraryTick(before, role, (name) => !tick.isView(name), label);
    return tick;
  };
  const [one, other] = [tickOf(''), tickOf('other ')];
  const isSingle = membersOf(before, baseRole(before, role.name)) === 1;
  covered(
    isSingle || !JSON.stringify(role.statics).includes('"me"'),
    `the members of \`${role.name}\` have different tables`,
  );
  const { sort } = one.me;
  const member = substitution([
    [variable('me', sort), variable(isSingle ? 'me' : 'other me', sort)],
  ]);
  const sends = union(one.derivations('send', channel));
  const sendsToo: FactSet = (message) =>
    substitute(union(other.derivations('send', channel))(message), member);
  const sorts = messageSorts(one, channel);
  proof.claim({
    lemma: 'whole-groups',
    title: `a group of \`${channel}\` has the same messages whenever it is sent`,
    goal: all(sorts, (first) =>
      all(sorts, (any) => {
        const second = any.map((term, index) => (groups.includes(index) ? at(first, index) : term));
        return implies(and([sends(first), sendsToo(second)]), sendsToo(first));
      }),
    ),
    premises: () => channelDependencies(one, other),
    // Another invariant of the sender may imply it.
    isSufficient: true,
  });
}

/** Returns the declared dependencies of the role's inputs, which hold across ticks and members. */
function channelDependencies(one: Tick, other: Tick): readonly Premise[] {
  return inboundChannels(one.program, one.role.name).flatMap(({ name, columns, dependencies }) => {
    const facts: FactSet = (fact) => or([one.facts(name)(fact), other.facts(name)(fact)]);
    const indices = (names: readonly string[]): readonly number[] =>
      names.map((column) => columns.findIndex((each) => each.name === column));
    return dependencies.map(({ from, to }) => ({
      text: `\`${name}\` satisfies its declared dependency (${from.join(', ')}) -> (${to.join(', ')})`,
      formula: determines(facts, sortsOf(columns), indices(from), indices(to)),
      standing: 'assumed',
    }));
  });
}
