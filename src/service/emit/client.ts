/** Writes the TypeScript module with which `compart/client` calls a program. */
import { opaque, type Schema, schemasOf } from '../client/schemas.ts';
import { publicName, type RequestChannel, type Service } from '../client/service.ts';

export function printClient(service: Service): string {
  const operations = service.requests.flatMap((request) => {
    const { input, output } = schemasOf(service, request);
    return [
      `  /** ${summaryOf(request)} */`,
      `  readonly ${publicName(request)}: {`,
      `    readonly input: ${typeOf(input)};`,
      `    readonly output: ${output === null ? 'undefined' : typeOf(output)};`,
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

function typeOf(schema: Schema): string {
  const { type = 'unknown' } = schema;
  if (schema === opaque) return 'compart.Opaque';
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  const cases = schema.anyOf ?? schema.oneOf ?? schema.enum?.map((name) => ({ const: name }));
  if (cases !== undefined) return [...new Set(cases.map(typeOf))].join(' | ');
  if (type === 'object') return objectTypeOf(schema);
  if (type === 'array') return arrayTypeOf(schema);
  return type === 'integer' ? 'number' : type;
}

function arrayTypeOf({ prefixItems, minItems = 0, maxItems, items }: Schema): string {
  if (maxItems === 0) return 'readonly []';
  const rest = `ReadonlyArray<${typeOf(items || {})}>`;
  if (prefixItems === undefined) return rest;
  const fixed = prefixItems.map(typeOf).map((each, at) => (at < minItems ? each : `(${each})?`));
  return `readonly [${[...fixed, ...(items ? [`...${rest}`] : [])].join(', ')}]`;
}

function objectTypeOf({ properties = {}, required = [], additionalProperties }: Schema): string {
  const fields = Object.entries(properties).map(([name, schema]) => {
    const key = /^[a-z_$][\w$]*$/i.test(name) ? name : JSON.stringify(name);
    return `readonly ${key}${required.includes(name) ? '' : '?'}: ${typeOf(schema)}`;
  });
  if (additionalProperties) fields.push(`readonly [key: string]: ${typeOf(additionalProperties)}`);
  if (fields.length === 0 && additionalProperties === false) return 'Record<string, never>';
  return `{ ${fields.join('; ')} }`;
}
