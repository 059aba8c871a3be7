/** Where the messages of a node go: to the link of another node, to a client, or into its own inbox. */
import type { Outgoing } from '../exec/node-state.ts';
import type { Fact } from '../exec/value.ts';
import { ByteWriter } from '../wire/byte-writer.ts';
import { type ChannelCodec, writeMessage } from '../wire/program-codecs.ts';
import { EncodeFault } from '../wire/wire-fault.ts';
import type { Intake } from './intake.ts';
import type { RuntimeLimits } from './limits.ts';
import type { Link } from './link.ts';
import { type NodePlace, type Receiver, TO_CLIENT, type Topology } from './topology.ts';

/** `none`: each message has a tick of its own and leaves in a write of its own. */
export type Batching = 'tick' | 'none';

export interface OutletsOptions {
  readonly topology: Topology;
  readonly place: NodePlace;
  readonly codecs: readonly ChannelCodec[];
  readonly batching: Batching;
  readonly limits: RuntimeLimits;
  /** By node; null for those that it never sends to. */
  readonly links: readonly (Link | null)[];
  readonly clients: Pick<Intake, 'toClient' | 'flush'>;
  readonly toSelf: (channel: string, fact: Fact) => void;
}

/** What sending on a channel takes. */
interface Outlet {
  readonly codec: ChannelCodec;
  readonly receiver: Receiver;
  /** By member, where a broadcast is the same bytes on each of several links; else null. */
  readonly everyone: readonly Link[] | null;
}

export class Outlets {
  readonly #options: OutletsOptions;
  readonly #outlets: ReadonlyMap<string, Outlet>;
  /** Of the message before, and its channel as that one named it: most come in runs of one channel. */
  #outlet: Outlet | null = null;
  #outletFor = '';
  readonly #broadcasts = new ByteWriter();
  /** The place in the outbox of the message that is being sent. */
  #at = 0;

  constructor(options: OutletsOptions) {
    this.#options = options;
    this.#outlets = new Map(options.codecs.map((codec) => [codec.name, outletOf(options, codec)]));
  }

  /** Hands the messages on in their order; they leave at the next flush. Says what is wrong with the first one that can't be sent. */
  send(outbox: readonly Outgoing[]): string | null {
    let problem: string | null = null;
    try {
      for (this.#at = 0; this.#at < outbox.length && problem === null; ) {
        problem = this.#sendNext(outbox);
      }
    } catch (thrown) {
      if (!(thrown instanceof EncodeFault)) throw thrown;
      problem = `\`${outbox[this.#at]?.channel}\` can't be sent: ${thrown.message}`;
    }
    if (problem === null) return null;
    return `${problem} (${this.#options.place.name}, ${outbox[this.#at]?.clause})`;
  }

  #sendNext(outbox: readonly Outgoing[]): string | null {
    const { place, batching, links, clients } = this.#options;
    const { channel, destination, fact } = outbox[this.#at] as Outgoing;
    if (this.#outletFor !== channel) this.#outlet = this.#outlets.get(channel) ?? null;
    this.#outletFor = channel;
    const outlet = this.#outlet;
    if (outlet === null) return `\`${channel}\` is no channel of the plan`;
    const { codec, everyone } = outlet;
    if (everyone !== null && isBroadcast(outbox, this.#at, channel, everyone.length)) {
      this.#broadcast(outbox, codec, everyone);
      return null;
    }
    const to = outlet.receiver(destination, fact);
    if (typeof to !== 'number') return to.message;
    if (to === TO_CLIENT) {
      clients.toClient(codec, destination, fact);
      if (batching === 'none') clients.flush();
    } else if (to === place.index) this.#options.toSelf(channel, fact);
    else {
      links[to]?.send(codec, fact);
      if (batching === 'none') links[to]?.flush();
    }
    this.#at += 1;
    return null;
  }

  /** Broadcasts that follow each other on one channel are encoded once, and copied to each link as a whole. */
  #broadcast(outbox: readonly Outgoing[], codec: ChannelCodec, everyone: readonly Link[]): void {
    const frames = this.#broadcasts;
    const options = { client: null, bytesMax: this.#options.limits.frameBytesMax };
    let count = 0;
    do {
      writeMessage(frames, codec, (outbox[this.#at] as Outgoing).fact, options);
      count += 1;
      this.#at += everyone.length;
    } while (isBroadcast(outbox, this.#at, codec.name, everyone.length));
    const bytes = frames.written();
    for (const link of everyone) link.sendFrames(codec, bytes, count);
    frames.reset();
  }
}

/** From this place on, one and the same fact goes to each member in turn. */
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

function outletOf({ topology, links, batching }: OutletsOptions, codec: ChannelCodec): Outlet {
  const { name, to } = codec.place.channel;
  const nodes = topology.nodes.filter(({ role }) => role === to);
  const everyone = nodes.flatMap(({ index, part }) => (part === 0 ? (links[index] ?? []) : []));
  // Not so where a member has parts, or is this node.
  const isWhole = everyone.length === nodes.length && everyone.length > 1;
  return {
    codec,
    receiver: topology.receiver(name),
    everyone: isWhole && batching === 'tick' ? everyone : null,
  };
}
