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
 * lost when a connection breaks. `caller.ts` retries, and applications use `connect.ts`.
 */
import type { Prng } from '../../base/prng.ts';
import { clientFacingNodes, type Topology } from '../../engine/exec/topology.ts';
import type { Fact } from '../../engine/exec/value.ts';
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
import { type MessageCodec, programCodecs, writeMessage } from '../wire/program-codecs.ts';
import type { Address, Clock, Dial, Stream } from '../wire/stream.ts';
import { WireFault } from '../wire/wire-fault.ts';

/** The codec of a channel to or from clients. */
export interface ClientCodec extends MessageCodec {
  readonly name: string;
  readonly info: { readonly index: number; readonly toClients: boolean };
  /** Differs between two versions of a program if the channel or its replies have other columns. */
  readonly signature?: string;
}

/** What a caller needs: `NodeConnections` for a fixed deployment, or a `Router` for a managed one. */
export interface Connections
  extends Pick<NodeConnections, 'isReady' | 'isOpen' | 'problemOf' | 'reconnect' | 'close'> {
  sendTo(node: number, codec: ClientCodec, fact: Fact, origin?: Origin): boolean;
}

/** What a router needs to know of the call that sends a request. */
export interface Origin {
  readonly client: number;
  /** The only member that may get it, or null to let the router choose. */
  readonly only: number | null;
}

/** A node to connect to. `index` is its position in `addresses`, and identifies it in callbacks. */
interface Target {
  readonly index: number;
  readonly name: string;
}

export interface NodeConnectionsOptions {
  readonly nodes: readonly Target[];
  /** Must include the codecs of all channels to clients. */
  readonly codecs: readonly ClientCodec[];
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
  /** Called for each reply. `node` is the index of the node that sent it, and `bytes` its encoded size. */
  readonly onAnswer: (
    client: number,
    channel: string,
    fact: Fact,
    node: number,
    bytes: number,
  ) => void;
  /** Called with null when a connection opens, and whenever the reason why it is down changes. */
  readonly onChange?: (node: number, problem: string | null) => void;
  /** Called before a connection opens, with `Welcome.timeMs` and the time since the `hello`. */
  readonly onNodeTime?:
    | ((node: string, nodeMs: number | undefined, roundTripMs: number) => void)
    | undefined;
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

export interface ClientOptions extends Omit<NodeConnectionsOptions, 'nodes' | 'codecs'> {
  readonly topology: Topology;
}

/** Time allowed from dialing a node to its `welcome`. */
const handshakeMs = 5000;

/** Connects on construction, and reconnects with exponential backoff until `close`. */
export class NodeConnections {
  readonly #options: NodeConnectionsOptions;
  /** By channel index. */
  readonly #replyCodecs: (ClientCodec | undefined)[] = [];
  readonly #connections = new Map<number, NodeConnection>();
  #isFlushing = false;
  #onReady: (() => void) | null = null;

  constructor(options: NodeConnectionsOptions) {
    this.#options = options;
    for (const codec of options.codecs) {
      if (codec.info.toClients) this.#replyCodecs[codec.info.index] = codec;
    }
    for (const node of options.nodes) this.#connections.set(node.index, this.#connectionTo(node));
    for (const connection of this.#connections.values()) connection.dial();
  }

  get isReady(): boolean {
    for (const { problem } of this.#connections.values()) if (problem !== null) return false;
    return true;
  }

  /** Resolves once all nodes are connected. */
  async ready(): Promise<void> {
    while (!this.isReady) {
      await new Promise<void>((resolve) => {
        this.#onReady = resolve;
      });
    }
  }

  isOpen(node: number): boolean {
    return this.#connections.get(node)?.problem === null;
  }

  /** Returns why a node is not connected, or null if it is. A refusal reads `reason: detail`. */
  problemOf(node: number): string | null {
    return this.#connections.get(node)?.problem ?? null;
  }

  /**
   * Sends a request. Returns false if the node is disconnected or backlogged. Throws `EncodeFault` if
   * the fact does not match the channel.
   */
  sendTo(node: number, codec: MessageCodec, fact: Fact): boolean {
    const connection = this.#connections.get(node);
    if (connection === undefined || !connection.send(codec, fact)) return false;
    const { defer } = this.#options;
    if (defer === null) connection.flush();
    else if (!this.#isFlushing) {
      this.#isFlushing = true;
      defer(() => this.#flush());
    }
    return true;
  }

  /** Replaces the open connections by new ones. */
  reconnect(): void {
    for (const connection of this.#connections.values()) {
      if (connection.problem === null) connection.abort('no node has replied for seconds');
    }
  }

  /** Writes the requests that were accepted, and closes the connections. */
  close(): void {
    this.#flush();
    for (const connection of this.#connections.values()) connection.close();
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const connection of this.#connections.values()) connection.flush();
  }

  #connectionTo({ index, name }: Target): NodeConnection {
    const { role, first, count, token, onChange } = this.#options;
    const sender: ClientSender = { kind: 'client', role, first, count, token };
    return new NodeConnection(this.#options, { index, name }, sender, {
      onFrame: (tag, payload) => this.#handleReply(tag, payload, index),
      onChange: (problem) => {
        if (this.isReady) this.#onReady?.();
        onChange?.(index, problem);
      },
    });
  }

  #handleReply(tag: number, payload: ByteReader, node: number): void {
    const found = this.#replyCodecs[tag - CHANNEL_0];
    if (found === undefined) throw new WireFault('unknown-tag');
    const client = payload.u32();
    const bytes = payload.end - payload.at;
    const fact = found.codec.decode(payload);
    payload.finish();
    this.#options.onAnswer(client, found.name, fact, node, bytes);
  }
}

/** The connections to all client-facing nodes of a topology, for load generators and tests. */
export class ClientConnection extends NodeConnections {
  readonly #topology: Topology;
  readonly #byName: ReadonlyMap<string, MessageCodec>;

