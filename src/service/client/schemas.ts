/** The JSON Schemas of requests and replies. OpenAPI documents and typed clients print them. */

import type { JsonSchema } from '../../language/ir/method.ts';
import { inputSchema, outputSchema } from './method-calls.ts';
import type { RequestChannel, Service } from './service.ts';
import { inputShape, isVisible, outputShapes, REPLY_FIELD, type Shape } from './shape.ts';

/** Widens the schemas of methods by the keywords that the types of columns need. */
export interface Schema extends Pick<JsonSchema, 'const' | 'minItems' | 'required'> {
  readonly $ref?: string;
  readonly type?: JsonSchema['type'] | 'integer';
  readonly format?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly prefixItems?: readonly Schema[];
  readonly maxItems?: number;
  readonly items?: Schema | false;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | false;
}

/** Refers to `opaqueDefinition`, at its place in an OpenAPI document. */
export const opaque: Schema = { $ref: '#/components/schemas/Opaque' };

export const opaqueDefinition: Schema = {
  anyOf: [
    ...(['bool', 'int', 'string'] as const).map((kind) => schemaOf({ kind })),
    arrayOf(opaque),
    objectOf({ set: arrayOf(opaque) }),
    objectOf({ map: arrayOf(tupleOf([opaque, opaque])) }),
  ],
};

/** `output` is null if the request has no reply. */
export function schemasOf(
  service: Service,
  request: RequestChannel,
): { readonly input: Schema; readonly output: Schema | null } {
  const { method } = request;
  if (method !== undefined) return { input: inputSchema(method), output: outputSchema(method) };
  const shapes = [...outputShapes(service, request)];
  const replies = shapes.map(([channel, shape]) =>
    schemaOf(shape, shapes.length === 1 ? {} : { [REPLY_FIELD]: { const: channel } }),
  );
  const output = replies.length > 1 ? { oneOf: replies } : (replies[0] ?? null);
  return { input: schemaOf(inputShape(request)), output };
}

/** `more` adds properties to a record. */
function schemaOf(shape: Shape, more: Readonly<Record<string, Schema>> = {}): Schema {
  switch (shape.kind) {
    case 'int': {
      const { MAX_SAFE_INTEGER: maximum } = Number;
      return { type: 'integer', format: 'int64', minimum: -maximum, maximum };
    }
    case 'id':
      return { type: 'integer', minimum: 0, maximum: shape.count - 1 };
    case 'bool':
      return { type: 'boolean' };
    case 'string':
      return { type: 'string' };
    case 'enum':
      return { type: 'string', enum: shape.variants };
    case 'record': {
      const fields = shape.fields.filter(({ type }) => isVisible(type));
      return objectOf({
        ...more,
        ...Object.fromEntries(fields.map(({ name, type }) => [name, schemaOf(type)])),
      });
    }
    case 'tuple':
      return tupleOf(shape.items.filter(isVisible).map((item) => schemaOf(item)));
    case 'list':
    case 'set':
      return arrayOf(schemaOf(shape.item));
    case 'map':
      return arrayOf(tupleOf([schemaOf(shape.key), schemaOf(shape.value)]));
    default:
      return opaque;
  }
}

export function objectOf(properties: Readonly<Record<string, Schema>>): Schema {
  const required = Object.keys(properties);
  return { type: 'object', properties, required, additionalProperties: false };
}

function arrayOf(items: Schema): Schema {
  return { type: 'array', items };
}

function tupleOf(prefixItems: readonly Schema[]): Schema {
  const { length } = prefixItems;
  return { type: 'array', ...(length > 0 && { prefixItems }), minItems: length, maxItems: length };
}
