import { namesReadBy } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed, visibleIn } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { checkMerging } from './delivery.ts';
import { product } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import { sentBy } from './tick.ts';

/** The argument for fusing two roles. In the original, each can lose its last flush. */
export function fusion(step: Step, firstName: string, secondName: string): Accounted {
  const { before, after } = step;
  const [first, second] = [firstName, secondName].map((name) => roleNamed(before, name));
  demand(first !== undefined && second !== undefined && first !== second, 'two roles are needed');
  const image = onlyImageOf(step, first);
  demand(image === onlyImageOf(step, second) && !image.external, 'the roles are not fused');
  covered(partitionsOf(after, image.name) === 1, `\`${image.name}\` is partitioned`);
  demand(
    before.channels.every(({ name }) => channelNamed(after, name) !== undefined),
    'a channel between two members is missing',
  );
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

  const both = sideBySide(first, second);
  const program: Program = {
    ...before,
    roles: before.roles.map((role) => (role === second ? both : role)),
    channels: before.channels.map((channel) =>
      channel.to === first.name ? { ...channel, to: both.name } : channel,
    ),
  };
  product({ ...step, before: program }, both, [{ role: image, isNamed: true }]);
  return { roles: [first.name, second.name], channels: [] };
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

/** Returns the role with the statements of both. */
function sideBySide(first: Role, second: Role): Role {
  return {
    ...second,
    relations: [...first.relations, ...second.relations],
    statics: [...first.statics, ...second.statics],
    timers: [...first.timers, ...second.timers],
    initial: [...first.initial, ...second.initial],
    clauses: [...first.clauses, ...second.clauses],
  };
}
