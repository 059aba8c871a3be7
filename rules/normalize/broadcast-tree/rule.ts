import { type ProgramRule, programRule, RATE_MIN } from '../../../src/rewrite/rule.ts';
import { sentTogether } from '../../shared/channel/aggregation-conditions.ts';
import { hasMachines, sentOften, unwatched } from '../../shared/channel/conditions.ts';
import { boundedTree } from '../../shared/model/detours.ts';
import { trees } from './tree.ts';
import { lostWithBranch, oneBranchEach, soleSender, worthATree } from './tree-conditions.ts';

/** The last of four readers says what it has heard, and after what. */
const program = ({ source = 'put(x)', feed = '', flags = 'lossy ordered', tail = '' }): string => `
role client external
role feed {
  relation seen(x: int)
  seen(x) :- put(x)
  persist seen
  ok@c(x) :~ put(x), client(c)
  copy@r(x) :~ ${source}, reader(r)
  ${feed}
}
role reader[4] {
  relation had(x: int)
  had(x) :+ copy(x), ordinal(me) == 3
  persist had
  got@c(x) :~ copy(x), ordinal(me) == 3, client(c)
  behind@c(x, y) :~ copy(x), had(y), client(c)
}
channel put(x: int): client -> feed reliable
channel copy(x: int): feed -> reader ${flags}
channel ok(x: int): feed -> client reliable
channel got(x: int): reader -> client reliable
channel behind(x: int, y: int): reader -> client reliable
${tail}
`;

/**
 * A broadcast to n receivers leaves from √n branches, which are parts of its sender. Each receiver has one branch, and a branch
 * passes on tick by tick, so an `ordered` channel keeps its order: processes that share the messages by a key can't do that.
 *
 * By induction on the ticks of the sender: a branch sends to its receivers what the clause would have, in that order and later, or,
 * when the member has crashed, the first of these. So the channel was slow, or lost the rest.
 *
 * What a second clause sends directly, `copy@r(9) :~ put(2), reader(r)`, would overtake what is still at a branch.
 */
export const broadcastTree: ProgramRule = programRule({
  name: 'normalize/broadcast-tree',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a message that waits at a branch is one that is on its way, and each receiver gets those of its one branch in the order of the sender',
  choose: trees,
  where: [
    worthATree,
    sentOften(RATE_MIN),
    hasMachines,
    unwatched,
    sentTogether,
    lostWithBranch,
    soleSender,
    oneBranchEach,
  ],
  bounded: boundedTree,
  // `worth-a-tree`, `sent-often` and `has-machines` are about cost. The branches are made with the rewrite: `one-branch-each` declines
  // nothing while that is right.
  examples: {
    fires: [{ program: program({}), role: 'feed' }],
    declines: [
      {
        program: program({ tail: 'invariant told: ok(x) => copy(x)' }),
        role: 'feed',
        condition: 'unwatched',
      },
      { program: program({ source: 'seen(x)' }), role: 'feed', condition: 'sent-together' },
      { program: program({ flags: 'reliable ordered' }), role: 'feed', condition: 'may-be-lost' },
      {
        program: program({ feed: 'copy@r(9) :~ put(2), reader(r), ordinal(r) == 3' }),
        role: 'feed',
        condition: 'said-in-one-place',
      },
    ],
  },
});
