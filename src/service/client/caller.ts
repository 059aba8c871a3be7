/**
 * Turns the messages of one external role into calls.
 *
 * Programs assume that each client has one request outstanding and that its request ids increase.
 * A call therefore borrows one of a range of client ids, or waits for one. If the program allows it,
 * the same request goes to the next member whenever its reply is late or its connection breaks.
 * A `once` request takes its id from a session, and keeps its client id while it waits for one.
 */
import { at, defined } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import type { Fact, Value } from '../../engine/exec/value.ts';
import type { ClientRange } from '../wire/identity.ts';
import { retryIntervals } from '../wire/limits.ts';
import type { Clock } from '../wire/stream.ts';
import { backoffMs, failoverMs } from './backoff.ts';
import { type Connections, NodeConnections, type NodeConnectionsOptions } from './connection.ts';
import type { Endpoint, Prepared } from './endpoint.ts';
import { ClientError, type ClientErrorCode } from './errors.ts';
import { Receipts } from './receipts.ts';
import { RequestIds } from './request-ids.ts';
import { Router, type RouterOptions } from './router.ts';
import { isSpread, type ServiceNode, type Session } from './service.ts';

/** An upgrade of a managed deployment replaces the fields, and keeps the object. */
export interface CompiledSession extends Omit<Session, 'open' | 'ack'> {
  readonly open: Endpoint;
  readonly ack: Endpoint | undefined;
}

export interface CallerOptions {
  readonly range: ClientRange;
  readonly nodes: readonly ServiceNode[];
  readonly connections: Omit<NodeConnectionsOptions, keyof ClientRange | 'onAnswer' | 'onChange'>;
  /** Present for a managed deployment, whose router then takes the place of `connections`. */
  readonly routing: Pick<RouterOptions, 'directory' | 'functions' | 'onService'> | undefined;
  readonly nextId: () => number | null;
  /** An upgrade of a managed deployment may change them. */
  readonly sessions: readonly CompiledSession[];
  /** The most calls, and the most bytes of them, that may wait for a client id. */
  readonly queueMax: number;
  readonly queueBytesMax: number;
  /** Called for a reply that completes no call. */
  readonly onUnmatched: (channel: string, fact: Fact) => void;
  /** Called when a connection opens, closes or fails to open. */
  readonly onChange: (node: string, problem: string | null) => void;
}

export interface Request extends Prepared {
  readonly endpoint: Endpoint;
  /** Present for a `once` request. */
  readonly session: CompiledSession | undefined;
  readonly timeoutMs: number;
  /** The only member that may get the request, or null to let the caller choose. */
  readonly member: number | null;
  /** True if the request gets a negative id, which every session rejects without any effect. */
  readonly isProbe?: boolean;
  /** The request id that stands for its idempotency key, or null if it has no key. */
  readonly keyId: number | null;
  /** True if the call has asked for more time than others, as one that waits for a lock does. */
  readonly isLongPoll: boolean;
  /** Returns true once nobody awaits the result. */
  readonly isAbandoned: (() => boolean) | undefined;
}

interface Call {
  readonly request: Request;
  readonly began: number;
  readonly resolve: (result: object | undefined) => void;
  readonly reject: (error: ClientError) => void;
  client: number;
  /** The size of the request and of the reply that was expected when the call got its client id. */
  bytes: number;
  /** The request id, or null while the call waits for one. */
  id: number | null;
  partition: number;
  /** The member that was chosen first, and the one that got the latest attempt or gets the next. */
  firstMember: number;
  member: number;
  attempts: number;
  /** The node that got the latest attempt, or null while the request waits for a connection. */
  node: number | null;
  /** The time of the next attempt. */
  dueAt: number;
}

/** One timer serves all calls, which costs far less than a timer for each. */
const sweepMs = 20;

/**
 * If no reply at all comes for this long, the connections are opened again. A host that vanishes
 * does not close them, and TCP would take minutes to give up.
 */
const silenceMs = 4000;

/** Further calls wait while the open ones have this many bytes, which each retry sends again. */
const inFlightHighBytes = 4 << 20;

/** The weight of the latest reply in `Endpoint.replyBytes`. */
const replyWeight = 1 / 4;

/**
 * At this age, a long poll yields its client id to a call that has none, which may be the one to end
 * its wait.
 */
const longPollMs = 1000;

