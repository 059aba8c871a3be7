/** Writes the TypeScript module with which `compart/client` calls a program. */
import type { JsonSchema } from '../../language/ir/method.ts';
import { inputSchema, outputSchema } from '../client/method-calls.ts';
import { publicName, type RequestChannel, type Service } from '../client/service.ts';
import { inputShape, isVisible, outputShapes, REPLY_FIELD, type Shape } from '../client/shape.ts';

export function printClient(service: Service): string {
  const operations = service.requests.flatMap((request) => {
    const outputs = [...outputShapes(service, request)];
    const types = outputs.map(([channel, shape]) =>
      typeOf(shape, outputs.length === 1 ? [] : [`readonly ${REPLY_FIELD}: '${channel}'`]),
    );
    const { method } = request;
    const input = method ? jsonTypeOf(inputSchema(method)) : typeOf(inputShape(request));
    const output = method ? jsonTypeOf(outputSchema(method)) : types.join(' | ');
    return [
      `  /** ${summaryOf(request)} */`,
      `  readonly ${publicName(request)}: {`,
      `    readonly input: ${input};`,
      `    readonly output: ${output || 'undefined'};`,
      '  };',
    ];
  });
  return `// Written by \`optimize emit --format client\`. Write it again when the plan changes.
//
//   import { connect } from 'compart/client';
//   const client = await connect(service, { peers: 'peers.json', credentials: 'clients/client' });
import type * as compart from 'compart/client';

export type Operations = {
${operations.join('\n')}
};

export const service: compart.Service<Operations> = ${printService(service).trimEnd()};
`;
}

/** Prints a service description as JSON. Whatever fits on a line is put on one. */
export function printService(service: Service): string {
  const print = (value: unknown, indent: string): string => {
    const flat = JSON.stringify(value);
    const fits = indent.length + flat.length <= 84;
    if (fits || typeof value !== 'object' || value === null) return flat;
    const inner = `${indent}  `;
    if (Array.isArray(value)) {
      const items = value.map((item) => inner + print(item, inner));
      return `[\n${items.join(',\n')}\n${indent}]`;
    }
    const fields = Object.entries(value).map(
      ([key, part]) => `${inner}${JSON.stringify(key)}: ${print(part, inner)}`,
    );
    return `{\n${fields.join(',\n')}\n${indent}}`;
  };
  // The round trip removes the fields that are undefined.
  return `${print(JSON.parse(JSON.stringify(service)), '')}\n`;
}

function summaryOf({ until, retryMs }: RequestChannel): string {
  if (until.length === 0) return 'One-way: no `issue .. until` or `history` names a reply.';
  const replies = [...new Set(until.map(({ channel }) => `\`${channel}\``))].join(' or ');
  const sent = retryMs === null ? 'It is sent once.' : `It is sent again every ${retryMs} ms.`;
  return `Awaits ${replies}. ${sent}`;
}

/** `more` adds properties to a record. */
function typeOf(shape: Shape, more: readonly string[] = []): string {
  switch (shape.kind) {
    case 'int':
    case 'id':
      return 'number';
    case 'bool':
      return 'boolean';
    case 'string':
      return 'string';
    case 'enum':
      return shape.variants.map((name) => `'${name}'`).join(' | ');
    case 'record': {
      const fields = shape.fields
        .filter(({ type }) => isVisible(type))
        .map(({ name, type }) => `readonly ${name}: ${typeOf(type)}`);
      const all = [...more, ...fields];
      return all.length === 0 ? 'Record<string, never>' : `{ ${all.join('; ')} }`;
    }
    case 'tuple': {
      const items = shape.items.filter(isVisible).map((item) => typeOf(item));
      return `readonly [${items.join(', ')}]`;
    }
    case 'list':
    case 'set':
      return `ReadonlyArray<${typeOf(shape.item)}>`;
    case 'map':
      return `ReadonlyArray<readonly [${typeOf(shape.key)}, ${typeOf(shape.value)}]>`;
    default:
      return 'compart.Opaque';
  }
}

function jsonTypeOf(schema: JsonSchema): string {
  const { type = 'unknown', anyOf, prefixItems, minItems = 0, items } = schema;
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (anyOf !== undefined) return [...new Set(anyOf.map(jsonTypeOf))].join(' | ');
  if (type === 'object') return jsonObjectTypeOf(schema);
  if (type !== 'array') return type;
  const rest = `ReadonlyArray<${jsonTypeOf(items || {})}>`;
  if (prefixItems === undefined) return rest;
  const fixed = prefixItems
    .map(jsonTypeOf)
    .map((each, at) => (at < minItems ? each : `(${each})?`));
  return `readonly [${[...fixed, ...(items ? [`...${rest}`] : [])].join(', ')}]`;
}

function jsonObjectTypeOf({
  properties = {},
  required = [],
  additionalProperties,
}: JsonSchema): string {
  const fields = Object.entries(properties).map(([name, schema]) => {
    const key = /^[a-z_]\w*$/i.test(name) ? name : JSON.stringify(name);
    return `readonly ${key}${required.includes(name) ? '' : '?'}: ${jsonTypeOf(schema)}`;
  });
  if (additionalProperties)
    fields.push(`readonly [key: string]: ${jsonTypeOf(additionalProperties)}`);
  return `{ ${fields.join('; ')} }`;
}
