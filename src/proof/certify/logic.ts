/**
 * Quantifiers and predicates for the checker's formulas. A quantifier takes its body as a function,
 * and names its variables after the nesting depth. Nested formulas therefore never capture a
 * variable, and formulas that differ only in the names of a clause's variables are identical.
 *
 * Quantifiers are pushed inwards and eliminated where an equation determines their variable
 * (Nonnengart and Weidenbach, "Computing Small Clause Normal Forms", 2001). Most of a protocol's
 * proof then needs no instantiation.
 */

import { at } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import type { Column } from '../../language/ir/type.ts';
import { sortOf, uninterpreted } from '../prove/encode/sorts.ts';
import { and, exists, iff, implies, not, or, variable } from '../smt/build.ts';
import type { Compound, Formula, Operator, Term, Variable } from '../smt/formula.ts';
import { boolSort, intSort, type Sort, sameSort, sortKey } from '../smt/sort.ts';
import { rebuild } from '../smt/substitute.ts';

/** The column values of a fact. For a message, the destination comes first. */
export type Fact = readonly Term[];

/** A set of facts, as its membership test. */
export type FactSet = (fact: Fact) => Formula;

/** The name of the set of a role's members. The sort of its argument selects the role. */
export const MEMBERS = 'is a member';
/** The same for a role that has at least two members. */
export const SEVERAL_MEMBERS = 'is one of several members';

let depth = 0;

/** States that `body` holds for some values of the sorts. */
export function some(sorts: readonly Sort[], body: FactSet): Formula {
  depth += 1;
  try {
    // The dot keeps these names apart from all names of a program.
    const variables = sorts.map((sort, index) => variable(`x${depth}.${index}`, sort));
    return quantify(variables, body(variables));
  } finally {
    depth -= 1;
  }
}

/** States that `body` holds for all values of the sorts. */
export function all(sorts: readonly Sort[], body: FactSet): Formula {
  return not(some(sorts, (values) => not(body(values))));
}

export function someInteger(body: (value: Term) => Formula): Formula {
  return some([intSort], (values) => body(at(values, 0)));
}

export function allIntegers(body: (value: Term) => Formula): Formula {
  return all([intSort], (values) => body(at(values, 0)));
}

export function isSubset(sorts: readonly Sort[], inner: FactSet, outer: FactSet): Formula {
  return all(sorts, (fact) => implies(inner(fact), outer(fact)));
}

export function isSameSet(sorts: readonly Sort[], one: FactSet, other: FactSet): Formula {
  return all(sorts, (fact) => iff(one(fact), other(fact)));
}

export function either(one: FactSet, other: FactSet): FactSet {
  return (fact) => or([one(fact), other(fact)]);
}

/** Returns an arbitrary set of facts. Equal names give equal sets. */
export function arbitrary(name: string): FactSet {
  return (fact) => uninterpreted(name, fact, boolSort);
}

/** Returns a fact of free variables, and those of its variables that are in lattice columns. */
export function arbitraryFact(columns: readonly Column[]): { fact: Fact; merged: Fact } {
  const fact = sortsOf(columns).map((sort, index) => variable(`column ${index}`, sort));
  return { fact, merged: fact.filter((_, index) => at(columns, index).type.kind === 'lattice') };
}

export function sortsOf(columns: readonly Column[]): readonly Sort[] {
  return columns.map(({ type }) => sortOf(type));
}

export function hasSorts(fact: Fact, sorts: readonly Sort[]): boolean {
  return fact.length === sorts.length && fact.every(({ sort }, i) => sameSort(sort, at(sorts, i)));
}

/** Checks whether one of the variables is free in the term. */
export function mentions(term: Term, variables: readonly Term[]): boolean {
  const free = freeNames(term);
  return variables.some((each) => each.kind === 'variable' && free.has(each.name));
}

/** Returns the names of a term's free variables. */
function freeNames(term: Term): ReadonlySet<string> {
  if (term.kind === 'compound') return freeNamesOf(term);
  return new Set(term.kind === 'variable' ? [term.name] : []);
}

const freeNamesOf = memoized(({ operator, args }: Compound): ReadonlySet<string> => {
  const names = new Set<string>();
  for (const arg of args) for (const name of freeNames(arg)) names.add(name);
  if ('variables' in operator) for (const { name } of operator.variables) names.delete(name);
  return names;
});

/**
 * Returns a formula that is satisfiable exactly if the given one is, by replacing its outer
 * existential quantifiers with constants. The cases of a disjunction share their constants, so the
 * solver instantiates its hypotheses once for all of them. `used` counts the constants by sort.
 */
export function skolemize(formula: Formula, used: Map<string, number> = new Map()): Formula {
  if (formula.kind !== 'compound' || !formula.isQuantified) return formula;
  if (formula.operator.kind === 'exists') {
    const constants = new Map<string, Term>();
    for (const { name, sort } of formula.operator.variables) {
      const count = used.get(sortKey(sort)) ?? 0;
      used.set(sortKey(sort), count + 1);
      constants.set(name, variable(`some ${sortKey(sort)} ${count}`, sort));
    }
    return skolemize(
      replace(at(formula.args, 0), (name) => constants.get(name)),
      used,
    );
  }
  const parts = conjuncts(formula);
  if (parts.length > 1) return and(parts.map((part) => skolemize(part, used)));
  const cases = disjuncts(formula);
  if (cases.length === 1) return formula;
  const usedBefore = new Map(used);
  const skolemized: Formula[] = [];
  for (const disjunct of cases) {
    const usedInCase = new Map(usedBefore);
    skolemized.push(skolemize(disjunct, usedInCase));
    for (const [sort, count] of usedInCase) used.set(sort, Math.max(count, used.get(sort) ?? 0));
  }
  return or(skolemized);
}

