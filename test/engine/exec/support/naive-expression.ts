/**
 * The reference evaluator's interpreter for the expressions that random programs use. Null stands
 * for an undefined value, and arithmetic is done on big integers.
 */
import { builtinImplementation } from '../../../../src/engine/exec/builtin-functions.ts';
import {
  compareValues,
  equalValues,
  makeMap,
  makeSet,
  type Value,
} from '../../../../src/engine/exec/value.ts';
import { parameterValues } from '../../../../src/language/ir/constant.ts';
import {
  type Expression,
  subexpressions,
  variablesOf,
} from '../../../../src/language/ir/expression.ts';
import { isCallOf } from '../../../../src/language/ir/notation.ts';
import type { Program } from '../../../../src/language/ir/program.ts';

export type Binding = ReadonlyMap<string, Value | null>;

export function isKnown(expression: Expression, binding: Binding): boolean {
  return variablesOf(expression).every((name) => binding.has(name));
}

export function evaluate(
  expression: Expression,
  binding: Binding,
  context: { readonly program: Program; readonly me: number },
): Value | null {
  const of = (e: Expression): Value | null => evaluate(e, binding, context);
  if (expression.kind === 'variable') return binding.get(expression.name) ?? null;
  if (expression.kind === 'if') {
    const condition = of(expression.condition);
    return condition === null ? null : of(condition ? expression.then : expression.otherwise);
  }
  if (expression.kind === 'binary' && ['&&', '||'].includes(expression.operator)) {
    const left = of(expression.left);
    return left === (expression.operator === '&&') ? of(expression.right) : left;
  }
  const operands = subexpressions(expression).map(of);
  if (isCallOf('defined', expression)) return operands[0] !== null;
  if (!operands.every((operand) => operand !== null)) return null;
  const [a, b] = operands as [Value, Value];
  switch (expression.kind) {
    case 'int':
    case 'bool':
    case 'string':
      return expression.value;
    case 'parameter':
      return parameterValues(context.program).get(expression.name) as number;
    case 'me':
      return context.me;
    case 'tuple':
      return operands;
    case 'component':
      return (a as readonly Value[])[expression.index] as Value;
    case 'set':
      return makeSet(operands);
    case 'map':
      return makeMap(
        expression.entries.map(({ key, value }) => [of(key), of(value)] as [Value, Value]),
      );
    case 'call': {
      const declared = context.program.functions.find(({ name }) => name === expression.function);
      if (!declared?.body) return builtinImplementation(expression.function)?.(operands) as Value;
      const args = new Map(declared.parameters.map(({ name }, at) => [name, operands[at] ?? null]));
      return evaluate(declared.body, args, context);
    }
    case 'unary':
      return expression.operator === '!' ? !a : binary('-', 0, a);
    case 'binary':
      return binary(expression.operator, a, b);
    default:
      throw new Error(`the reference has no ${expression.kind}`);
  }
}

/** Returns the integer as a value, or null if it is out of range. */
export function inRange(integer: bigint): number | null {
  return integer > -(2n ** 53n) && integer < 2n ** 53n ? Number(integer) : null;
}

function binary(operator: string, a: Value, b: Value): Value | null {
  if (operator === '==') return equalValues(a, b);
  if (operator === '!=') return !equalValues(a, b);
  if (operator === '<') return compareValues(a, b) < 0;
  if (operator === '<=') return compareValues(a, b) <= 0;
  if (operator === '>') return compareValues(a, b) > 0;
  if (operator === '>=') return compareValues(a, b) >= 0;
  const [x, y] = [BigInt(a as number), BigInt(b as number)];
  if (operator === '+') return inRange(x + y);
  if (operator === '-') return inRange(x - y);
  if (operator === '*') return inRange(x * y);
  if (y === 0n) return null;
  const rest = ((x % y) + y) % y;
  return inRange(operator === '%' ? rest : (x - rest) / y);
}
