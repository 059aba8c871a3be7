/**
 * Estimates partition skew: the share of a component's work that falls on the busiest of k
 * partitions. A key with few values or one very frequent value leaves most work on one partition.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { bucketCount, groupOfBucket } from '../../language/ir/buckets.ts';
import type { KeyDistribution } from '../../language/plan/load-profile.ts';
import type { Policy } from '../rewrite/language.ts';
import type { ComponentLoad } from './component-load.ts';

/**
 * Returns the busiest partition's share as a function of k. The share is between 1/k and 1, and
 * does not increase with k. Channels are weighted by their messages, since messages cause the work.
 */
export function busiestShare(load: ComponentLoad, policy: Policy): (processes: number) => number {
  const channels = keyedChannels(load, policy);
  return (processes) => weightedShare(channels, (column) => columnShare(column, processes));
}

/**
 * Returns the share of messages that carry the most frequent key. It breaks ties between policies
 * that balance equally well at one process count.
 */
export function heaviestShare(load: ComponentLoad, policy: Policy): number {
  return weightedShare(keyedChannels(load, policy), (column) => column.heaviest);
}

interface KeyedChannel {
  /** The channel's share of the component's messages. */
  readonly weight: number;
  /** The distributions of the key's columns. */
  readonly columns: readonly KeyDistribution[];
}

function keyedChannels(load: ComponentLoad, policy: Policy): readonly KeyedChannel[] {
  const total = sum(load.arrivals.map(({ messages }) => messages));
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
 * Averages a share over the channels. A channel has the smallest share of any key column, or 1 for
 * an empty key. This is an upper bound: a compound key has at least as many values as each column,
 * and none of them is more frequent.
 */
function weightedShare(
  channels: readonly KeyedChannel[],
  shareOf: (column: KeyDistribution) => number,
): number {
  if (channels.length === 0) return 1;
  return sum(channels.map(({ weight, columns }) => weight * Math.min(1, ...columns.map(shareOf))));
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

/** The busiest of 256 equal groups exceeds this many standard deviations in under 1 % of the samples. */
const deviationsMax = 4;

/**
 * Returns the busiest group's share as a function of their number. `buckets` has the commands of each
 * bucket, because few keys need not spread evenly over them.
 */
export function busiestGroupShare(buckets: ReadonlyMap<number, number>): (count: number) => number {
  const total = sum([...buckets.values()]);
  const reachesMost = buckets.size > bucketCount / 2;
  const shares: number[] = [];
  for (let count = 1; count <= bucketCount; count++) {
    const loads = new Array<number>(count).fill(0);
    for (const [bucket, commands] of buckets) {
      const group = groupOfBucket(bucket, count);
      loads[group] = at(loads, group) + commands;
    }
    const even = Math.ceil(bucketCount / count) / bucketCount;
    const most = Math.max(...loads);
    // Many keys count as uniform unless the sample is too uneven for that.
    const isChance = most <= even * total + deviationsMax * Math.sqrt(even * total);
    const isEven = total === 0 || (reachesMost && isChance);
    // A plan never has more groups than it needs, so a count that is worse than a smaller one is not chosen.
    shares.push(Math.min(shares.at(-1) ?? 1, isEven ? even : most / total));
  }
  return (count) => at(shares, Math.min(count, bucketCount) - 1);
}
