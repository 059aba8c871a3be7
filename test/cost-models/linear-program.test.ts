/** Tests the simplex solver and the projection that the cost model fit uses. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type Constraint,
  isFeasible,
  minimize,
  nearestTo,
} from '../../bench/cost-model/linear-program.ts';

const satisfies_ = (x: readonly number[], { row, bound }: Constraint): boolean =>
  row.reduce((sum, n, at) => sum + n * (x[at] ?? 0), 0) <= bound + 1e-6;

test('minimize finds the optimum, and infeasible and unbounded programs are detected', () => {
  const between = [
    { row: [-1, -1], bound: -2 },
    { row: [1, 0], bound: 1 },
  ];
  expect(minimize([1, 2], between)).toEqual({ x: [1, 1], value: 3 });
  expect(minimize([-1, -2], between)).toBeNull();
  expect(isFeasible(2, between)).toBe(true);
  expect(isFeasible(2, [...between, { row: [1, 1], bound: 1 }])).toBe(false);
});

test('nearestTo projects onto the feasible set and leaves a feasible target unchanged', () => {
  const half = [{ row: [-1, -1], bound: -2 }];
  expect(nearestTo([0, 0], half).map((n) => Math.round(n * 1e6) / 1e6)).toEqual([1, 1]);
  expect(nearestTo([3, 0], half)).toEqual([3, 0]);
  expect(nearestTo([-1, 5], half)).toEqual([0, 5]);
});

const numbers = fc.integer({ min: -4, max: 4 });
const constraint = fc.record({
  row: fc.array(numbers, { minLength: 3, maxLength: 3 }),
  bound: numbers,
});
// Box constraints keep every linear program bounded.
const box = [0, 1, 2].map((at) => ({ row: [0, 1, 2].map((n) => (n === at ? 1 : 0)), bound: 5 }));

test('no feasible grid point is better than the computed optimum or projection', () => {
  const grid = Array.from({ length: 216 }, (_, at) => [
    at % 6,
    Math.floor(at / 6) % 6,
    Math.floor(at / 36),
  ]);
  const distance = (x: readonly number[]): number => x.reduce((sum, n) => sum + n * n, 0);
  fc.assert(
    fc.property(
      fc.array(constraint, { maxLength: 4 }),
      fc.tuple(numbers, numbers, numbers),
      (more, cost) => {
        const constraints = [...more, ...box];
        const points = grid.filter((x) => constraints.every((each) => satisfies_(x, each)));
        const best = minimize(cost, constraints);
        if (best === null) return points.length === 0;
        const near = nearestTo([0, 0, 0], constraints);
        return (
          constraints.every((each) => satisfies_(best.x, each) && satisfies_(near, each)) &&
          points.every(
            (x) => x.reduce((sum, n, at) => sum + n * (cost[at] ?? 0), 0) >= best.value - 1e-6,
          ) &&
          points.every((x) => distance(x) >= distance(near) - 1e-6)
        );
      },
    ),
    { seed: 7, numRuns: 300 },
  );
});
