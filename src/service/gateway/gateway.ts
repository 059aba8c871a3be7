/**
 * The HTTP/JSON gateway (docs/reference/clients.md). `POST /v1/CHANNEL` is one call of the client
 * library, which also validates the input.
 */

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { setFlagsFromString } from 'node:v8';
import { memoized } from '../../base/memoized.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { requestBytesMax } from '../../engine/exec/message-limits.ts';
import type { CallOptions, Client, ClientSettings } from '../client/client.ts';
import { ClientError } from '../client/errors.ts';
import { publicName, type RequestChannel, type Service, whyAmbiguous } from '../client/service.ts';
import { quoted } from '../client/shape.ts';
import type { Logger } from '../runtime/logger.ts';
import { defer, systemClock } from '../wire/event-loop.ts';
import { bind, type SocketHandle, unbind } from '../wire/sockets.ts';
import type { Address } from '../wire/stream.ts';
import { Admission } from './admission.ts';
import { parseBody } from './json.ts';
import { GatewayMetrics, type MoreMetrics } from './metrics.ts';
import { errorStatus, type GatewayErrorCode, openApiDocument, pathOf } from './openapi.ts';
import { type FindAbsent, Readiness, waitAtMost } from './readiness.ts';
import { authenticator } from './tokens.ts';

export interface GatewayOptions {
  /** The gateway closes the client when it stops. */
  readonly client: Client;
  readonly listen: Address | SocketHandle;
  /** The label `node` of its metrics. */
  readonly name: string;
  /** Requests to `/v1` must present this bearer token, or that of a caller (tokens.ts). */
  readonly token: string;
  /** PEM texts for HTTPS. */
  readonly tls?: { readonly cert: string; readonly key: string };
  /** The most files that this process may have open. */
  readonly filesMax: number;
  readonly log: Logger;
  /** Null if the probes of the client reach all nodes. */
  readonly findAbsent: FindAbsent | null;
  readonly moreMetrics?: MoreMetrics;
  /** Called when a connection opens or closes, with the number of open ones. */
  readonly onConnections?: (count: number) => void;
}

export interface Gateway {
  readonly address: Address;
  /** Returns only its own, as `moreMetrics` does. */
  readonly metrics: MoreMetrics;
  /** Takes new connections from this socket, or none if it is null. The open ones stay. */
  readonly acceptFrom: (socket: SocketHandle | null) => void;
  /** Stops listening, and gives the requests in progress some time to finish. */
  readonly stop: () => Promise<void>;
}

const limits = {
  /** JSON takes more room than the wire format, whose own limit applies afterwards. */
  bodyBytesMax: 2 * requestBytesMax,
  headersMs: 10_000,
  requestMs: 30_000,
  /** Above the 60 s of common load balancers, which should be the ones to close. */
  idleMs: 65_000,
  /** The longest that a caller may ask to wait for a reply. It holds a client id meanwhile. */
  waitMaxMs: 300_000,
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
  // While the young generation is small, most calls outlive a collection. V8 would then allocate all
  // later ones as old, and each would keep its request and response until a full collection.
  setFlagsFromString('--no-allocation-site-pretenuring');
  const admission = new Admission(options.filesMax, systemClock);
  const routes = new Routes(options, admission);
  const settings = {
    headersTimeout: limits.headersMs,
    requestTimeout: limits.requestMs,
    keepAliveTimeout: limits.idleMs,
    connectionsCheckingInterval: 2_000,
    requireHostHeader: false,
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
  // Node.js would itself answer an odd `Expect` or a missing `Host`, outside of all budgets.
  server.on('checkExpectation', handle);
  // Headers beyond a limit would be hidden from us, but not from the parser. Their size is bounded.
  server.maxHeadersCount = 0;
  admission.watch(server, options.onConnections);
  const bound = await bind(server, listen);
  if (bound.kind === 'err') return err({ kind: 'listen', reason: bound.error });
  const acceptFrom = (socket: SocketHandle | null): void => {
    if (socket === null) unbind(server);
    else server.listen(socket);
  };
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
  for (const request of client.service.requests) warnOfLimits(request, log);
  const metrics = () => routes.metrics.asJson();
  return ok({ address: bound.value.address, metrics, acceptFrom, stop });
}

/** Returns what the client of a gateway needs besides its addresses and credentials. */
export function clientSettings(log: Logger): ClientSettings {
  const onConnection = (peer: string, problem: string | null): void =>
    problem === null
      ? log.info({ peer }, 'connected')
      : log.warn({ peer, problem }, 'disconnected');
  return { onConnection, followsUpgrades: true };
}

function warnOfLimits(request: RequestChannel, log: Logger): void {
  const { name: channel, until } = request;
  const ambiguity = whyAmbiguous(request);
  if (ambiguity !== null) log.warn({ channel }, `requests get 501: ${ambiguity}`);
  if (until.length > 0) return;
  log.warn({ channel }, 'no `issue .. until` names a reply, so requests get 202 and no answer');
}

/** One HTTP request. `channel` is empty unless the path names one. */
interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly channel: string;
  readonly began: number;
}

