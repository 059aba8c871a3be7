/**
 * Abstract interpretation of how the value of an expression changes when its variables grow or
 * shrink. It recognizes threshold tests, which are monotonic.
 *
 * For example, `count >= q` can only change from false to true. `count == q` can become false
 * again, so it is not final while more facts may arrive.
 */

import { assertNever } from '../../../base/assert.ts';
import { builtins, isBuiltin } from '../../ir/builtins.ts';
import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import type { BinaryOperator, Expression } from '../../ir/expression.ts';
import type { Program } from '../../ir/program.ts';
import type { Type } from '../../ir/type.ts';

/**
 * How a value changes in the order of its type, where false is below true. `mixed` means either
 * way.
 */
export type Direction = 'fixed' | 'up' | 'down' | 'mixed';

/** Returns the least upper bound, where `fixed` is the bottom and `mixed` the top. */
export function joinDirections(directions: Iterable<Direction>): Direction {
  let joined: Direction = 'fixed';
  for (const each of directions) {
    if (each === 'fixed' || each === joined) continue;
    joined = joined === 'fixed' ? each : 'mixed';
  }
  return joined;
}

function flip(direction: Direction): Direction {
  if (direction === 'up') return 'down';
  return direction === 'down' ? 'up' : direction;
}

/**
 * Returns the direction in which merges move a column. It is `fixed` unless the type is a lattice.
 */
export function latticeDirection(type: Type): Direction {
  if (type.kind !== 'lattice') return 'fixed';
  return type.lattice.kind === 'min' ? 'down' : 'up';
}

/** Returns the first column that moves other than by merges of its own type, or -1. */
export function firstMovingColumn(
  directions: readonly Direction[],
  types: readonly Type[],
): number {
  return directions.findIndex((direction, column) => {
    const allowed = latticeDirection(types[column] ?? { kind: 'int' });
    return direction !== 'fixed' && direction !== allowed;
  });
}

/** Returns the direction of an expression. Variables that are not in the map are `fixed`. */
export function directionOf(
  program: Program,
  expression: Expression,
  variables: ReadonlyMap<string, Direction>,
): Direction {
  const of = (sub: Expression): Direction => directionOf(program, sub, variables);
  switch (expression.kind) {
    case 'variable':
      return variables.get(expression.name) ?? 'fixed';
    case 'wildcard':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
    case 'me':
      return 'fixed';
    case 'unary':
      return flip(of(expression.operand));
    case 'binary':
      return binaryDirection(program, expression.operator, expression, of);
    case 'if': {
      const branches = joinDirections([of(expression.then), of(expression.otherwise)]);
      return of(expression.condition) === 'fixed' ? branches : 'mixed';
    }
    case 'call':
      return callDirection(program, expression.function, expression.args, of);
    case 'tuple':
    case 'set':
      return joinDirections(expression.items.map(of));
    case 'map':
      return joinDirections(
        expression.entries.flatMap(({ key, value }) => [nonMonotonic(of(key)), of(value)]),
      );
    case 'component': {
      const whole = of(expression.of);
      // Tuples are ordered lexicographically, so later components may drop when the first grows.
      return expression.index === 0 ? whole : nonMonotonic(whole);
    }
    default:
      return assertNever(expression);
  }
}

/** Returns the direction of a non-monotonic function, given the direction of its argument. */
function nonMonotonic(direction: Direction): Direction {
  return direction === 'fixed' ? 'fixed' : 'mixed';
}

function binaryDirection(
  program: Program,
  operator: BinaryOperator,
  sides: { readonly left: Expression; readonly right: Expression },
  of: (sub: Expression) => Direction,
): Direction {
  const [left, right] = [of(sides.left), of(sides.right)];
  switch (operator) {
    case '+':
    case '&&':
    case '||':
      return joinDirections([left, right]);
    case '-':
    case '>':
    case '>=':
      return joinDirections([left, flip(right)]);
    case '<':
    case '<=':
      return joinDirections([flip(left), right]);
    case '*':
      if (right === 'fixed') return scaled(left, signOf(program, sides.right));
      return left === 'fixed' ? scaled(right, signOf(program, sides.left)) : 'mixed';
    case '/':
      return right === 'fixed' ? scaled(left, signOf(program, sides.right)) : 'mixed';
    case '%':
    case '==':
    case '!=':
      return nonMonotonic(joinDirections([left, right]));
    default:
      return assertNever(operator);
  }
}

function scaled(direction: Direction, sign: 'positive' | 'negative' | 'unknown'): Direction {
  if (sign === 'unknown') return nonMonotonic(direction);
  return sign === 'positive' ? direction : flip(direction);
}

function signOf(program: Program, factor: Expression): 'positive' | 'negative' | 'unknown' {
  const value = evaluateInteger(factor, parameterValues(program));
  if (value.kind === 'err') return 'unknown';
  return value.value >= 0 ? 'positive' : 'negative';
}

function callDirection(
  program: Program,
  name: string,
  args: readonly Expression[],
  of: (sub: Expression) => Direction,
): Direction {
  const given = args.map(of);
  if (given.every((direction) => direction === 'fixed')) return 'fixed';
  const declared = program.functions.find((each) => each.name === name);
  if (declared !== undefined && declared.body !== null) {
    const inner = declared.parameters.map(({ name: parameter }, index): [string, Direction] => [
      parameter,
      given[index] ?? 'fixed',
    ]);
    return directionOf(program, declared.body, new Map(inner));
  }
  if (declared !== undefined || !isBuiltin(name)) return 'mixed';
  // Lists and strings only change as `mixed`, so only the signature for sets and maps matters.
  const signature = builtins[name].signatures.find((each) => each.growsIn.length > 0);
  if (signature === undefined) return 'mixed';
  return joinDirections(
    signature.parameters.map((parameter, index) => {
      const direction = given[index] ?? 'fixed';
      return signature.growsIn.includes(parameter.name) ? direction : nonMonotonic(direction);
    }),
  );
}
