/** Cases for the laws of merges. */

import { latticeLaws as laws } from '../../../../src/proof/prove/lattice-laws.ts';
import { add, atLeast, div, field, ite, or } from '../../../../src/proof/smt/build.ts';
import type { Term } from '../../../../src/proof/smt/formula.ts';
import { boolSort, intSort, tupleSort } from '../../../../src/proof/smt/sort.ts';
import { type LemmaCase, valueSort } from './vocabulary.ts';

/** A ballot and a value. */
const versioned = tupleSort([intSort, valueSort]);
const larger = (left: Term, right: Term): Term =>
  ite(atLeast(field(left, 0), field(right, 0)), left, right);
const maximum = (left: Term, right: Term): Term => ite(atLeast(left, right), left, right);

export const lattices: readonly LemmaCase[] = [
  {
    name: 'maximum',
    obligations: laws('max', intSort, maximum),
    expected: ['proved', 'proved', 'proved'],
  },
  {
    name: 'set union, pointwise',
    obligations: laws('or', boolSort, (l, r) => or([l, r])),
    expected: ['proved', 'proved', 'proved'],
  },
  {
    name: 'average',
    obligations: laws('average', intSort, (l, r) => div(add([l, r]), 2)),
    expected: ['proved', 'refuted', 'proved'],
  },
  {
    name: 'sum',
    obligations: laws('sum', intSort, (l, r) => add([l, r])),
    expected: ['proved', 'proved', 'refuted'],
  },
  {
    name: 'the value of the larger ballot, without a tie-break',
    obligations: laws('larger', versioned, larger),
    expected: ['refuted', 'proved', 'proved'],
  },
];
