/** The side conditions specific to `normalize/push-aggregation`. */

import { defined } from '../../../src/base/assert.ts';
import { duplicateInsensitive } from '../../../src/language/analysis/delivery.ts';
import { atomOf, type Clause } from '../../../src/language/ir/clause.ts';
import type { Role } from '../../../src/language/ir/program.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { encodeClause } from '../../../src/proof/prove/encode/clause.ts';
import {
  type Clause as EncodedClause,
  showAtoms,
} from '../../../src/proof/prove/encode/relational.ts';
import { less } from '../../../src/proof/prove/encode/sorts.ts';
import * as smt from '../../../src/proof/smt/build.ts';
import type { Formula, Term, Variable } from '../../../src/proof/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/proof/smt/obligation.ts';
import { type Substitution, substitute, substitution } from '../../../src/proof/smt/substitute.ts';
import {
  changedChannel,
  isReadAsPresent,
  type LocatedClause,
} from '../../shared/channel/channel-use.ts';
import { requireFinding, unwatchedAtoms } from '../../shared/channel/conditions.ts';
import { bodyHolds, member, wholeRoleView } from '../../shared/channel/encoding.ts';
import { groupDeterminesFacts } from '../../shared/channel/pre-aggregation.ts';
import { repeatsUnanswered } from '../../shared/repeats.ts';
import type { Aggregation } from './match.ts';

/** As `unwatched`, for the channel and every relation that carries its unaggregated values. */
export const carriersUnwatched: PassCondition<Aggregation> = unwatchedAtoms(
  ({ carriers }, { relation }, isPositivePremise) => carriers.has(relation) && !isPositivePremise,
);

/**
 * Either a group is always sent with the same messages, or the reader ignores duplicates. Suppose
 * one tick sends {1} and the next {1, 2}. In the original, the two copies of 1 arrive in different
 * ticks, so some tick has a 1 without the 2. In the plan, 1 and 2 may arrive together, and the
 * reader never sees 1 alone.
 */
export const repeatsHarmless: PassCondition<Aggregation> = {
  name: 'repeats-harmless',
  holds: (match) => {
    if (sendsWholeGroups(match)) return yes();
    const found = duplicateInsensitive(
      match.before,
      changedChannel(match).channel,
      'same-incarnation',
    );
    if (found.kind !== 'holds') return requireFinding(found);
    return repeatsUnanswered(changedChannel(match));
  },
};

/** Checks that a group always has the same messages. Another clause could send a part of it. */
export function sendsWholeGroups(match: PassMatch<Aggregation>): boolean {
  const isOnlySender = changedChannel(match).senders.length === 1;
  return isOnlySender && groupDeterminesFacts.holds(match).kind === 'yes';
}

/** No clause negates a carrier. `none@c() :~ ask(c), !copy(_, 2)` observes a dominated message. */
export const bestReadAsPresent: PassCondition<Aggregation> = {
  name: 'read-as-present',
  holds: (match) => {
    const { carriers } = match.change;
    const absent = readersOf(match).find((place) =>
      [...carriers.keys()].some((name) => !isReadAsPresent(place, name)),
    );
    if (absent === undefined) return yes();
    return no(`\`${absent.clause.id}\` depends on more than the presence of a message`);
  },
};

/**
 * If each missing fact is replaced by a better one, every reader derives the same fact, or passes a
 * better one on to another carrier. By induction over ticks and strata, the aggregates are
 * unchanged.
 */
export const bestIsEnough: PassCondition<Aggregation> = {
  name: 'best-is-enough',
  holds: (match) => ({
    kind: 'ask',
    obligations: readersOf(match).map((place) => bestSufficesFor(match, place)),
  }),
};

function bestSufficesFor(
  match: PassMatch<Aggregation>,
  { role, clause }: LocatedClause,
): Obligation {
  const { operator, carriers } = match.change;
  const own = encodeClause(
    wholeRoleView(match.before, role),
    withDestinationAtom(match, clause),
    () => [],
  );
  const better: (readonly [Variable, Term])[] = [];
  const present = own.body.flatMap(({ relation, args }, number): readonly Formula[] => {
    const places = carriers.get(relation.name);
    if (places === undefined) return [];
    const fact = args.map((arg, at) => {
      if (!places.includes(at)) return arg;
      const other = smt.variable(`better ${number}.${at}`, arg.sort);
      if (arg.kind === 'variable') better.push([arg, other]);
      return other;
    });
    return [
      member(relation.name, fact),
      isAsGood(operator, ranked(fact, places), ranked(args, places)),
    ];
  });
  const replaced = substitution(better);
  return obligation({
    rule: 'normalize/push-aggregation',
    lemma: 'best-is-enough',
    title: `${clause.id} gets the same result from only the best \`${changedChannel(match).channel.name}\` messages`,
    hypotheses: [
      {
        name: 'better',
        text: 'a better fact is present for each missing one',
        formula: smt.and(present),
      },
    ],
    goal: smt.implies(
      bodyHolds(own),
      smt.and([
        substitute(bodyHolds(own), replaced),
        ...aggregatesPreserved(operator, own, replaced),
        ...headPreserved(match, role, own, replaced),
      ]),
    ),
    show: showAtoms(own.body, ''),
  });
}

