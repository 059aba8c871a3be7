/** Converts between the call of a method and the columns of its request and reply. */

import { at } from '../../base/assert.ts';
import { camelCase } from '../../base/unused-name.ts';
import {
  type CallOutcome,
  type JsonSchema,
  type Method,
  SENT_AT,
} from '../../language/ir/method.ts';
import { ClientError } from './errors.ts';
import type { Field } from './service.ts';
import { factOf } from './shape.ts';

/**
 * Returns the columns of the request. The service checks the arguments. `sentAt` is in milliseconds
 * since 1970. Throws `ClientError`.
 */
export function requestOfCall(
  method: Method,
  columns: readonly Field[],
  input: unknown,
  sentAt: number,
): object {
  if (method.lifted) return liftedRequest(method, columns, Object(input));
  const { name } = method;
  const { key, ...rest } = Object(input);
  try {
    return { key, arguments: JSON.stringify(rest, requireJson), [SENT_AT]: sentAt };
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
export function resultOfReply(
  { name, lifted, result }: Method,
  reply: unknown,
): { readonly result: unknown } {
  if (lifted && Object(reply).threw) throw new ClientError('fault', `${name} threw`);
  if (lifted) return { result: liftedValue(result, Object(reply), []) ?? null };
  const { outcome, value } = reply as { readonly outcome: CallOutcome; readonly value: string };
  if (outcome === 'returned') return { result: JSON.parse(value) };
  throw new ClientError(outcome === 'invalid' ? 'invalid-value' : 'fault', value);
}

type Data = Readonly<Record<string, unknown>>;

function liftedRequest(method: Method, columns: readonly Field[], input: Data): object {
  const own = columns.slice(2);
  const parameters = Object.entries(inputSchema(method).properties ?? {});
  const given = { ...input };
  for (const [index, [name, schema]] of parameters.entries()) {
    given[name] ??= method.lifted?.defaults[index - 1] ?? undefined;
    // In a lifted program, the extreme integers stand for `Infinity`.
    const value = given[name];
    if (typeof value === 'number' && Math.abs(value) === Number.MAX_SAFE_INTEGER)
      throw new ClientError('invalid-value', `${method.name}.${name} must be below 2^53 - 1`);
    const literals = casesOf(schema).map((each) => each.const);
    if (literals.includes(undefined) || literals.some((each) => each === value)) continue;
    throw new ClientError(
      'invalid-value',
      `${method.name}.${name} must be one of ${literals.join(', ')}`,
    );
  }
  // Errors must use the names of the parameters, which the columns may lack.
  const fields = parameters.map(([name], index) => ({ name, type: at(own, index).type }));
  // The request id later takes the place of the 0, as the timestamp.
  const values = [...factOf({ kind: 'record', fields }, given, method.name), 0];
  return Object.fromEntries(own.map(({ name }, index) => [name, values[index]]));
}

/** Builds a result from the columns into which `lift` has flattened it. */
function liftedValue(schema: JsonSchema, reply: Data, path: readonly string[]): unknown {
  const column = (kind: string): unknown => reply[camelCase(kind, ...path)];
  const absent = schema.anyOf?.some(({ type, format }) => type === 'null' && !format)
    ? null
    : undefined;
  if (column('defined') === false) return absent;
  if (column('infinity')) return `${Number(column('infinity')) * Infinity}`;
  const fields = casesOf(schema).flatMap(({ properties = {} }) => Object.entries(properties));
  if (fields.length === 0) return column('value') ?? absent;
  return Object.fromEntries(
    fields.map(([name, field]) => [name, liftedValue(field, reply, [...path, name])]),
  );
}

function casesOf(schema: JsonSchema): readonly JsonSchema[] {
  return (schema.anyOf ?? [schema]).filter(({ type }) => type !== 'null');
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
