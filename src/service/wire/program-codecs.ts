/** The codecs of all channels of a program, and the framing of messages. */

import type { Topology, TopologyChannel } from '../../engine/exec/topology.ts';
import type { Fact } from '../../engine/exec/value.ts';
import type { ByteWriter } from './byte-writer.ts';
import { type FactCodec, factCodec } from './fact-codec.ts';
import { CHANNEL_0 } from './handshake.ts';

/** What it takes to write a message. */
export interface MessageCodec {
  readonly info: { readonly index: number };
  readonly codec: FactCodec;
}

export interface ChannelCodec extends MessageCodec {
  readonly info: TopologyChannel;
  /** The channel name, interned so that it compares quickly with literals in generated code. */
  readonly name: string;
}

/** Returns the codecs by channel index. */
export function programCodecs(topology: Topology): readonly ChannelCodec[] {
  const { program, members } = topology;
  return Array.from(topology.channels.values(), (info) => ({
    info,
    name: interned(info.channel.name),
    codec: factCodec(info.channel.columns, { program, members }),
  }));
}

/**
 * V8 interns property keys and literals and compares them by address. Other strings are compared by
 * content.
 */
function interned(name: string): string {
  return Object.keys({ [name]: true })[0] ?? name;
}

/**
 * Writes one message as a frame. `client` is the recipient of a reply, or null for a message to a
 * node. On `EncodeFault`, the writer is left unchanged.
 */
export function writeMessage(
  to: ByteWriter,
  { info, codec }: MessageCodec,
  fact: Fact,
  options: { readonly client: number | null; readonly bytesMax: number },
): void {
  const start = to.beginFrame(CHANNEL_0 + info.index);
  try {
    if (options.client !== null) to.u32(options.client);
    codec.encode(fact, to);
    to.endFrame(start, options.bytesMax);
  } catch (thrown) {
    to.at = start;
    throw thrown;
  }
}
