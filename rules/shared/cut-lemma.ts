/**
 * Proof obligations that two clauses are equivalent, and the side condition that uses them to
 * validate a cut through a clause.
 */

import { defined } from '../../src/base/assert.ts';
import { atomOf, type Clause, type Literal, readsOf } from '../../src/ir/clause.ts';
import { encodeClause } from '../../src/prove/encode/clause.ts';
import type { Clause as EncodedClause } from '../../src/prove/encode/relational.ts';
import type { ComponentView } from '../../src/rewrite/component-view.ts';
import type { Condition, Match } from '../../src/rewrite/rule.ts';
import * as smt from '../../src/smt/build.ts';
import type { Formula, Term } from '../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../src/smt/obligation.ts';
import { boolSort, functionSymbol } from '../../src/smt/sort.ts';

/**
 * The two halves of a cut clause together accept the same bindings as the original clause. This
 * also validates, for this match, every equation that reshaped the clause, such as moving static
 * joins outwards and filters inwards.
 */
export const cutLemma: Condition = {
  name: 'cut-keeps-the-clause',
  holds: (match) => {
    const pairs = receiving(match).flatMap((moved) => {
      const original = match.site.component.clauses.find((clause) => clause.id === moved.id);
      return original === undefined ? [] : [{ original, whole: fused(match, moved) }];
    });
    const reasons = pairs.flatMap(({ original, whole }) => inliningReasons(match, original, whole));
    const [first] = reasons;
    if (first !== undefined) return { kind: 'no', reason: first, counterexample: [] };
    return {
      kind: 'ask',
      claim: 'the two halves of a cut clause accept the same bindings as the original',
      obligations: pairs.map(({ original, whole }) => halvesHold(match, original, whole)),
    };
  },
};

/** Returns the moved clauses and the staying clauses that read a forward. */
function receiving({ stay, move, proposal }: Match): readonly Clause[] {
  const forwards = proposal.kind === 'decouple' ? proposal.forwards.map(({ name }) => name) : [];
  const readsForward = (clause: Clause): boolean =>
    readsOf(clause).some((name) => forwards.includes(name));
  return [...move.component.clauses, ...stay.component.clauses.filter(readsForward)];
}

/**
 * Returns one rejection reason per relation whose definition an equation has inlined. The halves
 * then bind other variables than the original clause, so the lemma cannot compare them. The clause
 * without inlining is proposed separately.
 */
function inliningReasons({ site }: Match, original: Clause, whole: Clause): readonly string[] {
  const read = (clause: Clause): ReadonlySet<string> =>
    new Set(clause.body.map(atomOf).flatMap((atom) => (atom === null ? [] : [atom.relation])));
  const after = read(whole);
  return [...read(original)]
    .filter((name) => !after.has(name))
    .filter((name) =>
      site.component.clauses.some(({ kind, head }) => kind === 'now' && head.relation === name),
    )
    .map(
      (name) =>
        `the halves of ${original.id} read what \`${name}\` is derived from, not \`${name}\``,
    );
}

/** Replaces each forward that the clause reads by the body of the clause that sends it. */
function fused(match: Match, moved: Clause): Clause {
  const forwards = new Map(
    match.proposal.kind === 'decouple'
      ? match.proposal.forwards.map((forward) => [forward.name, forward])
      : [],
  );
  const body = moved.body.flatMap((literal): readonly Literal[] => {
    if (literal.kind !== 'atom' || !forwards.has(literal.atom.relation)) return [literal];
    const clauses = [...match.stay.component.clauses, ...match.move.component.clauses];
    const sent = clauses.find((clause) => clause.id === literal.atom.relation);
    return defined(sent, 'one of the components sends every forward').body;
  });
  return { ...moved, body };
}

function halvesHold({ site }: Match, original: Clause, whole: Clause): Obligation {
  return sameBindings([site, original], [site, whole], {
    rule: 'decouple/functional',
    lemma: 'cut',
    title: `the halves of ${original.id} accept the same bindings as the clause`,
    show: [],
  });
}

/**
 * Builds the obligation that two clauses have equivalent bodies and equal heads, for any contents
 * of the relations.
 */
export function sameBindings(
  [view, clause]: readonly [ComponentView, Clause],
  [otherView, other]: readonly [ComponentView, Clause],
  named: Pick<Obligation, 'rule' | 'lemma' | 'title' | 'show'>,
): Obligation {
  const before = encodeClause(view, clause, () => []);
  const after = encodeClause(otherView, other, () => []);
  return obligation({
    ...named,
    kind: 'instance',
    hypotheses: [],
    goal: smt.and([
      smt.iff(bodyHolds(before), bodyHolds(after)),
      smt.equalAll(before.head.args, after.head.args),
    ]),
  });
}

/**
 * Encodes a clause body as a formula over its variables, with relations as uninterpreted
 * predicates.
 */
export function bodyHolds(clause: EncodedClause): Formula {
  return smt.and([
    ...clause.body.map(({ relation, args }) => member(relation.name, args)),
    ...clause.negated.map(({ relation, args }) => smt.not(member(relation.name, args))),
    ...clause.conditions.map(({ formula }) => formula),
  ]);
}

/**
 * Encodes that a relation contains a fact. A null argument is a wildcard. The wildcard positions
 * are part of the predicate's name, which then means that some fact has the remaining columns.
 */
export function member(relation: string, args: readonly (Term | null)[]): Formula {
  const known = args.filter((arg) => arg !== null);
  const pattern = args.map((arg) => (arg === null ? '_' : '.')).join('');
  const symbol = functionSymbol(
    `${relation}/${pattern}`,
    known.map((arg) => arg.sort),
    boolSort,
  );
  return smt.apply(symbol, known);
}
