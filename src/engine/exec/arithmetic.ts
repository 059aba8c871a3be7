/** Checked integer arithmetic, shared by generated code and compiled closures. */
import { EvaluationAbort } from './fault.ts';
import type { Value } from './value.ts';

/** Returns the value as an integer, or aborts the tick. */
export function integer(value: Value): number {
  if (typeof value === 'number') return value;
  throw new EvaluationAbort('expression', 'arithmetic on a value that is not an integer');
}

/** Returns the value as a non-zero integer, or aborts the tick. */
export function divisor(value: Value): number {
  const by = integer(value);
  if (by === 0) throw new EvaluationAbort('expression', 'division by zero');
  return by;
}

/** Returns the result of an operation, or aborts the tick if it may have been rounded. */
export function exact(value: number): number {
  // Adding 0 turns the -0 of `0 * -1` into 0.
  if (Number.isSafeInteger(value)) return value + 0;
  throw new EvaluationAbort('expression', 'an integer exceeds 2^53');
}

/** Divides and rounds down. The rounding of the quotient never reaches the next integer. */
export function floorDivide(value: number, by: number): number {
  return Math.floor(value / by) + 0;
}

/**
 * A sum of integers that does not depend on their order. It is a `bigint` while it is outside the
 * range of `int`.
 */
export type Sum = number | bigint;

/** Adds an integer to a sum without rounding. `exact(Number(sum))` gives the final value. */
export function addToSum(sum: Sum, addend: number): Sum {
  if (typeof sum === 'number' && Number.isSafeInteger(sum + addend)) return sum + addend;
  const total = BigInt(sum) + BigInt(addend);
  return Number.isSafeInteger(Number(total)) ? Number(total) : total;
}

/** The remainder of floored division, which has the sign of the divisor. */
export function floorModulo(value: number, by: number): number {
  const rest = value % by;
  return rest !== 0 && rest < 0 !== by < 0 ? rest + by : rest + 0;
}
