/**
 * The receiving side of a node: accepts connections from nodes and clients, checks their
 * handshakes, decodes their messages and acknowledges the reliable ones. `link.ts` is the sending
 * side.
 *
 * A peer that violates the wire protocol is disconnected, counted and logged. Other connections are
 * not affected.
 */

import type { Topology, TopologyChannel, TopologyNode } from '../../exec/topology.ts';
import type { Fact } from '../../exec/value.ts';
import { baseRole } from '../../ir/schema.ts';
import type { ByteReader } from '../../wire/byte-reader.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import { FrameReader } from '../../wire/frame-reader.ts';
import {
  CHANNEL_0,
  type ClientSender,
  type Hello,
  type NodeSender,
  PROTOCOL_VERSION,
  type Refusal,
  readHello,
  readSequence,
  TAG,
  writeJsonFrame,
  writeSequenceFrame,
} from '../../wire/handshake.ts';
import type { ChannelCodec } from '../../wire/program-codecs.ts';
import { type Ping, type Probe, type Reply, readSignal, writeSignal } from '../../wire/signals.ts';
import type { Clock, Stream, StreamEvents } from '../../wire/stream.ts';
import { WireFault } from '../../wire/wire-fault.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { Counters } from '../status.ts';
import { ClientPort, findClientPort } from './client-port.ts';

export interface InboundOptions {
  readonly plan: string;
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly incarnation: number;
  readonly life: number;
  readonly codecs: readonly ChannelCodec[];
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  readonly counters: Counters;
  readonly onMessage: (channel: string, fact: Fact) => void;
  /** Called instead of `onMessage` for a message from a client, with its encoded size. */
  readonly onRequest: (channel: string, fact: Fact, bytes: number) => void;
  readonly onSignal: (signal: Ping | Probe, reply: (reply: Reply) => void) => void;
  readonly logLine: (text: string) => void;
}

/** The peers that a node does not read from. `outsiders` are all but those of its own member. */
export type PausedPeers = 'none' | 'clients' | 'outsiders' | 'all';

/** The state of one sending process, which survives reconnections. */
interface Sender {
  readonly isSibling: boolean;
  life: number;
  incarnation: number;
  /** Sequence number of the last reliable message received from this process. */
  received: number;
  acknowledged: number;
  connection: Connection | null;
}

type Peer =
  | { readonly kind: 'unknown' }
  /** The handshake is complete, and the `resume` frame is still to come. */
  | { readonly kind: 'resuming'; readonly sender: Sender }
  | { readonly kind: 'node'; readonly sender: Sender }
  | { readonly kind: 'client'; readonly port: ClientPort };

interface Connection {
  readonly stream: Stream;
  readonly frames: FrameReader;
  peer: Peer;
  /** The codecs of the channels that this peer may send on, by channel index. */
  admitted: readonly (ChannelCodec | undefined)[];
  /**
   * The time when the connection last made progress. `framesAtProgress` is the frame count at that
   * time.
   */
  progressAt: number;
  framesAtProgress: number;
  /** Bytes read since the last acknowledgement. */
  unacknowledgedBytes: number;
  isPaused: boolean;
  cancelHandshakeTimeout: () => void;
}

/** All inbound connections of one node. */
export class InboundConnections {
  readonly #options: InboundOptions;
  readonly #connections = new Set<Connection>();
  /** Keyed by node name. */
  readonly #senders = new Map<string, Sender>();
  #ports: readonly ClientPort[] = [];
  #paused: PausedPeers = 'none';

  constructor(options: InboundOptions) {
    this.#options = options;
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Bytes queued for clients. */
  get queued(): number {
    return this.#ports.reduce((sum, port) => sum + port.queued, 0);
  }

  /** Registers a new connection, and returns the handlers for its stream. */
  accept(stream: Stream): StreamEvents {
    const { clock, limits, counters } = this.#options;
    const connection: Connection = {
      stream,
      frames: new FrameReader(limits.handshakeBytesMax),
      peer: { kind: 'unknown' },
      admitted: [],
      progressAt: clock.now(),
      framesAtProgress: 0,
      unacknowledgedBytes: 0,
      isPaused: false,
      cancelHandshakeTimeout: () => undefined,
    };
    this.#connections.add(connection);
    connection.cancelHandshakeTimeout = clock.after(limits.handshakeMs, () => {
      counters.timedOut += 1;
      stream.close();
    });
    if (this.#connections.size > limits.connectionsMax) {
      this.#refuse(
        connection,
        'too-many-connections',
        `at most ${limits.connectionsMax} connections are allowed`,
      );
    } else this.#applyPause(connection);
    return {
      onBytes: (chunk) => this.#read(connection, chunk),
      onClosed: () => this.#unregister(connection),
    };
  }

