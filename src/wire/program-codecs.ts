/** The codecs of all channels of a program, by the numbers that the wire calls them. */
import type { Fact } from '../exec/value.ts';
import type { ChannelPlace, Topology } from '../runtime/topology.ts';
import type { ByteWriter } from './byte-writer.ts';
import { type FactCodec, factCodec } from './fact-codec.ts';
import { CHANNEL_0 } from './handshake.ts';

export interface ChannelCodec {
  readonly place: ChannelPlace;
  /** Of the channel, as code has it: see `interned`. */
  readonly name: string;
  readonly codec: FactCodec;
}

/** By place in the program's channels. */
export function programCodecs(topology: Topology): readonly ChannelCodec[] {
  const { program, members } = topology;
  return Array.from(topology.channels.values(), (place) => ({
    place,
    name: interned(place.channel.name),
    codec: factCodec(place.channel.columns, { program, members }),
  }));
}

/** The engine keeps one copy of each key and literal, and compares those by address; other texts letter by letter. */
function interned(name: string): string {
  return Object.keys({ [name]: true })[0] ?? name;
}

/** A whole frame; `client` is the receiver of an answer. Throws `EncodeFault` and leaves nothing behind. */
export function writeMessage(
  to: ByteWriter,
  { place, codec }: ChannelCodec,
  fact: Fact,
  options: { readonly client: number | null; readonly bytesMax: number },
): void {
  const start = to.beginFrame(CHANNEL_0 + place.index);
  try {
    if (options.client !== null) to.u32(options.client);
    codec.encode(fact, to);
    to.endFrame(start, options.bytesMax);
  } catch (thrown) {
    to.at = start;
    throw thrown;
  }
}
