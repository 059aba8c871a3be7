/** The OpenAPI 3.1 document of a gateway. */

import type { ClientErrorCode } from '../client/errors.ts';
import { inputSchema, outputSchema } from '../client/method-calls.ts';
import {
  publicName,
  type RequestChannel,
  type Service,
  whyAmbiguous,
  whyNotIdempotent,
} from '../client/service.ts';
import { inputShape, isVisible, outputShapes, REPLY_FIELD, type Shape } from '../client/shape.ts';

export type GatewayErrorCode =
  | ClientErrorCode
  | 'invalid-json'
  | 'unauthorized'
  | 'not-found'
  | 'method-not-allowed'
  | 'internal';

/** The HTTP status of each error. Only after 410, 500 and 504 may the request have taken effect. */
export const errorStatus: Readonly<Record<GatewayErrorCode, number>> = {
  'invalid-json': 400,
  'invalid-value': 400,
  unauthorized: 401,
  forbidden: 403,
  'not-found': 404,
  'unknown-channel': 404,
  'method-not-allowed': 405,
  expired: 410,
  'too-large': 413,
  fault: 422,
  'key-reused': 422,
  overloaded: 429,
  internal: 500,
  configuration: 500,
  ambiguous: 501,
  mismatch: 502,
  unavailable: 503,
  closed: 503,
  timeout: 504,
  interrupted: 504,
};

const errorMeanings: Readonly<Record<number, string>> = {
  400: 'The request does not match the schema.',
  401: 'The bearer token is missing or wrong.',
  403: "The gateway's credentials do not allow this request.",
  410: 'The session has expired. The request may have taken effect, and will not from now on.',
  413: 'The request is too large.',
  422: 'The command faulted, or its idempotency key is taken. It changed nothing.',
  429: 'Too many requests are waiting. This one was not sent.',
  502: 'The deployment runs another plan than the gateway. The request was not sent.',
  503: 'No node could be reached. The request was not sent.',
  504: 'No reply came in time. The request may or may not take effect.',
};

/** The statuses that only a `once` request can get. */
const sessionStatuses = [errorStatus.expired, errorStatus.fault].map(String);

type Schema = Readonly<Record<string, unknown>>;

const opaque: Schema = { $ref: '#/components/schemas/Opaque' };

export function pathOf(request: RequestChannel): string {
  return `/v1/${encodeURI(publicName(request))}`;
}

export function openApiDocument(service: Service): Schema {
  const text = { type: 'string' };
  const error = objectOf({ code: { ...text, enum: Object.keys(errorStatus) }, message: text });
  return {
    openapi: '3.1.0',
    info: { title: service.name, version: service.plan.slice(0, 12) },
    servers: [{ url: '/' }],
    security: [{ token: [] }],
    paths: Object.fromEntries(
      service.requests
        .filter((each) => whyAmbiguous(each) === null)
        .map((each) => [pathOf(each), { post: operationOf(service, each) }]),
    ),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      responses: Object.fromEntries(
        Object.entries(errorMeanings).map(([status, description]) => [
          `Error${status}`,
          { description, content: json({ $ref: '#/components/schemas/Error' }) },
        ]),
      ),
      schemas: {
        Error: objectOf({ error }),
        Opaque: {
          anyOf: [
            ...(['bool', 'int', 'string'] as const).map((kind) => schemaOf({ kind })),
            arrayOf(opaque),
            objectOf({ set: arrayOf(opaque) }),
            objectOf({ map: arrayOf(tupleOf([opaque, opaque])) }),
          ],
        },
      },
    },
  };
}

const preferHeader = {
  name: 'Prefer',
  in: 'header',
  description: 'Keeps the connection open. A later request on it may then overtake this one.',
  schema: { const: 'respond-async' },
};

const idempotencyHeader = {
  name: 'Idempotency-Key',
  in: 'header',
  description: 'A repetition with the same key executes once, and gets the same reply.',
  schema: { type: 'string', minLength: 1 },
};

function operationOf(service: Service, request: RequestChannel): Schema {
  const { name, receivers, retryMs, session, method } = request;
  const statuses = Object.keys(errorMeanings).filter(
    (status) => session !== undefined || !sessionStatuses.includes(status),
  );
  const outputs = [...outputShapes(service, request)];
  const replies = outputs.map(([channel]) => `\`${channel}\``).join(' or ');
  const schemas = outputs.map(([channel, shape]) =>
    schemaOf(shape, outputs.length === 1 ? {} : { [REPLY_FIELD]: { const: channel } }),
  );
  const success =
    outputs.length === 0
      ? { 202: { description: 'The request was sent.', content: json(objectOf({})) } }
      : {
          200: {
            description: `The columns of ${replies}.`,
            content: json(schemas.length === 1 ? schemas[0] : { oneOf: schemas }),
          },
        };
  const member = {
    name: 'member',
    in: 'query',
    description: 'Sends the request only to this member of the receiving role.',
    schema: { type: 'integer', minimum: 0, maximum: receivers.length - 1 },
  };
  const operation = {
    operationId: name,
    summary: outputs.length === 0 ? `Sends \`${name}\`` : `Sends \`${name}\` and awaits ${replies}`,
    description:
      retryMs === null
        ? 'The gateway sends the request once.'
        : `The gateway sends the request again, with the same id, every ${retryMs} ms.`,
    parameters: [
      ...(receivers.length > 1 ? [member] : []),
      ...(outputs.length === 0 ? [preferHeader] : []),
      ...(whyNotIdempotent(request) === null ? [idempotencyHeader] : []),
    ],
    requestBody: { required: true, content: json(schemaOf(inputShape(request))) },
    responses: {
      ...success,
      ...Object.fromEntries(
        statuses.map((status) => [status, { $ref: `#/components/responses/Error${status}` }]),
      ),
    },
  };
  if (method === undefined) return operation;
  const returned = {
    description: 'What the method returned.',
    content: json(outputSchema(method)),
  };
  return {
    ...operation,
    operationId: method.name,
    summary: `Calls \`${method.name}\` on the instance of a key`,
    requestBody: { required: true, content: json(inputSchema(method)) },
    responses: { ...operation.responses, 200: returned },
  };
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

function objectOf(properties: Readonly<Record<string, Schema>>): Schema {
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

function json(schema: Schema | undefined): Schema {
  return { 'application/json': { schema } };
}
