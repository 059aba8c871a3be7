/** Converts between the call of a method and the columns of its request and reply. */

import type { CallOutcome, JsonSchema, Method } from '../../language/ir/method.ts';
import { ClientError } from './errors.ts';

/**
 * Returns the columns of the request. The service checks the arguments. `sentAt` is in milliseconds
 * since 1970. Throws `ClientError`.
 */
export function requestOfCall({ name }: Method, input: unknown, sentAt: number): object {
  const { key, ...rest } = Object(input);
  try {
    return { key, arguments: JSON.stringify(rest, requireJson), sentAt };
  } catch (thrown) {
    const problem = thrown instanceof Error ? thrown.message : String(thrown);
    throw new ClientError('invalid-value', `the arguments of ${name} are not JSON: ${problem}`);
  }
}

/** `JSON.stringify` would silently turn these values into `null` or `{}`. */
function requireJson(name: string, value: unknown): unknown {
  const isNotFinite = typeof value === 'number' && !Number.isFinite(value);
  if (isNotFinite || value instanceof Map || value instanceof Set) {
    throw new TypeError(`${name} is ${value}`);
  }
  return value;
}

/** Returns what the method has returned. Throws `ClientError` if it has not. */
export function resultOfReply(reply: unknown): { readonly result: unknown } {
  const { outcome, value } = reply as { readonly outcome: CallOutcome; readonly value: string };
  if (outcome === 'returned') return { result: JSON.parse(value) };
  throw new ClientError(outcome === 'invalid' ? 'invalid-value' : 'fault', value);
}

/** Describes the argument of `requestOfCall`. */
export function inputSchema({ parameters }: Method): JsonSchema {
  const { properties, required = [] } = parameters;
  return {
    ...parameters,
    properties: { key: { type: 'string' }, ...properties },
    required: ['key', ...required],
  };
}

/** Describes the result of `resultOfReply`. */
export function outputSchema({ result }: Method): JsonSchema {
  return { type: 'object', properties: { result }, required: ['result'] };
}
