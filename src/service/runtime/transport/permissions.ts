/**
 * What an authenticated peer may send: the channels that the program gives it, with its own
 * id wherever the program names the sender.
 */
import { sendsBetween, type Topology, type TopologyNode } from '../../../engine/exec/topology.ts';
import type { Fact, Value } from '../../../engine/exec/value.ts';
import { senderPath } from '../../../language/ir/sender.ts';
import type { ClientRange } from '../../wire/identity.ts';
import type { ChannelCodec } from '../../wire/program-codecs.ts';

export interface Permission {
  readonly channel: ChannelCodec;
  /** The places in a message that name its sender, each a column and indexes into nested tuples. */
  readonly senderPaths: readonly (readonly number[])[];
  /** The ids that may stand there. */
  readonly first: number;
  readonly count: number;
}

/** Returns, by channel index, what one node may send to another. */
export function nodePermissions(
  topology: Topology,
  codecs: readonly ChannelCodec[],
  from: TopologyNode,
  to: TopologyNode,
): readonly (Permission | undefined)[] {
  const sends = sendsBetween(topology, from, to);
  return codecs.map((channel) => {
    const heads = sends.filter(({ relation }) => relation === channel.name);
    if (heads.length === 0) return undefined;
    // An aggregate may fill several columns, so only the arguments before the first are considered.
    const isMe = (column: number): boolean =>
      heads.every(({ args }) => {
        const arg = args[column];
        const isAligned = args.slice(0, column).every(({ kind }) => kind === 'plain');
        return isAligned && arg?.kind === 'plain' && arg.value.kind === 'me';
      });
    const senderColumns = [...channel.info.channel.columns.keys()].filter(isMe);
    const senderPaths = senderColumns.map((column) => [column]);
    return { channel, senderPaths, first: from.member, count: 1 };
  });
}

/** Returns, by channel index, what a group of clients may send to a node. */
export function clientPermissions(
  { program }: Topology,
  codecs: readonly ChannelCodec[],
  { role, first, count }: ClientRange,
  to: TopologyNode,
): readonly (Permission | undefined)[] {
  return codecs.map((channel) => {
    const declared = channel.info.channel;
    if (declared.from !== role || declared.to !== to.role) return undefined;
    const path = senderPath(program, declared);
    return { channel, senderPaths: path === null ? [] : [path], first, count };
  });
}

/** Returns true if a decoded message names no sender other than its real one. */
export function isPermitted({ senderPaths, first, count }: Permission, fact: Fact): boolean {
  for (const path of senderPaths) {
    let id: Value = fact;
    for (const at of path) id = (id as Fact)[at] as Value;
    if (typeof id !== 'number' || id < first || id >= first + count) return false;
  }
  return true;
}