  constructor(options: ClientOptions) {
    const { topology } = options;
    const codecs = programCodecs(topology);
    super({ ...options, nodes: clientFacingNodes(topology), codecs });
    this.#topology = topology;
    this.#byName = new Map(codecs.map((each) => [each.name, each]));
  }

  /** Like `sendTo`, with the node of `member` that the channel's key selects. */
  send(channel: string, member: number, fact: Fact): boolean {
    const to = this.#topology.router(channel)(member, fact);
    const codec = this.#byName.get(channel);
    return typeof to === 'number' && codec !== undefined && this.sendTo(to, codec, fact);
  }
}

interface NodeConnectionEvents {
  readonly onFrame: (tag: number, payload: ByteReader) => void;
  readonly onChange: (problem: string | null) => void;
}

/** The connection to one node. */
class NodeConnection {
  readonly #options: NodeConnectionsOptions;
  readonly #node: Target;
  readonly #sender: ClientSender;
  readonly #events: NodeConnectionEvents;
  readonly #out = new ByteWriter();
  #stream: Stream | null = null;
  /** Why this side closed the current stream, or null if it has not. */
  #abortedFor: string | null = null;
  /** Cancels the handshake timeout or the next dial. */
  #cancelTimer: () => void = () => undefined;
  #attempts = 0;
  #helloAt = 0;
  #isClosed = false;
  /** Why the connection is not open, or null if it is. */
  problem: string | null = 'not connected yet';

  constructor(
    options: NodeConnectionsOptions,
    node: Target,
    sender: ClientSender,
    events: NodeConnectionEvents,
  ) {
    this.#options = options;
    this.#node = node;
    this.#sender = sender;
    this.#events = events;
  }

  dial(): void {
    const { addresses, dial, clock, limits } = this.#options;
    const address = addresses()[this.#node.index];
    if (address === undefined || address === null) {
      this.problem = 'its address is unknown';
      this.#redialLater();
      return;
    }
    const frames = new FrameReader(limits.frameBytesMax);
    this.#abortedFor = null;
    this.#cancelTimer = clock.after(handshakeMs, () =>
      this.abort(`no handshake within ${handshakeMs} ms`),
    );
    const events = {
      onOpen: () => this.#sendHello(),
      onBytes: (chunk: Buffer) => this.#read(chunk, frames),
      onClosed: (problem?: string) => this.#closed(problem),
    };
    this.#stream = dial(address, events, this.#node.name);
  }

  send(codec: MessageCodec, fact: Fact): boolean {
    const { limits } = this.#options;
    const backlog = this.#out.at + (this.#stream?.queued() ?? 0);
    if (this.problem !== null || this.#abortedFor !== null || backlog > limits.clientQueueBytes) {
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

  /** Drops the stream. A new one is dialed. */
  abort(reason: string): void {
    this.#abortedFor ??= reason;
    this.#stream?.close();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
    if (this.problem === null) this.#stream?.end();
    else this.#stream?.close();
  }

  #sendHello(): void {
    const hello = new ByteWriter();
    const { plan } = this.#options;
    const body = { compart: PROTOCOL_VERSION, plan, from: this.#sender, to: this.#node.name };
    writeJsonFrame(hello, TAG.hello, body);
    this.#helloAt = this.#options.clock.now();
    this.#stream?.write(hello.written());
  }

  #read(chunk: Buffer, frames: FrameReader): void {
    try {
      frames.push(chunk, (tag, payload) => {
        if (tag === TAG.refused) {
          const refused = readRefused(payload);
          this.abort(`${refused.reason}: ${refused.detail}`);
          return false;
        }
        if (this.problem === null) this.#events.onFrame(tag, payload);
        else if (tag === TAG.welcome) {
          const { timeMs } = readWelcome(payload);
          const { plan, clock, onNodeTime } = this.#options;
          onNodeTime?.(`${plan} ${this.#node.name}`, timeMs, clock.now() - this.#helloAt);
          this.#cancelTimer();
          this.#attempts = 0;
          this.#setProblem(null);
        } else throw new WireFault('out-of-turn');
        return true;
      });
    } catch (thrown) {
      if (!(thrown instanceof WireFault)) throw thrown;
      this.abort(`it sent malformed data (${thrown.problem}); check whether it expects TLS`);
    }
  }

  #closed(error: string | undefined): void {
    this.#cancelTimer();
    this.#stream = null;
    this.#out.reset();
    if (!this.#isClosed) this.#redialLater();
    const isUntrusted = /CERT|SIGNATURE|ISSUER|certificate/.test(error ?? '');
    const withoutError =
      this.problem === null
        ? 'it closed the connection'
        : 'it closed the connection in the handshake; check the credentials';
    const socketProblem = isUntrusted ? `untrusted: ${error}` : error;
    this.#setProblem(this.#abortedFor ?? socketProblem ?? withoutError);
  }

  #setProblem(problem: string | null): void {
    if (problem === this.problem) return;
    this.problem = problem;
    if (!this.#isClosed) this.#events.onChange(problem);
  }

  #redialLater(): void {
    const { clock, limits, prng } = this.#options;
    const delayMs = redialDelayMs(limits, this.#attempts, prng);
    this.#attempts += 1;
    this.#cancelTimer = clock.after(delayMs, () => this.dial());
  }
}
