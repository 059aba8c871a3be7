/**
 * The HTTP/JSON gateway (docs/clients.md). `POST /v1/CHANNEL` is one call of the client library,
 * which also validates the input.
 */

import { isUtf8 } from 'node:buffer';
import { timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { at } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { requestBytesMax } from '../../engine/exec/message-limits.ts';
import type { CallOptions, Client } from '../client/client.ts';
import { ClientError } from '../client/errors.ts';
import { quoted } from '../client/shape.ts';
import type { Logger } from '../runtime/logger.ts';
import { bind, systemClock } from '../wire/sockets.ts';
import type { Address } from '../wire/stream.ts';
import { GatewayMetrics, type MoreMetrics } from './metrics.ts';
import { errorStatus, type GatewayErrorCode, openApiDocument } from './openapi.ts';

export interface GatewayOptions {
  /** The gateway closes the client when it stops. */
  readonly client: Client;
  readonly listen: Address;
  /** The bearer token that requests to `/v1` must present. */
  readonly token: string;
  /** PEM texts for HTTPS. */
  readonly tls?: { readonly cert: string; readonly key: string };
  readonly log: Logger;
  readonly moreMetrics?: MoreMetrics;
}

export interface Gateway {
  readonly address: Address;
  /** Stops listening, and gives the requests in progress some time to finish. */
  readonly stop: () => Promise<void>;
}

const limits = {
  /** JSON takes more room than the wire format, whose own limit applies afterwards. */
  bodyBytesMax: 2 * requestBytesMax,
  /** For the incomplete bodies of all connections together. */
  bufferedBytesMax: 64 << 20,
  connectionsMax: 16_384,
  headersMs: 10_000,
  requestMs: 30_000,
  /** Above the 60 s of common load balancers, which should be the ones to close. */
  idleMs: 65_000,
  drainMs: 5_000,
  /** Each kind of failure is logged at most once in this time. */
  logMs: 1_000,
};

export interface StartProblem {
  readonly kind: 'tls' | 'listen';
  /** The message of OpenSSL, or a system error code such as `EADDRINUSE`. */
  readonly reason: string;
}

/** Starts to listen. Requests wait until the client has connected. */
export async function startGateway(
  options: GatewayOptions,
): Promise<Result<Gateway, StartProblem>> {
  const { client, listen, tls, log } = options;
  const routes = new Routes(options);
  const settings = {
    headersTimeout: limits.headersMs,
    requestTimeout: limits.requestMs,
    keepAliveTimeout: limits.idleMs,
    connectionsCheckingInterval: 2_000,
  };
  const handle = (request: IncomingMessage, response: ServerResponse): void =>
    routes.handle(request, response);
  let server: Server;
  try {
    server = tls
      ? createSecureServer({ ...settings, ...tls, handshakeTimeout: limits.headersMs }, handle)
      : createServer(settings, handle);
  } catch (thrown) {
    return err({ kind: 'tls', reason: (thrown as Error).message });
  }
  server.maxConnections = limits.connectionsMax;
  const bound = await bind(server, listen);
  if (bound.kind === 'err') return err({ kind: 'listen', reason: bound.error });
  const stop = async (): Promise<void> => {
    routes.isStopping = true;
    const closed = new Promise((resolve) => server.close(resolve));
    await waitAtMost(limits.drainMs, closed);
    // This rejects the calls that are left, whose responses then get a moment to leave.
    client.close();
    await waitAtMost(100, closed);
    server.closeAllConnections();
    log.info({}, 'stopped');
  };
  return ok({ address: bound.value.address, stop });
}

function waitAtMost(ms: number, event: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = systemClock.after(ms, resolve);
    void event.then(cancel).then(resolve);
  });
}

/** One HTTP request. `channel` is empty unless the path names one. */
interface Exchange {
  readonly response: ServerResponse;
  readonly channel: string;
  readonly began: number;
}

class Routes {
  readonly #options: GatewayOptions;
  readonly #token: Buffer;
  readonly #metrics: GatewayMetrics;
  /** The channel of each path. */
  readonly #channels: ReadonlyMap<string, string>;
  readonly #openApi: string;
  readonly #loggedAt = new Map<GatewayErrorCode, number>();
  #bufferedBytes = 0;
  isStopping = false;