  /**
   * Buffers a reply until the next `flush`, or drops it if the client is not connected. Throws
   * `EncodeFault`.
   */
  sendToClient(codec: ChannelCodec, client: number, fact: Fact): void {
    const { counters } = this.#options;
    const port = findClientPort(this.#ports, codec.info.channel.to, client);
    if (port === null) {
      counters.unknownClient += 1;
      return;
    }
    port.send(codec, client, fact);
    counters.toClients += 1;
  }

  flush(): void {
    for (const port of this.#ports) port.flush();
  }

  /** Applies back-pressure: stops reading from these peers and resumes reading from all others. */
  pauseReading(peers: PausedPeers): void {
    if (peers === this.#paused) return;
    this.#paused = peers;
    for (const connection of this.#connections) this.#applyPause(connection);
  }

  /**
   * Sends pending acknowledgements, and closes connections that are stuck in the middle of a frame.
   */
  housekeep(): void {
    const { clock, limits, counters } = this.#options;
    const now = clock.now();
    for (const connection of this.#connections) {
      const { peer, frames } = connection;
      if (peer.kind === 'node') this.#acknowledge(connection, peer.sender);
      const isExempt = !frames.hasPartialFrame || connection.isPaused;
      if (isExempt || frames.frames !== connection.framesAtProgress) {
        connection.progressAt = now;
        connection.framesAtProgress = frames.frames;
      } else if (now - connection.progressAt > limits.frameMs) {
        counters.timedOut += 1;
        connection.stream.close();
      }
    }
  }

  close(): void {
    for (const connection of this.#connections) connection.stream.end();
  }

  #applyPause(connection: Connection): void {
    const { peer } = connection;
    // A peer that has not introduced itself may be a sibling.
    const isOutsider = 'sender' in peer && !peer.sender.isSibling;
    const shouldPause =
      this.#paused === 'all' ||
      (this.#paused === 'outsiders' && isOutsider) ||
      (this.#paused !== 'none' && peer.kind === 'client');
    if (shouldPause === connection.isPaused) return;
    connection.isPaused = shouldPause;
    if (shouldPause) connection.stream.pause();
    else connection.stream.resume();
  }

  #unregister(connection: Connection): void {
    connection.cancelHandshakeTimeout();
    this.#connections.delete(connection);
    const { peer } = connection;
    if (peer.kind === 'client') this.#ports = this.#ports.filter((port) => port !== peer.port);
    if (peer.kind === 'node' || peer.kind === 'resuming') {
      if (peer.sender.connection === connection) peer.sender.connection = null;
    }
  }

  #read(connection: Connection, chunk: Buffer): void {
    if (!this.#connections.has(connection)) return;
    try {
      connection.frames.push(chunk, (tag, payload) => this.#handleFrame(connection, tag, payload));
      const { peer } = connection;
      connection.unacknowledgedBytes += chunk.length;
      if (peer.kind === 'node' && connection.unacknowledgedBytes >= this.#options.limits.ackBytes) {
        this.#acknowledge(connection, peer.sender);
      }
    } catch (thrown) {
      if (!(thrown instanceof WireFault)) throw thrown;
      this.#options.counters.malformed += 1;
      this.#options.logLine(
        `closed a connection (${connection.peer.kind}) after malformed input: ${thrown.problem}`,
      );
      this.#drop(connection);
    }
  }

  /** Closes a connection and ignores any bytes that still arrive on it. */
  #drop(connection: Connection): void {
    this.#unregister(connection);
    connection.stream.close();
  }

  /** Handles one frame. Returns false if no further frame of this connection may be read. */
  #handleFrame(connection: Connection, tag: number, payload: ByteReader): boolean {
    const { peer } = connection;
    const { counters, limits } = this.#options;
    switch (peer.kind) {
      case 'node':
        if (tag < CHANNEL_0) {
          this.#handleSignal(connection, peer.sender, readSignal(tag, payload));
          return true;
        }
        if (this.#deliver(connection, tag, payload).sequenced) peer.sender.received += 1;
        counters.received += 1;
        if (peer.sender.received - peer.sender.acknowledged >= limits.ackEvery) {
          this.#acknowledge(connection, peer.sender);
        }
        return true;
      case 'client':
        this.#deliver(connection, tag, payload);
        counters.fromClients += 1;
        return true;
      case 'resuming':
        if (tag !== TAG.resume) throw new WireFault('out-of-turn');
        this.#resume(peer.sender, readSequence(payload));
        connection.peer = { ...peer, kind: 'node' };
        return true;
      case 'unknown':
        if (tag !== TAG.hello) throw new WireFault('out-of-turn');
        return this.#handleHello(connection, readHello(payload));
    }
  }

  #handleSignal({ stream }: Connection, sender: Sender, signal: Ping | Probe): void {
    const { topology, onSignal } = this.#options;
    const isValid =
      signal.kind === 'ping' ? sender.isSibling : signal.origin < topology.nodes.length;
    if (!isValid) throw new WireFault('bad-value');
    onSignal(signal, (reply) => {
      const frame = new ByteWriter();
      writeSignal(frame, reply);
      stream.write(frame.written());
    });
  }

  /** Decodes and delivers a message, and returns its channel. */
  #deliver({ admitted, peer }: Connection, tag: number, payload: ByteReader): TopologyChannel {
    const found = admitted[tag - CHANNEL_0];
    if (found === undefined) throw new WireFault('unknown-tag');
    const bytes = payload.end - payload.at;
    const fact = found.codec.decode(payload);
    payload.finish();
    if (peer.kind === 'node') this.#options.onMessage(found.name, fact);
    else this.#options.onRequest(found.name, fact, bytes);
    return found.info;
  }

  /** Allows the connection to carry the channels from `roles` to this node's role. */
  #admit(connection: Connection, roles: readonly string[]): void {
    const { codecs, identity } = this.#options;
    connection.admitted = codecs.map((codec) => {
      const { from, to } = codec.info.channel;
      return to === identity.role && roles.includes(from) ? codec : undefined;
    });
  }

  #resume(sender: Sender, first: number): void {
    // After this node restarts, the sender continues with the first message that it never sent to
    // the old process.
    const isFresh = sender.received === 0;
    if (first !== sender.received + 1 && !(isFresh && first > 0)) throw new WireFault('bad-value');
    sender.received = first - 1;
    sender.acknowledged = sender.received;
  }

