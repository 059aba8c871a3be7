/**
 * Finds partitioning policies whose keys are functions of columns. For example, `toStorage` can be
 * partitioned by `hash(v)` if `stored` has that hash as a column. The functions come from the
 * clauses and from the dependencies of the relations that they read.
 *
 * A function becomes a candidate key of a relation if it equals a column or function of a
 * co-located relation. Candidates propagate to further relations up to a fixpoint. The search in
 * `policies.ts` then finds an assignment that fits all clauses, and the solver proves it.
 */

import { type Expression, subexpressions } from '../../ir/expression.ts';
import { columnsOfKey, type Keys, type KeyTerm, keyColumn } from '../../ir/partition-key.ts';
import type { Type } from '../../ir/type.ts';
import { typeOf } from '../../ir/typing.ts';
import { type Component, namesOf } from '../component.ts';
import { termsOverColumns } from '../dependencies/column-equations.ts';
import { columnsOf, type Term, termKey } from '../dependencies/congruence.ts';
import { type Dependencies, inferDependencies } from '../dependencies/inference.ts';
import {
  type AtomTerms,
  applyToColumns,
  type CoLocation,
  type CoLocationTerms,
  coLocationTerms,
  resolveCoLocation,
} from './co-location.ts';
import {
  defaultKeySearchLimits,
  type KeySearchLimits,
  keylessReasons,
  partitioningPolicies,
  searchPolicies,
} from './policies.ts';

/** Candidate functions per relation. */
const functionsMax = 4;
/** Operators per function. Without a limit, a recursive clause would add one in every round. */
const operatorsMax = 3;

export interface FunctionSearch {
  /** Policies that use a function, and that no policy over plain columns refines. */
  readonly policies: readonly Keys[];
  /** The candidate functions by relation. */
  readonly candidates: ReadonlyMap<string, readonly Expression[]>;
}

/**
 * The largest number of clauses for which candidates are collected although the component cannot be
 * partitioned (it reads a timer, for example). They only show that there is no other obstacle.
 */
const keylessMax = 8;

const NONE: FunctionSearch = { policies: [], candidates: new Map() };

/** Searches for partitioning policies in which at least one key is a function of columns. */
export function functionPolicies(
  component: Component,
  dependencies: Dependencies = inferDependencies(component.program),
  limits: KeySearchLimits = defaultKeySearchLimits,
): FunctionSearch {
  const isKeyless = keylessReasons(component).length > 0;
  if (isKeyless && component.clauses.length > keylessMax) return NONE;
  const constraints = coLocationTerms(component, dependencies);
  const found = candidatesOf(component, constraints);
  if (found.size === 0) return NONE;
  const candidates = new Map(
    [...found].map(([name, list]) => [name, list.map((each) => each.expression)]),
  );
  if (isKeyless) return { policies: [], candidates };
  // The values of an atom are its candidate functions, followed by its columns.
  const keyTermOf = (name: string, index: number): KeyTerm => {
    const functions = candidates.get(name) ?? [];
    return functions[index] ?? index - functions.length;
  };
  const valued = resolveAll(constraints, found);
  const { policies } = searchPolicies(component, valued, limits, keyTermOf);
  const byColumns = partitioningPolicies(component, dependencies, limits).policies;
  return {
    policies: policies.filter(
      (policy) => usesFunction(policy) && !byColumns.some((each) => isFiner(each, policy)),
    ),
    candidates,
  };
}

/** Resolves constraints so that the candidate functions can be keys, like columns. */
export function withKeyFunctions(
  component: Component,
  constraints: readonly CoLocationTerms[],
): readonly CoLocation[] {
  return resolveAll(constraints, candidatesOf(component, constraints));
}

function resolveAll(
  constraints: readonly CoLocationTerms[],
  found: ReadonlyMap<string, readonly Candidate[]>,
): readonly CoLocation[] {
  const terms = new Map([...found].map(([name, list]) => [name, list.map((each) => each.term)]));
  return constraints.map((each) => resolveCoLocation(each, terms));
}

function usesFunction(policy: Keys): boolean {
  return Object.values(policy).some((key) => key.some((part) => typeof part !== 'number'));
}

/** Checks that facts which the policy `columns` co-locates are also co-located by `policy`. */
function isFiner(columns: Keys, policy: Keys): boolean {
  return Object.entries(policy).every(([name, key]) => {
    const own = (columns[name] ?? []).flatMap(columnsOfKey);
    return key.flatMap(columnsOfKey).every((each) => own.includes(each));
  });
}

interface Candidate {
  readonly term: Term;
  readonly expression: Expression;
}

function candidatesOf(
  component: Component,
  constraints: readonly CoLocationTerms[],
): ReadonlyMap<string, readonly Candidate[]> {
  const found = new Map<string, Candidate[]>();
  const addCandidate = (relation: string, term: Term): boolean => {
    const known = found.get(relation) ?? [];
    if (known.length >= functionsMax || known.some((each) => sameTerm(each.term, term)))
      return false;
    const expression = keyExpression(component, relation, term);
    if (expression === null) return false;
    found.set(relation, [...known, { term, expression }]);
    return true;
  };
  for (let isGrowing = true; isGrowing; ) {
    isGrowing = false;
    for (const constraint of constraints) {
      for (const { relation, term } of neededFunctions(constraint, found)) {
        if (addCandidate(relation, term)) isGrowing = true;
      }
    }
  }
  return found;
}

