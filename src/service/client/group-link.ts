/** The connections of some clients to one group of a managed deployment. */

import { at, defined } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { partitionOf } from '../../engine/exec/route.ts';
import { compilePartitionKey } from '../../engine/exec/topology.ts';
import type { Fact } from '../../engine/exec/value.ts';
import type { ClientRange } from '../wire/identity.ts';
import { defaultWireLimits } from '../wire/limits.ts';
import type { Clock, Dial } from '../wire/stream.ts';
import { type Contact, groupName } from './catalog.ts';
import { type ClientCodec, NodeConnections, type NodeConnectionsOptions } from './connection.ts';
import { codecOf } from './endpoint.ts';
import { ClientError } from './errors.ts';
import {
  declarationsOf,
  firstMemberOf,
  isSpread,
  type RequestChannel,
  type Service,
} from './service.ts';

/** The effects that connections need. */
export interface Network extends Pick<NodeConnectionsOptions, 'onNodeTime'> {
  readonly dial: Dial;
  readonly clock: Clock;
  /** No other process may have the same seed. */
  readonly prng: Prng;
  readonly defer: ((call: () => void) => void) | null;
  readonly token: string;
}

export interface Returned {
  readonly channel: string;
  readonly fact: Fact;
}

export interface LinkOptions extends Pick<NodeConnectionsOptions, 'onAnswer'> {
  /** The `extern` functions that the keys of partitions call. */
  readonly functions?: ExternalFunctions;
  /** The group does not serve the bucket of a request that this client has sent. It returns a strict one. */
  readonly onRedirect: (client: number, returned: Returned | null) => void;
  readonly onChange: (node: number, problem: string | null) => void;
}

export interface LinkChannel {
  readonly codec: ClientCodec;
  /** Present if the sender can follow the columns. */
  readonly signed: ClientCodec | undefined;
  /** The nodes that receive it, by member and then by partition. */
  readonly nodes: readonly (readonly number[])[];
  /** Returns -1 if there is no such member, or the key is undefined. */
  readonly nodeOf: (member: number, fact: Fact) => number;
  readonly isSpread: boolean;
}

const homeTrialMs = 2000;

export class GroupLink {
  readonly contact: Contact;
  readonly channels: Map<string, LinkChannel> = new Map();
  readonly connections: NodeConnections;
  /** The member that has last taken over from a silent one. */
  preferred = 0;
  /** The batcher that this process shares with its neighbours, or null without batchers. */
  #home: number | null = null;
  #triedHomeAt = 0;
  readonly #names: readonly string[];

  constructor(network: Network, contact: Contact, range: ClientRange, options: LinkOptions) {
    const { service, roles, gates = [], facing } = contact.interface;
    const names = facing[range.role] ?? [];
    const ofSessions = service.sessions?.flatMap(({ open, ack }) => (ack ? [open, ack] : [open]));
    const requests = [...service.requests, ...(ofSessions ?? [])];
    for (const each of requests.filter(({ role }) => role === range.role)) {
      this.channels.set(each.name, linkChannel(service, each, names, options.functions ?? {}));
      if (each.toBatchers) this.#home = firstMemberOf(each, range.first);
    }
    this.preferred = this.#home ?? 0;
    const members = [...roles, ...gates];
    const redirects = new Set(members.flatMap((role) => role.redirects));
    const strict = members.flatMap((role) => Object.entries(role.answers ?? {}));
    const requestOf = new Map(strict.map(([request, { returned }]) => [returned, request]));
    const addresses = names.map((name) => contact.peers[name]?.address ?? null);
    this.contact = contact;
    this.#names = names;
    this.connections = new NodeConnections({
      ...network,
      ...range,
      plan: contact.plan,
      nodes: names.map((name, index) => ({ name, index })),
      codecs: service.replies.map((channel) => codecOf(service, channel)),
      addresses: () => addresses,
      limits: { ...defaultWireLimits, redialMaxMs: 250 },
      onAnswer: (client, channel, fact, node, bytes) => {
        const request = requestOf.get(channel);
        if (request !== undefined) {
          const unsigned = this.channels.get(request)?.signed ? fact.slice(0, -1) : fact;
          options.onRedirect(client, { channel: request, fact: unsigned });
        } else if (redirects.has(channel)) options.onRedirect(client, null);
        else options.onAnswer(client, channel, fact, node, bytes);
      },
      onChange: options.onChange,
    });
  }