  #acknowledge(connection: Connection, sender: Sender): void {
    if (sender.received === sender.acknowledged) return;
    connection.unacknowledgedBytes = 0;
    sender.acknowledged = sender.received;
    const ack = new ByteWriter();
    writeSequenceFrame(ack, TAG.ack, sender.received);
    connection.stream.write(ack.written());
  }

  #handleHello(connection: Connection, hello: Hello): boolean {
    const { plan, identity } = this.#options;
    if (hello.compart !== PROTOCOL_VERSION) {
      const detail = `this node uses protocol version ${PROTOCOL_VERSION}, not ${hello.compart}`;
      return this.#refuse(connection, 'protocol-version', detail);
    }
    if (hello.plan !== plan) {
      return this.#refuse(connection, 'plan-hash', `this node runs ${plan}, not ${hello.plan}`);
    }
    if (hello.to !== identity.name) {
      return this.#refuse(connection, 'wrong-node', `this is ${identity.name}, not ${hello.to}`);
    }
    connection.cancelHandshakeTimeout();
    return hello.from.kind === 'node'
      ? this.#acceptNode(connection, hello.from)
      : this.#acceptClient(connection, hello.from);
  }

  #acceptNode(connection: Connection, from: NodeSender): boolean {
    const { topology, identity, incarnation } = this.#options;
    const peerNode = topology.nodes.find(
      ({ role, member, part }) =>
        role === from.role && member === from.member && part === from.part,
    );
    if (peerNode === undefined || peerNode.index === identity.index) {
      const detail = `${from.role}:${from.member}/${from.part} is not another node of this plan`;
      return this.#refuse(connection, 'unknown-sender', detail);
    }
    const previous = this.#senders.get(peerNode.name);
    const isSibling = peerNode.domain === identity.domain;
    const oldest = isSibling ? incarnation : (previous?.incarnation ?? 0);
    if (from.incarnation < oldest || (isSibling && from.incarnation !== incarnation)) {
      const detail = `${peerNode.name} is at incarnation ${from.incarnation}, but this node expects ${oldest}`;
      return this.#refuse(connection, 'stale-incarnation', detail);
    }
    // A hello from a dead process can arrive late. Treating it as a new process would reset the
    // count of its successor, whose messages would then be delivered twice.
    if (previous !== undefined && from.life < previous.life) {
      const detail = `${peerNode.name} is at process ${previous.life}, not ${from.life}`;
      return this.#refuse(connection, 'stale-process', detail);
    }
    if (previous !== undefined && previous.connection !== null) this.#drop(previous.connection);
    const sender =
      previous !== undefined && previous.life === from.life
        ? previous
        : {
            isSibling,
            life: from.life,
            incarnation: from.incarnation,
            received: 0,
            acknowledged: 0,
            connection,
          };
    sender.connection = connection;
    this.#senders.set(peerNode.name, sender);
    this.#admit(connection, [from.role, baseRole(topology.program, from.role)]);
    connection.peer = { kind: 'resuming', sender };
    this.#welcome(connection, sender.received);
    this.#applyPause(connection);
    return true;
  }

  #acceptClient(connection: Connection, from: ClientSender): boolean {
    const { topology, limits, counters } = this.#options;
    const role = topology.program.roles.find((each) => each.name === from.role);
    const isKnown = role?.external === true && from.count > 0;
    if (!isKnown || from.first + from.count > topology.members(from.role)) {
      const last = from.first + from.count - 1;
      const detail = `${from.role}:${from.first} to ${last} are not all clients of this plan`;
      return this.#refuse(connection, 'unknown-sender', detail);
    }
    const overlapping = this.#ports.find((port) => port.overlaps(from));
    if (overlapping !== undefined && overlapping.sender.token !== from.token) {
      const detail = `the clients from ${from.role}:${from.first} on overlap with another connection`;
      return this.#refuse(connection, 'clients-taken', detail);
    }
    for (const each of this.#connections) {
      if (each.peer.kind === 'client' && each.peer.port.overlaps(from)) this.#drop(each);
    }
    const port = new ClientPort(from, connection.stream, {
      bytesMax: limits.frameBytesMax,
      queueMax: limits.clientQueueBytes,
      onSlow: () => {
        counters.cutOff += 1;
        this.#drop(connection);
      },
    });
    this.#ports = [...this.#ports, port];
    this.#admit(connection, [from.role]);
    connection.peer = { kind: 'client', port };
    this.#welcome(connection, 0);
    this.#applyPause(connection);
    return true;
  }

  #welcome(connection: Connection, received: number): void {
    const { incarnation, life, limits } = this.#options;
    connection.cancelHandshakeTimeout();
    connection.frames.bytesMax = limits.frameBytesMax;
    const reply = new ByteWriter();
    writeJsonFrame(reply, TAG.welcome, { incarnation, life, received });
    connection.stream.write(reply.written());
  }

  #refuse(connection: Connection, reason: Refusal, detail: string): false {
    const { refused } = this.#options.counters;
    refused[reason] = (refused[reason] ?? 0) + 1;
    this.#options.logLine(`refused a connection (${reason}): ${detail}`);
    const reply = new ByteWriter();
    writeJsonFrame(reply, TAG.refused, { reason, detail: detail.slice(0, 400) });
    connection.stream.write(reply.written());
    this.#unregister(connection);
    connection.stream.end();
    return false;
  }
}
