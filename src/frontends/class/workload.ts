/** Draws the calls from which the workload of a class chooses. */

import { Prng } from '../../base/prng.ts';
import type { JsonSchema } from '../../language/ir/method.ts';
import type { Call, Host, Signature } from './guest/host.ts';

const callsPerMethod = 32;
const recordedCalls = 256;

/** Few values, so that calls often concern the same thing. */
const words = ['a', 'b', 'c', 'd'];
const numberMax = 16;

/** Returns equally many calls of each method, with arguments of its types. */
export function generatedCalls(methods: readonly Signature[]): readonly Call[] {
  const prng = Prng.fromSeed(0);
  const round = () =>
    methods.map(({ name, parameters }): Call => [name, JSON.stringify(draw(parameters, prng))]);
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

function draw(schema: JsonSchema, prng: Prng): unknown {
  const { type, format, anyOf, properties = {}, additionalProperties, prefixItems, items } = schema;
  if (schema.const !== undefined) return schema.const;
  if (anyOf !== undefined) return draw(prng.pick(anyOf), prng);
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
      return parts.map((each) => draw(each, prng));
    }
    case 'object': {
      const other = additionalProperties && { [prng.pick(words)]: additionalProperties };
      const fields = Object.entries({ ...other, ...properties });
      return Object.fromEntries(fields.map(([name, each]) => [name, draw(each, prng)]));
    }
    default:
      return prng.pick(words);
  }
}
