/**
 * Decides linearizability of a register in O(n log n) time if no value is written twice, by the
 * zone test of Gibbons and Korach ("Testing Shared Memories", SIAM J. Computing 1997).
 *
 * A write and the reads of its value form a cluster, which must be contiguous in a linearization.
 * If some operation of a cluster returns before another is invoked, the cluster occupies at least
 * the time between the two: its forward zone. Otherwise it can take effect at one point of the time
 * that all its operations share: its backward zone. The history is linearizable if and only if no
 * two forward zones overlap, and no backward zone lies within a forward zone.
 */

import type { ClientOperation } from './client-history.ts';
import { type ClientValue, printClientValue } from './value.ts';

interface Cluster {
  readonly writeInvoked: number;
  firstReturn: number;
  lastInvocation: number;
}

/**
 * Returns true if the operations on one key are linearizable. Returns false if they are not, or if
 * the test does not apply because a value repeats or an operation is not a read or a write.
 */
export function passesZoneTest(
  operations: readonly ClientOperation[],
  initial: ClientValue,
): boolean {
  // The initial value counts as a write that returned before position 0.
  const clusters = new Map<string, Cluster>([
    [printClientValue(initial), { writeInvoked: -2, firstReturn: -1, lastInvocation: -2 }],
  ]);
  for (const { f, value, invoked, returned } of operations) {
    if (f === 'read') continue;
    const text = printClientValue(value);
    if (f !== 'write' || clusters.has(text)) return false;
    const firstReturn = returned ?? Number.POSITIVE_INFINITY;
    clusters.set(text, { writeInvoked: invoked, firstReturn, lastInvocation: invoked });
  }
  for (const { f, value, invoked, returned } of operations) {
    if (f !== 'read' || returned === null) continue;
    const cluster = clusters.get(printClientValue(value));
    if (cluster === undefined || returned < cluster.writeInvoked) return false;
    cluster.firstReturn = Math.min(cluster.firstReturn, returned);
    cluster.lastInvocation = Math.max(cluster.lastInvocation, invoked);
  }
  const start = (each: Cluster): number => Math.min(each.firstReturn, each.lastInvocation);
  let occupiedUntil = Number.NEGATIVE_INFINITY;
  for (const cluster of [...clusters.values()].sort((a, b) => start(a) - start(b))) {
    // This is the start of a forward zone, and the end of a backward zone.
    if (cluster.firstReturn < occupiedUntil) return false;
    if (cluster.firstReturn < cluster.lastInvocation) occupiedUntil = cluster.lastInvocation;
  }
  return true;
}