/** A request to a channel, from a known caller. */
interface Call {
  readonly exchange: Exchange;
  readonly caller: string;
  readonly query: string;
}

/** An upgrade of a managed deployment replaces the service. */
const routesOf = memoized((service: Service) => ({
  /** The channel of each path. */
  channels: new Map(service.requests.map((each) => [pathOf(each), publicName(each)])),
  methods: new Set(service.requests.flatMap(({ method }) => method?.name ?? [])),
  openApi: `${JSON.stringify(openApiDocument(service), null, 2)}\n`,
}));

class Routes {
  readonly #options: GatewayOptions;
  readonly metrics: GatewayMetrics;
  readonly #loggedAt = new Map<GatewayErrorCode, number>();
  readonly #admission: Admission;
  readonly #readiness: Readiness;
  readonly #callerOf: ReturnType<typeof authenticator>;
  /** The scrape in progress, which concurrent requests share. */
  #scrape: Promise<string> | null = null;
  isStopping = false;

  constructor(options: GatewayOptions, admission: Admission) {
    const { client } = options;
    this.#options = options;
    this.#admission = admission;
    this.#callerOf = authenticator(options.token);
    this.#readiness = new Readiness(client, options.findAbsent);
    this.metrics = new GatewayMetrics(options.name, () => client.statistics());
  }

  get #routes(): ReturnType<typeof routesOf> {
    return routesOf(this.#options.client.service);
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    // Node.js drops the requests that arrive with an upgrade, so later responses would not match.
    if (request.headers.upgrade !== undefined) response.setHeader('connection', 'close');
    const named = this.#callerOf(request.headers.authorization);
    const caller = named !== null && this.#options.client.isRevoked(named) ? null : named;
    this.#admission.admit(response, caller !== null, () => this.#route(request, response, caller));
  }

  #route(request: IncomingMessage, response: ServerResponse, caller: string | null): void {
    const { url = '', method } = request;
    const mark = url.indexOf('?');
    const path = mark === -1 ? url : url.slice(0, mark);
    const { channels } = this.#routes;
    const channel =
      channels.get(path) ?? channels.get(path.replace(/%../g, (byte) => byte.toUpperCase())) ?? '';
    const exchange = { request, response, channel, began: systemClock.now() };
    if (!path.startsWith('/v1/')) {
      this.#page(exchange, path, method).catch((thrown) => this.#reject(exchange, thrown));
    } else if (caller === null) {
      this.#fail(exchange, 'unauthorized', 'send the header "Authorization: Bearer TOKEN"');
    } else if (channel === '') {
      const known = [...channels.keys()].join(', ');
      this.#fail(exchange, 'unknown-channel', `there is no ${quoted(path)}; there are ${known}`);
    } else if (method !== 'POST') {
      response.setHeader('allow', 'POST');
      this.#fail(exchange, 'method-not-allowed', `${path} takes POST`);
    } else {
      const call = { exchange, caller, query: mark === -1 ? '' : url.slice(mark + 1) };
      // The calls of one turn then run in a row, on warm caches.
      defer(() => this.#readBody(call));
    }
  }

