/**
 * The functional dependency lemma: two derivations whose heads agree on the left side also agree on
 * the right side. There is one obligation per pair of clauses, including each clause with itself.
 *
 * The proof is by induction over ticks and stages, so the dependency may be assumed of body atoms.
 * The caller lists it among the relation's own dependencies for that purpose. Two bodies share a
 * state only if both clauses are `:-` or both are `:+`. Messages can come from different nodes and
 * ticks, and the bodies of a `:-` and a `:+` clause are one tick apart.
 */

import { and, equalAll, implies } from '../../smt/build.ts';
import { type Hypothesis, type Obligation, obligation } from '../../smt/obligation.ts';
import {
  absenceInstances,
  aggregateInstances,
  type Clause,
  columnsOf,
  conditionHypotheses,
  conjoinByName,
  copyClause,
  type Dependency,
  fdInstances,
  printDependency,
  showAtoms,
} from '../encode/relational.ts';

export interface FunctionalDependencyLemma {
  readonly rule: string;
  /** All clauses whose head is the relation. */
  readonly clauses: readonly Clause[];
  /** Initial facts, as clauses without a body. They never coexist with facts from `:+` clauses. */
  readonly initial?: readonly Clause[];
  readonly dependency: Dependency;
}

export function functionalDependency(lemma: FunctionalDependencyLemma): readonly Obligation[] {
  const { clauses, initial = [] } = lemma;
  const inFirstTick = [...initial, ...clauses.filter(({ kind }) => kind === 'now')];
  const clausePairs = [
    ...initial.flatMap((one, at) => inFirstTick.slice(at).map((other) => [one, other] as const)),
    ...clauses.flatMap((one, at) => clauses.slice(at).map((other) => [one, other] as const)),
  ];
  return clausePairs.map(([one, other]) => dependencyOfPair(lemma, one, other));
}

function dependencyOfPair(
  { rule, dependency }: FunctionalDependencyLemma,
  first: Clause,
  second: Clause,
): Obligation {
  const left = copyClause(first, '1');
  const right = copyClause(second, '2');
  const inOneState = first.kind === second.kind && first.kind !== 'send';
  const agree = (columns: readonly number[]) =>
    equalAll(columnsOf(left.head, columns), columnsOf(right.head, columns));
  const absences = inOneState
    ? absencesOf(left, right)
    : [...absencesOf(left), ...absencesOf(right)];
  const bodies = [...conditionHypotheses([left, right]), ...absences].map(({ formula }) => formula);
  return obligation({
    rule,
    lemma: 'functional dependency',
    title: `${printDependency(first.head.relation, dependency)} in ${first.name} and ${second.name}`,
    hypotheses: conjoinByName(
      inOneState ? dependenciesOfOneState(left, right) : factsOfTwoStates(left, right),
    ),
    // The bodies belong in the goal. As hypotheses, mutually exclusive bodies would give `vacuous`.
    goal: implies(and([...bodies, agree(dependency.from)]), agree(dependency.to)),
    show: [
      ...showAtoms([...left.body, left.head], `${first.name}, one derivation: `),
      ...showAtoms([...right.body, right.head], `${second.name}, another derivation: `),
    ],
  });
}

/** Returns the hypotheses that relate two derivations in the same state. */
export function factsOfOneState(left: Clause, right: Clause): readonly Hypothesis[] {
  return [...dependenciesOfOneState(left, right), ...absencesOf(left, right)];
}

function dependenciesOfOneState(left: Clause, right: Clause): readonly Hypothesis[] {
  return [
    ...fdInstances([...left.body, ...right.body]),
    ...(left.name === right.name ? aggregateInstances(left, right) : []),
  ];
}

/** States that no positive atom of these clauses matches one of their negated atoms. */
function absencesOf(...clauses: readonly Clause[]): readonly Hypothesis[] {
  return absenceInstances(
    clauses.flatMap(({ body }) => body),
    clauses.flatMap(({ negated }) => negated),
  );
}

/**
 * Returns the hypotheses for derivations in different states. Only static relations and
 * dependencies that hold across ticks relate them.
 */
function factsOfTwoStates(left: Clause, right: Clause): readonly Hypothesis[] {
  const all = [...left.body, ...right.body];
  const constants = all.filter((atom) => atom.relation.constant);
  const acrossTicks = all.map((atom) => ({
    ...atom,
    relation: {
      ...atom.relation,
      dependencies: atom.relation.dependencies.filter((each) => each.ever === true),
    },
  }));
  const withinOneBody = [left, right].flatMap(({ body }) => fdInstances(body));
  return [...withinOneBody, ...fdInstances(constants), ...fdInstances(acrossTicks)];
}
