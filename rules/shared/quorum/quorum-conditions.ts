/** The side conditions under which it is enough to ask a quorum. */

import { defined, invariant } from '../../../src/base/assert.ts';
import type { ProgramChange } from '../../../src/rewrite/program-change.ts';
import type { ProgramCondition, ProgramMatch } from '../../../src/rewrite/rule.ts';
import { usedBefore } from '../channel/conditions.ts';
import { no, yes } from '../conditions.ts';

/** The most frequent value of a column by which members take turns may have this share of the messages. */
const SHARE_MAX = 0.5;

export function quorumOf({ change }: ProgramMatch): Extract<ProgramChange, { kind: 'quorum' }> {
  invariant(change.kind === 'quorum', 'a condition of quorums');
  return change;
}

/**
 * To a member that isn't asked it is as if the message had been lost. On a channel that loses nothing `held(x) :- copy(x)` is
 * true everywhere in the end. What is said again when the others are asked, too, may come twice.
 */
export const maybeLost: ProgramCondition = {
  name: 'may-be-lost',
  holds: (match) => {
    const { channel } = usedBefore(match);
    if (channel.flags.lossy && channel.flags.duplicating) {
      return yes(`\`${channel.name}\` may lose and repeat messages`);
    }
    return no(`\`${channel.name}\` is declared to lose or to repeat nothing`);
  },
};

/**
 * One of those asked may have stopped. Then the program waits for an answer that never comes, unless it tells again by itself
 * what it keeps: clients that ask again would have the same members asked.
 */
export const toldAgain: ProgramCondition = {
  name: 'told-again',
  holds: (match) => {
    const { channel, clause, again } = quorumOf(match);
    if (again !== null) return yes(`${again} tells again after a time what ${clause} has sent`);
    return no(`nothing tells \`${channel}\` again after a time, if one of those asked has stopped`);
  },
};

/** A run and no proof: nothing in the clauses says that clients can't tell one answer more of a member from one less. */
export const answersAlike: ProgramCondition = {
  name: 'answers-alike',
  holds: ({ before, after, facts }) => {
    if (facts.difference === null) return no('not shown: it takes runs of both programs');
    const difference = facts.difference(before, after);
    if (difference !== null) return no(difference);
    return { kind: 'seen', claim: 'clients get the same answers, also when members have stopped' };
  },
};

/** About cost: members take turns by the column. */
export const takesTurns: ProgramCondition = {
  name: 'takes-turns',
  holds: (match) => {
    const { channel } = usedBefore(match);
    const { turn } = quorumOf(match);
    const name = defined(channel.columns[turn], 'turns go by a column').name;
    const heaviest = match.facts.heaviest(channel.name, turn);
    if (heaviest === null || heaviest <= SHARE_MAX) return yes(`members take turns by \`${name}\``);
    return no(`\`${name}\` is the same in too many messages for members to take turns by it`);
  },
};

/** About cost: the second of two answers comes later than the second of three. */
export const mayTakeLonger: ProgramCondition = {
  name: 'may-take-longer',
  holds: ({ facts }) =>
    facts.isLatencyWanted
      ? no('a command would wait for the slowest of those asked')
      : yes('a command may wait for the slowest of those asked'),
};