const refusalCodes: Readonly<Record<string, ClientErrorCode>> = {
  forbidden: 'forbidden',
  'unknown-sender': 'forbidden',
  'plan-hash': 'mismatch',
  'protocol-version': 'mismatch',
  'wrong-node': 'mismatch',
  untrusted: 'mismatch',
  unauthenticated: 'mismatch',
};

export class Caller {
  readonly #options: CallerOptions;
  readonly #clock: Clock;
  readonly #prng: Prng;
  readonly #connections: Connections;
  readonly #requestIds = new Map<CompiledSession, RequestIds>();
  readonly #receipts = new Map<CompiledSession, Receipts>();
  /**
   * The calls that have a client id, by its offset in the range. A map that loses and gains an entry
   * for each call would keep all of them alive until the next full garbage collection.
   */
  readonly #calls: (Call | undefined)[] = [];
  #inFlight = 0;
  #inFlightBytes = 0;
  readonly #waiting = new Set<Call>();
  #waitingBytes = 0;
  /** Ids that were used before. Reusing the latest keeps a program's state per client small. */
  readonly #free: number[] = [];
  /** Ids that may still have an old request in transit. They are used last. */
  readonly #resting = new Set<number>();
  #used = 0;
  #cancelSweep: (() => void) | null = null;
  /** The time of the first attempt since the latest reply, or null if there was none. */
  #silentSince: number | null = null;
  #openedAt = 0;
  #isDraining = false;
  /** The number of times that a request was sent again. */
  retries = 0;

