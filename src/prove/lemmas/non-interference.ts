/**
 * The non-interference lemma: a clause derives the same in any two states that share certain facts.
 *
 * - Functional: the states share one fact and the static relations. This refutes a join, a negation
 *   or an aggregate.
 * - Independent: the states share the given relations. This refutes a read of any other relation.
 */

import { and, equal, equalAll, implies, not, variable } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { type Hypothesis, type Obligation, obligation } from '../../smt/obligation.ts';
import { boolSort } from '../../smt/sort.ts';
import { substitution } from '../../smt/substitute.ts';
import {
  type Atom,
  type Clause,
  mapClause,
  type NegatedAtom,
  showAtoms,
} from '../encode/relational.ts';

export interface NonInterferenceLemma {
  readonly rule: string;
  readonly clause: Clause;
  readonly shared:
    | { readonly kind: 'one-fact' /** Index in the body. */; readonly atom: number | null }
    | { readonly kind: 'relations'; readonly names: ReadonlySet<string> };
  readonly given?: readonly Hypothesis[];
}

/** Builds the obligation that the clause's result depends only on its first non-static fact. */
export function functional(rule: string, clause: Clause): Obligation {
  const atom = clause.body.findIndex(({ relation }) => !relation.constant);
  return nonInterference({
    rule,
    clause,
    shared: { kind: 'one-fact', atom: atom === -1 ? null : atom },
  });
}

export function nonInterference(lemma: NonInterferenceLemma): Obligation {
  const { rule, clause, shared, given = [] } = lemma;
  const one = stateOf(lemma, 'one state');
  const other = stateOf(lemma, 'another');
  return obligation({
    rule,
    lemma: shared.kind === 'one-fact' ? 'functional' : 'independent',
    kind: 'instance',
    title:
      shared.kind === 'one-fact'
        ? `${clause.name} depends on one fact at a time`
        : `${clause.name} depends on ${[...shared.names].join(', ') || 'no relation'} alone`,
    hypotheses: given,
    goal: and([
      equal(one.derives, other.derives),
      implies(and([one.derives, other.derives]), equalAll(one.head.args, other.head.args)),
    ]),
    show: [
      ...showAtoms([...clause.body, one.head], 'one state: '),
      ...showAtoms([other.head], 'another: '),
      { label: 'derived in one state', term: one.derives },
      { label: 'derived in another', term: other.derives },
    ],
  });
}

/** Evaluates the clause in one of the two states, under the same bindings. */
function stateOf(
  { clause, shared }: NonInterferenceLemma,
  state: string,
): { readonly derives: Formula; readonly head: Atom } {
  const isShared = ({ relation }: NegatedAtom, index: number | null): boolean => {
    if (relation.constant) return true;
    if (shared.kind === 'relations') return shared.names.has(relation.name);
    return index !== null && index === shared.atom;
  };
  const truthOf = (atom: NegatedAtom, index: number, sign: '' | '!'): Formula => {
    const where = isShared(atom, sign === '' ? index : null) ? 'both' : state;
    return variable(`${sign}${atom.relation.name} (${index}) in ${where}`, boolSort);
  };
  const wholeBodyShared =
    shared.kind === 'relations' &&
    [...clause.body, ...clause.negated].every((atom) => isShared(atom, null));
  const results = clause.aggregates.flatMap((aggregate) => aggregate.results);
  const inState = mapClause(
    clause,
    substitution(
      results.map((result) => [
        result,
        wholeBodyShared ? result : variable(`${result.name} in ${state}`, result.sort),
      ]),
    ),
    clause.variables,
  );
  return {
    derives: and([
      ...inState.body.map((atom, index) => truthOf(atom, index, '')),
      ...inState.negated.map((atom, index) => not(truthOf(atom, index, '!'))),
      ...inState.conditions.map(({ formula }) => formula),
    ]),
    head: inState.head,
  };
}