function sameTerm(a: Term, b: Term): boolean {
  return termKey(a) === termKey(b);
}

interface AtomKeys {
  readonly atom: AtomTerms;
  /** The classes of this atom's columns and candidate functions. */
  readonly present: ReadonlySet<number>;
  /**
   * The classes that can be computed from this atom's columns, with the terms that compute them.
   */
  readonly derivable: ReadonlyMap<number, readonly Term[]>;
}

/**
 * Yields the functions of one atom's columns that equal a column or candidate of another atom, or
 * that equal a function which the two atoms compute from different columns.
 */
function* neededFunctions(
  { terms: { congruence }, atoms }: CoLocationTerms,
  found: ReadonlyMap<string, readonly Candidate[]>,
): Iterable<{ readonly relation: string; readonly term: Term }> {
  if (atoms.length < 2) return;
  const owned = atoms.map(({ relation, columns }) => {
    const computed = (found.get(relation) ?? []).map(({ term }) => applyToColumns(term, columns));
    return [...columns, ...computed].filter((term) => term !== null);
  });
  // Add all terms before reading any class id.
  for (const term of owned.flat()) congruence.add(term);
  const classOf = (term: Term): number => congruence.add(term);
  const views = atoms.map((atom, at): AtomKeys => {
    const present = new Set((owned[at] ?? []).map(classOf));
    return { atom, present, derivable: termsOverColumns(congruence, atom.columns) };
  });
  const derivableFromShared = (one: AtomKeys, other: AtomKeys): ReadonlySet<number> => {
    const common = one.atom.columns.map((term) =>
      term !== null && other.present.has(classOf(term)) ? term : null,
    );
    return new Set(termsOverColumns(congruence, common).keys());
  };
  const needs = (other: AtomKeys, view: AtomKeys, classId: number): boolean => {
    // Skip the same relation: `s(k + 1) :+ s(k)` would propose k + 1, k + 2 and so on, and none of
    // them can be a key.
    if (other.present.has(classId)) return other.atom.relation !== view.atom.relation;
    return other.derivable.has(classId) && !derivableFromShared(view, other).has(classId);
  };
  for (const view of views) {
    for (const [classId, terms] of view.derivable) {
      if (view.present.has(classId)) continue;
      if (!views.some((other) => other !== view && needs(other, view, classId))) continue;
      for (const term of terms) yield { relation: view.atom.relation, term };
    }
  }
}

/**
 * Returns the term as an expression that a sender can evaluate on the fact alone. Returns null if
 * there is none, or if it is constant, too large, or of an unsuitable type.
 */
function keyExpression(component: Component, relation: string, term: Term): Expression | null {
  if (columnsOf(term).length === 0) return null;
  const expression = expressionOf(term);
  if (expression === null || operatorsIn(expression) > operatorsMax) return null;
  const columns = namesOf(component).get(relation)?.columns ?? [];
  const types = new Map<string, Type>(
    columns.map(({ type }, index) => [`#${index}`, type] as const),
  );
  const type = typeOf(expression, { program: component.program, role: component.role, types });
  // A Boolean key would use at most two partitions.
  return type === null || type.kind === 'bool' || type.kind === 'lattice' ? null : expression;
}

const arithmetic = ['+', '-', '*', '/', '%'] as const;

/**
 * Translates a term over columns back to an expression. Returns null if a symbol is not callable,
 * such as the uninterpreted function of a declared key. `isCallable` accepts further symbols.
 */
export function expressionOf(
  term: Term,
  isCallable: (symbol: string) => boolean = () => false,
): Expression | null {
  if (term.kind === 'column') return keyColumn(term.index);
  if (term.kind === 'variable' || term.symbol.scope !== 'ever') return null;
  const args = term.args.map((arg) => expressionOf(arg, isCallable));
  const known = args.filter((each) => each !== null);
  if (known.length < args.length) return null;
  const [left, right] = known;
  const { name } = term.symbol;
  // `termOf` names a symbol `kind:rest`, as in `call:hash` or `int:3`.
  const colon = name.indexOf(':');
  const rest = name.slice(colon + 1);
  const operator = arithmetic.find((each) => each === name);
  if (operator !== undefined && left !== undefined && right !== undefined) {
    return { kind: 'binary', operator, left, right };
  }
  if (isCallable(name)) return { kind: 'call', function: name, args: known };
  if (name === 'tuple') return { kind: 'tuple', items: known };
  switch (name.slice(0, Math.max(0, colon))) {
    case 'call':
      return { kind: 'call', function: rest, args: known };
    case 'component':
      return left === undefined ? null : { kind: 'component', of: left, index: Number(rest) };
    case 'int':
      return { kind: 'int', value: Number(rest) };
    case 'string':
      return { kind: 'string', value: JSON.parse(rest) as string };
    case 'parameter':
      return { kind: 'parameter', name: rest };
    default:
      return null;
  }
}

function operatorsIn(expression: Expression): number {
  const inside = subexpressions(expression);
  const own = inside.length === 0 ? 0 : 1;
  return inside.reduce((sum, each) => sum + operatorsIn(each), own);
}
