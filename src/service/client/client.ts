/** The client of a service: one method that sends a request and resolves with its reply. */
import { sum } from '../../base/collections.ts';
import { sha256 } from '../../base/digest.ts';
import { Prng } from '../../base/prng.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { idempotentIdMin } from '../../language/ir/sessions.ts';
import type { ClientRange } from '../wire/identity.ts';
import { defaultWireLimits } from '../wire/limits.ts';
import type { Address, Clock, Dial } from '../wire/stream.ts';
import { Caller, type CompiledSession } from './caller.ts';
import type { Contact } from './catalog.ts';
import type { NodeConnectionsOptions } from './connection.ts';
import { Directory } from './directory.ts';
import { codecOf, Endpoint } from './endpoint.ts';
import { ClientError, type ClientErrorCode } from './errors.ts';
import { requestOfCall, resultOfReply } from './method-calls.ts';
import { asOneNode } from './router.ts';
import {
  firstMemberOf,
  type Operations,
  publicName,
  type RequestChannel,
  type Service,
  whyAmbiguous,
  whyNotIdempotent,
} from './service.ts';
import { dataOf, exampleOf, inputShape, quoted } from './shape.ts';

/** The settings that have defaults. */
export interface ClientSettings {
  /** The time that a call may take, including its retries. The default is 10,000 ms. */
  readonly timeoutMs?: number;
  /** The most calls that may wait while all client ids are in use. The default is 10,000. */
  readonly queueMax?: number;
  /** Who calls, unless a call names someone. By default, it is the certificate's `ROLE:FIRST-LAST`. */
  readonly caller?: string;
  /** True if the client takes on the requests of each new version of a managed deployment. */
  readonly followsUpgrades?: boolean;
  /** The `extern` functions that partition keys call. */
  readonly functions?: ExternalFunctions;
  /** Called for each reply that completes no call, which includes the copies of replies. */
  readonly onMessage?: (channel: string, columns: unknown) => void;
  /** Called with null when a connection opens, and with the reason when one fails or closes. */
  readonly onConnection?: (node: string, problem: string | null) => void;
}

/** The effects that a client needs. Tests supply a virtual network and clock. */
export interface ClientEnvironment {
  /** The client ids to use, with at most one range for each external role. */
  readonly ranges: readonly ClientRange[];
  readonly addressOf: (node: string) => Address | null;
  /** Present for a managed deployment. It reads the peers file. */
  readonly readContacts?: (() => readonly Contact[]) | undefined;
  readonly dial: Dial;
  readonly clock: Clock;
  /** Returns the whole milliseconds since 1970, which a method of a class takes for the time. */
  readonly wallMs: () => number;
  readonly defer: (call: () => void) => void;
  /** For requests without a session: returns an id above all earlier ones, or null if it must wait. */
  readonly nextId: () => number | null;
  readonly onNodeTime?: NodeConnectionsOptions['onNodeTime'];
  /** Tells this process from any other that uses the same client ids. */
  readonly token: string;
  readonly seed: number;
}

export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  /** Sends the request only to this member of the receiving role. */
  readonly member?: number | undefined;
  /** On whose behalf the call is made. The nodes trust a client with this, as they do a gateway. */
  readonly caller?: string;
  /** Calls of one caller with the same key execute once, and get the same reply, from any process. */
  readonly idempotencyKey?: string | undefined;
  /** Is asked before each attempt, and regularly. True ends the call as `interrupted`. */
  readonly isAbandoned?: () => boolean;
}

export interface ClientStatistics {
  /** Calls that have a client id, and calls that wait for one. */
  readonly inFlight: number;
  readonly queued: number;
  /** The number of times so far that a request was sent again. */
  readonly retries: number;
  /** Open connections to nodes. */
  readonly connections: number;
}

const defaults = { timeoutMs: 10_000, queueMax: 10_000, queueBytesMax: 64 << 20 };

