/** What `optimize --measure` makes of a benchmark's outcome. The outcome is given, not measured. */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { measureCapacity } from '../../../src/service/measure/capacity.ts';
import type { HistoryVerdict } from '../../../src/service/measure/load-protocol.ts';
import { servicePath } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from './support.ts';

vi.mock('../../../src/service/measure/capacity.ts');

beforeEach(() => {
  freshFolder();
});

const violated: HistoryVerdict = {
  commands: 9,
  lost: 0,
  duplicated: 0,
  verdict: 'violated',
  object: 'key-value',
  problem: 'key k7 cannot be linearized',
};

/** Lets the benchmark end without a complete round, so that every verdict is `inconclusive`. */
function benchmarkEnds(history: HistoryVerdict | null, signal?: NodeJS.Signals): void {
  vi.mocked(measureCapacity).mockImplementation(async (programs, { deployment }) => {
    onTestFinished(() => rmSync(deployment.folder, { recursive: true, force: true }));
    if (signal !== undefined) process.emit(signal, signal);
    const trial = {
      cold: null,
      unthrottled: null,
      unloaded: null,
      sweep: [],
      windows: [],
      history,
    };
    return { share: 1, trials: Array.from(programs, () => trial) };
  });
}

async function optimized(...argv: readonly string[]) {
  const { status, out } = await run(...argv, '--json', '--no-save');
  const document: PlanDocument = JSON.parse(out);
  return { status, document };
}

test('an interrupt does not hide wrong answers', soak, async () => {
  benchmarkEnds(violated, 'SIGINT');
  const { status, err } = await run('voting.ir', '--measure', '--out', 'plan.json');
  expect(status).toBe(1);
  expect(err).toContain('CF0046');
  expect(err).toContain(violated.problem);
  expect(existsSync('plan.json')).toBe(false);
});

test("an interrupt before the check returns the model's choice, and marks it", soak, async () => {
  benchmarkEnds(null, 'SIGINT');
  const { status, document } = await optimized('voting.ir', '--measure');
  expect(status).toBe(130);
  expect(document.trace).not.toEqual([]);
  expect(document.search.stop).toBe('interrupted');
  expect(document.measured).toBeUndefined();
});

test.each([
  { file: 'kvs-lww.ir', steps: [], keepsAdvice: true },
  { file: servicePath('accounts'), steps: ['partition/buckets'], keepsAdvice: false },
  { file: 'voting.ir', steps: [], keepsAdvice: false },
])('the original of program %# is kept, with the record of the search', soak, async (each) => {
  benchmarkEnds(null);
  const predicted = (await optimized(each.file)).document;
  const { document } = await optimized(each.file, '--measure');
  expect(document.measured?.length).toBeGreaterThan(0);
  expect(document.trace.map(({ rule }) => rule)).toEqual(each.steps);
  expect(document.declined).toEqual(predicted.declined);
  expect(document.blocked).toEqual(each.keepsAdvice ? predicted.blocked : []);
  writeFileSync('plan.json', JSON.stringify(document));
  expect((await run('trace', 'plan.json')).status).toBe(0);
});

test('the headline says so if a plan is chosen on an inconclusive figure', soak, async () => {
  benchmarkEnds(null);
  // The original does not fit these machines, so it cannot be kept.
  const machines = ['--machines', '3', '--cores', '2'];
  const { out } = await run('paxos.ir', ...machines, '--measure', '--no-save');
  expect(out).toMatch(/^paxos\.ir: .* measured capacity \(inconclusive\) on 3 machines/);
});
