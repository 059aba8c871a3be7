/**
 * The receiving side of a node: accepts connections from nodes and clients, checks their
 * handshakes, decodes their messages and acknowledges the reliable ones. `link.ts` is the sending
 * side.
 *
 * A peer may speak only as the node or the clients that its certificate names, and only on the
 * channels that the program gives them. A peer that violates the wire protocol is
 * disconnected, counted and logged. Other connections are not affected.
 */

import { messageBytesMax, requestBytesMax } from '../../../engine/exec/message-limits.ts';
import {
  hubOf,
  type Topology,
  type TopologyChannel,
  type TopologyNode,
} from '../../../engine/exec/topology.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { isOperator, READER } from '../../../language/ir/buckets.ts';
import type { ByteReader } from '../../wire/byte-reader.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import { FrameReader } from '../../wire/frame-reader.ts';
import {
  CHANNEL_0,
  type ClientSender,
  type Hello,
  type NodeSender,
  PROTOCOL_VERSION,
  type Refused,
  readHello,
  readRefused,
  readSequence,
  TAG,
  writeJsonFrame,
  writeSequenceFrame,
} from '../../wire/handshake.ts';
import { nodeIdentity, rangesOf } from '../../wire/identity.ts';
import type { ChannelCodec } from '../../wire/program-codecs.ts';
import { type Reply, readSignal, type Signal, writeSignal } from '../../wire/signals.ts';
import type { Clock, Stream, StreamEvents } from '../../wire/stream.ts';
import { WireFault } from '../../wire/wire-fault.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { Logger } from '../logger.ts';
import type { Mark } from '../marks.ts';
import type { Membership } from '../node/membership.ts';
import type { Counters } from '../status.ts';
import { ClientPort, findClientPort } from './client-port.ts';
import { clientPermissions, isPermitted, nodePermissions, type Permission } from './permissions.ts';

export interface InboundOptions {
  readonly plan: string;
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly membership: Pick<
    Membership,
    'self' | 'checkClient' | 'checkHello' | 'handleAccepted' | 'handleRefused'
  >;
  readonly codecs: readonly ChannelCodec[];
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  readonly wallClockMs: () => number;
  readonly counters: Counters;
  readonly onMessage: (channel: string, fact: Fact) => void;
  /** Called instead of `onMessage` for a message from a client, with its encoded size. */
  readonly onRequest: (channel: string, fact: Fact, bytes: number) => void;
  readonly onSignal: (signal: Signal, reply: (reply: Reply) => void) => void;
  /** Called when a node has announced its last durable tick. */
  readonly onMark?: (peer: TopologyNode, mark: Mark) => void;
  /** Called when another node has connected. */
  readonly onPeer: (peer: TopologyNode) => void;
  /**
   * Returns true if lossy messages from a peer should be dropped. A peer that repeats its request for
   * a state transfer would otherwise get one copy for each repetition.
   */
  readonly isSwamped?: (peer: TopologyNode) => boolean;
  readonly logger: Logger;
}

/** The peers that a node does not read from. `outsiders` are all but those of its own member. */
export type PausedPeers = 'none' | 'clients' | 'outsiders' | 'all';