  constructor(options: CallerOptions) {
    this.#options = options;
    this.#clock = options.connections.clock;
    this.#prng = options.connections.prng;
    const { connections, routing, range } = options;
    const events: Pick<RouterOptions, 'onAnswer' | 'onChange'> = {
      onAnswer: (client, channel, fact, _, bytes) => this.#receive(client, channel, fact, bytes),
      onChange: (node, problem) => this.#connectionChanged(node, problem),
    };
    this.#connections = routing
      ? new Router({ ...routing, range, ...events })
      : new NodeConnections({ ...connections, ...range, ...events });
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  get queued(): number {
    return this.#waiting.size;
  }

  get connected(): number {
    return this.#options.nodes.filter((_, index) => this.#connections.isOpen(index)).length;
  }

  /** Returns null if each role of each group has a member that is fully connected, or else why not. */
  whyNotReady(): ClientError | null {
    const nodes = this.#options.nodes.map((node, index) => ({ ...node, index }));
    for (const { role, group } of nodes.filter(({ member }) => member === 0)) {
      const ofRole = nodes.filter((node) => node.role === role && node.group === group);
      const down = ofRole.filter(({ index }) => !this.#connections.isOpen(index));
      const membersDown = new Set(down.map(({ member }) => member));
      if (ofRole.every(({ member }) => membersDown.has(member))) {
        return this.#unreachable(down.map(({ index }) => index));
      }
    }
    return null;
  }

  call(request: Request): Promise<object | undefined> {
    return new Promise((resolve, reject) => {
      const call: Call = {
        request,
        began: this.#clock.now(),
        resolve,
        reject,
        client: -1,
        bytes: 0,
        id: null,
        partition: 0,
        firstMember: 0,
        member: 0,
        attempts: 0,
        node: null,
        dueAt: 0,
      };
      this.#cancelSweep ??= this.#clock.after(sweepMs, () => this.#sweep());
      const { queueMax, queueBytesMax } = this.#options;
      const fitsInQueue =
        this.#waiting.size < queueMax && this.#waitingBytes + request.bytes <= queueBytesMax;
      if (this.#hasRoom()) this.#begin(call);
      else if (fitsInQueue) {
        this.#waiting.add(call);
        this.#waitingBytes += request.bytes;
      } else reject(this.#overloaded());
    });
  }

  close(): void {
    this.#cancelSweep?.();
    for (const receipts of this.#receipts.values()) receipts.close();
    this.#connections.close();
    for (const { attempts, reject } of [...this.#openCalls(), ...this.#waiting]) {
      reject(
        attempts === 0
          ? new ClientError('closed', 'the client was closed before the request was sent')
          : new ClientError('interrupted', 'the client was closed; the request may take effect'),
      );
    }
    this.#calls.length = 0;
    this.#inFlight = 0;
    this.#inFlightBytes = 0;
    this.#waiting.clear();
  }

  #hasRoom(): boolean {
    return this.#inFlight < this.#options.range.count && this.#inFlightBytes < inFlightHighBytes;
  }

  #openCalls(): readonly Call[] {
    return this.#calls.filter((call) => call !== undefined);
  }

  #requestIdsOf(session: CompiledSession): RequestIds {
    const known = this.#requestIds.get(session);
    if (known !== undefined) return known;
    const ids = this.#requestIdsFrom(session);
    this.#requestIds.set(session, ids);
    return ids;
  }

  /** Opening a session is no request of its client, so it borrows no client id. */
  #requestIdsFrom(session: CompiledSession): RequestIds {
    const { receivers, retryMs } = session.open.channel;
    return new RequestIds({
      members: receivers.length,
      retryMs: defined(retryMs, 'opening a session is retried'),
      firstMember: () => session.open.preferred.member,
      drawNonce: () => this.#prng.below(2 ** 48),
      send: (member, nonce) => {
        const { open } = session;
        const fact: Value[] = [];
        const partition = open.complete(fact, this.#options.range.first, nonce) ?? 0;
        const isSent = this.#connections.sendTo(
          open.nodeOf(member % open.channel.receivers.length, partition),
          open.codec,
          fact,
        );
        if (isSent) this.#silentSince ??= this.#clock.now();
        return isSent;
      },
    });
  }

  #receiptsOf(session: CompiledSession): Receipts {
    const known = this.#receipts.get(session);
    if (known !== undefined) return known;
    const send = (client: number, id: number): boolean => {
      const { ack } = session;
      if (ack === undefined) return true;
      const { receivers } = ack.channel;
      const reaches = (group: number): boolean =>
        receivers.some((_, skipped) => {
          const node = ack.nodeOf((ack.preferred.member + skipped) % receivers.length, group);
          return this.#connections.sendTo(node, ack.codec, [client, id]);
        });
      return [...at(receivers, 0).keys()].map(reaches).includes(true);
    };
    const receipts = new Receipts({ clock: this.#clock, send, retries: () => this.retries });
    this.#receipts.set(session, receipts);
    return receipts;
  }

  #begin(call: Call): void {
    call.client = this.#takeId();
    this.#calls[call.client - this.#options.range.first] = call;
    this.#inFlight += 1;
    call.bytes = call.request.bytes + Math.floor(call.request.endpoint.replyBytes);
    this.#inFlightBytes += call.bytes;
    this.#number(call);
  }

  /** Gives the call its request id and sends it, or leaves it to wait for one. */
  #number(call: Call): void {
    const { endpoint, session, fact, member, isProbe, keyId } = call.request;
    const { channel, preferred } = endpoint;
    call.member =
      member ?? (isSpread(channel) ? this.#prng.below(channel.receivers.length) : preferred.member);
    call.firstMember = call.member;
    if (keyId !== null) call.id = keyId;
    else if (isProbe || session === undefined) call.id = this.#options.nextId();
    else call.id = this.#requestIdsOf(session).take(this.#clock.now());
    if (call.id === null) {
      this.#failIfRefused(call);
      return;
    }
    if (isProbe) call.id = -call.id;
    const partition = endpoint.complete(fact, call.client, call.id);
    if (partition === null) {
      const message = `the partition key of ${channel.name} is undefined for this input`;
      this.#fail(call, new ClientError('invalid-value', message));
      return;
    }
    call.partition = partition;
    this.#attempt(call);
  }

  #takeId(): number {
    const { first, count } = this.#options.range;
    const free = this.#free.pop();
    if (free !== undefined) return free;
    if (this.#used < count) return first + this.#used++;
    const [oldest = first] = this.#resting;
    this.#resting.delete(oldest);
    return oldest;
  }

  /** Sends the request to the first connected member that may get it, or leaves it for a sweep. */
  #attempt(call: Call): void {
    const { endpoint, fact } = call.request;
    const { retryMs, until, receipt, receivers } = endpoint.channel;
    call.node = null;
    call.dueAt = 0;
    if (call.request.isAbandoned?.()) return;
    if (retryMs === null && until.length > 0 && this.#isConnecting()) return;
    const origin = { client: call.client, only: call.request.member };
    for (let skipped = 0; skipped < choicesOf(call); skipped++) {
      const member = (call.member + skipped) % receivers.length;
      const node = endpoint.nodeOf(member, call.partition);
      if (!this.#connections.sendTo(node, endpoint.codec, fact, origin)) continue;
      if (call.attempts > 0) this.retries += 1;
      call.attempts += 1;
      call.member = member;
      call.node = node;
      const intervals = retryIntervals(call.attempts * (call.request.bytes + endpoint.replyBytes));
      const now = this.#clock.now();
      // A late reply to a long poll is no sign of a failover, so it backs off from the start.
      const waitedMs = now - call.began + (call.request.isLongPoll ? 2 * failoverMs : 0);
      call.dueAt = now + backoffMs((retryMs ?? Number.POSITIVE_INFINITY) * intervals, waitedMs);
      if (until.length === 0 && receipt === undefined) this.#succeed(call, undefined);
      else this.#silentSince ??= this.#clock.now();
      return;
    }
    if (call.attempts === 0) this.#failIfRefused(call);
  }

  #failIfRefused(call: Call): void {
    const error = this.#unreachable(this.#candidates(call));
    if (error.code !== 'unavailable') this.#fail(call, error);
  }

  /**
   * True while nodes are coming up. A node drops its reply to a client that has not connected yet,
   * so a request that cannot be repeated waits until every node has been dialed again.
   */
  #isConnecting(): boolean {
    const { redialMaxMs } = this.#options.connections.limits;
    return !this.#connections.isReady && this.#clock.now() - this.#openedAt < 2 * redialMaxMs;
  }

  #retry(call: Call): void {
    if (call.id === null) {
      this.#number(call);
      return;
    }
    if (call.node !== null && choicesOf(call) > 1) {
      call.member = (call.member + 1) % call.request.endpoint.channel.receivers.length;
    }
    this.#attempt(call);
  }

