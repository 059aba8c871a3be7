/**
 * The argument for running two processes of a member as one. A step of the fused process is a step
 * of the first, followed by a step of the second that receives the first one's local messages
 * (docs/explanations/correctness.md#fused-processes).
 */

import { volatile } from '../../language/ir/build.ts';
import { type Clause, namesReadBy } from '../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../language/ir/events.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { channelNamed, inboundChannels, roleNamed, visibleIn } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { checkMerging } from './delivery.ts';
import { product } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import { clausesOf, hasDelays, sentBy } from './tick.ts';

/**
 * The argument for fusing two roles. The channels that the step removes become relations. Roles that
 * `wereApart` have members of their own in the original, so each can lose its last flush.
 */
export function fusion(
  step: Step,
  firstName: string,
  secondName: string,
  { wereApart }: { readonly wereApart: boolean },
): Accounted {
  const { before, after } = step;
  const [first, second] = [firstName, secondName].map((name) => roleNamed(before, name));
  demand(first !== undefined && second !== undefined && first !== second, 'two roles are needed');
  const image = onlyImageOf(step, first);
  demand(image === onlyImageOf(step, second) && !image.external, 'the roles are not fused');
  covered(partitionsOf(after, image.name) === 1, `\`${image.name}\` is partitioned`);
  const local = before.channels.filter(({ name }) => channelNamed(after, name) === undefined);
  demand(!wereApart || local.length === 0, 'a channel between two members is missing');
  // After a tick whose flush is lost, a member takes only its own messages.
  const inputs = [...inboundChannels(before, second.name), ...second.timers];
  const hasOtherInput =
    inputs.some((input) => local.every(({ name }) => name !== input.name)) || hasDelays(second);
  covered(
    wereApart || !hasOtherInput || first.relations.every(({ durable }) => !durable),
    `\`${second.name}\` could take input in a tick whose flush \`${first.name}\` loses`,
  );
  for (const channel of local) checkLocal(before, channel, first, second);
  for (const name of sentBy([first]).filter((each) => sentBy([second]).includes(each))) {
    const channel = oldChannel(step, name);
    const { flags, to } = channel;
    checkMerging(before, channel);
    covered(
      !flags.ordered && !(flags.bag && roleNamed(before, to)?.external),
      `both roles send \`${name}\`, whose order or number of messages may change`,
    );
  }
  checkNames(before, first, second);
  checkNames(before, second, first);

  const both = sideBySide(first, second, local);
  const program: Program = {
    ...before,
    roles: before.roles.map((role) => (role === second ? both : role)),
    channels: before.channels
      .filter((channel) => !local.includes(channel))
      .map((channel) => (channel.to === first.name ? { ...channel, to: both.name } : channel)),
  };
  product({ ...step, before: program }, both, [{ role: image, isNamed: true }]);
  return { roles: [first.name, second.name], channels: local.map(({ name }) => name) };
}

/** Checks that all messages of a channel can arrive in the second process's first tick. */
function checkLocal(before: Program, { name, to }: Channel, first: Role, second: Role): void {
  demand(
    to === second.name && !sentBy([second]).includes(name),
    `\`${name}\` does not lead from \`${first.name}\` to \`${second.name}\``,
  );
  const events = eventRelations(before, first);
  covered(
    clausesOf(first, 'send', name).every(
      (clause) => clause.head.destination?.kind === 'me' && isEventClause(clause, events),
    ),
    `\`${name}\` may leave the member, or be sent in a tick without input`,
  );
}

/** Checks that no name of `one` changes the meaning of a name in `other`. */
function checkNames(before: Program, one: Role, other: Role): void {
  const table = ({ statics }: Role, name: string) => statics.find((each) => each.name === name);
  const names = [...visibleIn(before, other).own()].map(({ name }) => name);
  const used = new Set([...names, ...other.clauses.flatMap(namesReadBy)]);
  for (const { name, kind } of visibleIn(before, one).own()) {
    const isSameTable =
      kind === 'static' && JSON.stringify(table(one, name)) === JSON.stringify(table(other, name));
    covered(!used.has(name) || isSameTable, `both roles use the name \`${name}\``);
  }
}

/** Returns the role with the clauses of both, in which the local messages are facts. */
function sideBySide(first: Role, second: Role, local: readonly Channel[]): Role {
  const derived = (clause: Clause): Clause =>
    clause.kind === 'send' && local.some(({ name }) => name === clause.head.relation)
      ? { ...clause, kind: 'now', head: { ...clause.head, destination: null } }
      : clause;
  const messages = local.map(({ name, columns }) => volatile(name, columns));
  return {
    ...second,
    relations: [...first.relations, ...messages, ...second.relations],
    statics: [...first.statics, ...second.statics],
    timers: [...first.timers, ...second.timers],
    initial: [...first.initial, ...second.initial],
    clauses: [...first.clauses.map(derived), ...second.clauses],
  };
}
