/** The shards of CI cover every test file, and the recorded durations belong to existing files. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { filesUnder, root } from '../support/files.ts';
import { balancedShards, type Durations } from './durations.ts';

test('each item is in exactly one shard, and the shards weigh about the same', () => {
  const shards = balancedShards([1, 8, 2, 3, 4, 5, 1], 3, (weight) => weight);
  expect(shards).toEqual([[8], [5, 2, 1], [4, 3, 1]]);
});

test('every recorded file exists', () => {
  const text = readFileSync(join(root, 'test/harness/durations.json'), 'utf8');
  const recorded = Object.values<Durations>(JSON.parse(text)).flatMap(Object.keys);
  expect(recorded.length).toBeGreaterThan(50);
  expect(filesUnder('test', ['.test.ts'])).toEqual(expect.arrayContaining(recorded));
});
