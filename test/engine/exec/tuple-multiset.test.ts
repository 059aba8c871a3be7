/** The rows behind an extremum are a multiset, even if their hashes collide. */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { TupleMultiset } from '../../../src/engine/exec/codegen/runtime/tuple-multiset.ts';

test('the greatest row follows insertions and deletions of colliding rows (seed 0)', () => {
  const prng = Prng.fromSeed(0);
  const rows = new TupleMultiset('greatest');
  const times = new Map<number, number>();
  for (let step = 0; step < 2000; step++) {
    // A number is hashed by its low 32 bits, so each hash has six of these.
    const value = prng.below(6) * 2 ** 32 + prng.below(3);
    const before = times.get(value) ?? 0;
    const sign = before > 0 && prng.below(3) > 0 ? -1 : 1;
    if (before > 0 && prng.below(10) === 0) {
      expect(rows.take([value])).toBe(before);
      times.delete(value);
    } else {
      rows.change(sign, [value]);
      if (before + sign === 0) times.delete(value);
      else times.set(value, before + sign);
    }
    expect(rows.size).toBe(times.size);
    expect(rows.first()).toEqual(times.size === 0 ? null : [Math.max(...times.keys())]);
  }
});
