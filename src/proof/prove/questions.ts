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
      const encoded = found.questions.map((each) => ({
        each,
        obligations: program === null ? null : obligationsFor(program, each),
      }));
      const unencodable = encoded.filter(({ obligations }) => obligations === null);
      if (unencodable.length > 0)
        return no(unencodable.map(({ each }) => `not shown: ${each.text}`));
      const obligations = encoded.flatMap((each) => each.obligations ?? []);
      return { kind: 'ask', obligations };
    }
  }
}

function no(reasons: readonly string[]): ConditionResult {
  return { kind: 'no', reason: [...new Set(reasons)].join('; '), counterexample: [] };
}

/** Returns obligations that together prove a question, or null if it cannot be encoded. */
export function obligationsFor(program: Program, question: Question): readonly Obligation[] | null {
  const component = componentOfRole(program, question.role);
  const dependencies = dependenciesIn(component);
  const encode: Encode = (clause) => encodeClause(component, clause, dependencies);
  return deletionObligations(component, question, encode);
}

type Encode = (clause: Clause) => smt.Clause;

/** Returns one obligation for each pair of a deletion condition and a read of the relation. */
function deletionObligations(
  component: Component,
  { relation, clauses }: Question,
  encode: Encode,
): Obligation[] | null {
  const keeper = component.clauses.find((clause) => clauses.includes(clause.id));
  if (keeper === undefined) return null;
  const alternatives = deletionConditions(component, keeper, encode);
  const own = privateGuards(component, keeper);
  const readers = component.clauses.filter(
    (clause) =>
      persistenceOf(clause)?.relation !== relation &&
      !own.has(clause.head.relation) &&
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
  const alternatives: smt.Clause[] = [];
  for (const guard of persistence.guards) {
    if (guard.kind === 'bind') continue;
    const holds = failing(guard);
    if (holds === null) return null;
    const given = encode({ ...keeper, body: [...kept, ...binds, holds] });
    if (guard.kind === 'condition') {
      const conditions = given.conditions.map(({ formula, text }) => ({
        formula: not(formula),
        text: `not ${text}`,
      }));
      alternatives.push({ ...given, conditions });
      continue;
    }
    const name = guard.kind === 'negated' ? guard.atom.relation : '';
    const definingClauses = derivations(component).get(name) ?? [];
    const canUnfold =
      !inflationaryRelations(component).has(name) &&
      definingClauses.every((clause) => clause.kind === 'now' && !isAggregating(clause));
    const unfolded = canUnfold
      ? unfold(given, new Set([name]), definingClauses.map(encode))
      : [given];
    if (unfolded === null) return null;
    alternatives.push(...unfolded);
  }
  return alternatives;
}

/**
 * Returns the positive atom of a negated guard. A condition is returned as is, for the caller to
 * negate. Other guards give null.
 */
function failing(guard: Literal): Literal | null {
  if (guard.kind === 'condition') return guard;
  return guard.kind === 'negated' ? { kind: 'atom', atom: guard.atom } : null;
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

function driftsOf(component: Component, durable: boolean): ReadonlyMap<string, readonly Drift[]> {
  const entries = [...inflationaryRelations(component)].filter(
    ([name]) => !durable || isDurable(component, name),
  );
  return new Map(entries.map(([name, columns]) => [name, columns.map(driftOf)]));
}

function driftOf(direction: Direction): Drift {
  return direction === 'mixed' ? 'free' : direction;
}
