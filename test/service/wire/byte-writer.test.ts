/** A writer keeps a large buffer only while it needs one. */

import { expect, test } from 'vitest';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';

const MiB = 1 << 20;

function capacityAfter(sizes: readonly number[]): number {
  const writer = new ByteWriter();
  for (const size of sizes) {
    writer.claim(size);
    writer.reset();
  }
  return writer.bytes.length;
}

test('the buffer of a large batch serves the next one', () => {
  expect(capacityAfter([3 * MiB, 2 * MiB])).toBe(4 * MiB);
});

test.each([[[3 * MiB, 100]], [[20 * MiB]]])('the buffer is released after %j bytes', (sizes) => {
  expect(capacityAfter(sizes)).toBeLessThan(MiB);
});