/** The state of one sending process, which survives reconnections. */
interface Sender {
  readonly node: TopologyNode;
  readonly life: number;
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
  /** The identities that the peer has proved, or null without authentication. */
  readonly identities: readonly string[] | null;
  /** What this peer may send, by channel index. */
  permissions: readonly (Permission | undefined)[];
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
  accept(stream: Stream, identities: readonly string[] | null): StreamEvents {
    const { clock, limits, counters } = this.#options;
    const connection: Connection = {
      stream,
      frames: new FrameReader(limits.handshakeBytesMax, 0),
      identities,
      peer: { kind: 'unknown' },
      permissions: [],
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
    // Each certificate has its own limit, so that no client can lock out other clients or nodes.
    const same = [...this.#connections].filter((each) => each.identities?.[0] === identities?.[0]);
    if (same.length > limits.connectionsMax) {
      const detail = `at most ${limits.connectionsMax} connections are allowed`;
      this.#refuse(connection, { reason: 'too-many-connections', detail });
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
      if (peer.kind === 'client') peer.port.housekeep(now);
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
    for (const connection of this.#connections) {
      this.#unregister(connection);
      connection.stream.resume();
      connection.stream.end();
    }
  }

  #applyPause(connection: Connection): void {
    const { peer } = connection;
    // A peer that has not introduced itself may be a sibling.
    const isOutsider =
      'sender' in peer && peer.sender.node.domain !== this.#options.identity.domain;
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
      if (thrown.problem === 'frame-length' && connection.peer.kind === 'client') {
        const detail = `a request may have at most ${requestBytesMax} bytes`;
        this.#refuse(connection, { reason: 'too-large', detail });
        return;
      }
      this.#options.counters.malformed += 1;
      const fields = { peer: connection.identities?.[0], problem: thrown.problem };
      this.#options.logger.warn(fields, 'closed a connection after malformed input');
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
      case 'node': {
        if (tag < CHANNEL_0) {
          const { node, life } = peer.sender;
          if (tag === TAG.mark) this.#options.onMark?.(node, { life, tick: readSequence(payload) });
          else this.#handleSignal(connection, peer.sender, readSignal(tag, payload));
          return true;
        }
        const channel = this.#deliver(connection, tag, payload);
        if (channel === null) return false;
        if (channel.sequenced) peer.sender.received += 1;
        counters.received += 1;
        if (peer.sender.received - peer.sender.acknowledged >= limits.ackEvery) {
          this.#acknowledge(connection, peer.sender);
        }
        return true;
      }
      case 'client':
        if (this.#deliver(connection, tag, payload) === null) return false;
        counters.fromClients += 1;
        return true;
      case 'resuming':
        if (tag === TAG.refused) {
          this.#drop(connection);
          this.#options.membership.handleRefused(peer.sender.node, readRefused(payload));
          return false;
        }
        if (tag !== TAG.resume) throw new WireFault('out-of-turn');
        this.#resume(peer.sender, readSequence(payload));
        connection.peer = { ...peer, kind: 'node' };
        this.#options.membership.handleAccepted(peer.sender.node);
        this.#options.onPeer(peer.sender.node);
        return this.#connections.has(connection);
      case 'unknown':
        if (tag !== TAG.hello) throw new WireFault('out-of-turn');
        return this.#handleHello(connection, readHello(payload));
    }
  }

  #handleSignal({ stream }: Connection, sender: Sender, signal: Signal): void {
    const { topology, identity, onSignal } = this.#options;
    const isValid =
      signal.kind === 'ping'
        ? sender.node.index === hubOf(topology, identity)
        : signal.kind === 'awake' || signal.origin < topology.nodes.length;
    if (!isValid) throw new WireFault('bad-value');
    onSignal(signal, (reply) => {
      const frame = new ByteWriter();
      writeSignal(frame, reply);
      stream.write(frame.written());
    });
  }

  /** Decodes and delivers a message. Returns its channel, or null if the peer was refused. */
  #deliver(connection: Connection, tag: number, payload: ByteReader): TopologyChannel | null {
    const permission = connection.permissions[tag - CHANNEL_0];
    if (permission === undefined) throw new WireFault('unknown-tag');
    const { name, codec, info } = permission.channel;
    const bytes = payload.end - payload.at;
    const fact = codec.decode(payload);
    payload.finish();
    if (!isPermitted(permission, fact)) {
      const detail = `a message on \`${name}\` names a sender other than this connection's`;
      this.#refuse(connection, { reason: 'forbidden', detail });
      return null;
    }
    const { peer } = connection;
    const { isSwamped, counters, onMessage, onRequest } = this.#options;
    // An operator limits its own traffic, and must get through to an overloaded group.
    if (isOperator(info.channel.from)) onMessage(name, fact);
    else if (peer.kind !== 'node') onRequest(name, fact, bytes);
    else if (!info.sequenced && isSwamped?.(peer.sender.node)) counters.dropped += 1;
    else onMessage(name, fact);
    return info;
  }

