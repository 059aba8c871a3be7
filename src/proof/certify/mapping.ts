/**
 * The argument for passes that filter, narrow or split a channel. A partial function maps each
 * message of the original to a message of the plan. The senders send the image of what they sent
 * before, and the receiver's tick on the image of a batch is its old tick on that batch
 * (docs/correctness.md#mapped-messages).
 */

import { at } from '../../base/assert.ts';
import { holds, is, now, variables } from '../../language/ir/build.ts';
import { type Clause, widthOf } from '../../language/ir/clause.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
} from '../../language/ir/expression.ts';
import { isConstant } from '../../language/ir/predicate.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Channel, Role } from '../../language/ir/program.ts';
import { baseRole, channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { coerce } from '../prove/encode/sorts.ts';
import { and, equalAll, implies, not, truth } from '../smt/build.ts';
import { columnFunction, derivedBy, messageSorts } from './clause.ts';
import { type Comparison, PARTITION, sameMessages, sameTypes } from './compare.ts';
import { all, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { mayDerive, relatedTicks, sameOutputs, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, demandedMessages, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import { arbitraryTick, clausesOf, sentBy, Tick } from './tick.ts';
import type { ChannelImage } from './witness.ts';

/** One case of the function: the messages that go on one channel of the plan. */
interface Image {
  readonly channel: Channel;
  /** Returns the values of the columns that the plan's channel keeps. */
  readonly keep: <T>(columns: readonly T[]) => readonly T[];
  /** The kept values for which this case applies. */
  readonly accepts: FactSet;
  readonly neverSentBy: readonly string[];
}

/** The argument for replacing the channel `name` by the channels of `claimed`. */
export function mapping(step: Step, name: string, claimed: readonly ChannelImage[]): Accounted {
  const { before, after, proof } = step;
  const old = oldChannel(step, name);
  const images = claimed.map((each) => imageOf(step, old, each));
  const names = images.map(({ channel }) => channel.name);
  demand(new Set(names).size === names.length, 'the witness lists a channel twice');
  demand(
    names.includes(name) || channelNamed(after, name) === undefined,
    `the witness does not say what \`${name}\` carries`,
  );
  const keepsOrder = images.length === 1 && keepsColumns(old, at(images, 0));
  covered(!old.flags.ordered || keepsOrder, `\`${name}\` is ordered, and its order may change`);
  proof.claim({
    lemma: 'mapping',
    title: `each \`${name}\` message goes on at most one channel`,
    goal: all(sortsOf(old.columns), (fact) => {
      const cases = images.map(({ accepts, keep }) => accepts(keep(fact)));
      return and(
        cases.flatMap((one, i) => cases.slice(0, i).map((other) => not(and([one, other])))),
      );
    }),
  });
  for (const image of images) keepsInvariants(step, image);

  const roles = before.roles.filter(
    (role) => role.name === old.to || sentBy([role]).includes(name),
  );
  for (const role of roles) compareRole(step, role, old, images);
  return { roles: roles.map((role) => role.name), channels: [name, ...names] };
}

/** Reads one case from the witness. Its channel must deliver messages as the old one did. */
function imageOf(step: Step, old: Channel, claimed: ChannelImage): Image {
  const { before, after } = step;
  const channel = channelNamed(after, claimed.channel);
  demand(channel !== undefined, `the channel \`${claimed.channel}\` is missing`);
  const { name, columns } = channel;
  demand(name === old.name || channelNamed(before, name) === undefined, `\`${name}\` is not new`);
  const positions = columns.map((each) => old.columns.findIndex((one) => one.name === each.name));
  const keep = <T>(values: readonly T[]) => positions.map((position) => at(values, position));
  const delivery = ({ to, flags, route }: Channel): string => JSON.stringify([to, flags, route]);
  demand(
    !positions.includes(-1) &&
      sameTypes(columns, keep(old.columns)) &&
      delivery(channel) === delivery(old) &&
      baseRole(after, channel.from) === baseRole(before, old.from),
    `\`${name}\` is not declared like \`${old.name}\``,
  );
  const accepts = predicateOf(step, channel, claimed);
  const image = { channel, keep, accepts, neverSentBy: claimed.neverSentBy ?? [] };
  const tested = [...claimed.where, ...(claimed.joins?.args ?? [])].flatMap(variablesOf);
  const merged = columns.filter(({ type }) => type.kind === 'lattice');
  covered(
    !hasLattice(columns) ||
      (keepsColumns(old, image) && !merged.some((each) => tested.includes(each.name))),
    `other \`${name}\` messages may merge in its lattice columns`,
  );
  return image;
}

function keepsColumns({ columns }: Channel, { keep }: Image): boolean {
  return keep([...columns.keys()]).join() === [...columns.keys()].join();
}

/** Encodes the test of a case. It must have the same value on every node and in every tick. */
function predicateOf(step: Step, channel: Channel, { where, joins }: ChannelImage): FactSet {
  const scope = receiverOf(step, channel);
  const table = scope.role.statics.find(({ name }) => name === joins?.table);
  demand(joins === undefined || table !== undefined, 'the witness joins no static table');
  covered(
    !JSON.stringify([where, joins]).includes('"kind":"me"'),
    `the test of \`${channel.name}\` messages depends on \`me\``,
  );
  // The dot keeps the variables apart from parameters.
  const own = (value: Expression): Expression =>
    substitute(value, new Map(variablesOf(value).map((name) => [name, variable(`.${name}`)])));
  const message = variables(channel.columns.map(({ name }) => name)).map(own);
  const body = [
    holds(channel.name, message),
    ...(joins === undefined ? [] : [holds(joins.table, joins.args.map(own))]),
    ...where.map((each) => is(own(each))),
  ];
  return derivedBy(scope, now(channel.name, message, body), (source) => scope.read(source));
}

/** Returns a tick of the plan's receiver in which every message arrives. */
function receiverOf({ after }: Step, { to }: Channel): Tick {
  const role = roleNamed(after, to);
  demand(role !== undefined, `the role \`${to}\` is missing`);
  return new Tick(after, role, () => () => truth);
}

/** Shows that a role has its old ticks, but maps the messages that it receives or sends. */
function compareRole(step: Step, role: Role, old: Channel, images: readonly Image[]): void {
  const kept = onlyImageOf(step, role);
  demand(kept.name === role.name, `\`${role.name}\` was renamed`);
  const batches = new Map<string, FactSet>();
  const supplies = (name: string, original: Tick): FactSet | null => {
    const image = images.find(({ channel }) => channel.name === name);
    if (image === undefined || role.name !== old.to) return null;
    const batch = original.facts(old.name);
    if (keepsColumns(old, image)) {
      const accepted: FactSet = (fact) => and([batch(fact), image.accepts(fact)]);
      const named =
        batches.get(name) ??
        step.proof.define(`${name} in the plan`, sortsOf(old.columns), accepted);
      batches.set(name, named);
      return named;
    }
    return (fact) =>
      some(sortsOf(old.columns), (whole) =>
        and([batch(whole), equalAll(image.keep(whole), fact), image.accepts(fact)]),
      );
  };
  const processes = [{ role: kept, supplies }];
  const related = relatedTicks(step, role, processes);
  const tick = at(related.ticks, 0)(PARTITION);
  sameState(related, processes);
  sameOutputs(step, related, [old.name, ...images.map(({ channel }) => channel.name)]);
  for (const image of images) sendsImage(related, tick, old, image);
}

/** Shows that the plan's tick sends, on one channel, the image of the original's messages. */
function sendsImage(related: Comparison, tick: Tick, old: Channel, image: Image): void {
  const { proof, original } = related;
  const { name } = image.channel;
  const accepts = ([, ...fact]: Fact) => image.accepts(fact);
  const expected = clausesOf(original.role, 'send', old.name).flatMap((clause) => {
    const derivation = original.derivation(
      keepsColumns(old, image) ? clause : narrow(clause, image),
    );
    if (!derivation.isEvent && !keepsColumns(old, image)) neverMerges(related, clause, image);
    if (!image.neverSentBy.includes(printClause(clause))) return [derivation];
    proof.claim({
      lemma: 'messages',
      title: `\`${printClause(clause)}\` sends nothing that belongs on \`${name}\``,
      goal: all(messageSorts(tick, name), (message) =>
        implies(mayDerive(derivation, message), not(accepts(message))),
      ),
    });
    return [];
  });
  const actual = clausesOf(tick.role, 'send', name).map((clause) => () => tick.derivation(clause));
  sameMessages(related, name, actual, expected, {
    sorts: messageSorts(tick, name),
    share: () => accepts,
  });
}

/** Returns the clause that derives the kept columns of what `clause` derives. */
function narrow(clause: Clause, { channel, keep }: Image): Clause {
  const { args } = clause.head;
  const problem = `\`${printClause(clause)}\` may have other groups on \`${channel.name}\``;
  covered(
    args.every((arg) => widthOf(arg) === 1),
    problem,
  );
  const kept = keep(args);
  const isAggregated = kept.some(({ kind }) => kind !== 'plain');
  // A plain argument separates groups, and a default supplies them.
  const definesGroups = (arg: (typeof args)[number]): boolean =>
    arg.kind === 'plain' ? isAggregated : arg.kind === 'aggregate' && arg.fallback !== null;
  covered(
    args.every((arg) => kept.includes(arg) || !definesGroups(arg)),
    problem,
  );
  return { ...clause, head: { ...clause.head, args: kept } };
}

/**
 * Shows that the messages which a clause derives in any two ticks differ in a kept column. The
 * clause sends only new messages, so it would otherwise take one for another that it has sent.
 */
function neverMerges({ proof, original }: Comparison, clause: Clause, image: Image): void {
  const { program, role } = original;
  const inTick = (label: string) =>
    arbitraryTick(program, role, (name) => !original.isView(name), label).derivation(clause);
  const [earlier, later] = [inTick(''), inTick('later ')];
  const sorts = messageSorts(original, clause.head.relation);
  const imageOf = (message: Fact): Fact => [at(message, 0), ...image.keep(message.slice(1))];
  proof.claim({
    lemma: 'mapping',
    title: `different messages of \`${printClause(clause)}\` stay different`,
    goal: all(sorts, (one) =>
      all(sorts, (other) =>
        implies(
          and([
            mayDerive(earlier, one),
            mayDerive(later, other),
            equalAll(imageOf(one), imageOf(other)),
          ]),
          equalAll(one, other),
        ),
      ),
    ),
    // An invariant of the program may tell the messages apart.
    isSufficient: true,
  });
}

/** Shows that every message which an invariant of the plan demands passes the test of the case. */
function keepsInvariants(step: Step, { channel, accepts }: Image): void {
  const scope = receiverOf(step, channel);
  const names = channel.columns.map((_, index) => `.${index}`);
  for (const { args } of demandedMessages(step, channel.name)) {
    const { of } = columnFunction(
      scope,
      channel.name,
      names,
      args.map((arg, index) => (isConstant(arg) ? arg : variable(at(names, index)))),
    );
    step.proof.claim({
      lemma: 'invariants',
      title: `the \`${channel.name}\` messages that an invariant needs are still sent`,
      goal: all(sortsOf(channel.columns), (fact) =>
        accepts(of(fact).map((term, index) => coerce(term, at(fact, index).sort))),
      ),
      isSufficient: true,
    });
  }
}