  /**
   * After an error, the rest of the body is read and discarded. Closing the connection instead would
   * keep many HTTP clients from seeing the response.
   */
  #readBody(call: Call): void {
    const { exchange } = call;
    const { request } = exchange;
    if (request.destroyed) return;
    // Most bodies arrive with their headers, and need no stream events.
    if (request.complete) {
      void this.#call(call, request.read());
      return;
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    const onEnd = (): void => void this.#call(call, Buffer.concat(chunks.splice(0)));
    const refuse = (code: GatewayErrorCode, message: string): void => {
      request.off('data', onData).off('end', onEnd);
      chunks.length = 0;
      this.#fail(exchange, code, message);
    };
    const evict = (): void =>
      refuse('overloaded', 'the body came too slowly, and others need room');
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > limits.bodyBytesMax)
        refuse('too-large', `the body has more than ${limits.bodyBytesMax} bytes`);
      else this.#admission.buffered(request, chunks, evict);
    };
    request.on('data', onData).on('end', onEnd);
  }

  /** `body` is null if it is empty. */
  async #call({ exchange, caller, query }: Call, body: Buffer | null): Promise<void> {
    const { request, channel } = exchange;
    const { client } = this.#options;
    try {
      const timeoutMs = waitOf(request);
      // Spreading these options would take a tenth of the request's time.
      const options: CallOptions = {
        caller,
        member: memberOf(query),
        idempotencyKey: request.headers['idempotency-key']?.toString(),
        timeoutMs,
        // A request may have been admitted before the gateway knew of the revocation, as at its start.
        isAbandoned: () =>
          client.isRevoked(caller) || (timeoutMs !== undefined && request.socket.destroyed),
      };
      const allowsFractions = this.#routes.methods.has(channel);
      const input = body === null ? {} : parseBody(body, { allowsFractions });
      if (!this.#admission.beginCall(request)) return;
      const sentAt = systemClock.now();
      const output = await client.call(channel, input, options);
      if (output !== undefined) this.#readiness.handleReply(sentAt);
      // Nothing tells when a one-way request takes effect, so the next request could overtake it.
      else if (!waivesOrder(request)) exchange.response.setHeader('connection', 'close');
      this.#respond(exchange, output === undefined ? 202 : 200, output ?? {});
    } catch (thrown) {
      if (client.isRevoked(caller)) this.#fail(exchange, 'unauthorized', 'the token is revoked');
      else if (thrown instanceof ClientError && thrown.code === 'overloaded') {
        // The stack of `thrown` would keep the input alive.
        const refuse = this.#fail.bind(this, exchange, thrown.code, thrown.message);
        this.#admission.paceRefusal(body?.length ?? 0, refuse);
      } else this.#reject(exchange, thrown);
    }
  }

  /** Serves the pages that need no token: probes and scrapers have none, and they show no data. */
  async #page(exchange: Exchange, path: string, method: string | undefined): Promise<void> {
    const { response } = exchange;
    const pages = ['/openapi.json', '/metrics', '/healthz', '/readyz'];
    if (!pages.includes(path)) {
      this.#fail(exchange, 'not-found', `there is no ${quoted(path)}; see /openapi.json`);
    } else if (method !== 'GET' && method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      this.#fail(exchange, 'method-not-allowed', `${path} takes GET`);
    } else if (path === '/openapi.json') {
      this.#write(response, 200, 'application/json', this.#routes.openApi);
    } else if (path === '/metrics') {
      this.#scrape ??= this.metrics.text(this.#options.moreMetrics).finally(() => {
        this.#scrape = null;
      });
      this.#write(response, 200, this.metrics.contentType, await this.#scrape);
    } else {
      const problem = path === '/readyz' ? await this.#whyNotReady(exchange.request) : null;
      const status = problem ? 503 : 200;
      this.#write(response, status, 'text/plain; charset=utf-8', `${problem ?? 'ok'}\n`);
    }
  }

  async #whyNotReady({ url }: IncomingMessage): Promise<string | null> {
    if (this.isStopping) return 'stopping';
    return this.#readiness.whyNot({ ignoresNodes: url === '/readyz?exclude=nodes' });
  }

  #reject(exchange: Exchange, thrown: unknown): void {
    if (thrown instanceof ClientError) this.#fail(exchange, thrown.code, thrown.message);
    else if (thrown instanceof SyntaxError) {
      this.#fail(exchange, 'invalid-json', `the body is not JSON: ${thrown.message}`);
    } else {
      this.#options.log.error({ err: thrown }, 'internal error');
      this.#fail(exchange, 'internal', "an internal error occurred; see the gateway's log");
    }
  }

  #fail(exchange: Exchange, code: GatewayErrorCode, message: string): void {
    const { response, channel } = exchange;
    const status = errorStatus[code];
    if (status === 401) response.setHeader('www-authenticate', 'Bearer');
    if (status === 429 || status === 503) response.setHeader('retry-after', '1');
    // The request may still take effect, so those that are pipelined behind it must not.
    if (status === 504) response.setHeader('connection', 'close');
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
    this.metrics.record(channel, status, systemClock.now() - began);
    this.#write(response, status, 'application/json', `${JSON.stringify(body)}\n`);
  }

  #write(response: ServerResponse, status: number, type: string, text: string): void {
    if (this.isStopping) response.setHeader('connection', 'close');
    response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) });
    // `end(text)` would append an empty chunk, and Node.js writes two chunks on a much slower path.
    response.write(text);
    response.socket?.uncork();
    response.end();
    this.#admission.responded(response);
  }
}

/** Checks for the preference `respond-async` of RFC 7240. */
function waivesOrder({ headers: { prefer } }: IncomingMessage): boolean {
  return /(^|,)\s*respond-async\s*($|[,;])/i.test(String(prefer));
}

/** Returns the preference `wait` of RFC 7240 in milliseconds. */
function waitOf({ headers: { prefer } }: IncomingMessage): number | undefined {
  if (prefer === undefined) return undefined;
  const [, seconds] = /(?:^|,)\s*wait=([1-9]\d*)/i.exec(String(prefer)) ?? [];
  return seconds === undefined ? undefined : Math.min(Number(seconds) * 1000, limits.waitMaxMs);
}

/** Throws `ClientError`. */
function memberOf(query: string): number | undefined {
  if (query === '') return undefined;
  const [, digits] = /^member=(\d{1,9})$/.exec(query) ?? [];
  if (digits !== undefined) return Number(digits);
  throw new ClientError('invalid-value', 'the only query parameter is member=NUMBER');
}
