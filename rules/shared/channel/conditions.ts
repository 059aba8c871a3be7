/**
 * Side conditions shared by the passes that change a channel. All are decided without the solver.
 * Each comment gives a counterexample that the condition excludes.
 */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import type { Finding } from '../../../src/language/analysis/finding.ts';
import { type Atom, atomOf, type Literal } from '../../../src/language/ir/clause.ts';
import { variablesOf } from '../../../src/language/ir/expression.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import type { ConditionResult } from '../../../src/proof/prove/condition-result.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import {
  type ChannelChange,
  type ClauseChange,
  type ColumnsChange,
  changedChannel,
  changedSender,
  columnArguments,
  type FilterChange,
  isBroadcast,
  isReadAsPresent,
} from './channel-use.ts';

/** Converts the result of a static analysis. An undecided result counts as a rejection. */
export function requireFinding(found: Finding): ConditionResult {
  switch (found.kind) {
    case 'holds':
      return yes();
    case 'fails':
      return no([...new Set(found.reasons.map((each) => each.text))].join('; '));
    case 'open':
      return no(found.questions.map((each) => `not shown: ${each.text}`).join('; '));
  }
}

/**
 * No invariant depends on the messages that are no longer sent. Invariants range over all messages
 * ever sent, so `held(x) => copy(x)` fails if `copy(x)` is dropped. A positive premise is harmless,
 * because fewer messages only make the invariant easier to satisfy.
 */
export const unwatched: PassCondition<ChannelChange> = unwatchedAtoms(
  (change, atom, isPositivePremise) => atom.relation === change.channel && !isPositivePremise,
);

/**
 * Builds an `unwatched` condition, which fails if an invariant has an atom that `isAffected` by
 * the change.
 */
export function unwatchedAtoms<Change extends ChannelChange>(
  isAffected: (change: Change, atom: Atom, isPositivePremise: boolean) => boolean,
): PassCondition<Change> {
  return {
    name: 'unwatched',
    holds: ({ before, change }) => {
      const affects = (literal: Literal, isPremise: boolean): boolean => {
        const atom = atomOf(literal);
        return atom !== null && isAffected(change, atom, isPremise && literal.kind === 'atom');
      };
      const watching = before.invariants.find(
        ({ scope, body, conclusion }) =>
          body.some((each) => affects(each, scope !== 'eventually')) ||
          conclusion.some((each) => affects(each, false)),
      );
      if (watching === undefined) return yes();
      return no(`the invariant \`${watching.name}\` refers to \`${change.channel}\``);
    },
  };
}

/** Builds an `unwatched` condition, which fails if any invariant mentions the given relation. */
export function unwatchedRelation<Change>(
  relationOf: (match: PassMatch<Change>) => string,
): PassCondition<Change> {
  return {
    name: 'unwatched',
    holds: (match) => {
      const name = relationOf(match);
      const watching = match.before.invariants.find((each) => relationsIn(each).includes(name));
      if (watching === undefined) return yes();
      return no(`the invariant \`${watching.name}\` refers to \`${name}\``);
    },
  };
}

/**
 * No reader negates the channel. `none@c() :~ ask(c), !copy(_)` observes a message that every other
 * clause ignores.
 */
export const readAsPresent: PassCondition<ChannelChange> = {
  name: 'read-as-present',
  holds: (match) => {
    const { channel, readers } = changedChannel(match);
    const absent = readers.find((place) => !isReadAsPresent(place, channel.name));
    if (absent === undefined) return yes();
    return no(`\`${absent.clause.id}\` tests for the absence of \`${channel.name}\``);
  },
};

/**
 * Every sender can test a message in its clause body. `copy@n(k, index<x>) :~ put(k, x), store(n)`
 * cannot: filtering its body would renumber the remaining messages.
 */
export const senderDecides: PassCondition<FilterChange> = {
  name: 'sender-decides',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const { testedColumns } = match.change;
    const folded = senders.find(({ clause }) => {
      const args = columnArguments(clause, channel);
      const folds = clause.head.args.some(
        (arg) => arg.kind === 'index' || (arg.kind === 'aggregate' && arg.fallback !== null),
      );
      const isPlain = (name: string): boolean =>
        args[channel.columns.findIndex((each) => each.name === name)]?.kind === 'plain';
      return folds || !testedColumns.every(isPlain);
    });
    if (folded === undefined) return yes();
    return no(`\`${folded.clause.id}\` aggregates its facts, so it cannot filter them first`);
  },
};

/**
 * No changed column determines the receiving partition, as `k` does in a channel routed `by (k)`.
 */
export const notRouted: PassCondition<ColumnsChange> = {
  name: 'not-routed',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const names = match.change.columns.flatMap((at) => channel.columns[at]?.name ?? []);
    const routed = names.find((name) =>
      channel.route.some((each) => variablesOf(each).includes(name)),
    );
    if (routed === undefined) return yes();
    return no(`\`${channel.name}\` is routed by \`${routed}\``);
  },
};

/**
 * The channel is not `ordered`. The messages of one tick leave sorted by their columns, so dropping
 * the first column swaps (1, b) and (2, a). A message that replaces two can take the position of
 * only one of them.
 */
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

/**
 * The clause is triggered by an event, so it sends its whole result in one tick. A clause over
 * state alone, such as `copy@n(x) :~ seen(x), ..`, sends only new facts. With a `max` in its head,
 * it would resend a smaller `x` when a larger one is deleted.
 */
export const sentTogether: PassCondition<ClauseChange> = {
  name: 'sent-together',
  holds: (match) => {
    const { role, clause } = changedSender(match);
    if (eventClause(componentOfRole(match.before, role.name), clause)) {
      return yes();
    }
    return no(`\`${clause.id}\` has no triggering event, so it sends only newly derived facts`);
  },
};

/**
 * The channel is reliable. Otherwise, losing one combined message would lose all that it replaces.
 */
export const channelReliable: PassCondition<ChannelChange> = {
  name: 'nothing-lost',
  holds: (match) => {
    const { channel } = changedChannel(match);
    if (!channel.flags.lossy) return yes();
    return no(`\`${channel.name}\` may lose the one message that replaces several`);
  },
};
