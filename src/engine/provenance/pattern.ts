/** Patterns, which are values with wildcards, and their unification with expressions. */

import { sum } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { type Expression, variablesOf } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Column, Type } from '../../language/ir/type.ts';
import { type Apply, compileExpression } from '../exec/closures/expression.ts';
import { EMPTY } from '../exec/fact-set.ts';
import { asUndefined } from '../exec/fault.ts';
import { scopeOf } from '../exec/functions.ts';
import { equalValues, type Fact, printValue, type Value } from '../exec/value.ts';

/** Null is `_`. A tuple with wildcards lists its first items, and any others are wildcards too. */
export type Pattern = Value | null | { readonly known: readonly Pattern[] };

/** One pattern per column. Missing ones are wildcards. */
export type Row = readonly Pattern[];

export type Bindings = Map<string, Pattern>;

/** An expression that must match a pattern, but cannot be evaluated yet. */
export type Constraint = readonly [Expression, Pattern];

export function isValue(pattern: Pattern): pattern is Value {
  return pattern !== null && !(typeof pattern === 'object' && 'known' in pattern);
}

export function tupleOf(items: Row): Pattern {
  if (items.every(isValue)) return items;
  return items.every((item) => item === null) ? null : { known: items };
}

function itemsOf(pattern: Pattern): Row {
  if (Array.isArray(pattern)) return pattern;
  return pattern === null || isValue(pattern) ? [] : pattern.known;
}

export function matches(row: Row, fact: Fact): boolean {
  return row.every((pattern, at) => {
    if (pattern === null) return true;
    const value = fact[at] as Value;
    return isValue(pattern) ? equalValues(pattern, value) : matches(pattern.known, value as Fact);
  });
}

/** Counts the known values of a row, apart from ids, which say little about a command. */
export function specificity(row: Row, columns: readonly Pick<Column, 'type'>[]): number {
  return sum(
    columns.map(({ type }, at) => {
      const pattern = row[at] ?? null;
      if (type.kind !== 'tuple') return Number(pattern !== null && type.kind !== 'id');
      const items = type.items.map((item) => ({ type: item }));
      return specificity(itemsOf(pattern), items);
    }),
  );
}

/** Returns the pattern of the values that match both, or undefined if there are none. */
function meet(a: Pattern, b: Pattern): Pattern | undefined {
  if (a === null || b === null) return a ?? b;
  if (isValue(a) && isValue(b)) return equalValues(a, b) ? a : undefined;
  const [left, right] = [itemsOf(a), itemsOf(b)];
  const longer = left.length > right.length ? left : right;
  const known = longer.map((_, at) => meet(left[at] ?? null, right[at] ?? null));
  if (!known.every((item) => item !== undefined)) return undefined;
  return [a, b].find(isValue) ?? { known };
}

export function printPattern(pattern: Pattern, type?: Type): string {
  if (pattern === null) return '_';
  const lattice = type?.kind === 'lattice' ? type.lattice : null;
  if (lattice?.kind === 'max' || lattice?.kind === 'min') return printPattern(pattern, lattice.of);
  if (isValue(pattern)) return printValue(pattern, type);
  const types = type?.kind === 'tuple' ? type.items : [];
  const length = Math.max(2, types.length, pattern.known.length);
  const items = Array.from({ length }, (_, at) =>
    printPattern(pattern.known[at] ?? null, types[at]),
  );
  return `(${items.join(', ')})`;
}

export function printRow(name: string, row: Row, columns: readonly Column[]): string {
  const items = columns.map(({ type }, at) => printPattern(row[at] ?? null, type));
  return `${name}(${items.join(', ')})`;
}

/** Evaluates the expressions of one member forwards and, where that is unambiguous, backwards. */
export class Unifier {
  readonly #compiled: (expression: Expression) => (bindings: Bindings) => Value | null;

  constructor(program: Program, call: (name: string) => Apply, me: number) {
    this.#compiled = memoized((expression: Expression) => {
      const names = variablesOf(expression);
      const scope = scopeOf(program, (name) => names.indexOf(name), call);
      const evaluate = compileExpression(expression, scope);
      return (bindings) => {
        const variables = names.map((name) => bindings.get(name) ?? null);
        if (!variables.every(isValue)) return null;
        try {
          return evaluate({ me, variables, slots: [], delta: EMPTY, emit: () => {}, budget: 0 });
        } catch (thrown) {
          asUndefined(thrown);
          return null;
        }
      };
    });
  }

  /** Returns what is known of an expression's value. Nothing is known of an undefined one. */
  patternOf(expression: Expression, bindings: Bindings): Pattern {
    switch (expression.kind) {
      case 'wildcard':
        return null;
      case 'variable':
        return bindings.get(expression.name) ?? null;
      case 'tuple':
        return tupleOf(this.rowOf(expression.items, bindings));
      case 'component':
        return itemsOf(this.patternOf(expression.of, bindings))[expression.index] ?? null;
      default:
        return this.#compiled(expression)(bindings);
    }
  }

  rowOf(expressions: readonly Expression[], bindings: Bindings): Row {
    return expressions.map((each) => this.patternOf(each, bindings));
  }

  /** Narrows `bindings` so that the expressions match the row. Returns false if they cannot. */
  unify(
    expressions: readonly Expression[],
    row: Row,
    bindings: Bindings,
    deferred: Constraint[] = [],
  ): boolean {
    return expressions.every((each, at) => this.#unify(each, row[at] ?? null, bindings, deferred));
  }

  #unify(
    expression: Expression,
    pattern: Pattern,
    bindings: Bindings,
    deferred: Constraint[],
  ): boolean {
    if (pattern === null || expression.kind === 'wildcard') return true;
    if (expression.kind === 'tuple')
      return this.unify(expression.items, itemsOf(pattern), bindings, deferred);
    if (expression.kind === 'component') {
      const known = [...Array<Pattern>(expression.index).fill(null), pattern];
      return this.#unify(expression.of, { known }, bindings, deferred);
    }
    const current = this.patternOf(expression, bindings);
    const both = meet(current, pattern);
    if (both === undefined) return false;
    if (expression.kind === 'variable') bindings.set(expression.name, both);
    else if (current === null) {
      const operand = this.#invert(expression, pattern, bindings);
      if (operand !== null) return this.#unify(...operand, bindings, deferred);
      deferred.push([expression, pattern]);
    }
    return true;
  }

  /** Solves a sum or a difference for its one unknown operand. */
  #invert(expression: Expression, result: Pattern, bindings: Bindings): Constraint | null {
    if (expression.kind !== 'binary' || typeof result !== 'number') return null;
    const { operator, left, right } = expression;
    if (operator !== '+' && operator !== '-') return null;
    const [a, b] = this.rowOf([left, right], bindings);
    if (typeof b === 'number') return [left, operator === '+' ? result - b : result + b];
    return typeof a === 'number' ? [right, operator === '+' ? result - a : a - result] : null;
  }
}
