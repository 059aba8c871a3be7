/** Dispatches the outgoing messages of a node to links, to clients, or to its own inbox. */
import { type ClausePlaces, describeFault } from '../../../engine/exec/fault.ts';
import { oversizeFault } from '../../../engine/exec/message-limits.ts';
import type { Outgoing } from '../../../engine/exec/node-state.ts';
import {
  type Router,
  TO_CLIENT,
  type Topology,
  type TopologyNode,
} from '../../../engine/exec/topology.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { staysInGroup } from '../../../language/ir/size.ts';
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
  readonly places?: ClausePlaces | undefined;
  readonly codecs: readonly ChannelCodec[];
  readonly batching: Batching;
  readonly limits: RuntimeLimits;
  /** Indexed by node; null for nodes that this one never sends to. */
  readonly links: readonly (Link | null)[];
  readonly clients: Pick<InboundConnections, 'sendToClient' | 'flush'>;
  readonly toSelf: (channel: string, fact: Fact, clause: string) => void;
  readonly onFault: (message: string) => boolean;
}

/** Frames that are encoded once and then handed to some links together. */
interface Lane {
  readonly frames: ByteWriter;
  count: number;
  readonly links: readonly Link[];
}

/** The precomputed data for sending on one channel. */
interface ChannelRoute {
  readonly codec: ChannelCodec;
  readonly router: Router;
  readonly members: number;
  /**
   * By node: the lane to that partition of every member. Null if a broadcast cannot
   * send the same bytes to all of them.
   */
  readonly broadcastLanes: readonly (Lane | undefined)[] | null;
  /**
   * By node: the lane to it. Null unless the channel is reliable: a link then keeps a copy of the
   * frames, which costs far less for many at once.
   */
  readonly reliableLanes: readonly (Lane | undefined)[] | null;
}