  constructor(options: GatewayOptions) {
    const { client, token } = options;
    this.#options = options;
    this.#token = Buffer.from(token);
    this.#metrics = new GatewayMetrics(() => client.statistics());
    this.#channels = new Map(client.service.requests.map(({ name }) => [`/v1/${name}`, name]));
    this.#openApi = `${JSON.stringify(openApiDocument(client.service), null, 2)}\n`;
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    const { url = '', method } = request;
    const mark = url.indexOf('?');
    const path = mark === -1 ? url : url.slice(0, mark);
    const channel = this.#channels.get(path) ?? '';
    const exchange = { response, channel, began: systemClock.now() };
    if (!path.startsWith('/v1/')) {
      this.#page(exchange, path, method).catch((thrown) => this.#reject(exchange, thrown));
    } else if (!this.#isAuthorized(request.headers.authorization)) {
      response.setHeader('www-authenticate', 'Bearer');
      this.#fail(exchange, 'unauthorized', 'send the header "Authorization: Bearer TOKEN"');
    } else if (channel === '') {
      const known = [...this.#channels.keys()].join(', ');
      this.#fail(exchange, 'unknown-channel', `there is no ${quoted(path)}; there are ${known}`);
    } else if (method !== 'POST') {
      response.setHeader('allow', 'POST');
      this.#fail(exchange, 'method-not-allowed', `${path} takes POST`);
    } else {
      const query = mark === -1 ? '' : url.slice(mark + 1);
      this.#readBody(request, exchange, (body) => this.#call(exchange, body, query));
    }
  }

  #isAuthorized(header: string | undefined): boolean {
    if (header === undefined || header.slice(0, 7).toLowerCase() !== 'bearer ') return false;
    const given = Buffer.from(header.slice(7), 'latin1');
    const isSameLength = given.length === this.#token.length;
    // The comparison needs equal lengths. It runs in any case, so that its time reveals nothing.
    return timingSafeEqual(isSameLength ? given : this.#token, this.#token) && isSameLength;
  }

  /**
   * After an error, the rest of the body is read and discarded. Closing the connection instead would
   * keep many HTTP clients from seeing the response.
   */
  #readBody(request: IncomingMessage, exchange: Exchange, onBody: (body: Buffer) => void): void {
    let chunks: Buffer[] | null = [];
    let bytes = 0;
    const release = (): void => {
      this.#bufferedBytes -= bytes;
      bytes = 0;
      chunks = null;
    };
    request.on('data', (chunk: Buffer) => {
      if (chunks === null) return;
      chunks.push(chunk);
      bytes += chunk.length;
      this.#bufferedBytes += chunk.length;
      if (bytes > limits.bodyBytesMax) {
        release();
        this.#fail(exchange, 'too-large', `the body has more than ${limits.bodyBytesMax} bytes`);
      } else if (this.#bufferedBytes > limits.bufferedBytesMax) {
        release();
        this.#fail(exchange, 'overloaded', 'too many large requests are arriving');
      }
    });
    request.on('error', release);
    request.on('end', () => {
      if (chunks === null) return;
      const body = chunks.length === 1 ? at(chunks, 0) : Buffer.concat(chunks);
      release();
      onBody(body);
    });
  }

  #call(exchange: Exchange, body: Buffer, query: string): void {
    const options = callOptions(query);
    if (options === null) {
      this.#fail(exchange, 'invalid-value', 'the only query parameter is member=NUMBER');
      return;
    }
    let input: unknown;
    try {
      if (!isUtf8(body)) throw new Error('it is not UTF-8');
      input = body.length === 0 ? {} : JSON.parse(body.toString());
    } catch (thrown) {
      this.#fail(exchange, 'invalid-json', `the body is not JSON: ${(thrown as Error).message}`);
      return;
    }
    this.#options.client.call(exchange.channel, input, options).then(
      (output) => this.#respond(exchange, output === undefined ? 202 : 200, output ?? {}),
      (thrown) => this.#reject(exchange, thrown),
    );
  }

  /** Serves the pages that need no token: probes and scrapers have none, and they show no data. */
  async #page(exchange: Exchange, path: string, method: string | undefined): Promise<void> {
    const { response } = exchange;
    const { client, moreMetrics } = this.#options;
    const pages = ['/openapi.json', '/metrics', '/healthz', '/readyz'];
    if (!pages.includes(path)) {
      this.#fail(exchange, 'not-found', `there is no ${quoted(path)}; see /openapi.json`);
    } else if (method !== 'GET' && method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      this.#fail(exchange, 'method-not-allowed', `${path} takes GET`);
    } else if (path === '/openapi.json') {
      this.#write(response, 200, 'application/json', this.#openApi);
    } else if (path === '/metrics') {
      this.#write(response, 200, this.#metrics.contentType, await this.#metrics.text(moreMetrics));
    } else {
      const notReady = () => (this.isStopping ? 'stopping' : client.whyNotReady()?.message);
      const problem = path === '/readyz' ? notReady() : undefined;
      const status = problem ? 503 : 200;
      this.#write(response, status, 'text/plain; charset=utf-8', `${problem ?? 'ok'}\n`);
    }
  }

  #reject(exchange: Exchange, thrown: unknown): void {
    if (thrown instanceof ClientError) this.#fail(exchange, thrown.code, thrown.message);
    else {
      this.#options.log.error({ err: thrown }, 'internal error');
      this.#fail(exchange, 'internal', "an internal error occurred; see the gateway's log");
    }
  }

  #fail(exchange: Exchange, code: GatewayErrorCode, message: string): void {
    const { response, channel } = exchange;
    const status = errorStatus[code];
    if (status === 429 || status === 503) response.setHeader('retry-after', '1');
    // Other messages can quote the input, which does not belong in a log.
    const isLogged = [401, 403, 410].includes(status) || status >= 422;
    const now = systemClock.now();
    if (isLogged && now - (this.#loggedAt.get(code) ?? -Infinity) >= limits.logMs) {
      this.#loggedAt.set(code, now);
      const from = response.socket?.remoteAddress;
      this.#options.log.warn({ channel, status, code, from }, message);
    }
    this.#respond(exchange, status, { error: { code, message } });
  }

  #respond({ response, channel, began }: Exchange, status: number, body: unknown): void {
    this.#metrics.record(channel, status, systemClock.now() - began);
    this.#write(response, status, 'application/json', `${JSON.stringify(body)}\n`);
  }

  #write(response: ServerResponse, status: number, type: string, text: string): void {
    if (this.isStopping) response.setHeader('connection', 'close');
    response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) });
    response.end(text);
  }
}

/** Returns null if the query is invalid. */
function callOptions(query: string): CallOptions | null {
  if (query === '') return {};
  const [, digits] = /^member=(\d{1,9})$/.exec(query) ?? [];
  return digits === undefined ? null : { member: Number(digits) };
}
