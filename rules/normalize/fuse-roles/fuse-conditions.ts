/** The side conditions under which two processes of a member may be one. */

import { componentOfRole, sentBy } from '../../../src/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/analysis/delivery.ts';
import { defined, invariant } from '../../../src/base/assert.ts';
import type { Role } from '../../../src/ir/program.ts';
import { inboundChannels, roleNamed } from '../../../src/ir/schema.ts';
import type { ProgramCondition, ProgramMatch } from '../../../src/rewrite/rule.ts';
import { no, yes } from '../../shared/conditions.ts';

function pairOf({ before, change }: ProgramMatch): readonly [role: Role, part: Role] {
  invariant(change.kind === 'fuse', 'a condition of fusing');
  const named = (name: string): Role => defined(roleNamed(before, name), 'a role of the program');
  return [named(change.role), named(change.part)];
}

/** Facts that were on two processes would meet: a count of each becomes a count of all. */
export const oneProcessEach: ProgramCondition = {
  name: 'one-process',
  holds: (match) => {
    const spread = pairOf(match).find(({ parts }) => parts !== null);
    if (spread === undefined) return yes('each of the two is one process');
    return no(`\`${spread.name}\` is spread over processes, whose facts don't meet`);
  },
};

/** Clients keep the addresses that they know. */
export const unaddressedPart: ProgramCondition = {
  name: 'redirectable',
  holds: (match) => {
    const [, { name }] = pairOf(match);
    const known = inboundChannels(match.before, name).find(
      ({ from }) => roleNamed(match.before, from)?.external === true,
    );
    if (known === undefined) return yes(`no client sends to \`${name}\``);
    return no(`clients send \`${known.name}\` to \`${name}\``);
  },
};

/** A name that both have is two things, but for one table that never changes. */
export const namesApart: ProgramCondition = {
  name: 'owns-its-state',
  holds: (match) => {
    const [role, part] = pairOf(match);
    const tables = role.statics.map((table) => JSON.stringify(table));
    const taken = [...role.relations, ...role.statics, ...role.timers].map(({ name }) => name);
    const own = part.statics.filter((table) => !tables.includes(JSON.stringify(table)));
    const both = [...part.relations, ...own, ...part.timers].find(({ name }) =>
      taken.includes(name),
    );
    if (both === undefined) return yes('no name stands for one thing here and another there');
    return no(`\`${role.name}\` and \`${part.name}\` each have a \`${both.name}\` of their own`);
  },
};

/** What both say is two messages, and of one tick it is one: one arrival less, and one chance less to arrive. */
export const saidByOne: ProgramCondition = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { before } = match;
    const sent = pairOf(match).map(({ name }) => sentBy(componentOfRole(before, name)));
    const both = before.channels
      .filter(({ name }) => sent.every((names) => names.includes(name)))
      .find(
        (channel) => channel.flags.lossy || duplicateInsensitive(before, channel).kind !== 'holds',
      );
    if (both === undefined) return yes('what both send is as good once as twice');
    return no(`both send \`${both.name}\`, and what they say in one tick would be one message`);
  },
};
