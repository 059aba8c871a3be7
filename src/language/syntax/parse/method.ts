/** Reads the JSON after `method` in the declaration of a channel. */

import * as z from 'zod';
import { parseJson } from '../../../base/json-document.ts';
import type { JsonSchema, Method } from '../../ir/method.ts';

const schema: z.ZodType<JsonSchema> = z.lazy(() =>
  z.strictObject({
    type: z.enum(['null', 'boolean', 'number', 'string', 'array', 'object']).exactOptional(),
    format: z.enum(['undefined', 'bigint', 'date-time', 'set', 'map']).exactOptional(),
    const: z.union([z.boolean(), z.number(), z.string()]).exactOptional(),
    anyOf: z.array(schema).exactOptional(),
    prefixItems: z.array(schema).exactOptional(),
    minItems: z.int().exactOptional(),
    items: schema.or(z.literal(false)).exactOptional(),
    properties: z.record(z.string(), schema).exactOptional(),
    required: z.array(z.string()).exactOptional(),
    additionalProperties: schema.or(z.literal(false)).exactOptional(),
    'x-anchor': z.int().exactOptional(),
    'x-ref': z.int().exactOptional(),
  }),
);

const method = z.strictObject({
  name: z.string().regex(/^[\p{ID_Continue}$]+$/u),
  parameters: schema,
  result: schema,
  example: z.record(z.string(), z.unknown()),
  lifted: z.strictObject({ defaults: z.array(z.unknown()) }).exactOptional(),
});

/** Returns null if the text describes no method. */
export function methodIn(text: string): Method | null {
  const json = parseJson(text);
  return json.kind === 'ok' ? (method.safeParse(json.value).data ?? null) : null;
}
