/** The side conditions under which only the best of the messages of one tick is sent. */

import { componentOfRole } from '../../../src/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/analysis/delivery.ts';
import { eventClause } from '../../../src/analysis/events.ts';
import { defined, invariant } from '../../../src/base/assert.ts';
import { atomOf, type Clause } from '../../../src/ir/clause.ts';
import type { Role } from '../../../src/ir/program.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import { type Clause as EncodedClause, showAtoms } from '../../../src/prove/encode/relational.ts';
import { less } from '../../../src/prove/encode/sorts.ts';
import type { Best } from '../../../src/rewrite/program-change.ts';
import type { ProgramCondition, ProgramMatch } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term, Variable } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import { type Substitution, substitute, substitution } from '../../../src/smt/substitute.ts';
import { no, yes } from '../conditions.ts';
import { bodyHolds, member } from '../cut-lemma.ts';
import { isReadAsPresent, type Place, wholeRole } from './channel-use.ts';
import { decided, readerComesToRest, senderOf, usedBefore } from './conditions.ts';
import { groupSaysAll } from './total-conditions.ts';

/**
 * What is sent of state is sent when it becomes true, and the best of what is left may have been sent before: of
 * `copy@n(x) :~ seen(x), ..` a smaller x again, when a larger one is forgotten.
 */
export const sentTogether: ProgramCondition = {
  name: 'sent-together',
  holds: (match) => {
    const { role, clause } = senderOf(match);
    if (eventClause(componentOfRole(match.before, role.name), clause)) {
      return yes('all that the clause sends in a tick is sent together');
    }
    return no(`\`${clause.id}\` sends what has become true, and not all that it holds of`);
  },
};

/** One message stands for several, and with it all of them are lost. */
export const noneLost: ProgramCondition = {
  name: 'nothing-lost',
  holds: (match) => {
    const { channel } = usedBefore(match);
    if (!channel.flags.lossy) return yes(`\`${channel.name}\` loses nothing`);
    return no(`\`${channel.name}\` may lose the one message that stands for all`);
  },
};

/**
 * A tick sends {1} and the next one {1, 2}. The reader takes a 1 in one tick and the other 1 in another, for two
 * copies in one would be one fact. Of the plan it may take 1 and 2 together, and never see a 1 alone.
 */
export const repeatsUnseen: ProgramCondition = {
  name: 'repeats-harmless',
  holds: (match) => {
    if (groupSaysAll.holds(match).kind === 'yes') {
      return yes('a group is the same messages whenever it is sent');
    }
    const found = duplicateInsensitive(match.before, usedBefore(match).channel, 'same-life');
    if (found.kind !== 'holds') return decided(found, '');
    return decided(readerComesToRest(match), 'a message that comes again changes nothing');
  },
};

/** `none@c() :~ ask(c), !copy(_, 2)` sees a message that isn't the best. */
export const bestReadAsPresent: ProgramCondition = {
  name: 'read-as-present',
  holds: (match) => {
    const { carriers } = bestOf(match);
    const absent = readersOf(match).find((place) =>
      [...carriers.keys()].some((name) => !isReadAsPresent(place, name)),
    );
    if (absent === undefined) return yes('nobody asks for the absence of what is no longer sent');
    return no(`\`${absent.clause.id}\` asks for more than that a message is there`);
  },
};

/**
 * With a better fact in the place of each that is missing, every clause that reads them derives what it did, or
 * hands a better fact on to one that does. By induction over ticks and strata, what is folded is as it was.
 */
export const bestIsEnough: ProgramCondition = {
  name: 'best-is-enough',
  holds: (match) => ({
    kind: 'ask',
    claim: 'of messages that differ in these columns alone, readers need the best',
    obligations: readersOf(match).map((place) => enough(match, place)),
  }),
};

function enough(match: ProgramMatch, { role, clause }: Place): Obligation {
  const { operator, carriers } = bestOf(match);
  const own = encodeClause(wholeRole(match.before, role), addressed(match, clause), () => []);
  const better: (readonly [Variable, Term])[] = [];
  const there = own.body.flatMap(({ relation, args }, number): readonly Formula[] => {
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
    kind: 'instance',
    title: `${clause.id} makes the same of the best of \`${usedBefore(match).channel.name}\``,
    hypotheses: [
      {
        name: 'better',
        text: 'for each fact that is missing a better one is there',
        formula: smt.and(there),
      },
    ],
    goal: smt.implies(
      bodyHolds(own),
      smt.and([
        substitute(bodyHolds(own), replaced),
        ...foldsAlike(operator, own, replaced),
        ...handsOnAlike(match, role, own, replaced),
      ]),
    ),
    show: showAtoms(own.body, ''),
  });
}

/** Who gets a message is part of it. */
function addressed({ before }: ProgramMatch, clause: Clause): Clause {
  const { relation, destination } = clause.head;
  const to = before.channels.find((each) => each.name === relation)?.to;
  if (destination === null || to === undefined) return clause;
  const atom = { relation: to, args: [destination], at: null };
  return { ...clause, body: [...clause.body, { kind: 'atom', atom }] };
}

/** What a better fact is better by: the first columns, as far as the relation has them. */
function ranked(args: readonly Term[], places: readonly (number | null)[]): readonly Term[] {
  const missing = places.indexOf(null);
  const known = missing < 0 ? places : places.slice(0, missing);
  return known.flatMap((at) => (at === null ? [] : (args[at] ?? [])));
}

/** The first difference decides. */
function isAsGood(
  operator: Best['operator'],
  [first, ...rest]: readonly Term[],
  [other, ...others]: readonly Term[],
): Formula {
  if (first === undefined || other === undefined) return smt.truth;
  const [low, high] = operator === 'max' ? [other, first] : [first, other];
  const isLess = low.sort.kind === 'int' ? smt.less(low, high) : less(low, high);
  return smt.or([isLess, smt.and([smt.equal(first, other), isAsGood(operator, rest, others)])]);
}

/** The same groups, and in each the best of what is left is the best of all. */
function foldsAlike(
  operator: Best['operator'],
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
 * The same fact, or one that is as good where the relation has a better one for each that is missing, or merges
 * them.
 */
function handsOnAlike(
  match: ProgramMatch,
  role: Role,
  { head, aggregates }: EncodedClause,
  replaced: Substitution,
): readonly Formula[] {
  const { operator, carriers } = bestOf(match);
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

/** Every clause that reads what the messages are carried in, before they are folded. */
function readersOf(match: ProgramMatch): readonly Place[] {
  const { carriers } = bestOf(match);
  const reader = usedBefore(match).channel.to;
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

function bestOf({ change }: ProgramMatch): Best {
  invariant(change.kind === 'aggregate', 'a condition of aggregations');
  return change.best;
}
