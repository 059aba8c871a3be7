/**
 * Checks that every mutant of the runtime is still valid, and that a sample is killed.
 * `bench/faults.ts kill` runs all of them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { root } from '../../../support/files.ts';
import { soak } from '../../../support/tiers.ts';
import { mutants } from './mutants.ts';
import {
  applyMutant,
  copyProject,
  listTests,
  type ProjectCopy,
  runKillingTest,
  testPattern,
} from './mutation-runner.ts';

let copy: ProjectCopy;

beforeAll(() => {
  copy = copyProject();
});
afterAll(() => copy.remove());

test('every mutant applies to the sources and names an existing test', soak, async () => {
  expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  expect(mutants.length).toBeGreaterThanOrEqual(15);
  for (const mutant of mutants) {
    const text = readFileSync(join(root, mutant.file), 'utf8');
    expect(applyMutant(text, mutant)).not.toBe(text);
  }
  const names = await listTests(copy, [...new Set(mutants.map(({ testFile }) => testFile))]);
  const withoutTest = mutants.filter(
    (mutant) => !names.get(mutant.testFile)?.some((name) => testPattern(mutant).test(name)),
  );
  expect(withoutTest.map(({ name }) => name)).toEqual([]);
});

/** A sample of mutants whose killing tests need no real processes. */
const quick = [
  'replies leave before the flush',
  'the length of a frame is not bounded',
  'delivered messages are retransmitted',
  'back-pressure is off',
];

describe.each(mutants.filter(({ name }) => quick.includes(name)))('$name', (mutant) => {
  test('its killing test passes without it and fails with it', soak, async () => {
    const without = await runKillingTest(copy, mutant, false);
    expect(without).toMatchObject({ kind: 'survived' });
    const found = await runKillingTest(copy, mutant, true);
    expect(found).toMatchObject({ kind: 'caught' });
    if (found.kind === 'caught') expect(found.by.join()).toContain(mutant.test);
  });
});
