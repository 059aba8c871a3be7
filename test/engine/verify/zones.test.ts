/** The zone test agrees with trying all orders, on random histories of a register. */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { ClientOperation } from '../../../src/engine/verify/history/client-history.ts';
import { passesZoneTest } from '../../../src/engine/verify/history/zones.ts';

function hasOrder(left: readonly ClientOperation[], value: unknown): boolean {
  if (left.every(({ returned }) => returned === null)) return true;
  return left.some(
    (next) =>
      left.every(({ returned }) => returned === null || returned > next.invoked) &&
      (next.f === 'write' || next.value === value) &&
      hasOrder(
        left.filter((each) => each !== next),
        next.value,
      ),
  );
}

function randomHistory(prng: Prng): readonly ClientOperation[] {
  const writes = 1 + prng.below(3);
  return Array.from({ length: writes + 1 + prng.below(4) }, (_, process) => {
    // The last digit makes all positions distinct.
    const start = prng.below(12);
    const [invoked, end] = [10 * start + process, 10 * (start + 1 + prng.below(5)) + process];
    if (process < writes) {
      const returned = prng.below(5) === 0 ? null : end;
      return { process, f: 'write', key: 'k', value: process, invoked, returned };
    }
    const read = prng.below(writes + 1);
    const value = read === writes ? null : read;
    return { process, f: 'read', key: 'k', value, invoked, returned: end };
  });
}

test('the verdicts are equal for 20,000 histories (seed 0)', () => {
  const prng = Prng.fromSeed(0);
  const histories = Array.from({ length: 20_000 }, () => randomHistory(prng));
  const linearizable = new Set(histories.filter((each) => hasOrder(each, null)));
  expect(histories.find((each) => passesZoneTest(each, null) !== linearizable.has(each))).toBe(
    undefined,
  );
  expect(linearizable.size).toBeGreaterThan(2_000);
  expect(linearizable.size).toBeLessThan(18_000);
});
