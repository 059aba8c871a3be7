/** The OpenAPI 3.1 document of a gateway. */

import type { ClientErrorCode } from '../client/errors.ts';
import { objectOf, opaqueDefinition, type Schema, schemasOf } from '../client/schemas.ts';
import {
  publicName,
  type RequestChannel,
  type Service,
  whyAmbiguous,
  whyNotIdempotent,
} from '../client/service.ts';
import { outputShapes } from '../client/shape.ts';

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

type Section = Readonly<Record<string, unknown>>;

export function pathOf(request: RequestChannel): string {
  return `/v1/${encodeURI(publicName(request))}`;
}

export function openApiDocument(service: Service): Section {
  const text = { type: 'string' } as const;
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
        Opaque: opaqueDefinition,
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

function operationOf(service: Service, request: RequestChannel): Section {
  const { receivers, retryMs, session } = request;
  const statuses = Object.keys(errorMeanings).filter(
    (status) => session !== undefined || !sessionStatuses.includes(status),
  );
  const { input, output } = schemasOf(service, request);
  const { summary, result } = wordingOf(service, request);
  const success = { description: result, content: json(output ?? objectOf({})) };
  const member = {
    name: 'member',
    in: 'query',
    description: 'Sends the request only to this member of the receiving role.',
    schema: { type: 'integer', minimum: 0, maximum: receivers.length - 1 },
  };
  return {
    operationId: publicName(request),
    summary,
    description:
      retryMs === null
        ? 'The gateway sends the request once.'
        : `The gateway sends the request again, with the same id, every ${retryMs} ms.`,
    parameters: [
      ...(receivers.length > 1 ? [member] : []),
      ...(output === null ? [preferHeader] : []),
      ...(whyNotIdempotent(request) === null ? [idempotencyHeader] : []),
    ],
    requestBody: { required: true, content: json(input) },
    responses: {
      [output === null ? 202 : 200]: success,
      ...Object.fromEntries(
        statuses.map((status) => [status, { $ref: `#/components/responses/Error${status}` }]),
      ),
    },
  };
}

function wordingOf(
  service: Service,
  request: RequestChannel,
): Record<'summary' | 'result', string> {
  const { name, method } = request;
  if (method !== undefined) {
    const summary = `Calls \`${method.name}\` on the instance of a key`;
    return { summary, result: 'What the method returned.' };
  }
  const channels = [...outputShapes(service, request).keys()];
  if (channels.length === 0)
    return { summary: `Sends \`${name}\``, result: 'The request was sent.' };
  const replies = channels.map((channel) => `\`${channel}\``).join(' or ');
  return {
    summary: `Sends \`${name}\` and awaits ${replies}`,
    result: `The columns of ${replies}.`,
  };
}

function json(schema: Schema): Section {
  return { 'application/json': { schema } };
}
