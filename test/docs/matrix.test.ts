/** `bench/matrix.ts` decides from the recorded runs alone what it measures next. */

import { expect, test } from 'vitest';
import type { MatrixRun } from '../../bench/results/data.ts';
import { cells, matrixRows } from '../../bench/results/matrix.ts';
import { nextSide } from '../../bench/results/matrix-runs.ts';
import { defined } from '../../src/base/assert.ts';

function run(side: MatrixRun['side'], ratio: number, commit = 'new'): MatrixRun {
  const plan = { shape: 'cuts', machines: 5, predicted: 4 };
  return { cell: 'voting', commit, side, ...plan, ratio, verdict: 'faster' };
}

function sidesMeasured(name: string, ratios: Readonly<Record<MatrixRun['side'], number>>): string {
  const cell = defined(
    cells.find((each) => each.name === name),
    'a cell',
  );
  const runs: MatrixRun[] = [];
  for (let side = nextSide(cell, runs); side !== null; side = nextSide(cell, runs))
    runs.push(run(side, ratios[side]));
  return runs.map(({ side }) => side).join(' ');
}

test('a cell gets more runs if it is a headline, or misses a limit', () => {
  const thrice = 'chosen rival chosen rival chosen rival';
  expect(sidesMeasured('voting', { chosen: 4, rival: 3 })).toBe('chosen rival');
  expect(sidesMeasured('paxos-16', { chosen: 4, rival: 3 })).toBe('chosen rival chosen chosen');
  expect(sidesMeasured('voting', { chosen: 4, rival: 6 })).toBe(thrice);
  expect(sidesMeasured('voting', { chosen: 2.4, rival: 3 })).toBe(thrice);
  expect(sidesMeasured('voting', { chosen: 4, rival: 2 })).toBe(thrice);
});

test('a row has all runs of the latest commit, even if an earlier one was better', () => {
  const recorded = [
    run('chosen', 9, 'old'),
    run('rival', 1, 'old'),
    ...[3, 1, 2].map((each) => run('chosen', each)),
  ];
  const row = matrixRows(recorded).find(({ title }) => title === 'Voting');
  expect(row).toMatchObject({ chosen: { median: 2, ratios: [3, 1, 2] }, rival: null });
});
