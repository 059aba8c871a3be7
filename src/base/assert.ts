/**
 * Assertions that detect bugs in the compiler itself. An error that a user can cause is reported as
 * a `Diagnostic` instead.
 */

/** An internal error. Its message is meant for developers, not for users. */
export class InvariantError extends Error {
  override readonly name: string = 'InvariantError';
}

/** Throws an `InvariantError` unless `condition` is truthy. `message` states what should hold. */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant violated: ${message}`);
}

/** Exhaustiveness check for the default branch of a `switch`: a missing case is a type error. */
export function assertNever(value: never): never {
  throw new InvariantError(`unreachable case: ${describe(value)}`);
}

/**
 * Returns `value`, or throws an `InvariantError` if it is null or undefined. Use it instead of `!`,
 * with a `message` that explains why the value must exist.
 */
export function defined<T>(value: T | null | undefined, message: string): T {
  invariant(value !== undefined && value !== null, message);
  return value;
}

/** Returns `list[index]`. Throws if the index is out of bounds or the item is null or undefined. */
export function at<T>(list: ArrayLike<T>, index: number): T {
  return defined(list[index], 'the index is within the list');
}

function describe(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value);
  } catch {
    return String(value);
  }
}
