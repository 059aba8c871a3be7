/**
 * A result type for expected failures. The error of a compiler phase is usually a list of
 * diagnostics.
 */

export type Ok<T> = { readonly kind: 'ok'; readonly value: T };
export type Err<E> = { readonly kind: 'err'; readonly error: E };
export type Result<T, E> = Ok<T> | Err<E>;

export function ok<T>(value: T): Ok<T> {
  return { kind: 'ok', value };
}

export function err<E>(error: E): Err<E> {
  return { kind: 'err', error };
}

/** Applies `transform` to the value. An error passes through unchanged. */
export function map<T, U, E>(result: Result<T, E>, transform: (value: T) => U): Result<U, E> {
  return result.kind === 'ok' ? ok(transform(result.value)) : result;
}

/** Applies `transform` to the error. A value passes through unchanged. */
export function mapErr<T, E, F>(result: Result<T, E>, transform: (error: E) => F): Result<T, F> {
  return result.kind === 'ok' ? result : err(transform(result.error));
}

/** Chains a step that can also fail. */
export function andThen<T, U, E, F>(
  result: Result<T, E>,
  next: (value: T) => Result<U, F>,
): Result<U, E | F> {
  return result.kind === 'ok' ? next(result.value) : result;
}

/**
 * Collects all values if no result has an error, and otherwise all errors. Both keep their order.
 */
export function all<T, E>(
  results: readonly Result<T, readonly E[]>[],
): Result<readonly T[], readonly E[]> {
  const values: T[] = [];
  const errors: E[] = [];
  for (const result of results) {
    if (result.kind === 'ok') values.push(result.value);
    else for (const error of result.error) errors.push(error);
  }
  return errors.length === 0 ? ok(values) : err(errors);
}
