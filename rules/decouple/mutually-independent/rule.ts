/** The refinement rule `decouple/mutually-independent`. */

import { defined } from '../../../src/base/assert.ts';
import { sum } from '../../../src/base/collections.ts';
import { sortedBy } from '../../../src/base/order.ts';
import { quotedList } from '../../../src/base/quoted.ts';
import { finding, type Question } from '../../../src/language/analysis/finding.ts';
import { atomsOf, type Head, type HeadArgument } from '../../../src/language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../../src/language/ir/events.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import {
  type ComponentView,
  externalInputs,
} from '../../../src/optimizer/rewrite/component-view.ts';
import {
  type Condition,
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { noBecauseOf } from '../../../src/proof/prove/condition-result.ts';
import { fromFinding } from '../../../src/proof/prove/questions.ts';
import {
  keepsOrder,
  mutualIndependence,
  ownMessagesStay,
  ownsState,
  redirectable,
  repeatsUnobservable,
} from '../../shared/conditions.ts';
import { independentGroups, type KnownClause, limitPieces, PIECES_MAX } from '../../shared/cut.ts';

/**
 * Proposes to move all movable groups together, each by itself, and then other subsets. Groups that clients
 * address stay; if there is none, the first group stays.
 */
function* groupCuts(site: Site): Iterable<Proposal> {
  const groups = independentGroups(site);
  if (groups.length < 2) return;
  const fixed = new Set(externalInputs(site.view));
  const isAddressedByClients = (group: readonly KnownClause[]): boolean =>
    group.some(({ clause }) => atomsOf(clause).some((atom) => fixed.has(atom.relation)));
  const unaddressed = groups.filter((group) => !isAddressedByClients(group));
  const movable = unaddressed.length === groups.length ? unaddressed.slice(1) : unaddressed;
  if (movable.length > 1) yield moveGroup(site, movable.flat());
  for (const group of limitPieces(site, movable)) yield moveGroup(site, group);
  for (const subset of subsetsOf(site, groups, movable)) yield moveGroup(site, subset.flat());
}

type Group = readonly KnownClause[];

/**
 * Returns subsets of at least two movable groups, but not all. With many groups, these are only the
 * subsets that come closest to a half and to a third of the work. Later cuts divide them further.
 */
function subsetsOf(site: Site, groups: readonly Group[], movable: readonly Group[]) {
  const workOf = (some: readonly Group[]): number =>
    sum(some.flat().map(({ clause }) => site.rate(clause.id)));
  // Greedy, heaviest first: a group is added if that brings the total closer to `work`.
  const closestTo = (work: number): readonly Group[] => {
    const chosen: Group[] = [];
    for (const group of sortedBy(movable, (candidate) => -workOf([candidate]))) {
      if (workOf(chosen) + workOf([group]) / 2 < work) chosen.push(group);
    }
    return chosen;
  };
  const selectedBy = (mask: number): readonly Group[] =>
    movable.filter((_, index) => (mask & (1 << index)) !== 0);
  const subsets =
    movable.length <= PIECES_MAX
      ? Array.from({ length: 2 ** movable.length }, (_, mask) => selectedBy(mask))
      : [closestTo(workOf(groups) / 2), closestTo(workOf(groups) / 3)];
  return subsets.filter(({ length }) => length > 1 && length < movable.length);
}

function moveGroup(site: Site, group: readonly KnownClause[]): Proposal {
  const moved = new Set(group.map((clause) => clause.id));
  const heads = [...new Set(group.map(({ clause }) => clause.head.relation))];
  return {
    kind: 'decouple',
    stay: site.clauses.filter((clause) => !moved.has(clause.id)),
    move: group,
    relayed: [],
    forwards: [],
    summary: `derives ${quotedList(heads)} in a process of its own`,
  };
}

/**
 * The two sides do not both send one message without an event. At a start they tick together, and
 * the original would send it once.
 */
const oneSender: Condition = {
  name: 'one-sender',
  holds: ({ base, site, stay, move }) => {
    const questions: Question[] = [];
    for (const head of sendsWithoutEvent(move)) {
      if (!sendsWithoutEvent(stay).some((other) => mayCoincide(head, other))) continue;
      const channel = defined(channelNamed(site.program, head.relation), 'a send has a channel');
      const absorbed = repeatsUnobservable(base, channel, site);
      if (absorbed.kind === 'fails') {
        return noBecauseOf(
          channel,
          'repeats',
          `both components may send the same \`${channel.name}\``,
        );
      }
      if (absorbed.kind === 'open') questions.push(...absorbed.questions);
    }
    return fromFinding(finding([], questions), base);
  },
};

function sendsWithoutEvent({ program, role, component }: ComponentView): readonly Head[] {
  const events = eventRelations(program, role);
  return component.clauses
    .filter((clause) => clause.kind === 'send' && !isEventClause(clause, events))
    .map(({ head }) => head);
}

/** Checks that two heads have the same channel, and no column with different constants. */
function mayCoincide(one: Head, other: Head): boolean {
  const constantOf = (arg: HeadArgument | undefined) =>
    arg?.kind === 'plain' && 'value' in arg.value ? arg.value.value : null;
  const differs = one.args.some((arg, index) => {
    const [left, right] = [constantOf(arg), constantOf(other.args[index])];
    return left !== null && right !== null && left !== right;
  });
  return one.relation === other.relation && !differs;
}

const program = ({ voting = '', reply = '' }): string => `
role client external
role leader {
  relation votes(src: member, id: int)
  relation tally(n: int, id: int)
  ask@p(c, id) :~ req(c, id), member(p)
  votes(src, id) :- vote(src, _, id)
  persist votes
  tally(count<src>, id) :- votes(src, id)
  reply@c(id) :~ vote(_, c, id), tally(n, id), n >= 2
  ${voting}
}
role member[2] {
  vote@l(me, c, id) :~ ask(c, id), leader(l)
}
channel req(c: client, id: int): client -> leader
channel reply(id: int): leader -> client ${reply}
channel ask(c: client, id: int): leader -> member
channel vote(src: member, c: client, id: int): member -> leader
`;

const greeting = `
role client external
role server {
  relation left(n: int)
  relation right(n: int)
  init left(1)
  init right(2)
  persist left
  persist right
  hello@c() :~ left(_), client(c)
  hello@c() :~ right(_), client(c)
}
channel hello(): server -> client reliable bag
`;

const examples: Examples = {
  fires: [{ program: program({}), role: 'leader' }],
  rejects: [
    {
      program: program({ voting: 'reply@c(0) :~ req(c, id), id < 0', reply: 'ordered' }),
      role: 'leader',
      condition: 'keeps-order',
    },
    { program: greeting, role: 'server', condition: 'one-sender' },
  ],
};

/**
 * Puts two unrelated groups of clauses on separate processes. No message is added; senders address
 * the process that reads their channel.
 *
 *     before   ask@p(c, id) :~ req(c, id), member(p)
 *              votes(src, id) :- vote(src, _, id)
 *
 *     stays    ask@p(c, id) :~ req(c, id), member(p)
 *     moves    votes(src, id) :- vote(src, _, id)
 *
 * Soundness: neither component reads what the other reads or derives. Their inputs are disjoint, so
 * every interleaving of their ticks is an order in which a single process could have received those
 * inputs. Timers count as inputs.
 *
 * The conditions exclude these counterexamples:
 *
 * - `mutually-independent`: if both sides read `in`, then `o@c(x) :~ in(x)` could answer before the
 *   other side has received `in(x)`.
 * - `own-messages-stay`: another process could act on a message to the own member, although a
 *   crash then loses what the sender wrote in that tick.
 * - `keeps-order`: two processes that send on one `ordered` channel have no common order.
 * - `one-sender`: if both sides derive `hello()` at the start, it would be sent twice.
 */
export const decoupleMutuallyIndependent: RefinementRule = refinement({
  name: 'decouple/mutually-independent',
  cites: [1],
  theorem:
    'two components without common references, each with its own clock, process their inputs in an order that is also possible with a single clock (technical report, A.1)',
  choose: groupCuts,
  where: [redirectable, mutualIndependence, ownsState, keepsOrder, ownMessagesStay, oneSender],
  keepsBatches: true,
  standsFor: 'decouple',
  witness: () => ({ kind: 'split' }),
  // Conditions without a rejected example: the matcher proposes groups with disjoint names and
  // leaves the group that clients address in place, so `redirectable`, `owns-its-state` and
  // `mutually-independent` hold by construction. test/rules/wrong-plans.test.ts has a program
  // that violates `own-messages-stay`.
  examples,
});
