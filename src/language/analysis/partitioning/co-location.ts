/**
 * Co-location constraints. For each clause, they list the atoms whose facts must be on one
 * partition, and which of their columns are equal in every derivation.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import type { Atom, Clause } from '../../ir/clause.ts';
import { columnTypes } from '../clause-shape.ts';
import { type Component, interfaceOf, readsOf } from '../component.ts';
import type { ClauseTerms } from '../dependencies/clause-terms.ts';
import { columnsOf, type Term, withColumns } from '../dependencies/congruence.ts';
import { type Dependencies, equationsOf, termsOf } from '../dependencies/inference.ts';

/** A body atom, or a head that the component reads again. */
export interface AtomClasses {
  readonly relation: string;
  /**
   * The equivalence class of each candidate key within the clause, or null if it cannot be a key.
   */
  readonly values: readonly (number | null)[];
}

/** The co-location constraint of one clause. */
export interface CoLocation {
  readonly clause: Clause;
  readonly atoms: readonly AtomClasses[];
  /**
   * The classes that are constant within a group, or null if the clause has no aggregate or index.
   */
  readonly group: ReadonlySet<number> | null;
}

/** A co-location constraint with terms instead of classes. A null column cannot be a key. */
export interface CoLocationTerms {
  readonly clause: Clause;
  readonly terms: ClauseTerms;
  readonly atoms: readonly AtomTerms[];
}

export interface AtomTerms {
  readonly relation: string;
  readonly columns: readonly (Term | null)[];
}

/** Returns the constraint of each clause, over plain columns. */
export function coLocationsOf(
  component: Component,
  dependencies: Dependencies,
): readonly CoLocation[] {
  return coLocationTerms(component, dependencies).map((each) => resolveCoLocation(each, new Map()));
}

/**
 * Resolves the terms of a constraint to classes. The values of each atom are the candidate
 * `functions` of its relation, followed by its columns.
 */
export function resolveCoLocation(
  { clause, terms, atoms }: CoLocationTerms,
  functions: ReadonlyMap<string, readonly Term[]>,
): CoLocation {
  const { congruence } = terms;
  const valued = atoms.map(({ relation, columns }): AtomClasses => {
    const computed = (functions.get(relation) ?? []).map((each) => applyToColumns(each, columns));
    const values = [...computed, ...columns].map((term) =>
      term === null ? null : congruence.add(term),
    );
    return { relation, values };
  });
  return { clause, atoms: valued, group: groupOf(clause, terms) };
}

/**
 * Substitutes an atom's terms into a function of columns. Returns null if the function uses a
 * column that cannot be a key.
 */
export function applyToColumns(of: Term, columns: readonly (Term | null)[]): Term | null {
  const used = columnsOf(of).map((index) => columns[index] ?? null);
  if (used.includes(null)) return null;
  return withColumns(of, (index) => columns[index] ?? of);
}

export function coLocationTerms(
  component: Component,
  dependencies: Dependencies,
): readonly CoLocationTerms[] {
  const referenced = new Set(interfaceOf(component).references);
  return component.clauses.map((clause) => {
    // A dependency within one tick cannot route the facts of other ticks.
    const terms = termsOf(dependencies, component, clause, 'ever');
    const atoms = readsOf(component, clause).map((read) =>
      bodyAtomTerms(component, dependencies, terms, read.atom),
    );
    if (clause.kind !== 'send' && referenced.has(clause.head.relation)) {
      atoms.push(headAtomTerms(component, clause, terms));
    }
    return { clause, terms, atoms };
  });
}

function bodyAtomTerms(
  component: Component,
  dependencies: Dependencies,
  terms: ClauseTerms,
  atom: Atom,
): AtomTerms {
  const constants = constantColumns(component, dependencies, atom.relation);
  const types = columnTypes(component, atom.relation);
  const columns = terms.arguments(atom).map((term, index) => {
    const type = types[index];
    const isKeyless = type === undefined || type.kind === 'lattice' || type.kind === 'bool';
    return isKeyless || constants.has(index) ? null : term;
  });
  return { relation: atom.relation, columns };
}

/**
 * Returns the columns with the same value in all facts. Such a key would use only one partition.
 */
function constantColumns(
  component: Component,
  dependencies: Dependencies,
  relation: string,
): ReadonlySet<number> {
  const equations = equationsOf(dependencies, component.role.name, relation, 'ever');
  const constant = equations.filter(({ term }) => term.kind === 'apply' && term.args.length === 0);
  return new Set(constant.map((equation) => equation.column));
}

function headAtomTerms(component: Component, clause: Clause, terms: ClauseTerms): AtomTerms {
  const types = columnTypes(component, clause.head.relation);
  const columns = terms.head.map(({ kind, term }, index) =>
    kind === 'plain' && types[index]?.kind !== 'lattice' ? term : null,
  );
  return { relation: clause.head.relation, columns };
}

/** Returns the classes of an aggregate's grouping columns, closed under pure functions. */
function groupOf(clause: Clause, terms: ClauseTerms): ReadonlySet<number> | null {
  if (clause.head.args.every((arg) => arg.kind === 'plain')) return null;
  const plain = terms.head.filter((each) => each.kind === 'plain');
  const group = new Set(plain.map(({ term }) => terms.congruence.add(term)));
  repeatUntilStable(group, () => {
    for (const { symbol, args, result } of terms.congruence.applications()) {
      const isKnown = args.length > 0 && args.every((arg) => group.has(arg));
      if (symbol.scope === 'ever' && isKnown) group.add(result);
    }
  });
  return group;
}
