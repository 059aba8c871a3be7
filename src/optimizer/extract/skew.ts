/**
 * Estimates partition skew: the share of a component's work that falls on the busiest of k
 * partitions. A key with few values or one very frequent value leaves most work on one partition.
 */

import type { KeyDistribution } from '../../language/plan/load-profile.ts';
import type { Policy } from '../rewrite/language.ts';
import type { ComponentLoad } from './component-load.ts';

/**
 * Returns the busiest partition's share as a function of k. The share is between 1/k and 1, and
 * does not increase with k. Channels are weighted by their messages, since messages cause the work.
 */
export function busiestShare(load: ComponentLoad, policy: Policy): (processes: number) => number {
  const channels = keyedChannels(load, policy);
  return (processes) => {
    if (channels.length === 0) return 1;
    let share = 0;
    for (const { weight, columns } of channels) {
      share += weight * smallest(columns, (column) => columnShare(column, processes));
    }
    return share;
  };
}

/**
 * Returns the share of messages that carry the most frequent key. It breaks ties between policies
 * that balance equally well at one process count.
 */
export function heaviestShare(load: ComponentLoad, policy: Policy): number {
  const channels = keyedChannels(load, policy);
  if (channels.length === 0) return 1;
  return channels.reduce(
    (sum, { weight, columns }) => sum + weight * smallest(columns, (column) => column.heaviest),
    0,
  );
}

interface KeyedChannel {
  /** The channel's share of the component's messages. */
  readonly weight: number;
  /** The distributions of the key's columns. */
  readonly columns: readonly KeyDistribution[];
}

function keyedChannels(load: ComponentLoad, policy: Policy): readonly KeyedChannel[] {
  const total = load.arrivals.reduce((sum, each) => sum + each.messages, 0);
  return load.arrivals
    .filter((arrival) => arrival.messages > 0)
    .map(({ channel, messages, keys, functions = () => undefined }) => ({
      weight: messages / total,
      columns: (policy[channel] ?? []).flatMap((term) => {
        const distribution = typeof term === 'number' ? keys[term] : functions(term);
        return distribution ?? [];
      }),
    }));
}

/**
 * Returns the smallest share of any key column, or 1 for an empty key. This is an upper bound: a
 * compound key has at least as many values as each column, and none of them is more frequent.
 */
function smallest(
  columns: readonly KeyDistribution[],
  shareOf: (column: KeyDistribution) => number,
): number {
  let share = 1;
  for (const column of columns) share = Math.min(share, shareOf(column));
  return share;
}

/** A value is hot if it is this many times as frequent as the average one, which chance rarely is. */
const hotFactor = 5;

/**
 * Returns the busiest partition's share for one column. The partition of a hot value also gets its
 * part of the others. Values that are mostly new (command ids, slots, many keys) divide evenly, as
 * long as there are enough of them. Otherwise the values are a fixed set, and the busiest partition
 * has either the most values or the most frequent one.
 */
function columnShare(column: KeyDistribution, processes: number): number {
  const { distinct, late, heaviest, population = Number.POSITIVE_INFINITY } = column;
  if (heaviest * distinct >= hotFactor) return heaviest + (1 - heaviest) / processes;
  if (distinct > 1 && late * 3 >= distinct) return 1 / Math.min(processes, population);
  return Math.max(Math.ceil(distinct / processes) / distinct, heaviest);
}
