/** Simplifying constructors and an evaluator for the expressions that lifting works with. */

import { defined } from '../../base/assert.ts';
import {
  type BinaryOperator,
  type Expression,
  int,
  mapSubexpressions,
  subexpressions,
} from '../../language/ir/expression.ts';
import type { Call } from '../../language/ir/notation.ts';
import { sameExpression } from '../../language/ir/predicate.ts';

export type ScalarType = 'int' | 'bool' | 'string';
export type Scalar = number | boolean | string;
/** An array is a tuple or a list. */
export type Datum = Scalar | readonly Datum[];

/** Stands for `Infinity`. Arguments must be smaller in magnitude. */
export const infinity: number = Number.MAX_SAFE_INTEGER;
export const TRUE: Expression = { kind: 'bool', value: true };
export const FALSE: Expression = { kind: 'bool', value: false };

export function literal(value: Scalar): Expression {
  // Adding 0 turns -0 into 0.
  if (typeof value === 'number') return int(value + 0);
  return typeof value === 'string' ? { kind: 'string', value } : { kind: 'bool', value };
}

/** Returns the value of a literal, or undefined for any other expression. */
export function constantOf(term: Expression): Scalar | undefined {
  return 'value' in term ? term.value : undefined;
}

export function zeroOf(type: ScalarType): Expression {
  return literal({ int: 0, bool: false, string: '' }[type]);
}

export function call(name: string, ...args: readonly Expression[]): Call {
  return { kind: 'call', function: name, args };
}

/** Builds a tuple. A single item stands for itself. */
export function tuple(items: readonly Expression[]): Expression {
  return items.length === 1 ? nth(items, 0) : { kind: 'tuple', items };
}

export function nth<T>(items: readonly T[], index: number): T {
  return defined(items[index], 'the index is in range');
}

const opposites: Partial<Record<BinaryOperator, BinaryOperator>> = {
  '==': '!=',
  '!=': '==',
  '<': '>=',
  '>=': '<',
  '>': '<=',
  '<=': '>',
};

export function not(term: Expression): Expression {
  if (term.kind === 'bool') return literal(!term.value);
  if (term.kind === 'unary') return term.operand;
  const operator = term.kind === 'binary' ? opposites[term.operator] : undefined;
  if (term.kind === 'binary' && operator !== undefined) return { ...term, operator };
  return { kind: 'unary', operator: '!', operand: term };
}

export function negative(term: Expression): Expression {
  if (term.kind === 'int') return literal(-term.value);
  return term.kind === 'unary' ? term.operand : { kind: 'unary', operator: '-', operand: term };
}

export function and(...terms: readonly Expression[]): Expression {
  return terms.reduce((left, right) => binary('&&', left, right), TRUE);
}

export function or(...terms: readonly Expression[]): Expression {
  return terms.reduce((left, right) => binary('||', left, right), FALSE);
}

/** Holds if `keys` start with `prefix`. */
export function startsWith(keys: readonly Expression[], prefix: readonly Expression[]): Expression {
  return and(...prefix.map((key, at) => binary('==', nth(keys, at), key)));
}

export function binary(operator: BinaryOperator, left: Expression, right: Expression): Expression {
  const [a, b] = [constantOf(left), constantOf(right)];
  if (a !== undefined && b !== undefined) {
    const value = operations[operator](a, b);
    if (typeof value !== 'number' || Number.isSafeInteger(value)) return literal(value);
  }
  if (operator === '&&' || operator === '||') {
    const neutral = operator === '&&';
    if (a === neutral || b === !neutral || sameExpression(left, right)) return right;
    if (b === neutral || a === !neutral) return left;
  }
  const isComparison = operator in opposites;
  if (isComparison && sameExpression(left, right)) return literal(operations[operator](0, 0));
  if (operator === '+' || operator === '-') {
    if (b === 0) return left;
    if (a === 0) return operator === '+' ? right : negative(right);
  }
  return { kind: 'binary', operator, left, right };
}

export function ite(condition: Expression, then: Expression, otherwise: Expression): Expression {
  if (condition.kind === 'bool') return condition.value ? then : otherwise;
  if (sameExpression(then, otherwise)) return then;
  if (then.kind === 'bool') {
    return then.value ? or(condition, otherwise) : and(not(condition), otherwise);
  }
  if (otherwise.kind === 'bool') {
    return otherwise.value ? or(not(condition), then) : and(condition, then);
  }
  return { kind: 'if', condition, then, otherwise };
}

