/**
 * The client side of the wire protocol. Many logical clients share one connection to each node that
 * receives requests or sends replies.
 *
 * ```ts
 * const clients = new ClientConnection({ topology, plan, addresses, onAnswer, ...options });
 * await clients.ready();
 * clients.send('put', member, [client, id, key, value]);
 * ```
 *
 * Delivery is at most once. A request that cannot be sent is dropped, and messages in flight are
 * lost when a connection breaks. The caller must retry.
 */
import type { Prng } from '../base/prng.ts';
import { clientFacingNodes, type Topology, type TopologyNode } from '../exec/topology.ts';
import type { Fact } from '../exec/value.ts';
import type { ByteReader } from '../wire/byte-reader.ts';
import { ByteWriter } from '../wire/byte-writer.ts';
import { FrameReader } from '../wire/frame-reader.ts';
import {
  CHANNEL_0,
  type ClientSender,
  PROTOCOL_VERSION,
  readRefused,
  readWelcome,
  TAG,
  writeJsonFrame,
} from '../wire/handshake.ts';
import { redialDelayMs, type WireLimits } from '../wire/limits.ts';
import { type ChannelCodec, programCodecs, writeMessage } from '../wire/program-codecs.ts';
import type { Address, Clock, Dial, Stream } from '../wire/stream.ts';
import { WireFault } from '../wire/wire-fault.ts';

export interface ClientOptions {
  readonly topology: Topology;
  /** The plan hash of the deployment. */
  readonly plan: string;
  /**
   * Returns the address of each node by index, or null where unknown. Called before every
   * connection attempt.
   */
  readonly addresses: () => readonly (Address | null)[];
  /** The external role. This connection serves its members `first` to `first + count - 1`. */
  readonly role: string;
  readonly first: number;
  readonly count: number;
  /**
   * Identifies this group of clients. A new connection with the same token replaces the old one.
   */
  readonly token: string;
  /** Called for each reply. `node` is the index of the node that sent it. */
  readonly onAnswer: (client: number, channel: string, fact: Fact, node: number) => void;
  readonly limits: WireLimits;
  readonly dial: Dial;
  readonly clock: Clock;
  readonly prng: Prng;
  /**
   * Schedules a flush, so that requests made before it share one write. Null writes each request
   * immediately.
   */
  readonly defer: ((call: () => void) => void) | null;
}

/** Connects on construction, and reconnects with exponential backoff until `close`. */
export class ClientConnection {
  readonly #options: ClientOptions;
  readonly #codecs: readonly ChannelCodec[];
  readonly #byName: ReadonlyMap<string, ChannelCodec>;
  /** Indexed by node; null for nodes that do not communicate with clients. */
  readonly #connections: readonly (NodeConnection | null)[];
  #isFlushing = false;
  #onReady: (() => void) | null = null;
  /** The handshake refusals so far, as `node: reason: detail`. */
  readonly refusals: string[] = [];
  /** The number of requests that `send` dropped. */
  unsent = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#codecs = programCodecs(options.topology);
    this.#byName = new Map(this.#codecs.map((each) => [each.info.channel.name, each]));
    const facing = new Set(clientFacingNodes(options.topology).map(({ index }) => index));
    this.#connections = options.topology.nodes.map((node) =>
      facing.has(node.index) ? this.#connectionTo(node) : null,
    );
    for (const connection of this.#connections) connection?.dial();
  }

  get isReady(): boolean {
    return this.#connections.every((connection) => connection === null || connection.isOpen);
  }

  /** Resolves once all client-facing nodes are connected. */
  async ready(): Promise<void> {
    while (!this.isReady) {
      await new Promise<void>((resolve) => {
        this.#onReady = resolve;
      });
    }
  }

  /**
   * Sends a request to a member of the channel's receiving role. Returns false if there is no such
   * member, or if its node is disconnected or backlogged. Throws `EncodeFault` if the fact does not
   * match the channel.
   */
  send(channel: string, member: number, fact: Fact): boolean {
    const to = this.#options.topology.router(channel)(member, fact);
    const connection = typeof to === 'number' ? (this.#connections[to] ?? null) : null;
    const codec = this.#byName.get(channel);
    if (connection === null || codec === undefined || !connection.send(codec, fact)) {
      this.unsent += 1;
      return false;
    }
    const { defer } = this.#options;
    if (defer === null) connection.flush();
    else if (!this.#isFlushing) {
      this.#isFlushing = true;
      defer(() => this.#flush());
    }
    return true;
  }

  close(): void {
    for (const connection of this.#connections) connection?.close();
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const connection of this.#connections) connection?.flush();
  }

  #connectionTo(node: TopologyNode): NodeConnection {
    const { role, first, count, token } = this.#options;
    const sender: ClientSender = { kind: 'client', role, first, count, token };
    return new NodeConnection(this.#options, node, sender, {
      onFrame: (tag, payload) => this.#handleReply(tag, payload, node.index),
      onOpen: () => {
        if (this.isReady) this.#onReady?.();
      },
      onRefused: (reason) => this.refusals.push(`${node.name}: ${reason}`),
    });
  }

  #handleReply(tag: number, payload: ByteReader, node: number): void {
    const found = this.#codecs[tag - CHANNEL_0];
    if (found === undefined || !found.info.toClients) throw new WireFault('unknown-tag');
    const client = payload.u32();
    const fact = found.codec.decode(payload);
    payload.finish();
    this.#options.onAnswer(client, found.info.channel.name, fact, node);
  }
}

