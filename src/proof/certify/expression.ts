/**
 * The meaning of an expression in first-order logic: its value, and the condition under which it has
 * none (docs/reference/language.md#partial-operations). Integers, Booleans and tuples are
 * interpreted. All else is uninterpreted, so a proof holds for any strings, ids and external
 * functions.
 *
 * The rules have an encoder of their own, which takes every operation to be total.
 */

import { match } from 'ts-pattern';
import { at, defined } from '../../base/assert.ts';
import type { Literal } from '../../language/ir/clause.ts';
import {
  type BinaryOperator,
  type Expression,
  subexpressions,
  substitute,
} from '../../language/ir/expression.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import type { Type } from '../../language/ir/type.ts';
import { typeOf, variableTypes } from '../../language/ir/typing.ts';
import {
  coerce,
  isBelow,
  less,
  operandSort,
  sortOf,
  uninterpreted,
} from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { boolSort, intSort, namedSort, type Sort, sameSort, tupleSort } from '../smt/sort.ts';
import type { Premise } from './proof.ts';

/** The program and role in which names are resolved. */
export interface Scope {
  readonly program: Program;
  readonly role: Role;
}

/** The values of the variables that positive atoms bind. */
export type Valuation = ReadonlyMap<string, Term>;

/** `value` means nothing where `isUndefined` holds. */
export interface Evaluation {
  readonly value: Term;
  readonly isUndefined: Formula;
}

/** A function that adds 1 and never overflows. No program can name it. */
export const SUCCESSOR = 'the successor of';

/** States that an uninterpreted function fails for some arguments. A premise may deny that. */
function canFail(name: string): Formula {
  return uninterpreted(`${name} can fail`, [], boolSort);
}

/** Returns the functions of which the encoding does not know where they fail. */
function opaquePartialFunctions({ functions }: Program): readonly string[] {
  return ['concat', ...functions.filter(({ body }) => body === null).map(({ name }) => name)];
}

/** Returns the assumptions that those functions never fail. */
export function totalFunctions(program: Program): readonly Premise[] {
  return opaquePartialFunctions(program).map((name) => ({
    text: `\`${name}\` gives a value for all arguments`,
    formula: smt.not(canFail(name)),
    standing: 'assumed',
  }));
}

/** States that an integer term is a value of the language's `int`. */
export function isInRange(term: Term): Formula {
  const limit = Number.MAX_SAFE_INTEGER;
  return smt.and([smt.atMost(smt.integer(-limit), term), smt.atMost(term, smt.integer(limit))]);
}

type Call = Extract<Expression, { readonly kind: 'call' }>;

/** Evaluates the expressions of one body. */
export class Expressions {
  /** The variables that positive atoms bind. All others stand for their bindings. */
  readonly variables: Map<string, Sort> = new Map();
  readonly #scope: Scope;
  readonly #types: ReadonlyMap<string, Type>;
  readonly #bindings = new Map<string, Expression>();