/** With this many hashed keys for each group, the chance to miss a given group is below 1 in 2,900. */
const probesPerGroup = 8;

/** Node.js fires a timer with a longer delay at once. */
const timerMaxMs = 2 ** 31 - 1;

/** Connects on construction, and keeps reconnecting until `close`. */
export class Client<Typed extends Operations = Operations> {
  #service: Service<Typed>;
  readonly #directory: Directory | undefined;
  readonly #sessions: CompiledSession[] = [];
  /** By the name of each `once` request. */
  readonly #sessionsByRequest = new Map<string, CompiledSession>();
  readonly #clock: Clock;
  readonly #wallMs: () => number;
  readonly #timeoutMs: number;
  readonly #callerName: string;
  readonly #ranges: readonly ClientRange[];
  readonly #endpoints = new Map<string, Endpoint>();
  readonly #callers = new Map<string, Caller>();
  readonly #watchers = new Set<() => void>();
  #isClosed = false;

  constructor(given: Service<Typed>, environment: ClientEnvironment, settings: ClientSettings) {
    const { ranges, addressOf, dial, clock, defer, nextId, token, seed, readContacts } =
      environment;
    const { functions = {}, onMessage, onConnection } = settings;
    const service = readContacts ? (asOneNode(given) as Service<Typed>) : given;
    this.#service = service;
    this.#clock = clock;
    this.#wallMs = environment.wallMs;
    this.#timeoutMs = settings.timeoutMs ?? defaults.timeoutMs;
    this.#callerName = settings.caller ?? 'anonymous';
    this.#ranges = ranges;
    this.#compile(service, functions, true);
    const addresses = service.nodes.map(({ name }) => addressOf(name));
    const connections = {
      plan: service.plan,
      nodes: service.nodes.map(({ name }, index) => ({ name, index })),
      codecs: service.replies.map((channel) => codecOf(service, channel)),
      addresses: () => addresses,
      limits: { ...defaultWireLimits, redialMaxMs: 250 },
      prng: Prng.fromSeed(seed),
      onNodeTime: environment.onNodeTime,
      token,
      dial,
      clock,
      defer,
    };
    const directory = readContacts && new Directory(connections, readContacts);
    this.#directory = directory;
    const onService = (latest: Service): void =>
      this.#compile(latest, functions, settings.followsUpgrades === true);
    for (const range of ranges) {
      const caller = new Caller({
        range,
        nodes: service.nodes,
        connections,
        nextId,
        routing: directory && { directory, functions, onService },
        sessions: this.#sessions,
        queueMax: settings.queueMax ?? defaults.queueMax,
        queueBytesMax: defaults.queueBytesMax,
        onUnmatched: (channel, fact) => {
          const isReceipt = this.service.requests.some(({ receipt }) => receipt === channel);
          if (onMessage === undefined || isReceipt) return;
          const fields = this.service.replies.find(({ name }) => name === channel)?.columns ?? [];
          defer(() => onMessage(channel, dataOf({ kind: 'record', fields }, fact)));
        },
        onChange: (node, problem) => {
          for (const watcher of this.#watchers) watcher();
          if (onConnection !== undefined) defer(() => onConnection(node, problem));
        },
      });
      this.#callers.set(range.role, caller);
    }
  }

  get service(): Service<Typed> {
    return this.#service;
  }

  /** Checks whether the administrator of a managed deployment has revoked this caller's token. */
  isRevoked(caller: string): boolean {
    return this.#directory?.listing?.catalog.revoked.callers.includes(caller) === true;
  }

  /**
   * Sends a request, and resolves with the columns of its reply. Neither includes the client id or
   * the request id. On a one-way channel, it resolves with `undefined` once the request is handed to
   * a connection, or has its receipt. A method of a class takes its key and arguments, and gives
   * `{ result }`. Rejects with `ClientError`.
   */
  call<Channel extends keyof Typed & string>(
    channel: Channel,
    input: Typed[Channel]['input'],
    options: CallOptions = {},
  ): Promise<Typed[Channel]['output']> {
    try {
      const { method, columns = [] } = this.#endpoints.get(channel)?.channel ?? {};
      if (method === undefined) return this.#call(channel, input, options);
      const request = requestOfCall(method, columns, input, this.#wallMs());
      return this.#call(channel, request, options).then((reply) => resultOfReply(method, reply));
    } catch (thrown) {
      return Promise.reject(thrown);
    }
  }

  /** Returns null if some member of each role that clients deal with is connected, or else why not. */
  whyNotReady(): ClientError | null {
    if (this.#isClosed) return new ClientError('closed', 'the client is closed');
    const problems = Array.from(this.#callers.values(), (caller) => caller.whyNotReady());
    return problems.find((problem) => problem !== null) ?? null;
  }

  /** Returns null if this client may make some request, or else why it may make none. */
  whyNoRequest(): string | null {
    const own = this.service.requests.filter(({ role }) => this.#callers.has(role));
    const problems = own.map(whyAmbiguous);
    if (problems.includes(null)) return null;
    return problems[0] ?? 'the program takes none from the roles of this client';
  }

  /**
   * Resolves with whether every role with sessions answers before the timeout. The probes are `once`
   * requests whose ids have expired, so they pass through the log and change nothing. Their keys
   * vary, so that they reach all groups and partitions.
   */
  async probe(): Promise<boolean> {
    const { nodes, requests, sessions = [] } = this.service;
    const groups = Math.max(
      new Set(this.#directory?.listing?.owners.slice(0, -1)).size,
      ...nodes.map(({ role }) => nodes.filter((n) => n.role === role && n.member === 0).length),
    );
    const length = groups === 1 ? 1 : groups * probesPerGroup;
    const probes = sessions.flatMap((_, index) => {
      const request = requests.find(({ session, until }) => session === index && until.length > 0);
      if (request === undefined) return [];
      return Array.from({ length }, async (_, at) => {
        const input = exampleOf(inputShape(request), at + 1, `${at}`);
        return this.#call(publicName(request), input, { isProbe: true });
      });
    });
    // The other two errors concern the probe itself, and say nothing about the service.
    const harmless: readonly ClientErrorCode[] = ['expired', 'invalid-value', 'forbidden'];
    const outcomes = await Promise.allSettled(probes);
    return outcomes.every(
      (each) => each.status === 'fulfilled' || harmless.includes(each.reason.code),
    );
  }

  /** Waits until the client is ready. Rejects at the timeout, or if the nodes refuse this client. */
  ready(timeoutMs: number = this.#timeoutMs): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (problem: ClientError | null): void => {
        cancel();
        this.#watchers.delete(check);
        if (problem === null) resolve();
        else reject(problem);
      };
      const check = (): void => {
        const problem = this.whyNotReady();
        if (problem?.code !== 'unavailable') settle(problem);
      };
      const delayMs = Math.min(timeoutMs, timerMaxMs);
      const cancel = this.#clock.after(delayMs, () => settle(this.whyNotReady()));
      this.#watchers.add(check);
      check();
    });
  }

  statistics(): ClientStatistics {
    const total = (of: (caller: Caller) => number): number =>
      sum(Array.from(this.#callers.values(), of));
    return {
      inFlight: total(({ inFlight }) => inFlight),
      queued: total(({ queued }) => queued),
      retries: total(({ retries }) => retries),
      connections: total(({ connected }) => connected),
    };
  }

  /** Rejects all outstanding calls, and closes the connections. */
  close(): void {
    this.#isClosed = true;
    for (const caller of this.#callers.values()) caller.close();
    for (const watcher of this.#watchers) watcher();
  }

  /** Takes on the sessions of a service, and if `takesRequests`, its requests too. */
  #compile(service: Service, functions: ExternalFunctions, takesRequests: boolean): void {
    const preferences = new Map<string, { member: number }>();
    const endpointOf = (channel: RequestChannel): Endpoint => {
      // Channels to the same nodes learn from each other's failovers.
      const receivers = channel.receivers.join();
      const firstId = this.#ranges.find(({ role }) => role === channel.role)?.first ?? 0;
      const preferred = preferences.get(receivers) ?? { member: firstMemberOf(channel, firstId) };
      preferences.set(receivers, preferred);
      return new Endpoint(service, channel, { functions, preferred });
    };
    // A new version may reorder and rename the sessions, so only their requests identify them.
    const known = new Map(this.#sessionsByRequest);
    this.#sessionsByRequest.clear();
    this.#sessions.length = 0;
    for (const [index, { open, ack, ...replies }] of (service.sessions ?? []).entries()) {
      const requests = service.requests.filter(({ session }) => session === index);
      const [earlier = {}] = requests.flatMap(({ name }) => known.get(name) ?? []);
      const endpoints = { open: endpointOf(open), ack: ack && endpointOf(ack) };
      const session = Object.assign(earlier, replies, endpoints);
      this.#sessions.push(session);
      for (const { name } of requests) this.#sessionsByRequest.set(name, session);
    }
    if (!takesRequests) return;
    this.#service = service as Service<Typed>;
    this.#endpoints.clear();
    for (const channel of service.requests) {
      this.#endpoints.set(publicName(channel), endpointOf(channel));
    }
  }

  #call(
    channel: string,
    input: unknown,
    options: CallOptions & { isProbe?: true },
  ): Promise<unknown> {
    if (this.#isClosed) throw new ClientError('closed', 'the client is closed');
    const endpoint = this.#endpoints.get(channel);
    if (endpoint === undefined) {
      const known = [...this.#endpoints.keys()].join(', ');
      const message = `${this.service.name} has no request ${quoted(channel)}; it has ${known}`;
      throw new ClientError('unknown-channel', message);
    }
    const { role, receivers } = endpoint.channel;
    const caller = this.#callers.get(role);
    if (caller === undefined) {
      const message = `${channel} is sent by the role ${role}, and this client has no id of it`;
      throw new ClientError('forbidden', message);
    }
    const { timeoutMs = this.#timeoutMs, member = null, isProbe = false } = options;
    if (member !== null && !(Number.isInteger(member) && member in receivers)) {
      throw new ClientError('invalid-value', `member must be from 0 to ${receivers.length - 1}`);
    }
    if (!(timeoutMs > 0)) throw new ClientError('invalid-value', 'timeoutMs must be above 0');
    const { caller: name = this.#callerName, idempotencyKey: key, isAbandoned } = options;
    const keyId = key === undefined ? null : idOfKey(endpoint.channel, name, key, input);
    const { fact, bytes } = endpoint.prepare(input, name);
    const isLongPoll = timeoutMs > this.#timeoutMs;
    return caller.call({
      fact,
      bytes,
      endpoint,
      session: this.#sessionsByRequest.get(endpoint.channel.name),
      timeoutMs,
      member,
      isProbe,
      keyId,
      isLongPoll,
      isAbandoned,
    });
  }
}

/** Hashes an idempotency key to a request id. Throws `ClientError`. */
function idOfKey(channel: RequestChannel, caller: string, key: string, input: unknown): number {
  const problem = key === '' ? 'it is empty' : whyNotIdempotent(channel);
  if (problem !== null)
    throw new ClientError('invalid-value', `the idempotency key cannot be used: ${problem}`);
  // Lattice replicas cannot refuse a reused key, so other arguments make it another request.
  const call = channel.method?.lifted ? JSON.stringify([channel.name, input]) : '';
  return idempotentIdMin + Number.parseInt(sha256(`${caller}\n${key}${call}`).slice(0, 13), 16);
}
