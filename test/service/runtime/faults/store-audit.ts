/**
 * Clients of the replicated store that check every reply. Each writes increasing versions to its
 * own key and reads them back. A missing acknowledged write is lost, and an older version that
 * reappears was executed twice. Some operations use shared keys, and are recorded for a
 * linearizability check.
 */

import { defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import type { Topology } from '../../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import {
  type ClientEvent,
  type ClientOperation,
  operationsOf,
} from '../../../../src/engine/verify/history/client-history.ts';
import { ClientConnection } from '../../../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import type { Address, Dial } from '../../../../src/service/wire/stream.ts';
import { valueInReply } from '../support/paxos.ts';

export interface AuditOptions {
  readonly topology: Topology;
  readonly plan: string;
  readonly dial: Dial;
  readonly addresses: () => readonly (Address | null)[];
  readonly first: number;
  readonly count: number;
  readonly seed: number;
  /** One in this many operations uses a shared key. */
  readonly shareEvery: number;
  /** Time without a reply after which a client tries the next member. */
  readonly retryMs: number;
  readonly token: string;
}

interface Operation {
  readonly id: number;
  readonly f: 'read' | 'write';
  readonly key: number;
  readonly value: string;
  readonly issued: number;
  member: number;
  sentAt: number;
  attempts: number;
}

interface Client {
  readonly number: number;
  /** The id of the last request. Ids increase per client. */
  id: number;
  /** The last version written to the client's own key. `seen` is the highest version read. */
  version: number;
  seen: number;
  open: Operation | null;
  last: { readonly id: number; readonly value: string } | null;
  member: number;
  step: number;
}

/**
 * Bounds the history of one shared key, because the cost of the linearizability check grows with
 * its length.
 */
const operationsPerKey = 400;
const sharedKeys = 4;
/**
 * The number of clients that use shared keys. The cost of the check also grows with concurrency.
 */
const sharers = 12;
const firstSharedKey = 1_000_000;

export class StoreAudit {
  readonly #options: AuditOptions;
  readonly #prng: Prng;
  readonly #connection: ClientConnection;
  readonly #clients: readonly Client[];
  readonly #events: ClientEvent[] = [];
  /**
   * Acknowledged writes that a later read did not see. Each list holds one message per violation.
   */
  readonly lost: string[] = [];
  /** Writes that were executed twice. */
  readonly doubled: string[] = [];
  /** Requests that received two different replies. */
  readonly divergent: string[] = [];
  acknowledged = 0;
  retried = 0;
  /** The latest time at which an answered request was first sent. */
  lastAnsweredIssueTime: number = Number.NEGATIVE_INFINITY;
  #shared = 0;
  #isIssuing = true;
  #cancel: (() => void) | null = null;

