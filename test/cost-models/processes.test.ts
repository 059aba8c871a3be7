/** Tests the fit of the `processes` cost model to the recorded CPU times. */

import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import {
  fitProcessCosts,
  gainsOf,
  type MeasuredProgram,
  readMeasured,
  rmsError,
} from '../../bench/cost-model/fit-processes.ts';
import { workOfProgram } from '../../bench/cost-model/plan-load.ts';
import { shippedText } from '../../bench/shipped.ts';
import { processesModel } from '../../cost-models/index.ts';
import { mapWork, timeOf, workTerms } from '../../src/extract/cost-model.ts';
import { loadProgram } from '../../src/syntax/load.ts';

const programs = readMeasured(fileURLToPath(new URL('../..', import.meta.url)));

test('fitting the recorded CPU times reproduces the shipped costs', () => {
  const fitted = fitProcessCosts(programs);
  for (const term of workTerms) {
    expect(processesModel.work[term], term).toBeCloseTo(fitted[term], 0);
  }
  const training = gainsOf(programs, processesModel.work).filter(({ use }) => use === 'fit');
  expect(processesModel.tolerance).toBeCloseTo(rmsError(training), 2);
});

test('the measured speedup of every held-out program is within 25 % of the prediction', () => {
  const heldOut = gainsOf(programs, processesModel.work).filter(({ use }) => use === 'check');
  expect(heldOut.map(({ program }) => program)).toEqual(['voting', '2pc', 'paxos']);
  for (const { program, measured, predicted } of heldOut) {
    expect(Math.abs(measured / predicted - 1), program).toBeLessThan(0.25);
  }
});

test('the recorded work matches the shipped programs', () => {
  for (const name of ['voting', 'kvs']) {
    const loaded = loadProgram({ name: `${name}.ir`, text: shippedText(name) });
    if (loaded.kind === 'err') throw new Error('shipped programs load');
    const roles = programs.find(({ program }) => program === name)?.roles.original;
    const work = roles?.map((time) => ({ role: time.role, work: time.work }));
    expect(work).toEqual(workOfProgram(loaded.value.program));
  }
});

test('the fit recovers known cost ratios even if the machine speed differs between programs', () => {
  const truth = mapWork((term) => ({ wake: 12, send: 8, sync: 30 })[String(term)] ?? 0);
  const speeds = [0.5, 1, 2, 1, 1];
  const synthetic = programs
    .filter(({ use }) => use === 'fit')
    .map((program, at): MeasuredProgram => {
      const timed = mapSides(program, (time) => {
        return { ...time, microseconds: timeOf(time.work, truth) * (speeds[at] ?? 1) };
      });
      return { ...program, roles: timed };
    });
  const found = fitProcessCosts(synthetic);
  expect(found.send / found.wake).toBeCloseTo(8 / 12, 3);
  expect(found.sync / found.wake).toBeCloseTo(30 / 12, 3);
});

type Times = MeasuredProgram['roles']['original'];

function mapSides(
  { roles }: MeasuredProgram,
  change: (time: Times[number]) => Times[number],
): MeasuredProgram['roles'] {
  return { original: roles.original.map(change), optimized: roles.optimized.map(change) };
}
