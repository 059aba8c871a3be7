/** The side conditions under which a broadcast may leave from the branches of a tree. */

import { defined, invariant } from '../../../src/base/assert.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import type { ProgramCondition } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import { obligation } from '../../../src/smt/obligation.ts';
import { substitute, substitution } from '../../../src/smt/substitute.ts';
import { senderOf, usedBefore } from '../../shared/channel/conditions.ts';
import { no, yes } from '../../shared/conditions.ts';

/** With fewer receivers, numbering takes the root as long as the messages that it is spared. */
const RECEIVERS_MIN = 9;

/** When the member stops, some branches have passed a message on and others never will. */
export const lostWithBranch: ProgramCondition = {
  name: 'may-be-lost',
  holds: (match) => {
    const { name, flags } = usedBefore(match).channel;
    if (flags.lossy) return yes(`\`${name}\` may lose messages`);
    return no(
      `\`${name}\` is declared to lose nothing, and a crash loses what is on its way to a branch`,
    );
  },
};

/** What another clause sends directly overtakes what goes through the tree, and what both say in one tick arrives twice. */
export const soleSender: ProgramCondition = {
  name: 'said-in-one-place',
  holds: (match) => {
    const { channel, senders } = usedBefore(match);
    const sender = senderOf(match);
    const other = senders.find(
      ({ role, clause }) => role === sender.role && clause !== sender.clause,
    );
    if (other === undefined) return yes(`no other clause sends \`${channel.name}\``);
    return no(`\`${other.clause.id}\` sends \`${channel.name}\` too, and not through the tree`);
  },
};

/** Of the clause that the branches run: it holds of each receiver at exactly one of them. */
export const oneBranchEach: ProgramCondition = {
  name: 'one-branch-each',
  holds: ({ after: program, change }) => {
    invariant(change.kind === 'tree', 'a condition of trees');
    const role = defined(roleNamed(program, change.branch), 'made with the rewrite');
    const passes = defined(
      role.clauses.find(({ kind }) => kind === 'send'),
      'a branch sends',
    );
    const { body, conditions } = encodeClause({ program, role }, passes, () => []);
    const branch = body[0]?.args[1];
    invariant(branch?.kind === 'variable', 'what waits names its branch');
    const isOwn = smt.and(conditions.map(({ formula }) => formula));
    const shares = Array.from({ length: change.branches }, (_, each) =>
      smt.ite(
        substitute(isOwn, substitution([[branch, smt.integer(each)]])),
        smt.integer(1),
        smt.integer(0),
      ),
    );
    const claim = `each receiver of \`${change.channel}\` belongs to one of ${change.branches} branches`;
    const asked = obligation({
      rule: 'normalize/broadcast-tree',
      lemma: 'one-branch-each',
      kind: 'instance',
      title: claim,
      hypotheses: [],
      goal: smt.equal(smt.add(shares), smt.integer(1)),
      show: [],
    });
    return { kind: 'ask', claim, obligations: [asked] };
  },
};

/** About cost. Every message passes through every branch, so where processes may share the messages by a key, they do better. */
export const worthATree: ProgramCondition = {
  name: 'worth-a-tree',
  holds: (match) => {
    const { name, to, flags } = usedBefore(match).channel;
    const { role, clause } = senderOf(match);
    if (match.facts.rate(role.name, clause.id) === null) return yes('nothing is known of costs');
    if (membersOf(match.before, to) < RECEIVERS_MIN)
      return no(`\`${name}\` has fewer than ${RECEIVERS_MIN} receivers`);
    if (flags.ordered || !flags.duplicating)
      return yes(`order or number of \`${name}\` may forbid to share its messages by a key`);
    return no(`\`${name}\` has no order, and processes that share its messages by a key do better`);
  },
};
