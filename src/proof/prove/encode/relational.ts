/**
 * Relations, atoms and clauses over SMT terms, and the ground hypotheses that relate several
 * derivations in one state. A copy of a clause stands for one derivation. Its variables are
 * constants of the obligation, and are renamed in each copy.
 */

import { at, defined, invariant } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import type { FoldName } from '../../../language/ir/clause.ts';
import { and, equal, equalAll, implies, not, variable } from '../../smt/build.ts';
import type { Formula, Term, Variable } from '../../smt/formula.ts';
import type { Hypothesis, ShownTerm } from '../../smt/obligation.ts';
import { type Sort, sameSort } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';

export interface Column {
  readonly name: string;
  readonly sort: Sort;
}

/** Facts that agree on the columns `from` agree on the columns `to`, within one state. */
export interface Dependency {
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** Whether the dependency also holds across all nodes and ticks. */
  readonly ever?: boolean;
}

export interface Relation {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly dependencies: readonly Dependency[];
  /** Whether the relation is static: the same at all times and on all nodes. */
  readonly constant: boolean;
  /** Whether this read sees an earlier tick, through `stable` or a timeout. */
  readonly earlier?: boolean;
  /** If this read is a timeout: its delay, as it is written. */
  readonly delay?: string;
}

export interface Atom {
  readonly relation: Relation;
  readonly args: readonly Term[];
}

/** A negated atom. A null argument is a wildcard. */
export interface NegatedAtom {
  readonly relation: Relation;
  readonly args: readonly (Term | null)[];
}

export interface Condition {
  readonly formula: Formula;
  readonly text: string;
}

export interface Aggregate {
  readonly operator: FoldName;
  /** The aggregated terms. */
  readonly of: readonly Term[];
  /** The derivations that agree on these terms are aggregated together. */
  readonly group: readonly Term[];
  /** The variables that hold the result in the head. */
  readonly results: readonly Variable[];
}

export interface Clause {
  readonly name: string;
  /** Whether the head holds in the same tick, in the next tick, or later on another node. */
  readonly kind: 'now' | 'next' | 'send';
  /**
   * All variables of the clause, including aggregate results. Any other variable is a parameter.
   */
  readonly variables: readonly Variable[];
  readonly head: Atom;
  readonly body: readonly Atom[];
  readonly negated: readonly NegatedAtom[];
  /** Bindings do not appear here, because their values are already substituted. */
  readonly conditions: readonly Condition[];
  readonly aggregates: readonly Aggregate[];
}

export function relation(
  name: string,
  columns: readonly (readonly [string, Sort])[],
  options: { readonly dependencies?: readonly Dependency[]; readonly constant?: boolean } = {},
): Relation {
  return {
    name,
    columns: columns.map(([name, sort]) => ({ name, sort })),
    dependencies: options.dependencies ?? [],
    constant: options.constant ?? false,
  };
}

export function atom(of: Relation, args: readonly Term[]): Atom {
  invariant(
    args.length === of.columns.length &&
      args.every((arg, index) => sameSort(arg.sort, at(of.columns, index).sort)),
    `${of.name} takes one argument per column, of that column's sort`,
  );
  return { relation: of, args };
}

/**
 * Renames all variables with the suffix `copy`, to represent another derivation by the same clause.
 */
export function copyClause(clause: Clause, copy: string): Clause {
  const renamed = (from: Variable): Variable => variable(`${from.name}.${copy}`, from.sort);
  const renaming = substitution(clause.variables.map((from) => [from, renamed(from)]));
  const all = (terms: readonly Term[]): readonly Term[] =>
    terms.map((term) => substitute(term, renaming));
  const mapAtom = ({ relation: of, args }: Atom): Atom => ({ relation: of, args: all(args) });
  return {
    ...clause,
    variables: clause.variables.map(renamed),
    head: mapAtom(clause.head),
    body: clause.body.map(mapAtom),
    negated: clause.negated.map(({ relation: of, args }) => ({
      relation: of,
      args: args.map((arg) => (arg === null ? null : substitute(arg, renaming))),
    })),
    conditions: clause.conditions.map(({ formula, text }) => ({
      formula: substitute(formula, renaming),
      text,
    })),
    aggregates: clause.aggregates.map((aggregate) => ({
      ...aggregate,
      of: all(aggregate.of),
      group: all(aggregate.group),
      results: aggregate.results.map((result) => {
        const image = substitute(result, renaming);
        invariant(image.kind === 'variable', 'results of aggregates are renamed to variables');
        return image;
      }),
    })),
  };
}

/** Returns the arguments of an atom at `indexes`. */
export function columnsOf({ args }: Atom, indexes: readonly number[]): readonly Term[] {
  return indexes.map((index) => defined(args[index], 'a dependency names columns of the relation'));
}