  #receive(client: number, channel: string, fact: Fact, bytes: number): void {
    const call = this.#calls[client - this.#options.range.first];
    const isSent = call !== undefined && call.attempts > 0;
    const result = isSent
      ? call.request.endpoint.resultOf(
          call.request.fact,
          channel,
          fact,
          call.request.keyId !== null,
        )
      : null;
    if (call !== undefined && result !== null) {
      const { session, endpoint } = call.request;
      endpoint.replyBytes += replyWeight * (bytes - endpoint.replyBytes);
      // Another process may repeat an idempotency key, so that reply must stay.
      if (session !== undefined && call.id !== null && call.request.keyId === null) {
        this.#receiptsOf(session).note(client, call.id, bytes);
      }
      this.#noteReply(call);
      this.#succeed(call, result);
      return;
    }
    const session = this.#options.sessions.find(
      ({ opened, error }) => channel === opened || channel === error,
    );
    if (session === undefined) this.#options.onUnmatched(channel, fact);
    else if (channel === session.opened) this.#opened(session, fact);
    else if (call?.request.session === session) this.#rejected(call, session, fact);
  }

  #noteReply(call: Call): void {
    this.#silentSince = null;
    if (call.member !== call.firstMember) call.request.endpoint.preferred.member = call.member;
  }

  #opened(session: CompiledSession, fact: Fact): void {
    if (!this.#requestIdsOf(session).receive(fact, this.#clock.now())) return;
    this.#silentSince = null;
    for (const call of this.#openCalls()) if (call.id === null) this.#number(call);
  }

  /** Handles `session_error`, which may also answer a late copy of an earlier request. */
  #rejected(call: Call, session: CompiledSession, [id, reason]: Fact): void {
    if (call.id === null || call.id !== id) return;
    this.#noteReply(call);
    const { name } = call.request.endpoint.channel;
    if (reason === 'fault') {
      call.reject(new ClientError('fault', `${name} faulted in the service, and changed nothing`));
    } else if (reason === 'key-reused') {
      call.reject(new ClientError(reason, 'the idempotency key was used for another request'));
    } else {
      this.#requestIdsOf(session).expire(call.id);
      const message = `the session of ${name} has expired; the request may have taken effect`;
      call.reject(new ClientError('expired', message));
    }
    this.#release(call, true);
  }

  #succeed(call: Call, result: object | undefined): void {
    call.resolve(result);
    this.#release(call, true);
  }

  #fail(call: Call, error: ClientError): void {
    call.reject(error);
    this.#release(call, call.attempts === 0);
  }

  /** Hands the client id on. `mayReuse` is false if an old message could confuse its next call. */
  #release({ client, request, bytes }: Call, mayReuse: boolean): void {
    this.#calls[client - this.#options.range.first] = undefined;
    this.#inFlight -= 1;
    this.#inFlightBytes -= bytes;
    // Another request with the same key would take a late copy of this reply for its own.
    if (mayReuse && request.keyId === null) this.#free.push(client);
    else this.#resting.add(client);
    // A call can end as soon as it begins, so recursion would be as deep as the queue is long.
    if (this.#isDraining || this.#waiting.size === 0) return;
    this.#isDraining = true;
    for (const next of this.#waiting) {
      if (!this.#hasRoom()) break;
      this.#dequeue(next);
      this.#begin(next);
    }
    this.#isDraining = false;
  }

  #dequeue(call: Call): void {
    this.#waiting.delete(call);
    this.#waitingBytes -= call.request.bytes;
  }

  #connectionChanged(node: number, problem: string | null): void {
    const hasOpened = problem === null;
    if (hasOpened) this.#openedAt = this.#clock.now();
    for (const ids of this.#requestIds.values()) ids.hurry();
    for (const call of this.#openCalls()) {
      const mayRetry = call.request.endpoint.channel.retryMs !== null;
      const maySendNow = call.id === null || (hasOpened && call.node === null);
      const isLost = !hasOpened && call.node === node && mayRetry;
      if (maySendNow || isLost) this.#retry(call);
    }
    this.#options.onChange(at(this.#options.nodes, node).name, problem);
  }

  #sweep(): void {
    const now = this.#clock.now();
    for (const call of this.#waiting) {
      // If every call began just before its deadline, the service would answer none in time.
      if (now - call.began < call.request.timeoutMs / 2) continue;
      this.#dequeue(call);
      call.reject(this.#overloaded());
    }
    let isLate = false;
    for (const call of this.#openCalls()) {
      const yields =
        this.#waiting.size > 0 && call.request.isLongPoll && now - call.began >= longPollMs;
      if (yields || call.request.isAbandoned?.()) {
        const message = 'the call has stopped waiting, to free its client id; it may take effect';
        this.#fail(call, new ClientError('interrupted', message));
        continue;
      }
      const isOver = now - call.began >= call.request.timeoutMs;
      if (!isOver && now < call.dueAt) continue;
      isLate ||= call.node !== null || call.id === null;
      if (isOver) this.#fail(call, this.#timedOut(call));
      else this.#retry(call);
    }
    if (isLate && now - (this.#silentSince ?? now) > silenceMs) {
      this.#silentSince = null;
      this.#connections.reconnect();
    }
    const isIdle = this.#inFlight === 0;
    this.#cancelSweep = isIdle ? null : this.#clock.after(sweepMs, () => this.#sweep());
  }

  #timedOut(call: Call): ClientError {
    const { endpoint, timeoutMs } = call.request;
    const candidates = this.#candidates(call);
    if (call.id === null && candidates.some((node) => this.#connections.isOpen(node))) {
      const message = `no session was opened in ${timeoutMs} ms, so the request was not sent`;
      return new ClientError('unavailable', message);
    }
    if (call.attempts === 0) return this.#unreachable(candidates);
    const tries = call.attempts === 1 ? '' : ` and ${call.attempts} attempts`;
    const message = `${endpoint.channel.name} got no reply after ${timeoutMs} ms${tries}`;
    return new ClientError('timeout', `${message}; it may or may not take effect`);
  }

  #candidates(call: Call): readonly number[] {
    const { endpoint } = call.request;
    return Array.from({ length: choicesOf(call) }, (_, skipped) =>
      endpoint.nodeOf((call.member + skipped) % endpoint.channel.receivers.length, call.partition),
    );
  }

  /** The code is `unavailable`, unless all nodes have refused for a reason that will not pass. */
  #unreachable(nodes: readonly number[]): ClientError {
    const problems = nodes.map((node) => this.#connections.problemOf(node) ?? 'it is too busy');
    const reasons = problems.map((problem) => problem.split(':', 1)[0] ?? '');
    const codes = reasons.map((reason) => refusalCodes[reason]);
    const code = codes.includes(undefined) ? undefined : codes[0];
    const texts = nodes
      .slice(0, 3)
      .map((node, index) => `${at(this.#options.nodes, node).name} (${problems[index]})`);
    return new ClientError(code ?? 'unavailable', `cannot reach ${texts.join(' or ')}`);
  }

  #overloaded(): ClientError {
    const message = `${this.#inFlight} calls are in progress, and ${this.#waiting.size} more are waiting`;
    return new ClientError('overloaded', message);
  }
}

/**
 * Returns the number of members that may get a request. Members are interchangeable only if the
 * workload says so, with `retry` or `to any`.
 */
function choicesOf({ request: { endpoint, member } }: Call): number {
  const { retryMs, toAny, receivers } = endpoint.channel;
  return member === null && (toAny || retryMs !== null) ? receivers.length : 1;
}
