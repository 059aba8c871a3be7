/** `sim` and `verify` refute mutants of the code that only deployed nodes run. */
import { afterEach, expect, test, vi } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import { simulateAndCheck } from '../../../src/tools/api/simulate.ts';
import { loadService } from '../../support/services.ts';

const { program } = loadService('accounts', '');
const { evaluate } = CompiledEvaluator.prototype;
const machine = Machine.prototype;

afterEach(() => void vi.restoreAllMocks());

const mutants = {
  'throws Error: broken': () =>
    vi.spyOn(machine, 'runFastPath').mockImplementation(() => {
      throw new Error('broken');
    }),
  'differs from full ticks': () => vi.spyOn(machine, 'runFastPath').mockReturnValue(1),
  'omits the change of': () => vi.spyOn(machine, 'fastPathDiskChanges').mockReturnValue([]),
  'sends a message before': () =>
    vi.spyOn(CompiledEvaluator.prototype, 'evaluate').mockImplementation(function (
      this: CompiledEvaluator,
      ...args
    ) {
      const outcome = evaluate.apply(this, args);
      return { ...outcome, ticks: outcome.ticks.toReversed() };
    }),
};

test('the evaluator agrees with full ticks, also after restarts', async () => {
  const result = await simulateAndCheck(program, { faults: ['loss', 'restart'] });
  expect(result.verdict).toBe('ok');
  expect(result.figures.restarts).toBeGreaterThan(0);
  expect(result.evaluated).toBeGreaterThanOrEqual(100);
});

test.each(Object.entries(mutants))('sim and verify report that it %s', async (claim, mutate) => {
  mutate();
  const { verdict, defect } = await simulateAndCheck(program, {});
  expect(verdict).toBe('failed');
  expect(defect?.message).toContain(claim);
  const verified = verify(program, program, defaultVerifyOptions);
  expect(verified).toMatchObject({ verdict: 'violated', culprit: 'compart' });
});
