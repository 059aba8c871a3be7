/** The numbers of batchers, groups and partitions with sessions, which `service-counts.ts` solves. */

import { defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import { channelNamed, isRequest } from '../../language/ir/schema.ts';
import type { Family, PartitionedRole, ServiceParts } from '../../language/replication/design.ts';
import { type Arrival, type Count, type Measured, roleLoads } from './component-load.ts';
import { busiestGroupShare, busiestShare } from './skew.ts';

/** The values of counts, by parameter. */
export type Counts = Readonly<Record<string, number>>;

export function groupCount(
  measured: Measured,
  { front, groups }: Family,
  keys: Keys,
  commandsByBucket: Parameters<typeof busiestGroupShare>[0],
): Count {
  const load = defined(roleLoads(measured).get(front), 'a role has a load');
  const isRouted = ({ channel }: Arrival) => channelNamed(measured.program, channel)?.group;
  const byKey = busiestShare({ ...load, arrivals: load.arrivals.filter(isRouted) }, keys);
  const byBucket = busiestGroupShare(commandsByBucket);
  const shareOf = (count: number): number => Math.max(byKey(count), byBucket(count));
  return { parameter: groups, min: 2, role: null, shareOf };
}

export function partitionCount(
  measured: Measured,
  { role, parts }: PartitionedRole,
  keys: Keys,
): Count {
  const load = defined(roleLoads(measured).get(role), 'a role has a load');
  return { parameter: parts, min: 2, role, shareOf: busiestShare(load, keys) };
}

export function batcherCount(
  measured: Measured,
  { batcher, batchers, batchersMin: min, inputs }: ServiceParts,
): Count {
  const load = defined(roleLoads(measured).get(batcher), 'a batcher has a load');
  const commands = load.arrivals.filter(({ channel }) => inputs.includes(channel));
  const requests = commands.filter(({ channel }) => isRequest(measured.program, channel));
  // Other roles send to the first batchers only, so more batchers share only the clients' commands.
  const shared = messagesOf(requests) / messagesOf(commands) || 0;
  const shareOf = (count: number): number => 1 - shared + (shared * min) / count;
  return { parameter: batchers, min, role: batcher, shareOf };
}

function messagesOf(arrivals: readonly Arrival[]): number {
  return sum(arrivals.map(({ messages }) => messages));
}