interface NodeConnectionEvents {
  readonly onFrame: (tag: number, payload: ByteReader) => void;
  readonly onOpen: () => void;
  readonly onRefused: (reason: string) => void;
}

/** The connection to one node. */
class NodeConnection {
  readonly #options: ClientOptions;
  readonly #node: TopologyNode;
  readonly #sender: ClientSender;
  readonly #events: NodeConnectionEvents;
  readonly #out = new ByteWriter();
  #stream: Stream | null = null;
  #attempts = 0;
  #isClosed = false;
  isOpen = false;

  constructor(
    options: ClientOptions,
    node: TopologyNode,
    sender: ClientSender,
    events: NodeConnectionEvents,
  ) {
    this.#options = options;
    this.#node = node;
    this.#sender = sender;
    this.#events = events;
  }

  dial(): void {
    const { addresses, dial } = this.#options;
    if (this.#isClosed) return;
    const address = addresses()[this.#node.index];
    if (address === undefined || address === null) {
      this.#redialLater();
      return;
    }
    const frames = new FrameReader(this.#options.limits.frameBytesMax);
    this.#stream = dial(
      address,
      {
        onOpen: () => this.#sendHello(),
        onBytes: (chunk) => this.#read(chunk, frames),
        onClosed: () => {
          this.#stream = null;
          this.isOpen = false;
          this.#out.reset();
          this.#redialLater();
        },
      },
      this.#node.name,
    );
  }

  send(codec: ChannelCodec, fact: Fact): boolean {
    const { limits } = this.#options;
    if (!this.isOpen || this.#out.at + (this.#stream?.queued() ?? 0) > limits.clientQueueBytes) {
      return false;
    }
    writeMessage(this.#out, codec, fact, { client: null, bytesMax: limits.frameBytesMax });
    return true;
  }

  flush(): void {
    if (this.#out.at === 0 || this.#stream === null) return;
    if (this.#stream.write(this.#out.written())) this.#out.reset();
    else this.#out.detach();
  }

  close(): void {
    this.#isClosed = true;
    this.#stream?.end();
  }

  #sendHello(): void {
    const hello = new ByteWriter();
    const { plan } = this.#options;
    const body = { compart: PROTOCOL_VERSION, plan, from: this.#sender, to: this.#node.name };
    writeJsonFrame(hello, TAG.hello, body);
    this.#stream?.write(hello.written());
  }

  #read(chunk: Buffer, frames: FrameReader): void {
    try {
      frames.push(chunk, (tag, payload) => {
        if (this.isOpen) this.#events.onFrame(tag, payload);
        else if (tag === TAG.welcome) {
          readWelcome(payload);
          this.isOpen = true;
          this.#attempts = 0;
          this.#events.onOpen();
        } else if (tag === TAG.refused) this.#events.onRefused(readRefused(payload));
        else throw new WireFault('out-of-turn');
        return true;
      });
    } catch (thrown) {
      if (!(thrown instanceof WireFault)) throw thrown;
      this.#stream?.close();
    }
  }

  #redialLater(): void {
    if (this.#isClosed) return;
    const { clock, limits, prng } = this.#options;
    const delayMs = redialDelayMs(limits, this.#attempts, prng);
    this.#attempts += 1;
    clock.after(delayMs, () => this.dial());
  }
}
