/** Draws the calls from which the workload of a class chooses. */

import { Prng } from '../../base/prng.ts';
import type { JsonSchema } from '../../language/ir/method.ts';
import type { Call, Host, Signature } from './guest/host.ts';
import { linked } from './guest/json.ts';

const callsPerMethod = 32;
const recordedCalls = 256;

/** Few values, so that calls often concern the same thing. */
const words = ['a', 'b', 'c', 'd'];
const numberMax = 16;
/** The most repetitions of a recursive type on one path through an argument. */
const repetitionsMax = 2;

/** Returns equally many calls of each method, with arguments of its types. */
export function generatedCalls(methods: readonly Signature[]): readonly Call[] {
  const prng = Prng.fromSeed(0);
  const schemas = methods.map(({ name, parameters }) => ({ name, schema: linked(parameters) }));
  const round = (): Call[] =>
    schemas.map(({ name, schema }) => [
      name,
      JSON.stringify(draw(schema, prng, repetitionsMax) ?? {}),
    ]);
  return Array.from({ length: callsPerMethod }, round).flat();
}

/** Returns the calls of several whole runs of the exported `workload`. Throws what that throws. */
export function suppliedCalls(host: Host): readonly Call[] {
  let calls: readonly Call[] = [];
  for (let seed = 0; seed < recordedCalls && calls.length < recordedCalls; seed++) {
    calls = calls.concat(host.recordWorkload(seed));
  }
  if (calls.length === 0) throw new Error('it calls no method');
  return calls;
}

/** Returns undefined if each value of the type needs more repetitions. */
function draw(schema: JsonSchema, prng: Prng, repetitions: number): unknown {
  const left = repetitions - Number('x-ref' in schema);
  if (left < 0) return undefined;
  const part = (each: JsonSchema): unknown => draw(each, prng, left);
  const { type, format, anyOf, properties = {}, additionalProperties, prefixItems, items } = schema;
  if (schema.const !== undefined) return schema.const;
  if (anyOf !== undefined) {
    const value = part(prng.pick(anyOf));
    return value === undefined ? anyOf.map(part).find((each) => each !== undefined) : value;
  }
  const number = 1 + prng.below(numberMax);
  if (format === 'bigint') return `${number}`;
  if (format === 'date-time') return `${2030 + number}-01-01T00:00:00Z`;
  switch (type) {
    case 'null':
      return null;
    case 'boolean':
      return prng.chance(0.5);
    case 'number':
      return number;
    case 'array': {
      const parts = prefixItems ?? Array.from({ length: prng.below(3) }, () => items || {});
      const values = parts.map(part);
      if (!values.includes(undefined)) return values;
      return schema.minItems ? undefined : [];
    }
    case 'object': {
      const other = additionalProperties && { [prng.pick(words)]: additionalProperties };
      const fields = Object.entries({ ...other, ...properties });
      const object = Object.fromEntries(fields.map(([name, each]) => [name, part(each)]));
      return schema.required?.some((name) => object[name] === undefined) ? undefined : object;
    }
    default:
      return prng.pick(words);
  }
}