  constructor(options: AuditOptions) {
    this.#options = options;
    this.#prng = Prng.fromSeed(options.seed);
    this.#clients = Array.from({ length: options.count }, (_, at) => ({
      number: options.first + at,
      id: 0,
      version: 0,
      seen: 0,
      open: null,
      last: null,
      member: 0,
      step: at,
    }));
    this.#connection = new ClientConnection({
      ...options,
      role: 'client',
      onAnswer: (client, channel, fact) => this.#received(client, channel, fact),
      limits: defaultRuntimeLimits,
      clock: systemClock,
      prng: this.#prng.split(),
      defer: setImmediate,
    });
  }

  async start(): Promise<void> {
    await this.#connection.ready();
    for (const client of this.#clients) this.#next(client);
    this.#retry();
  }

  /** Returns true if all requests issued before `time` have been answered. */
  answeredSince(time: number): boolean {
    return this.#clients.every(({ open }) => open === null || open.issued >= time);
  }

  /** Stops issuing requests. Open requests are still retried. */
  finish(): void {
    this.#isIssuing = false;
  }

  get isDone(): boolean {
    return this.#clients.every(({ open }) => open === null);
  }

  close(): void {
    this.#cancel?.();
    this.#connection.close();
  }

  /** Returns the operations on shared keys, including unanswered ones. */
  operations(): readonly ClientOperation[] {
    const paired = operationsOf(this.#events);
    if (paired.kind === 'err') throw new Error(JSON.stringify(paired.error));
    return paired.value;
  }

  #next(client: Client): void {
    client.open = null;
    if (!this.#isIssuing) return;
    client.step += 1;
    client.id += 1;
    const { shareEvery, first } = this.#options;
    const operation =
      client.step % shareEvery === 0 && client.number - first < sharers
        ? this.#sharedOperation(client)
        : ownOperation(client);
    const now = systemClock.now();
    client.open = {
      ...operation,
      id: client.id,
      issued: now,
      member: client.member,
      sentAt: now,
      attempts: 0,
    };
    if (operation.key >= firstSharedKey) this.#record(client, 'invoke', operation.value);
    this.#send(client);
  }

  #sharedOperation({ number, id }: Client): Pick<Operation, 'f' | 'key' | 'value'> {
    const group = Math.floor(this.#shared / (operationsPerKey * sharedKeys));
    this.#shared += 1;
    const key = firstSharedKey + group * sharedKeys + this.#prng.below(sharedKeys);
    if (this.#prng.below(2) === 0) return { f: 'read', key, value: '' };
    return { f: 'write', key, value: `${number}:${id}` };
  }

  #record(client: Client, type: 'invoke' | 'ok', value: string): void {
    const { open } = client;
    if (open === null) return;
    const { f, key } = open;
    const isNothing = f === 'read' && (type === 'invoke' || value === '');
    const event = { process: client.number, type, f, key };
    const reported = f === 'write' ? open.value : value;
    this.#events.push({ ...event, value: isNothing ? null : reported });
  }

  #send({ number, open }: Client): void {
    if (open === null) return;
    const { id, f, key, value, member } = open;
    if (f === 'write') this.#connection.send('put', member, [number, id, key, value]);
    else this.#connection.send('get', member, [number, id, key]);
  }

  #retry(): void {
    const { topology } = this.#options;
    const now = systemClock.now();
    for (const client of this.#clients) {
      const { open } = client;
      if (open === null || now - open.sentAt < this.#retryDelayMs(open)) continue;
      open.attempts += 1;
      open.member = (open.member + 1) % topology.members(entryRole(topology));
      open.sentAt = now;
      this.retried += 1;
      this.#send(client);
    }
    this.#cancel = systemClock.after(20, () => this.#retry());
  }

  /** Exponential backoff, so that retries do not slow an overloaded store further. */
  #retryDelayMs({ attempts }: Operation): number {
    return this.#options.retryMs * Math.min(8, 2 ** attempts);
  }

  #received(client: number, channel: string, fact: Fact): void {
    // This answers a late copy of a request that its client has left behind. If an open request
    // were refused, it would stay open, and the test would not finish.
    if (channel === 'session_error') return;
    this.#answered(client, Number(fact[0]), valueInReply(channel, fact));
  }

  #answered(number: number, id: number, value: string): void {
    const client = this.#clients[number - this.#options.first];
    if (client === undefined) return;
    const { open, last } = client;
    if (last?.id === id && last.value !== value) {
      this.divergent.push(`client ${number}, request ${id}: "${last.value}" and "${value}"`);
    }
    if (open === null || open.id !== id) return;
    client.last = { id, value };
    client.member = open.member;
    this.acknowledged += 1;
    this.lastAnsweredIssueTime = Math.max(this.lastAnsweredIssueTime, open.issued);
    if (open.key >= firstSharedKey) this.#record(client, 'ok', value);
    else if (open.f === 'write') client.version = versionOf(open.value);
    else this.#check(client, value);
    this.#next(client);
  }

  #check(client: Client, value: string): void {
    const read = value === '' ? 0 : versionOf(value);
    const { version, seen, number } = client;
    const problem = `client ${number} wrote version ${version} and read ${read}`;
    if (read < seen) this.doubled.push(`${problem}, after it had read ${seen}`);
    else if (read !== version) this.lost.push(problem);
    client.seen = Math.max(seen, read);
  }
}

/** Returns the role that receives the requests of the store. */
export function entryRole(topology: Topology): string {
  return defined(topology.channels.get('put'), 'the store takes puts').channel.to;
}

/**
 * Cycles through write, read, read. The second read detects an old write that was executed again.
 */
function ownOperation({ number, step, version }: Client): Pick<Operation, 'f' | 'key' | 'value'> {
  const isWrite = step % 3 === 0;
  return isWrite
    ? { f: 'write', key: number, value: `${number}.${version + 1}` }
    : { f: 'read', key: number, value: '' };
}

function versionOf(value: string): number {
  return Number(value.split('.')[1] ?? Number.NaN);
}