/** Prints a dependency with column names, as in `vote: slot, ballot -> value`. */
export function printDependency(of: Relation, { from, to }: Dependency): string {
  const names = (indexes: readonly number[]): string =>
    indexes.map((index) => of.columns[index]?.name ?? `${index}`).join(', ');
  return `${of.name}: ${from.length === 0 ? '' : `${names(from)} `}-> ${names(to)}`;
}

/**
 * Instantiates each functional dependency for each pair of atoms of one state. No quantifier is
 * needed, because these atoms are the only facts known to hold.
 */
export function fdInstances(atoms: readonly Atom[]): readonly Hypothesis[] {
  const instances: NamedFormula[] = [];
  for (const [first, second] of pairs(atoms)) {
    if (first.relation.name !== second.relation.name) continue;
    // Facts of different ticks satisfy only the dependencies that hold across ticks.
    const apart = first.relation.earlier === true || second.relation.earlier === true;
    for (const dependency of first.relation.dependencies) {
      if (apart && dependency.ever !== true) continue;
      const agree = (indexes: readonly number[]): Formula =>
        equalAll(columnsOf(first, indexes), columnsOf(second, indexes));
      instances.push({
        name: printDependency(first.relation, dependency),
        formula: implies(agree(dependency.from), agree(dependency.to)),
      });
    }
  }
  return conjoinByName(instances);
}

/** States that no positive atom matches a negated atom of the same state. */
export function absenceInstances(
  atoms: readonly Atom[],
  negated: readonly NegatedAtom[],
): readonly Hypothesis[] {
  const instances = negated.flatMap((absent) =>
    atoms
      .filter(({ relation: of }) => of.name === absent.relation.name && of.earlier !== true)
      .map((present) => ({
        name: `!${absent.relation.name}`,
        formula: not(matches(present, absent)),
      })),
  );
  return conjoinByName(instances);
}

/** States that an aggregate has one result per group and state, and that `index` is injective. */
export function aggregateInstances(first: Clause, second: Clause): readonly Hypothesis[] {
  const instances = first.aggregates.flatMap((left, index) => {
    const right = defined(second.aggregates[index], 'copies of one clause');
    const name = `${first.name}: ${left.operator} has one result`;
    const sameResult = equalAll(left.results, right.results);
    if (left.operator !== 'index') {
      return [{ name, formula: implies(equalAll(left.group, right.group), sameResult) }];
    }
    const same = and([equalAll(left.group, right.group), equalAll(left.of, right.of)]);
    const sameRank = and([equalAll(left.group, right.group), sameResult]);
    return [{ name, formula: and([implies(same, sameResult), implies(sameRank, same)]) }];
  });
  return conjoinByName(instances);
}

/** Returns the conditions of the given derivations as hypotheses. */
export function conditionHypotheses(clauses: readonly Clause[]): readonly Hypothesis[] {
  return conjoinByName(
    clauses.flatMap((clause) =>
      clause.conditions.map(({ formula, text }) => ({ name: `${clause.name}: ${text}`, formula })),
    ),
  );
}

/**
 * Returns the terms that show atoms in a counterexample. `printCounterexample` parses their labels.
 */
export function showAtoms(
  atoms: readonly (Atom | NegatedAtom)[],
  prefix: string,
): readonly ShownTerm[] {
  const shown: ShownTerm[] = [];
  for (const [position, { relation, args }] of atoms.entries()) {
    for (const [column, term] of args.entries()) {
      const label = [prefix, position, relation.name, relation.columns.length, column].join('\t');
      if (term !== null) shown.push({ label, term });
    }
  }
  return shown;
}

export interface NamedFormula {
  readonly name: string;
  readonly formula: Formula;
}

/** Names the formulas `name, 0`, `name, 1` and so on. */
export function numbered(name: string, formulas: readonly Formula[]): readonly NamedFormula[] {
  return formulas.map((formula, index) => ({ name: `${name}, ${index}`, formula }));
}

/**
 * Conjoins formulas with the same name into one hypothesis, so that an unsat core lists it once.
 */
export function conjoinByName(instances: readonly NamedFormula[]): readonly Hypothesis[] {
  return [...groupBy(instances, ({ name }) => name)].map(([name, group]) => ({
    name,
    formula: and(group.map(({ formula }) => formula)),
    text: name,
  }));
}

/** Returns all unordered pairs of items. */
export function pairs<T>(items: readonly T[]): readonly (readonly [T, T])[] {
  return items.flatMap((first, index) =>
    items.slice(index + 1).map((second) => [first, second] as const),
  );
}

function matches(present: Atom, absent: NegatedAtom): Formula {
  const equations = absent.args.flatMap((arg, index) =>
    arg === null ? [] : [equal(at(present.args, index), arg)],
  );
  return and(equations);
}