/** Returns a formula that is equivalent to the existential quantification of `body`. */
function quantify(variables: readonly Variable[], body: Formula): Formula {
  const used = variables.filter((each) => mentions(body, [each]));
  if (used.length === 0) return body;
  const cases = disjuncts(body);
  if (cases.length > 1) return or(cases.map((each) => quantify(used, each)));
  const parts = conjuncts(body);
  const solution = findSolution(used, parts);
  if (solution !== null) {
    const solved = replace(and(parts), (name) =>
      name === solution.name ? solution.value : undefined,
    );
    return quantify(used, solved);
  }
  const inside = parts.filter((part) => mentions(part, used));
  const outside = parts.filter((part) => !inside.includes(part));
  if (outside.length > 0) return and([...outside, quantify(used, and(inside))]);
  const nested = inside.find((part) => is(part, 'exists'));
  if (nested !== undefined && is(nested, 'exists')) return merge(used, inside, nested);
  const split = inside.find((part) => isWorthSplitting(part, inside, used));
  if (split === undefined) return exists(used, and(inside));
  const rest = inside.filter((part) => part !== split);
  return or(disjuncts(split).map((each) => quantify(used, and([each, ...rest]))));
}

/** Finds an equation that gives one of the variables a value in which it does not occur. */
function findSolution(variables: readonly Variable[], parts: readonly Formula[]) {
  for (const part of parts) {
    if (!is(part, 'equal')) continue;
    for (const [side, value] of [part.args, part.args.toReversed()]) {
      const solved = variables.find(({ name }) => side?.kind === 'variable' && side.name === name);
      if (solved === undefined || value === undefined || mentions(value, [solved])) continue;
      return { name: solved.name, value };
    }
  }
  return null;
}

/** Joins a conjunct's quantifier to the outer one, so that one trigger can bind all variables. */
function merge(outer: readonly Variable[], parts: readonly Formula[], nested: Compound): Formula {
  // The inner variables continue the outer numbering, whose names are `x<depth>.<index>`.
  const [prefix] = at(outer, 0).name.split('.');
  const first = 1 + Math.max(...outer.map(({ name }) => Number(name.split('.')[1])));
  const inner = 'variables' in nested.operator ? nested.operator.variables : [];
  const renamed = inner.map(({ sort }, index) => variable(`${prefix}.${first + index}`, sort));
  const body = replace(
    at(nested.args, 0),
    (name) => renamed[inner.findIndex((each) => each.name === name)],
  );
  return quantify(
    [...outer, ...renamed],
    and(parts.map((part) => (part === nested ? body : part))),
  );
}

/**
 * Checks whether splitting a disjunction removes a variable from its cases: each has an equation
 * that determines one, or some case lacks a variable that no other conjunct has.
 */
function isWorthSplitting(
  part: Formula,
  parts: readonly Formula[],
  variables: readonly Variable[],
) {
  const cases = disjuncts(part);
  if (cases.length === 1) return false;
  const isSolved = (each: Formula): boolean =>
    is(each, 'equal') &&
    each.args.some((arg) => arg.kind === 'variable' && mentions(arg, variables));
  const onlyInPart = variables.filter((each) =>
    parts.every((other) => other === part || !mentions(other, [each])),
  );
  return (
    cases.every((each) => conjuncts(each).some(isSolved)) ||
    onlyInPart.some((bound) => cases.some((disjunct) => !mentions(disjunct, [bound])))
  );
}

/** Returns formulas whose disjunction is equivalent to the formula. */
function disjuncts(formula: Formula): readonly Formula[] {
  if (is(formula, 'or')) return formula.args.flatMap(disjuncts);
  if (is(formula, 'implies'))
    return [not(at(formula.args, 0)), at(formula.args, 1)].flatMap(disjuncts);
  if (!is(formula, 'not')) return [formula];
  const operand = at(formula.args, 0);
  if (is(operand, 'and')) return operand.args.map(not).flatMap(disjuncts);
  if (!is(operand, 'equal') || at(operand.args, 0).sort.kind !== 'bool') return [formula];
  const [left, right] = [at(operand.args, 0), at(operand.args, 1)];
  return [and([left, not(right)]), and([not(left), right])];
}

/** Returns formulas whose conjunction is equivalent to the formula. */
function conjuncts(formula: Formula): readonly Formula[] {
  if (is(formula, 'and')) return formula.args.flatMap(conjuncts);
  if (!is(formula, 'not')) return [formula];
  const operand = at(formula.args, 0);
  if (!is(operand, 'or') && !is(operand, 'implies')) return [formula];
  return disjuncts(operand).map(not).flatMap(conjuncts);
}

function is(term: Term, kind: Operator['kind']): term is Compound & { readonly is: unknown } {
  return term.kind === 'compound' && term.operator.kind === kind;
}

/** Replaces free variables, by name. No quantifier of the term may bind a variable of their values. */
function replace(term: Term, valueFor: (name: string) => Term | undefined): Term {
  if (term.kind === 'variable') return valueFor(term.name) ?? term;
  if (term.kind !== 'compound') return term;
  const free = freeNames(term);
  if (![...free].some(valueFor)) return term;
  const { operator, args, sort } = term;
  const inner =
    'variables' in operator
      ? (name: string) => (free.has(name) ? valueFor(name) : undefined)
      : valueFor;
  const replaced = args.map((arg) => replace(arg, inner));
  // The substitution may have made an inner quantifier simpler.
  return operator.kind === 'exists'
    ? quantify(operator.variables, at(replaced, 0))
    : rebuild(operator, replaced, sort);
}
