/** The side conditions specific to `normalize/broadcast-tree`. */

import { defined, invariant } from '../../../src/base/assert.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { no, yes } from '../../../src/prove/condition-result.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import type { PassCondition } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import { obligation } from '../../../src/smt/obligation.ts';
import { substitute, substitution } from '../../../src/smt/substitute.ts';
import { changedChannel, changedSender } from '../../shared/channel/channel-use.ts';
import type { TreeChange } from './match.ts';

/**
 * With fewer receivers, numbering the ticks costs the root as much as the messages that it saves.
 */
const RECEIVERS_MIN = 9;

/** The channel is lossy. A crash can stop the member when only some branches have forwarded. */
export const lostWithBranch: PassCondition<TreeChange> = {
  name: 'may-be-lost',
  holds: (match) => {
    const { name, flags } = changedChannel(match).channel;
    if (flags.lossy) return yes(`\`${name}\` may lose messages`);
    return no(`\`${name}\` is reliable, but a crash loses the messages in transit to a branch`);
  },
};

/**
 * No other clause of the role sends on the channel. Its messages would overtake those in the tree,
 * and a message that both clauses send in one tick would arrive twice.
 */
export const soleSender: PassCondition<TreeChange> = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const sender = changedSender(match);
    const other = senders.find(
      ({ role, clause }) => role === sender.role && clause !== sender.clause,
    );
    if (other === undefined) return yes(`no other clause sends \`${channel.name}\``);
    return no(`\`${other.clause.id}\` also sends \`${channel.name}\`, bypassing the tree`);
  },
};

/** The generated branch clause selects each receiver at exactly one branch. */
export const oneBranchEach: PassCondition<TreeChange> = {
  name: 'one-branch-each',
  holds: ({ after: program, change }) => {
    const role = defined(roleNamed(program, change.branch), 'the rewrite adds the branch role');
    const forwarding = defined(
      role.clauses.find(({ kind }) => kind === 'send'),
      'a branch sends',
    );
    const { body, conditions } = encodeClause({ program, role }, forwarding, () => []);
    const branch = body[0]?.args[1];
    invariant(branch?.kind === 'variable', 'a queued message names its branch');
    const isOwn = smt.and(conditions.map(({ formula }) => formula));
    const shares = Array.from({ length: change.branches }, (_, each) =>
      smt.ite(
        substitute(isOwn, substitution([[branch, smt.integer(each)]])),
        smt.integer(1),
        smt.integer(0),
      ),
    );
    const claim = `each receiver of \`${change.channel}\` belongs to one of ${change.branches} branches`;
    const lemma = obligation({
      rule: 'normalize/broadcast-tree',
      lemma: 'one-branch-each',
      kind: 'instance',
      title: claim,
      hypotheses: [],
      goal: smt.equal(smt.add(shares), smt.integer(1)),
      show: [],
    });
    return { kind: 'ask', claim, obligations: [lemma] };
  },
};

/**
 * Cost condition: there are many receivers, and partitioning by a key may not be possible. Every
 * message passes through every branch, so partitioning is cheaper where it applies.
 */
export const worthATree: PassCondition<TreeChange> = {
  name: 'worth-a-tree',
  holds: (match) => {
    const { name, to, flags } = changedChannel(match).channel;
    const { role, clause } = changedSender(match);
    if (match.facts.rate(role.name, clause.id) === null) return yes('no load was measured');
    if (membersOf(match.before, to) < RECEIVERS_MIN)
      return no(`\`${name}\` has fewer than ${RECEIVERS_MIN} receivers`);
    if (flags.ordered || !flags.duplicating)
      return yes(
        `the order or multiplicity of \`${name}\` messages may prevent partitioning by a key`,
      );
    return no(`\`${name}\` is unordered, so partitioning its messages by a key is cheaper`);
  },
};