/** Replaces calls from the inside out, and simplifies. `replace` returns undefined to keep one. */
export function replaceCalls(
  term: Expression,
  replace: (call: Call) => Expression | undefined,
): Expression {
  const inner = mapSubexpressions(term, (sub) => replaceCalls(sub, replace));
  if (inner.kind === 'call') return replace(inner) ?? inner;
  if (inner.kind === 'binary') return binary(inner.operator, inner.left, inner.right);
  if (inner.kind === 'if') return ite(inner.condition, inner.then, inner.otherwise);
  if (inner.kind === 'unary') return (inner.operator === '!' ? not : negative)(inner.operand);
  return inner;
}

/** Lists an expression and everything in it. */
export function subterms(term: Expression): readonly Expression[] {
  return [term, ...subexpressions(term).flatMap(subterms)];
}

/** The condition under which the language evaluates a term without dividing by zero. */
export function whenDefined(term: Expression): Expression {
  if (term.kind === 'if') {
    const branch = ite(term.condition, whenDefined(term.then), whenDefined(term.otherwise));
    return and(whenDefined(term.condition), branch);
  }
  if (term.kind === 'binary' && (term.operator === '&&' || term.operator === '||')) {
    const isDecided = term.operator === '&&' ? not(term.left) : term.left;
    return and(whenDefined(term.left), or(isDecided, whenDefined(term.right)));
  }
  const divides = term.kind === 'binary' && (term.operator === '/' || term.operator === '%');
  const operands = subexpressions(term).map(whenDefined);
  return and(...operands, divides ? binary('!=', term.right, int(0)) : TRUE);
}

/** Compares scalars as JavaScript does, and tuples lexicographically. */
export function compareData(a: Datum, b: Datum): number {
  if (typeof a !== 'object' || typeof b !== 'object') return a < b ? -1 : Number(a > b);
  for (const [at, item] of a.entries()) {
    const order = compareData(item, nth(b, at));
    if (order !== 0) return order;
  }
  return 0;
}

const operations: Readonly<Record<BinaryOperator, (a: Datum, b: Datum) => Scalar>> = {
  '+': (a, b) => Number(a) + Number(b),
  '-': (a, b) => Number(a) - Number(b),
  '*': (a, b) => Number(a) * Number(b),
  '/': (a, b) => Math.floor(Number(a) / Number(b)),
  '%': (a, b) => ((Number(a) % Number(b)) + Number(b)) % Number(b),
  '==': (a, b) => compareData(a, b) === 0,
  '!=': (a, b) => compareData(a, b) !== 0,
  '<': (a, b) => compareData(a, b) < 0,
  '<=': (a, b) => compareData(a, b) <= 0,
  '>': (a, b) => compareData(a, b) > 0,
  '>=': (a, b) => compareData(a, b) >= 0,
  '&&': (a, b) => a === true && b === true,
  '||': (a, b) => a === true || b === true,
};

/** Evaluates an expression. `read` answers the calls that are not built in, which read state. */
export function evaluate(
  term: Expression,
  variables: ReadonlyMap<string, Datum>,
  read?: (name: string, keys: readonly Datum[]) => Datum,
): Datum {
  const of = (sub: Expression): Datum => evaluate(sub, variables, read);
  switch (term.kind) {
    case 'variable':
      return defined(variables.get(term.name), 'variables are bound');
    case 'binary':
      return operations[term.operator](of(term.left), of(term.right));
    case 'unary':
      return term.operator === '!' ? !of(term.operand) : 0 - Number(of(term.operand));
    case 'if':
      return of(of(term.condition) ? term.then : term.otherwise);
    case 'tuple':
      return term.items.map(of);
    case 'component':
      return nth(of(term.of) as readonly Datum[], term.index);
    case 'call': {
      const args = term.args.map(of);
      const list = args[0] as readonly Datum[];
      if (term.function === 'first') return list[0] ?? nth(args, 1);
      if (term.function === 'size') return list.length;
      if (term.function === 'concat' || term.function === 'str') return args.join('');
      return defined(read, 'the expression may read state')(term.function, args);
    }
    default:
      return defined(constantOf(term), 'lifting builds no other expressions');
  }
}
