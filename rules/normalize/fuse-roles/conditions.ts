/** The side conditions of `normalize/fuse-roles`. */

import { defined } from '../../../src/base/assert.ts';
import { componentOfRole, sentBy } from '../../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/language/analysis/delivery.ts';
import type { Role } from '../../../src/language/ir/program.ts';
import { channelNamed, inboundChannels, roleNamed } from '../../../src/language/ir/schema.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { hasDisk, type RoleFusion } from './match.ts';

function pairOf({ before, change }: PassMatch<RoleFusion>): readonly [role: Role, part: Role] {
  const named = (name: string): Role => defined(roleNamed(before, name), 'a role of the program');
  return [named(change.role), named(change.part)];
}

/** Neither role is partitioned. Otherwise a count per partition would become a count over all. */
export const oneProcessEach: PassCondition<RoleFusion> = {
  name: 'one-process',
  holds: (match) => {
    const partitioned = pairOf(match).find(({ parts }) => parts !== null);
    if (partitioned === undefined) return yes();
    return no(
      `\`${partitioned.name}\` is partitioned, and fusing would combine the facts of its partitions`,
    );
  },
};

/**
 * No client sends to the component, because a plan cannot change the addresses that clients use.
 */
export const noClientSends: PassCondition<RoleFusion> = {
  name: 'redirectable',
  holds: (match) => {
    const [, { name }] = pairOf(match);
    const known = inboundChannels(match.before, name).find(
      ({ from }) => roleNamed(match.before, from)?.external === true,
    );
    if (known === undefined) return yes();
    return no(`clients send \`${known.name}\` to \`${name}\``);
  },
};

/** The two roles declare no name in common, except for identical static tables. */
export const namesDisjoint: PassCondition<RoleFusion> = {
  name: 'owns-its-state',
  holds: (match) => {
    const [role, part] = pairOf(match);
    const tables = role.statics.map((table) => JSON.stringify(table));
    const taken = [...role.relations, ...role.statics, ...role.timers].map(({ name }) => name);
    const own = part.statics.filter((table) => !tables.includes(JSON.stringify(table)));
    const both = [...part.relations, ...own, ...part.timers].find(({ name }) =>
      taken.includes(name),
    );
    if (both === undefined) return yes();
    return no(`\`${role.name}\` and \`${part.name}\` each declare their own \`${both.name}\``);
  },
};

/**
 * A channel that both roles send on is reliable and insensitive to duplicates. Equal messages from
 * one fused tick merge, which removes an arrival, or a chance to arrive.
 */
export const sharedSendsHarmless: PassCondition<RoleFusion> = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { before } = match;
    const sent = pairOf(match).map(({ name }) => sentBy(componentOfRole(before, name)));
    const shared = before.channels.filter(({ name }) =>
      sent.every((names) => names.includes(name)),
    );
    const both = shared.find(
      (channel) => channel.flags.lossy || duplicateInsensitive(before, channel).kind !== 'holds',
    );
    if (both === undefined) return yes();
    return no(`both send \`${both.name}\`, and equal messages of one tick would merge`);
  },
};

/**
 * If the role that goes first in a fused tick has a disk, the second has only local inputs. After a
 * lost flush the original takes no further input, but one fused tick would take the inputs of both.
 */
export const flushedFirst: PassCondition<RoleFusion> = {
  name: 'flushed-first',
  holds: ({ before, after, change }) => {
    const named = (name: string): Role => defined(roleNamed(before, name), 'a role of the program');
    const [first, second] = [named(change.first), named(change.second)];
    const hasOtherInput =
      inboundChannels(before, second.name).some(({ name }) => channelNamed(after, name)) ||
      second.timers.length > 0 ||
      second.clauses.some(({ body }) => body.some(({ kind }) => kind === 'expired'));
    if (!hasOtherInput || !hasDisk(first)) return yes();
    return no(`\`${second.name}\` could take input in a tick whose flush \`${first.name}\` loses`);
  },
};