/** Adds the destination to the body, so that the obligation also requires it to be unchanged. */
function withDestinationAtom({ before }: PassMatch<Aggregation>, clause: Clause): Clause {
  const { relation, destination } = clause.head;
  const to = before.channels.find((each) => each.name === relation)?.to;
  if (destination === null || to === undefined) return clause;
  const atom = { relation: to, args: [destination], at: null };
  return { ...clause, body: [...clause.body, { kind: 'atom', atom }] };
}

/** Returns the longest prefix of the compared columns that the relation has. */
function ranked(args: readonly Term[], places: readonly (number | null)[]): readonly Term[] {
  const missing = places.indexOf(null);
  const known = missing < 0 ? places : places.slice(0, missing);
  return known.flatMap((at) => (at === null ? [] : (args[at] ?? [])));
}

/** Encodes that the first tuple is lexicographically at least as good as the second. */
function isAsGood(
  operator: Aggregation['operator'],
  [first, ...rest]: readonly Term[],
  [other, ...others]: readonly Term[],
): Formula {
  if (first === undefined || other === undefined) return smt.truth;
  const [low, high] = operator === 'max' ? [other, first] : [first, other];
  const isLess = low.sort.kind === 'int' ? smt.less(low, high) : less(low, high);
  return smt.or([isLess, smt.and([smt.equal(first, other), isAsGood(operator, rest, others)])]);
}

/** Each aggregate keeps its group, and its argument stays the same or improves. */
function aggregatesPreserved(
  operator: Aggregation['operator'],
  { aggregates }: EncodedClause,
  replaced: Substitution,
): readonly Formula[] {
  return aggregates.map((each) => {
    const of = each.of.map((term) => substitute(term, replaced));
    const group = each.group.map((term) => substitute(term, replaced));
    return smt.and([
      smt.equalAll(each.group, group),
      each.operator === operator ? isAsGood(operator, of, each.of) : smt.equalAll(each.of, of),
    ]);
  });
}

/**
 * The head stays the same, except that columns of a carrier or of a matching lattice may improve.
 */
function headPreserved(
  match: PassMatch<Aggregation>,
  role: Role,
  { head, aggregates }: EncodedClause,
  replaced: Substitution,
): readonly Formula[] {
  const { operator, carriers } = match.change;
  const { name } = head.relation;
  const columns = role.relations.find((each) => each.name === name)?.columns ?? [];
  const results = new Set<Term>(aggregates.flatMap((each) => each.results));
  const args = head.args.map((arg) => substitute(arg, replaced));
  const places = carriers.get(name) ?? [];
  const others = head.args.flatMap((arg, at): readonly Formula[] => {
    if (results.has(arg) || places.includes(at)) return [];
    const other = defined(args[at], 'one for each');
    const type = columns[at]?.type;
    const isMerged = type?.kind === 'lattice' && type.lattice.kind === operator;
    return [isMerged ? isAsGood(operator, [other], [arg]) : smt.equal(arg, other)];
  });
  return [...others, isAsGood(operator, ranked(args, places), ranked(head.args, places))];
}

/** Returns the clauses of the receiving role that read a carrier. */
function readersOf(match: PassMatch<Aggregation>): readonly LocatedClause[] {
  const { carriers } = match.change;
  const reader = changedChannel(match).channel.to;
  const role = defined(
    match.before.roles.find(({ name }) => name === reader),
    'channels are read by roles',
  );
  const isReader = (clause: Clause): boolean => {
    const groups = clause.head.args.flatMap((arg) =>
      arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback.over.relation] : [],
    );
    const read = clause.body.flatMap((literal) => atomOf(literal)?.relation ?? []);
    return [...groups, ...read].some((name) => carriers.has(name));
  };
  return role.clauses.filter(isReader).map((clause) => ({ role, clause }));
}
