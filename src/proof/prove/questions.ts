/**
 * Translates the open questions of the analyses into proof obligations. For example, no syntactic
 * test shows that facts deleted below a rising watermark are never read again. A question that
 * cannot be encoded stays unproved.
 */

import { isAggregating, persistenceOf } from '../../language/analysis/clause-shape.ts';
import {
  type Component,
  componentOfRole,
  derivations,
  isDurable,
  readsOf,
} from '../../language/analysis/component.ts';
import type { Finding, Question } from '../../language/analysis/finding.ts';
import type { Direction } from '../../language/analysis/monotonicity/direction.ts';
import { inflationaryRelations } from '../../language/analysis/monotonicity/inflationary.ts';
import type { Clause, Literal } from '../../language/ir/clause.ts';
import type { Program } from '../../language/ir/program.ts';
import { not } from '../smt/build.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { ConditionResult } from './condition-result.ts';
import { encodeClause } from './encode/clause.ts';
import { dependenciesIn } from './encode/dependencies.ts';
import { unfold } from './encode/inline.ts';
import type * as smt from './encode/relational.ts';
import {
  type Drift,
  deletedFactIsDead,
  type GarbageCollectionLemma,
} from './lemmas/garbage-collection.ts';

/**
 * Converts a finding to the result of a side condition. An open finding becomes obligations. It
 * fails if there is no program, or if a question cannot be encoded.
 */
export function fromFinding(found: Finding, program: Program | null = null): ConditionResult {
  switch (found.kind) {
    case 'holds':
      return { kind: 'yes' };
    case 'fails':
      return no(found.reasons.map((each) => each.text));
    case 'open': {
      const obligations: Obligation[] = [];
      const notShown: string[] = [];
      for (const question of found.questions) {
        const encoded = program === null ? null : obligationsFor(program, question);
        if (encoded === null) notShown.push(`not shown: ${question.text}`);
        else obligations.push(...encoded);
      }
      if (notShown.length > 0) return no(notShown);
      return { kind: 'ask', obligations };
    }
  }
}

function no(reasons: readonly string[]): ConditionResult {
  return { kind: 'no', reason: [...new Set(reasons)].join('; '), counterexample: [] };
}

type Encode = (clause: Clause) => smt.Clause;

/**
 * Returns obligations that together prove a question, or null if it cannot be encoded. There is one
 * for each pair of a deletion condition and a read of the relation.
 */
export function obligationsFor(program: Program, question: Question): readonly Obligation[] | null {
  const { role, relation, clauses } = question;
  const component = componentOfRole(program, role);
  const dependencies = dependenciesIn(component);
  const encode: Encode = (clause) => encodeClause(component, clause, dependencies);
  const keeper = component.clauses.find((clause) => clauses.includes(clause.id));
  if (keeper === undefined) return null;
  const alternatives = deletionConditions(component, keeper, encode);
  const guards = privateGuards(component, keeper);
  const readers = component.clauses.filter(
    (clause) =>
      persistenceOf(clause)?.relation !== relation &&
      !guards.has(clause.head.relation) &&
      readsOf(component, clause).some((read) => read.relation === relation),
  );
  const isUnsupported = ({ body, head }: Clause): boolean =>
    body.some((literal) => literal.kind === 'stable' || literal.kind === 'expired') ||
    head.args.some((arg) => arg.kind === 'aggregate' && arg.fallback !== null);
  if (alternatives === null || [keeper, ...readers].some(isUnsupported)) return null;
  const inflationary = driftsOf(component, isDurable(component, relation));
  const obligations: Obligation[] = [];
  for (const reader of readers.map(encode)) {
    for (const deletion of alternatives) {
      for (const at of readingsOf(reader, relation)) {
        obligations.push(
          deletedFactIsDead({ rule: 'forgetting', deletion, reader, at, inflationary }),
        );
      }
    }
  }
  return obligations;
}

type Reading = GarbageCollectionLemma['at'];

function readingsOf({ body, negated }: smt.Clause, name: string): readonly Reading[] {
  const at = (kind: Reading['kind'], atoms: readonly smt.NegatedAtom[]): readonly Reading[] =>
    atoms.flatMap(({ relation }, index) => (relation.name === name ? [{ kind, index }] : []));
  return [...at('atom', body), ...at('negated', negated)];
}

/**
 * Returns one clause for each way in which the guards of `keeper` can fail and delete a fact.
 * Returns null if a guard cannot be encoded.
 */
function deletionConditions(
  component: Component,
  keeper: Clause,
  encode: Encode,
): readonly smt.Clause[] | null {
  const persistence = persistenceOf(keeper);
  if (persistence?.kind !== 'guarded') return null;
  const kept = keeper.body.filter((literal) => !persistence.guards.includes(literal));
  const binds = persistence.guards.filter((literal) => literal.kind === 'bind');
  const encodeWith = (literal: Literal) =>
    encode({ ...keeper, body: [...kept, ...binds, literal] });
  const alternatives: smt.Clause[] = [];
  for (const guard of persistence.guards) {
    if (guard.kind === 'bind') continue;
    if (guard.kind === 'condition') {
      const given = encodeWith(guard);
      const conditions = given.conditions.map(({ formula, text }) => ({
        formula: not(formula),
        text: `not ${text}`,
      }));
      alternatives.push({ ...given, conditions });
      continue;
    }
    if (guard.kind !== 'negated') return null;
    const given = encodeWith({ kind: 'atom', atom: guard.atom });
    const name = guard.atom.relation;
    const definingClauses = derivations(component).get(name) ?? [];
    const canUnfold =
      !inflationaryRelations(component).has(name) &&
      definingClauses.every((clause) => clause.kind === 'now' && !isAggregating(clause));
    const unfolded = canUnfold ? unfold(given, name, definingClauses.map(encode)) : [given];
    if (unfolded === null) return null;
    alternatives.push(...unfolded);
  }
  return alternatives;
}

/**
 * Returns the guard relations, such as `forget_r`, that only the persisting clauses of this
 * relation read.
 */
function privateGuards(component: Component, keeper: Clause): ReadonlySet<string> {
  const relation = keeper.head.relation;
  const guards = readsOf(component, keeper).map((read) => read.relation);
  const others = component.clauses.filter((clause) => persistenceOf(clause)?.relation !== relation);
  const readByOthers = others.flatMap((clause) => readsOf(component, clause));
  const isPrivate = (name: string) => readByOthers.every((read) => read.relation !== name);
  return new Set(guards.filter((name) => name !== relation && isPrivate(name)));
}

/** A crash resets volatile relations, so only durable ones keep growing beside a durable one. */
function driftsOf(component: Component, durable: boolean): ReadonlyMap<string, readonly Drift[]> {
  const entries = [...inflationaryRelations(component)].filter(
    ([name]) => !durable || isDurable(component, name),
  );
  return new Map(entries.map(([name, columns]) => [name, columns.map(driftOf)]));
}

function driftOf(direction: Direction): Drift {
  return direction === 'mixed' ? 'free' : direction;
}