  constructor(scope: Scope, body: readonly Literal[]) {
    this.#scope = scope;
    this.#types = variableTypes(scope.program, scope.role, body);
    for (const literal of body) {
      if (literal.kind === 'bind') this.#bindings.set(literal.variable, literal.value);
    }
    for (const [name, type] of this.#types) {
      if (!this.#bindings.has(name)) this.variables.set(name, sortOf(type));
    }
  }

  sortOf(expression: Expression): Sort {
    const free = [...this.variables].map(
      ([name, sort]) => [name, smt.variable(name, sort)] as const,
    );
    return this.evaluate(expression, new Map(free)).value.sort;
  }

  evaluate(expression: Expression, valuation: Valuation): Evaluation {
    const { program, role } = this.#scope;
    const operands = subexpressions(expression).map((each) => this.evaluate(each, valuation));
    const values = operands.map(({ value }) => value);
    switch (expression.kind) {
      case 'variable': {
        const bound = this.#bindings.get(expression.name);
        if (bound !== undefined) return this.evaluate(bound, valuation);
        return strict(defined(valuation.get(expression.name), 'checked clauses bind variables'));
      }
      case 'int':
        return strict(smt.integer(expression.value));
      case 'bool':
        return strict(smt.boolean(expression.value));
      case 'string':
        return strict(smt.variable(JSON.stringify(expression.value), namedSort('string')));
      case 'parameter':
        return strict(parameterValue(program, expression.name));
      case 'me':
        return strict(smt.variable('me', namedSort(role.of ?? role.name)));
      case 'wildcard':
        return strict(smt.variable('_', namedSort('any')));
      case 'unary':
        return expression.operator === '!'
          ? strict(smt.not(coerce(at(values, 0), boolSort)), operands)
          : strict(smt.scale(-1, coerce(at(values, 0), intSort)), operands);
      case 'binary':
        return binary(expression.operator, at(operands, 0), at(operands, 1));
      case 'if':
        return conditional(at(operands, 0), at(operands, 1), at(operands, 2));
      case 'call':
        return this.#call(expression, operands, valuation);
      case 'tuple':
        return strict(smt.tuple(tupleSort(values.map(({ sort }) => sort)), values), operands);
      case 'component':
        return at(values, 0).sort.kind === 'datatype'
          ? strict(smt.field(at(values, 0), expression.index), operands)
          : strict(this.#opaque(`component/${expression.index}`, values, expression), operands);
      case 'set':
      case 'map':
        return strict(this.#opaque(`${expression.kind} of`, values, expression), operands);
    }
  }

  #call(call: Call, operands: readonly Evaluation[], valuation: Valuation): Evaluation {
    const { program } = this.#scope;
    const { function: name, args } = call;
    const values = operands.map(({ value }) => value);
    const declared = program.functions.find((each) => each.name === name);
    if (declared?.body != null) {
      const given = declared.parameters.map((each, index) => [each.name, at(args, index)] as const);
      const result = this.evaluate(substitute(declared.body, new Map(given)), valuation);
      return strict(coerce(result.value, sortOf(declared.result)), [...operands, result]);
    }
    // An external function may have the name of a built-in one, or of a symbol of the encoding.
    const symbol = declared === undefined ? name : `external ${name}`;
    const opaque = (): Term => this.#opaque(symbol, values, call);
    if (opaquePartialFunctions(program).includes(name)) {
      const fails = uninterpreted(`${name} fails`, values, boolSort);
      return strict(opaque(), operands, smt.and([canFail(name), fails]));
    }
    if (name === 'defined') return strict(smt.not(at(operands, 0).isUndefined));
    if (name === SUCCESSOR) return strict(smt.add([at(values, 0), smt.integer(1)]), operands);
    if (name === 'single') {
      const hasOne = smt.equal(uninterpreted('size', values, intSort), smt.integer(1));
      return strict(opaque(), operands, smt.not(hasOne));
    }
    if (name !== 'min' && name !== 'max') return strict(opaque(), operands);
    const [left, right] = [at(values, 0), at(values, 1)];
    if (!sameSort(left.sort, right.sort)) return strict(opaque(), operands);
    const [ifBelow, otherwise] = name === 'min' ? [left, right] : [right, left];
    return strict(smt.ite(isBelow(left, right), ifBelow, otherwise), operands);
  }

  /** An expression without a type in the language, such as `[]`, gets a sort of its own. */
  #opaque(name: string, args: readonly Term[], whole: Expression): Term {
    const { program, role } = this.#scope;
    const type = typeOf(whole, { program, role, types: this.#types });
    const untyped = `${whole.kind}(${args.map(({ sort }) => sort.kind).join()})`;
    return uninterpreted(name, args, type === null ? namedSort(untyped) : sortOf(type));
  }
}

/** Returns the result of an operation that is undefined if it `fails`, or if an operand is. */
function strict(
  value: Term,
  operands: readonly Evaluation[] = [],
  fails: Formula = smt.falsity,
): Evaluation {
  return { value, isUndefined: smt.or([...operands.map((each) => each.isUndefined), fails]) };
}

/** A number of partitions stays symbolic, so that a proof holds for any. */
function parameterValue({ parameters, roles }: Program, name: string): Term {
  const isCount = roles.some(({ parts }) => parts?.kind === 'parameter' && parts.name === name);
  if (isCount) return smt.variable(name, intSort);
  const declared = parameters.find((each) => each.name === name);
  return smt.integer(defined(declared, 'the parameter is declared').value);
}

function conditional(condition: Evaluation, then: Evaluation, otherwise: Evaluation): Evaluation {
  const holds = coerce(condition.value, boolSort);
  const value = smt.ite(holds, then.value, coerce(otherwise.value, then.value.sort));
  return strict(value, [condition], smt.ite(holds, then.isUndefined, otherwise.isUndefined));
}

function binary(operator: BinaryOperator, first: Evaluation, second: Evaluation): Evaluation {
  const left = coerce(first.value, operandSort(operator) ?? first.value.sort);
  const right = coerce(second.value, left.sort);
  const both = [first, second];
  const mayOverflow = (value: Term) => strict(value, both, smt.not(isInRange(value)));
  const lazy = (value: Term, continues: Formula) =>
    strict(value, [first], smt.and([continues, second.isUndefined]));
  return match(operator)
    .with('&&', () => lazy(smt.and([left, right]), left))
    .with('||', () => lazy(smt.or([left, right]), smt.not(left)))
    .with('==', () => strict(smt.equal(left, right), both))
    .with('!=', () => strict(smt.not(smt.equal(left, right)), both))
    .with('<', () => strict(isBelow(left, right), both))
    .with('>', () => strict(isBelow(right, left), both))
    .with('<=', () => strict(isAtMost(left, right), both))
    .with('>=', () => strict(isAtMost(right, left), both))
    .with('+', () => mayOverflow(smt.add([left, right])))
    .with('-', () => mayOverflow(smt.subtract(left, right)))
    .with('*', () => mayOverflow(product(left, right)))
    .with('/', '%', (sign) =>
      strict(division(sign, left, right), both, smt.equal(right, smt.integer(0))),
    )
    .exhaustive();
}

function isAtMost(left: Term, right: Term): Formula {
  return left.sort.kind === 'int' ? smt.atMost(left, right) : smt.not(less(right, left));
}

/** Nonlinear arithmetic stays uninterpreted, because it is undecidable. */
function product(left: Term, right: Term): Term {
  if (left.kind === 'integer') return smt.scale(left.value, right);
  if (right.kind === 'integer') return smt.scale(right.value, left);
  return uninterpreted('*', [left, right], intSort);
}

/** The solver's division rounds down, as the language's does, only if the divisor is positive. */
function division(sign: '/' | '%', left: Term, right: Term): Term {
  const isPositive = right.kind === 'integer' && right.value > 0;
  if (!isPositive) return uninterpreted(sign, [left, right], intSort);
  return sign === '/' ? smt.div(left, right.value) : smt.mod(left, right.value);
}
