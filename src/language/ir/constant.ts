/** Evaluates constant expressions, such as role sizes, delays and parameter definitions. */

import { assertNever, invariant } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type BinaryOperator, type Expression, int, subexpressions } from './expression.ts';
import type { Program } from './program.ts';

export type Constant = number | boolean;

/** The reason why an expression has no constant value, as a phrase such as "it divides by zero". */
export type ConstantError = string;

/** Returns the value of each parameter, by name. */
export const parameterValues: (program: Program) => ReadonlyMap<string, number> = memoized(
  (program) => new Map(program.parameters.map((parameter) => [parameter.name, parameter.value])),
);

/** Evaluates a constant expression that must be an integer. Division rounds down. */
export function evaluateInteger(
  expression: Expression,
  parameters: ReadonlyMap<string, number>,
): Result<number, ConstantError> {
  const value = evaluateConstant(expression, parameters);
  if (value.kind === 'err') return value;
  return typeof value.value === 'number' ? ok(value.value) : err('it is not an integer');
}

/** Evaluates an integer or boolean expression. Variables and function calls are errors. */
export function evaluateConstant(
  expression: Expression,
  parameters: ReadonlyMap<string, number>,
): Result<Constant, ConstantError> {
  switch (expression.kind) {
    case 'int':
    case 'bool':
      return ok(expression.value);
    case 'parameter': {
      const value = parameters.get(expression.name);
      return value === undefined ? err(`\`${expression.name}\` has no value`) : ok(value);
    }
    case 'unary': {
      const operand = evaluateConstant(expression.operand, parameters);
      return operand.kind === 'err' ? operand : negate(expression.operator, operand.value);
    }
    case 'binary': {
      const left = evaluateConstant(expression.left, parameters);
      if (left.kind === 'err') return left;
      // `false && e` and `true || e` do not evaluate `e`, as at run time.
      if (expression.operator === '&&' && left.value === false) return left;
      if (expression.operator === '||' && left.value === true) return left;
      const right = evaluateConstant(expression.right, parameters);
      return right.kind === 'err' ? right : combine(expression.operator, left.value, right.value);
    }
    case 'if': {
      const condition = evaluateConstant(expression.condition, parameters);
      if (condition.kind === 'err') return condition;
      if (typeof condition.value !== 'boolean') return err('the condition of `if` is an integer');
      return evaluateConstant(condition.value ? expression.then : expression.otherwise, parameters);
    }
    case 'variable':
      return err(`\`${expression.name}\` is not a parameter`);
    case 'call':
      return err(`it calls \`${expression.function}\``);
    case 'wildcard':
    case 'string':
    case 'me':
    case 'tuple':
    case 'component':
    case 'set':
    case 'map':
      return err('it is not an integer');
    default:
      return assertNever(expression);
  }
}

function negate(operator: '!' | '-', operand: Constant): Result<Constant, ConstantError> {
  if (operator === '!') {
    return typeof operand === 'boolean' ? ok(!operand) : err('it applies `!` to an integer');
  }
  return typeof operand === 'number' ? ok(0 - operand) : err('it applies `-` to a boolean');
}

function combine(
  operator: BinaryOperator,
  left: Constant,
  right: Constant,
): Result<Constant, ConstantError> {
  if (operator === '==') return ok(left === right);
  if (operator === '!=') return ok(left !== right);
  if (typeof left === 'boolean' && typeof right === 'boolean') {
    if (operator === '&&') return ok(left && right);
    if (operator === '||') return ok(left || right);
  }
  if (typeof left === 'boolean' || typeof right === 'boolean') {
    return err(`it applies \`${operator}\` to a boolean`);
  }
  return combineIntegers(operator, left, right);
}

function combineIntegers(
  operator: BinaryOperator,
  left: number,
  right: number,
): Result<Constant, ConstantError> {
  switch (operator) {
    case '+':
      return safeInteger(left + right);
    case '-':
      return safeInteger(left - right);
    case '*':
      return safeInteger(left * right);
    case '/':
      return right === 0 ? err('it divides by zero') : safeInteger(Math.floor(left / right));
    case '%':
      if (right === 0) return err('it divides by zero');
      // The remainder has the sign of the divisor. The sum could exceed the safe integers.
      return ok(Number(((BigInt(left) % BigInt(right)) + BigInt(right)) % BigInt(right)));
    case '<':
      return ok(left < right);
    case '<=':
      return ok(left <= right);
    case '>':
      return ok(left > right);
    case '>=':
      return ok(left >= right);
    default:
      return err(`it applies \`${operator}\` to integers`);
  }
}

function safeInteger(value: number): Result<Constant, ConstantError> {
  // Adding 0 turns -0 into 0.
  return Number.isSafeInteger(value) ? ok(value + 0) : err('it is too large');
}

/**
 * The value of an expression that the checker requires to be constant, such as the size of a role.
 */
export function constantIn(program: Program, expression: Expression): number {
  const value = evaluateInteger(expression, parameterValues(program));
  invariant(value.kind === 'ok', 'the checker allows constant integers only here');
  return value.value;
}

/** Gives other values to parameters on which no other parameter depends. */
export function withParameters(
  program: Program,
  values: Readonly<Record<string, number>>,
): Program {
  const given = new Map(Object.entries(values));
  if (program.parameters.every(({ name, value }) => (given.get(name) ?? value) === value)) {
    return program;
  }
  const parameters = program.parameters.map((each) => {
    const value = given.get(each.name) ?? each.value;
    return value === each.value ? each : { ...each, definition: int(value), value };
  });
  return { ...program, parameters };
}

/** Checks whether a parameter is defined by an expression, and not by a plain number. */
export function isDerived({ definition }: Program['parameters'][number]): boolean {
  return subexpressions(definition).length > 0;
}

/** Checks that a parameter has the value of its definition, which a setting may override. */
export function followsDefinition(
  program: Program,
  { definition, value }: Program['parameters'][number],
): boolean {
  const evaluated = evaluateInteger(definition, parameterValues(program));
  return evaluated.kind === 'ok' && evaluated.value === value;
}
