/**
 * Side conditions shared by the passes that change a channel. All are decided without the solver.
 * Each comment gives a counterexample that the condition excludes.
 */

import { atomOf } from '../../../src/language/ir/clause.ts';
import type { Invariant } from '../../../src/language/ir/program.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import {
  type ChannelChange,
  type ClauseChange,
  changedChannel,
  changedSender,
  isBroadcast,
} from './channel-use.ts';

/**
 * No invariant depends on the messages that are no longer sent. Invariants range over all messages
 * ever sent, so `held(x) => copy(x)` fails if `copy(x)` is dropped. A positive premise is harmless,
 * because fewer messages only make the invariant easier to satisfy.
 */
export const unwatched: PassCondition<ChannelChange> = {
  name: 'unwatched',
  holds: ({ before, change: { channel } }) => {
    const watching = before.invariants.find((each) => needsMessages(each, channel));
    if (watching === undefined) return yes();
    return no(`the invariant \`${watching.name}\` refers to \`${channel}\``);
  },
};

function needsMessages({ scope, body, conclusion }: Invariant, channel: string): boolean {
  // An eventual property may need even the messages of its positive premises to arrive.
  const premises = scope === 'eventually' ? body : body.filter(({ kind }) => kind !== 'atom');
  return [...premises, ...conclusion].some((literal) => atomOf(literal)?.relation === channel);
}

/** The channel is not `ordered`. A message that takes a detour or waits would be overtaken. */
export const notOrdered: PassCondition<ChannelChange> = {
  name: 'keeps-order',
  holds: (match) => {
    const { channel } = changedChannel(match);
    if (!channel.flags.ordered) return yes();
    return no(`\`${channel.name}\` is \`ordered\`, and the rewrite could reorder its messages`);
  },
};

/** Cost condition: the rewritten program stays within the machine limit. */
export const hasMachines: PassCondition<unknown> = {
  name: 'has-machines',
  holds: ({ after, facts }) =>
    facts.fits(after) ? yes() : no('the new processes would exceed the machine limit'),
};

/** Cost condition: the clause sends each receiver at least `least` messages per command. */
export function sentOften(least: number): PassCondition<ClauseChange> {
  return {
    name: 'sent-often',
    holds: (match) => {
      const { role, clause } = changedSender(match);
      const { channel } = changedChannel(match);
      const rate = match.facts.rate(role.name, clause.id);
      const receivers = isBroadcast(match.before, clause, channel)
        ? membersOf(match.before, channel.to)
        : 1;
      if (rate === null || rate >= least * receivers) return yes();
      return no(`\`${clause.id}\` sends each receiver fewer than ${least} messages per command`);
    },
  };
}
