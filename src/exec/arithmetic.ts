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
  if (Number.isSafeInteger(value)) return value;
  throw new EvaluationAbort('expression', 'an integer exceeds 2^53');
}

/** The remainder of floored division, which has the sign of the divisor. */
export function floorModulo(value: number, by: number): number {
  const rest = value % by;
  return rest !== 0 && rest < 0 !== by < 0 ? rest + by : rest + 0;
}
