/** The hosts of a deployment without a supervisor: what `optimize node` runs, and containers hold. */

import { join } from 'node:path';
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import type { Topology } from '../../engine/exec/topology.ts';
import { fileNameOf } from './identity.ts';

/** `host-N` with its nodes in the order of their ports, or a single node under its own name. */
export interface NamedHost {
  readonly name: string;
  readonly nodes: readonly string[];
}

/** Returns no host unless some nodes share one. `colocation` has each node's host, by node index. */
export function namedHosts(
  { nodes }: Topology,
  colocation: readonly number[],
): readonly NamedHost[] {
  const hosted = sortedBy(
    [...groupBy(nodes, ({ index }) => colocation[index] ?? index)],
    ([host]) => host,
  );
  if (hosted.length === nodes.length) return [];
  return hosted.map(([, own], number) => ({
    name: `host-${number}`,
    nodes: own.map(({ name }) => name),
  }));
}

/** Each node of a host keeps its data in a folder of its own, inside that of the host. */
export function folderOfNode(folder: string, host: NamedHost, node: string): string {
  return host.name === node ? folder : join(folder, fileNameOf(node));
}