export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #routes: ReadonlyMap<string, ChannelRoute>;
  /** Caches the last lookup, because messages usually come in runs on one channel. */
  #lastRoute: ChannelRoute | null = null;
  #lastChannel = '';
  /** The lanes that hold frames. */
  readonly #filled: Lane[] = [];
  /** Index in the outbox of the message being sent. */
  #at = 0;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    const buffers: (ByteWriter | undefined)[] = [];
    this.#routes = new Map(
      options.codecs.map((codec) => [codec.name, routeOf(options, codec, buffers)]),
    );
  }

  /**
   * Buffers the messages, in order, until the next flush. One that cannot be sent is left out and
   * reported to `onFault`, which returns false to leave out the rest too.
   */
  send(outbox: readonly Outgoing[]): void {
    for (this.#at = 0; this.#at < outbox.length; ) {
      let problem: string | null;
      try {
        problem = this.#sendNext(outbox);
      } catch (thrown) {
        if (!(thrown instanceof EncodeFault)) throw thrown;
        this.#emptyLanes();
        problem = `cannot send \`${outbox[this.#at]?.channel}\`: ${thrown.message}`;
      }
      if (problem === null) continue;
      const { identity, places, onFault } = this.#options;
      const clause = outbox[this.#at]?.clause ?? null;
      if (!onFault(describeFault({ message: problem, node: identity.name, clause }, places)))
        return;
      this.#at += 1;
    }
  }

  /** Sends the message at `#at`, or a run that starts there. Returns why it cannot, or null. */
  #sendNext(outbox: readonly Outgoing[]): string | null {
    const { identity, batching, links, clients } = this.#options;
    const { channel, destination, fact, clause } = outbox[this.#at] as Outgoing;
    if (this.#lastChannel !== channel) this.#lastRoute = this.#routes.get(channel) ?? null;
    this.#lastChannel = channel;
    const route = this.#lastRoute;
    if (route === null) return `\`${channel}\` is not a channel of the plan`;
    const { codec, members, broadcastLanes, reliableLanes } = route;
    if (broadcastLanes !== null && this.#sendRun(outbox, route, broadcastLanes, members))
      return null;
    if (reliableLanes !== null && this.#sendRun(outbox, route, reliableLanes, 1)) return null;
    const to = route.router(destination, fact, identity.group);
    if (typeof to !== 'number') return to.message;
    if (to === TO_CLIENT) {
      clients.sendToClient(codec, destination, fact);
      if (batching === 'none') clients.flush();
    } else if (to === identity.index) {
      // This message is never encoded, but a plan may move its receiver to another process.
      const fault = oversizeFault(this.#options.topology.program, codec.info, fact);
      if (fault !== null) return fault.message;
      this.#options.toSelf(channel, fact, clause);
    } else {
      links[to]?.send(codec, fact);
      if (batching === 'none') links[to]?.flush();
    }
    this.#at += 1;
    return null;
  }

  /**
   * Sends consecutive messages of one channel through lanes, `width` messages per frame: one, or a
   * broadcast. Returns false if the first message does not qualify.
   */
  #sendRun(
    outbox: readonly Outgoing[],
    { codec, router, members, broadcastLanes }: ChannelRoute,
    lanes: readonly (Lane | undefined)[],
    width: number,
  ): boolean {
    const options = { client: null, bytesMax: this.#options.limits.frameBytesMax };
    const isBroadcastRun = width > 1;
    const filled = this.#filled;
    for (; this.#at < outbox.length; this.#at += width) {
      const { channel, destination, fact } = outbox[this.#at] as Outgoing;
      if (channel !== codec.name) break;
      // A run consists only of broadcasts, or only of single messages.
      const isShared = broadcastLanes !== null && isBroadcast(outbox, this.#at, channel, members);
      if (isShared !== isBroadcastRun) break;
      const to = router(destination, fact, this.#options.identity.group);
      const lane = typeof to === 'number' ? lanes[to] : undefined;
      if (lane === undefined) break;
      writeMessage(lane.frames, codec, fact, options);
      if (lane.count === 0) filled.push(lane);
      lane.count += 1;
    }
    const isSent = filled.length > 0;
    this.#emptyLanes();
    return isSent;
  }

  /** Hands the frames of the current run to their links. */
  #emptyLanes(): void {
    const { codec } = this.#lastRoute as ChannelRoute;
    for (let lane = this.#filled.pop(); lane !== undefined; lane = this.#filled.pop()) {
      const bytes = lane.frames.written();
      for (const link of lane.links) link.sendFrames(codec, bytes, lane.count);
      lane.frames.reset();
      lane.count = 0;
    }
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

/** `buffers` has one writer per node, which all channels share. */
function routeOf(
  { topology, identity, links, batching }: DispatcherOptions,
  codec: ChannelCodec,
  buffers: (ByteWriter | undefined)[],
): ChannelRoute {
  const { name, to } = codec.info.channel;
  const members = topology.members(to);
  const stays = staysInGroup(topology.program, codec.info.channel);
  const receivers = topology.nodes.filter(
    ({ role, group }) => role === to && (!stays || group === identity.group),
  );
  const lanesTo = (group: (node: TopologyNode) => readonly TopologyNode[]): (Lane | undefined)[] =>
    topology.nodes.map((node) => {
      if (node.role !== to) return undefined;
      const groupLinks = group(node).flatMap(({ index }) => links[index] ?? []);
      if (groupLinks.length === 0) return undefined;
      const frames = buffers[node.index] ?? new ByteWriter();
      buffers[node.index] = frames;
      return { frames, count: 0, links: groupLinks };
    });
  // False if this node is one of the receivers.
  const hasAllLinks = receivers.every(({ index }) => links[index] !== null);
  const canBroadcast = batching === 'tick' && hasAllLinks && receivers.length > 0 && members > 1;
  return {
    codec,
    router: topology.router(name),
    members,
    broadcastLanes: canBroadcast
      ? lanesTo(({ part }) => receivers.filter((each) => each.part === part))
      : null,
    reliableLanes: batching === 'tick' && codec.info.sequenced ? lanesTo((node) => [node]) : null,
  };
}
