/** Dispatches the outgoing messages of a node to links, to clients, or to its own inbox. */
import { oversizeFault } from '../../exec/message-limits.ts';
import type { Outgoing } from '../../exec/node-state.ts';
import { type Router, TO_CLIENT, type Topology, type TopologyNode } from '../../exec/topology.ts';
import type { Fact } from '../../exec/value.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import { type ChannelCodec, writeMessage } from '../../wire/program-codecs.ts';
import { EncodeFault } from '../../wire/wire-fault.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { InboundConnections } from '../transport/inbound.ts';
import type { Link } from '../transport/link.ts';

/**
 * With `tick`, queued inputs form one batch and their messages share a write. With `none`, every
 * message has its own tick and write.
 */
export type Batching = 'tick' | 'none';

export interface DispatcherOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly codecs: readonly ChannelCodec[];
  readonly batching: Batching;
  readonly limits: RuntimeLimits;
  /** Indexed by node; null for nodes that this one never sends to. */
  readonly links: readonly (Link | null)[];
  readonly clients: Pick<InboundConnections, 'sendToClient' | 'flush'>;
  readonly toSelf: (channel: string, fact: Fact) => void;
}

/** The precomputed data for sending on one channel. */
interface ChannelRoute {
  readonly codec: ChannelCodec;
  readonly router: Router;
  /**
   * The link to each member, if a broadcast can send the same bytes on all of them; otherwise null.
   */
  readonly broadcastLinks: readonly Link[] | null;
}

export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #routes: ReadonlyMap<string, ChannelRoute>;
  /** Caches the last lookup, because messages usually come in runs on one channel. */
  #lastRoute: ChannelRoute | null = null;
  #lastChannel = '';
  readonly #broadcasts = new ByteWriter();
  /** Index in the outbox of the message being sent. */
  #at = 0;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#routes = new Map(options.codecs.map((codec) => [codec.name, routeOf(options, codec)]));
  }

  /**
   * Buffers the messages, in order, until the next flush. Stops at the first that cannot be sent
   * and returns an error message; returns null on success.
   */
  send(outbox: readonly Outgoing[]): string | null {
    let problem: string | null = null;
    try {
      for (this.#at = 0; this.#at < outbox.length && problem === null; ) {
        problem = this.#sendNext(outbox);
      }
    } catch (thrown) {
      if (!(thrown instanceof EncodeFault)) throw thrown;
      problem = `cannot send \`${outbox[this.#at]?.channel}\`: ${thrown.message}`;
    }
    if (problem === null) return null;
    return `${problem} (${this.#options.identity.name}, ${outbox[this.#at]?.clause})`;
  }

  #sendNext(outbox: readonly Outgoing[]): string | null {
    const { identity, batching, links, clients } = this.#options;
    const { channel, destination, fact } = outbox[this.#at] as Outgoing;
    if (this.#lastChannel !== channel) this.#lastRoute = this.#routes.get(channel) ?? null;
    this.#lastChannel = channel;
    const route = this.#lastRoute;
    if (route === null) return `\`${channel}\` is not a channel of the plan`;
    const { codec, broadcastLinks } = route;
    if (broadcastLinks !== null && isBroadcast(outbox, this.#at, channel, broadcastLinks.length)) {
      this.#broadcast(outbox, codec, broadcastLinks);
      return null;
    }
    const to = route.router(destination, fact);
    if (typeof to !== 'number') return to.message;
    if (to === TO_CLIENT) {
      clients.sendToClient(codec, destination, fact);
      if (batching === 'none') clients.flush();
    } else if (to === identity.index) {
      // This message is never encoded, but a plan may move its receiver to another process.
      const fault = oversizeFault(this.#options.topology.program, codec.info, fact);
      if (fault !== null) return fault.message;
      this.#options.toSelf(channel, fact);
    } else {
      links[to]?.send(codec, fact);
      if (batching === 'none') links[to]?.flush();
    }
    this.#at += 1;
    return null;
  }

  /** Encodes consecutive broadcasts on one channel once, and copies the bytes to each link. */
  #broadcast(
    outbox: readonly Outgoing[],
    codec: ChannelCodec,
    broadcastLinks: readonly Link[],
  ): void {
    const frames = this.#broadcasts;
    const options = { client: null, bytesMax: this.#options.limits.frameBytesMax };
    let count = 0;
    do {
      writeMessage(frames, codec, (outbox[this.#at] as Outgoing).fact, options);
      count += 1;
      this.#at += broadcastLinks.length;
    } while (isBroadcast(outbox, this.#at, codec.name, broadcastLinks.length));
    const bytes = frames.written();
    for (const link of broadcastLinks) link.sendFrames(codec, bytes, count);
    frames.reset();
  }
}

/**
 * Returns true if the messages from index `from` send the same fact to members 0, 1, 2 and so on.
 */
function isBroadcast(
  outbox: readonly Outgoing[],
  from: number,
  channel: string,
  members: number,
): boolean {
  if (from + members > outbox.length) return false;
  const { fact } = outbox[from] as Outgoing;
  for (let member = 0; member < members; member++) {
    const each = outbox[from + member] as Outgoing;
    if (each.fact !== fact || each.destination !== member || each.channel !== channel) return false;
  }
  return true;
}

function routeOf(
  { topology, links, batching }: DispatcherOptions,
  codec: ChannelCodec,
): ChannelRoute {
  const { name, to } = codec.info.channel;
  const nodes = topology.nodes.filter(({ role }) => role === to);
  const broadcastLinks = nodes.flatMap(({ index, part }) =>
    part === 0 ? (links[index] ?? []) : [],
  );
  // False if the role is partitioned or this node is one of its members.
  const hasLinkPerMember = broadcastLinks.length === nodes.length && broadcastLinks.length > 1;
  return {
    codec,
    router: topology.router(name),
    broadcastLinks: hasLinkPerMember && batching === 'tick' ? broadcastLinks : null,
  };
}
