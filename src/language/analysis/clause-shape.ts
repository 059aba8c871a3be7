/** Syntactic patterns in single clauses, shared by the analyses. */

import { canonicalJson } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import {
  type Atom,
  type Clause,
  defaultAtoms,
  type Literal,
  plainArguments,
} from '../ir/clause.ts';
import type { Expression } from '../ir/expression.ts';
import { channelNamed } from '../ir/schema.ts';
import type { Type } from '../ir/type.ts';
import { type Component, namesOf, type Read, readsOf } from './component.ts';

/**
 * How a `:+` clause persists a relation. `exact` keeps every fact, and `guarded` keeps the facts
 * that satisfy `guards`. Neither adds a fact.
 */
export type Persistence =
  | { readonly kind: 'exact'; readonly relation: string }
  | { readonly kind: 'guarded'; readonly relation: string; readonly guards: readonly Literal[] };

/** Matches `r(x, ..) :+ r(x, ..), guards`. Returns null for any other clause. */
export const persistenceOf: (clause: Clause) => Persistence | null = memoized((clause) => {
  if (clause.kind !== 'next') return null;
  const relation = clause.head.relation;
  const at = clause.body.findIndex((literal) => isPersistedAtom(clause, literal));
  if (at < 0) return null;
  const guards = clause.body.filter((_, index) => index !== at);
  const keepsAll = guards.length === 0 && areDistinctVariables(plainArguments(clause.head));
  if (keepsAll) return { kind: 'exact', relation };
  return { kind: 'guarded', relation, guards };
});

/** Returns the negated atom of `r(..) :+ r(..), !g(..)`, or null for any other clause. */
export function onlyGuard(clause: Clause): Atom | null {
  const persistence = persistenceOf(clause);
  if (persistence?.kind !== 'guarded') return null;
  const [guard] = persistence.guards;
  return persistence.guards.length === 1 && guard?.kind === 'negated' ? guard.atom : null;
}

export function areDistinctVariables(terms: readonly Expression[]): boolean {
  const names = terms.filter((term) => term.kind === 'variable').map(({ name }) => name);
  return new Set(names).size === terms.length;
}

function isPersistedAtom(clause: Clause, literal: Literal): boolean {
  return (
    literal.kind === 'atom' &&
    literal.atom.relation === clause.head.relation &&
    repeatsHead(clause, literal.atom)
  );
}

/** Checks that an atom has the same arguments as the head of the clause. */
function repeatsHead(clause: Clause, { args }: Atom): boolean {
  return (
    args.length === clause.head.args.length &&
    clause.head.args.every((arg, column) => {
      const given = args[column];
      return arg.kind === 'plain' && given !== undefined && isSameExpression(arg.value, given);
    })
  );
}

/** Compares expressions syntactically. A wildcard equals nothing, not even another wildcard. */
function isSameExpression(a: Expression, b: Expression): boolean {
  if (a.kind !== b.kind || b.kind === 'wildcard') return false;
  if (a.kind === 'variable' && b.kind === 'variable') return a.name === b.name;
  return canonicalJson(a) === canonicalJson(b);
}

/** Checks whether the head contains an aggregate or an index. */
export function isAggregating(clause: Clause): boolean {
  return clause.head.args.some((arg) => arg.kind !== 'plain');
}

/** Checks whether a read requires a fact that holds in the current tick. */
export function isPositive(read: Read): boolean {
  return read.mode === 'positive' || read.mode === 'expired';
}

/**
 * Returns the positive reads that a clause needs in order to derive a fact. For an aggregate with a
 * default this is the `over` atom alone, because each of its facts produces a row.
 */
export function requiredReads(component: Component, clause: Clause): readonly Read[] {
  const reads = readsOf(component, clause);
  const hasDefault = defaultAtoms(clause).length > 0;
  return hasDefault ? reads.filter((read) => read.mode === 'over') : reads.filter(isPositive);
}

/** Returns the column types of a relation or channel; empty for an unknown name. */
export function columnTypes(component: Component, name: string): readonly Type[] {
  const visible = namesOf(component).get(name);
  if (visible !== undefined) return visible.columns.map((column) => column.type);
  const channel = channelNamed(component.program, name);
  return (channel?.columns ?? []).map((column) => column.type);
}

export function hasLattice(component: Component, name: string): boolean {
  return columnTypes(component, name).some((type) => type.kind === 'lattice');
}
