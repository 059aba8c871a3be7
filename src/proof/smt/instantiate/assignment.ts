/** The values that a solver's model gives to the terms of a ground query. */

import { memoized } from '../../../base/memoized.ts';
import { sortedBy } from '../../../base/order.ts';
import { type Compound, isOperator, type Term, termKey } from '../formula.ts';
import { symbolKey } from '../sort.ts';

/**
 * An array is a tuple. A string is an element of an uninterpreted sort or, if it starts with `?`, a value
 * that the solver has yet to choose.
 */
export type Value = boolean | number | string | readonly Value[];

/** A ground term with its value. */
export interface Valued {
  readonly term: Term;
  readonly value: Value;
}

/** The values of bound variables, by `termKey`. Null marks one that has no value yet. */
export type Environment = Map<string, Valued | null>;

export const keyOf: (term: Term) => string = memoized(termKey);

/** Identifies the function of an application. */
export const symbolOf: (term: Compound) => string = memoized(({ operator }: Compound) =>
  operator.kind === 'apply' ? symbolKey(operator.function) : '',
);

export function isSame(one: Value, other: Value): boolean {
  return one === other || (typeof one === 'object' && `${one}` === `${other}`);
}

function isUnchosen(value: Value): boolean {
  return typeof value === 'string'
    ? value[0] === '?'
    : Array.isArray(value) && value.some(isUnchosen);
}

export class Assignment {
  readonly #constants = new Map<string, Value>();
  readonly #tables = new Map<string, Map<string, Value>>();
  /** The values of the ground terms that were evaluated. */
  readonly #known = new Map<Term, Value>();
  #unchosen = 0;
  /** The placeholders that are known to equal another value. */
  readonly #aliases = new Set<Value>();

  /** The terms are constants and applications, each after its subterms. */
  constructor(values: readonly Valued[]) {
    for (const { term, value } of values) this.#set(term, value);
  }

  /** Gives a placeholder to each new constant and function value in a ground formula. */
  extend(term: Term): void {
    if (term.kind === 'compound') for (const arg of term.args) this.extend(arg);
    const isChosen = term.kind === 'variable' || isOperator(term, 'apply');
    if (!isChosen || term.sort.kind === 'bool' || this.valueOf(term, null) !== undefined) return;
    this.#unchosen += 1;
    this.#set(term, `?${this.#unchosen}`);
  }

  /** Notes that the solver will give two terms the same value. */
  equate(terms: readonly Term[]): void {
    const values = this.valuesOf(terms, null) ?? [];
    const placeholders = values.filter((each) => typeof each === 'string' && isUnchosen(each));
    const newest = sortedBy(placeholders, (each) => Number(`${each}`.slice(1))).at(-1);
    if (newest !== undefined && new Set(values).size > 1) this.#aliases.add(newest);
  }

  /** Checks for a value whose facts will merge with others, so that they need no instances yet. */
  hasAlias(environment: Environment): boolean {
    return [...environment.values()].some((each) => each !== null && this.#aliases.has(each.value));
  }

  /** Pairs a constant with its value, or with a placeholder. */
  valued(term: Term): Valued {
    this.extend(term);
    return { term, value: this.valueOf(term, null) ?? false };
  }

  #set(term: Term, value: Value): void {
    this.#known.set(term, value);
    if (term.kind === 'variable') this.#constants.set(keyOf(term), value);
    if (term.kind !== 'compound') return;
    const table = this.#tables.get(symbolOf(term)) ?? new Map<string, Value>();
    this.#tables.set(symbolOf(term), table.set(`${this.valuesOf(term.args, null)}`, value));
  }

  /** Evaluates a term. Is undefined if it needs a value that the solver has not chosen. */
  valueOf(term: Term, environment: Environment | null): Value | undefined {
    if (term.kind === 'variable') {
      const bound = environment?.get(keyOf(term));
      return bound === undefined ? this.#constants.get(keyOf(term)) : bound?.value;
    }
    if (term.kind !== 'compound') return term.value;
    const known = environment === null ? this.#known.get(term) : undefined;
    if (known !== undefined) return known;
    const args = this.valuesOf(term.args, environment);
    if (args === undefined) return undefined;
    const value = isOperator(term, 'apply')
      ? this.#tables.get(symbolOf(term))?.get(`${args}`)
      : interpret(term, args);
    if (environment === null && value !== undefined) this.#known.set(term, value);
    return value;
  }

  valuesOf(terms: readonly Term[], environment: Environment | null): Value[] | undefined {
    const values: Value[] = [];
    for (const term of terms) {
      const value = this.valueOf(term, environment);
      if (value === undefined) return undefined;
      values.push(value);
    }
    return values;
  }
}

function interpret({ operator }: Compound, args: readonly Value[]): Value | undefined {
  const [first = 0, second = 0, third] = args;
  if (operator.kind === 'construct') return args;
  if (args.some(isUnchosen))
    return operator.kind === 'equal' && isSame(first, second) ? true : undefined;
  switch (operator.kind) {
    case 'field':
      return typeof first === 'object' ? first[operator.index] : undefined;
    case 'equal':
      return isSame(first, second);
    case 'distinct':
      return new Set(args.map(String)).size === args.length;
    case 'not':
      return !first;
    case 'and':
      return args.every(Boolean);
    case 'or':
      return args.some(Boolean);
    case 'implies':
      return !first || second;
    case 'ite':
      return first ? second : third;
    case 'add':
      return args.reduce<number>((total, each) => total + Number(each), 0);
    case 'scale':
      return operator.factor * Number(first);
    case 'div':
      return Math.floor(Number(first) / operator.divisor);
    case 'mod':
      return ((Number(first) % operator.divisor) + operator.divisor) % operator.divisor;
    case 'at-most':
      return first <= second;
    case 'less':
      return first < second;
    default:
      return undefined;
  }
}