  #resume(sender: Sender, first: number): void {
    // After this node restarts, the sender continues with the first message that it never sent to
    // the old process.
    const maySkipAhead = sender.received === 0 && first > 0;
    if (first !== sender.received + 1 && !maySkipAhead) throw new WireFault('bad-value');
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
    const { from } = hello;
    let refused: Refused | null;
    if (hello.compart !== PROTOCOL_VERSION) {
      const detail = `this node uses protocol version ${PROTOCOL_VERSION}, not ${hello.compart}`;
      refused = { reason: 'protocol-version', detail };
    } else if (hello.plan !== plan) {
      refused = { reason: 'plan-hash', detail: 'this node runs another plan' };
    } else if (hello.to !== identity.name) {
      refused = { reason: 'wrong-node', detail: `this is ${identity.name}, not ${hello.to}` };
    } else if (from.kind === 'node') refused = this.#acceptNode(connection, from);
    else refused = this.#acceptClient(connection, from);
    if (refused !== null) this.#refuse(connection, refused);
    return refused === null;
  }

  #acceptNode(connection: Connection, from: NodeSender): Refused | null {
    const { topology, identity, membership, codecs, limits } = this.#options;
    const node = topology.nodes.find(
      ({ role, member, part }) =>
        role === from.role && member === from.member && part === from.part,
    );
    if (node === undefined || node.index === identity.index) {
      const detail = `${from.role}:${from.member}/${from.part} is not another node of this plan`;
      return { reason: 'unknown-sender', detail };
    }
    if (connection.identities?.includes(nodeIdentity(node.name)) === false) {
      return { reason: 'forbidden', detail: `the certificate is not that of ${node.name}` };
    }
    const refused = membership.checkHello(node, from);
    if (refused !== null) return refused;
    const previous = this.#senders.get(node.name);
    if (previous !== undefined && previous.connection !== null) this.#drop(previous.connection);
    const sender =
      previous?.life === from.life
        ? previous
        : { node, life: from.life, received: 0, acknowledged: 0, connection };
    sender.connection = connection;
    this.#senders.set(node.name, sender);
    connection.permissions = nodePermissions(topology, codecs, node, identity);
    connection.peer = { kind: 'resuming', sender };
    connection.frames.bytesMax = limits.frameBytesMax;
    connection.frames.joinedBytesMax = messageBytesMax;
    this.#welcome(connection, sender.received);
    return null;
  }

  #acceptClient(connection: Connection, from: ClientSender): Refused | null {
    const { topology, identity, codecs, limits, counters, membership } = this.#options;
    const role = topology.program.roles.find((each) => each.name === from.role);
    const end = from.first + from.count;
    const ids = `${from.role}:${from.first} to ${end - 1}`;
    if (role?.external !== true || from.count === 0 || end > topology.members(from.role)) {
      return { reason: 'unknown-sender', detail: `${ids} are not all clients of this plan` };
    }
    const isCovered =
      connection.identities === null ||
      rangesOf(connection.identities).some(
        (range) =>
          range.role === from.role && range.first <= from.first && end <= range.first + range.count,
      );
    // Anybody with a certificate may read the directory.
    const isReader = from.role === READER && from.count === 1;
    if (!isCovered && !isReader)
      return { reason: 'forbidden', detail: `the certificate does not cover ${ids}` };
    const refused = membership.checkClient();
    if (refused !== null) return refused;
    if (this.#ports.some((port) => port.overlaps(from) && port.sender.token !== from.token)) {
      return { reason: 'clients-taken', detail: `${ids} overlap with another connection` };
    }
    for (const each of this.#connections) {
      if (each.peer.kind === 'client' && each.peer.port.overlaps(from)) this.#drop(each);
    }
    const port = new ClientPort(from, connection.stream, {
      bytesMax: limits.frameBytesMax,
      queueHighBytes: limits.clientQueueBytes,
      stallMs: limits.frameMs,
      onSlow: () => {
        counters.cutOff += 1;
        this.#drop(connection);
      },
    });
    this.#ports = [...this.#ports, port];
    connection.permissions = clientPermissions(topology, codecs, from, identity);
    connection.peer = { kind: 'client', port };
    // An operator carries stored facts, which can be larger than any request.
    const carriesFacts = isOperator(from.role);
    connection.frames.bytesMax = carriesFacts ? limits.frameBytesMax : requestBytesMax;
    connection.frames.joinedBytesMax = carriesFacts ? messageBytesMax : requestBytesMax;
    this.#welcome(connection, 0);
    return null;
  }

  #welcome(connection: Connection, received: number): void {
    connection.cancelHandshakeTimeout();
    const reply = new ByteWriter();
    const timeMs = Math.round(this.#options.wallClockMs());
    writeJsonFrame(reply, TAG.welcome, { ...this.#options.membership.self, received, timeMs });
    connection.stream.write(reply.written());
    this.#applyPause(connection);
  }

  #refuse(connection: Connection, { reason, detail }: Refused): void {
    const { counters, logger } = this.#options;
    if (reason !== 'not-ready') {
      counters.refused[reason] = (counters.refused[reason] ?? 0) + 1;
      logger.warn({ peer: connection.identities?.[0], reason, detail }, 'refused a connection');
    }
    const reply = new ByteWriter();
    writeJsonFrame(reply, TAG.refused, { reason, detail: detail.slice(0, 400) });
    connection.stream.write(reply.written());
    this.#unregister(connection);
    connection.stream.end();
  }
}
