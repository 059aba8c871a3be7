/**
 * The recorded time of each slow test file. It balances the shards of a tier, and lets the longest
 * files start first. It never decides whether a test passes.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sortedStrings } from '../../src/base/order.ts';
import { root } from '../support/files.ts';
import type { Tier } from './tier-selection.ts';

/** Seconds, by the path of a test file. */
export type Durations = Readonly<Record<string, number>>;

const file = join(root, 'test/harness/durations.json');

/** The seconds assumed for a file without a record. Quicker files are not recorded. */
const secondsByDefault = 3;

const readAll = (): Record<Tier, Durations> => JSON.parse(readFileSync(file, 'utf8'));

/** Returns a function from the path of a test file to the seconds that it takes in the tier. */
export function durationsOf(tier: Tier): (path: string) => number {
  const durations = readAll()[tier];
  return (path) => durations[path] ?? secondsByDefault;
}

/** Records the measured files of a tier. The other files keep their records. */
export function recordDurations(tier: Tier, measured: Durations): void {
  const all = readAll();
  const merged = { ...all[tier], ...measured };
  const slow: Record<string, number> = {};
  for (const path of sortedStrings(Object.keys(merged))) {
    const seconds = Math.round(merged[path] ?? 0);
    if (seconds > secondsByDefault) slow[path] = seconds;
  }
  writeFileSync(file, `${JSON.stringify({ ...all, [tier]: slow }, null, 2)}\n`);
}

/**
 * Divides items into `count` shards of about equal total weight. Each item, heaviest first, goes to
 * the lightest shard (Graham's longest-processing-time rule).
 */
export function balancedShards<T>(
  items: readonly T[],
  count: number,
  weightOf: (item: T) => number,
): readonly (readonly T[])[] {
  const shards = Array.from({ length: count }, () => ({ items: [] as T[], weight: 0 }));
  for (const item of items.toSorted((a, b) => weightOf(b) - weightOf(a))) {
    const lightest = shards.reduce((best, each) => (each.weight < best.weight ? each : best));
    lightest.items.push(item);
    lightest.weight += weightOf(item);
  }
  return shards.map((shard) => shard.items);
}
