/** Reads the state of a deployment while it serves, for a backup or for the trial of an upgrade. */

import { at } from '../../base/assert.ts';
import type { BucketRange } from '../../language/ir/buckets.ts';
import { backoffMs } from '../client/backoff.ts';
import { type Group, NOBODY } from '../client/catalog.ts';
import { ClientError } from '../client/errors.ts';
import { type Admin, groupIn } from './admin.ts';
import type { Row } from './group-operator.ts';
import type { Release } from './release.ts';
import { bucketsOfRows } from './upgrade.ts';

const patienceMs = 60_000;
const retryMs = 200;

/** Resolves with all snapshots of `readBuckets`. */
export async function readAllBuckets(
  ...args: Parameters<typeof readBuckets>
): Promise<readonly (readonly Row[])[]> {
  const snapshots: (readonly Row[])[] = [];
  for await (const rows of readBuckets(...args)) snapshots.push(rows);
  return snapshots;
}

/**
 * Yields the rows of each snapshot. Each bucket of a role is in exactly one, even if it moves
 * meanwhile, or in none if it is not selected or has had no owner yet. The selected groups must have
 * the tables of `release`.
 */
export async function* readBuckets(
  admin: Admin,
  release: Release,
  { lo, hi }: BucketRange,
  isSelected: (group: Group, bucket: number) => boolean | Promise<boolean>,
): AsyncIterable<readonly Row[]> {
  const bucketOf = bucketsOfRows(release, lo, admin.functions);
  const missing = new Set(Array.from({ length: hi - lo }, (_, index) => lo + index));
  let deadline = admin.now() + patienceMs;
  async function* readGroup(group: Group): AsyncIterable<readonly Row[]> {
    for await (const { buckets, rows } of (await admin.operatorOf(group, lo)).capture()) {
      const taken = new Set<number | null>(buckets.filter((bucket) => missing.delete(bucket)));
      if (taken.size === 0) continue;
      // The sessions have no bucket.
      taken.add(null);
      yield rows.filter((row) => taken.has(bucketOf(row)));
      deadline = admin.now() + patienceMs;
    }
  }
  while (missing.size > 0) {
    if (admin.now() > deadline)
      throw new ClientError('unavailable', 'a move does not end; `optimize status` shows it');
    const { catalog, owners } = await admin.read();
    const ownerOf = (bucket: number): Group => groupIn(catalog, at(owners, bucket));
    for (const bucket of missing) {
      if (owners[bucket] === NOBODY || !(await isSelected(ownerOf(bucket), bucket)))
        missing.delete(bucket);
    }
    if (missing.size === 0) break;
    const missed = missing.size;
    try {
      yield* readGroup(ownerOf(Math.min(...missing)));
    } catch (thrown) {
      if (!(thrown instanceof ClientError) || admin.now() > deadline) throw thrown;
    }
    // Each attempt takes snapshots, which pause the group.
    const stuckMs = admin.now() - (deadline - patienceMs);
    if (missing.size === missed) await admin.pause(backoffMs(retryMs, stuckMs));
  }
}