  /**
   * Returns the member for a new request. Now and then that is the batcher which this process has left,
   * because clients that stay apart after a hiccup need twice as many batches.
   */
  firstMember(nowMs: number): number {
    if (this.#home === null || nowMs - this.#triedHomeAt < homeTrialMs) return this.preferred;
    this.#triedHomeAt = nowMs;
    return this.#home;
  }

  /** Notes that the latest attempt of a request, which went to `member`, was answered. */
  handleAnswer(member: number, isRetried: boolean): void {
    if (isRetried || member === this.#home) this.preferred = member;
  }

  /** Sends to the first connected member from `first` on. Returns that member, or -1 if there is none. */
  send(channel: LinkChannel, first: number, fact: Fact, client?: number): number {
    const members = channel.nodes.length;
    for (let skipped = 0; skipped < members; skipped++) {
      const member = (first + skipped) % members;
      if (this.sendTo(channel, member, fact, client)) return member;
    }
    return -1;
  }

  /** Returns false if the member cannot be reached. */
  sendTo(
    { codec, signed, nodeOf }: LinkChannel,
    member: number,
    fact: Fact,
    client?: number,
  ): boolean {
    const node = nodeOf(member, fact);
    if (signed === undefined || client === undefined)
      return this.connections.sendTo(node, codec, fact);
    return this.connections.sendTo(node, signed, [...fact, client]);
  }

  /** Returns null if each role has a connected member, or else why one has none. */
  problem(): string | null {
    const roleOf = (name: string): string => name.replace(/:.*/, '');
    const open = this.#names.filter((_, node) => this.connections.isOpen(node)).map(roleOf);
    const down = this.#names.findIndex((name) => !open.includes(roleOf(name)));
    if (down === -1) return null;
    return `${this.connections.problemOf(down)}, at ${groupName(this.contact.id)}/${this.#names[down]}`;
  }
}

/** `names` are those of the link's nodes. */
function linkChannel(
  service: Service,
  request: RequestChannel,
  names: readonly string[],
  functions: ExternalFunctions,
): LinkChannel {
  const { receivers, columns, key, signed } = request;
  const nodes = receivers.map((parts) => parts.map((name) => names.indexOf(name)));
  const keyOf = compilePartitionKey(declarationsOf(service), { columns, route: key }, functions);
  const partitions = at(nodes, 0).length;
  return {
    codec: codecOf(service, request),
    signed: signed && codecOf(service, signed),
    nodes,
    nodeOf: (member, fact) => {
      const values = partitions === 1 ? fact : keyOf(fact);
      return (values && nodes[member]?.[partitionOf(values, partitions)]) ?? -1;
    },
    isSpread: isSpread(request),
  };
}

export interface Question {
  /** The likely cause if a connected group does not answer. By default, it lacks a quorum. */
  readonly suspicion?: string;
  readonly timeoutMs: number;
  /** The only member to ask. It gets the request once. By default, the members get it in turn. */
  readonly member?: number | undefined;
  /** The partition of that member. The default is 0. */
  readonly part?: number | undefined;
  /** Gets each reply, and returns true for the last. By default, that is the first. */
  readonly isComplete?: (channel: string, columns: Fact) => boolean;
}

interface Awaited {
  /** The only node that has got the request, if it is not repeated. */
  readonly node: () => number | null;
  readonly receive: (channel: string, columns: Fact) => void;
  readonly fail: (reason: string) => void;
}

/** A request is repeated after this time, and later after half the time that it has waited. */
const retryMs = 300;
const connectingMs = 25;

/**
 * Asks a group questions, as an operator or as a reader of the directory. A request starts with the
 * sender and an id, and its replies with that id. All such requests may be repeated.
 */
export class GroupClient {
  readonly link: GroupLink;
  readonly #clock: Clock;
  readonly #self: number;
  readonly #awaited = new Map<number, Awaited>();
  #nextId: number;
  #isClosed = false;

  constructor(network: Network, contact: Contact, role: string) {
    this.#clock = network.clock;
    this.#self = network.prng.below(2 ** 30);
    this.#nextId = network.prng.below(2 ** 40);
    this.link = new GroupLink(
      network,
      contact,
      { role, first: this.#self, count: 1 },
      {
        onAnswer: (_, channel, fact) =>
          this.#awaited.get(fact[0] as number)?.receive(channel, fact.slice(1)),
        onRedirect: () => this.#failAll('does not hold the directory'),
        onChange: (node, problem) => {
          for (const each of this.#awaited.values()) {
            if (problem !== null && each.node() === node)
              each.fail('has lost the member that was asked');
          }
        },
      },
    );
  }

  channel(name: string): LinkChannel {
    return defined(this.link.channels.get(name), `the group has the channel ${name}`);
  }

  /** Resolves with the columns of the reply after its id. Rejects with `ClientError`. */
  ask(name: string, columns: Fact, question: Question): Promise<Fact> {
    const { timeoutMs, member, part = 0, isComplete } = question;
    const { suspicion = 'it may lack a quorum' } = question;
    if (this.#isClosed) return Promise.reject(new ClientError('closed', 'the client is closed'));
    const { link } = this;
    const channel = this.channel(name);
    // The id is the key of the partition.
    const id = this.#nextId++ * at(channel.nodes, 0).length + part;
    const fact = [this.#self, id, ...columns];
    const began = this.#clock.now();
    let asked = link.preferred - 1;
    const node = member === undefined ? null : at(at(channel.nodes, member), part);
    let only: number | null = null;
    let cancelRetry = (): void => undefined;
    const attempt = (): void => {
      if (node === null) asked = link.send(channel, asked + 1, fact);
      else if (link.connections.sendTo(node, channel.codec, fact)) {
        only = node;
        return;
      }
      const isSent = member === undefined && asked !== -1;
      const backoffMs = Math.max(retryMs, (this.#clock.now() - began) / 2);
      cancelRetry = this.#clock.after(isSent ? backoffMs : connectingMs, attempt);
    };
    return new Promise((resolve, reject) => {
      const end = (): void => {
        cancelRetry();
        cancelTimeout();
        this.#awaited.delete(id);
      };
      const fail = (reason: string): void => {
        end();
        reject(new ClientError('unavailable', `${groupName(link.contact.id)} ${reason}`));
      };
      const receive = (reply: string, values: Fact): void => {
        if (isComplete?.(reply, values) === false) return;
        if (member === undefined && asked !== -1) link.preferred = asked;
        end();
        resolve(values);
      };
      const cancelTimeout = this.#clock.after(timeoutMs, () =>
        fail(`does not answer (${link.problem() ?? suspicion})`),
      );
      this.#awaited.set(id, { receive, fail, node: () => only });
      attempt();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#failAll('is no longer connected');
    this.link.connections.close();
  }

  #failAll(reason: string): void {
    for (const { fail } of this.#awaited.values()) fail(reason);
  }
}

export function pause(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}
