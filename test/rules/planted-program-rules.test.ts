/** As `planted-rules.test.ts`, for the rules that rewrite the whole program before it is cut. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { plantedProgramRules } from './mutants/program-rules.ts';
import type { PlantedProgramRule } from './mutants/sending.ts';
import { weakened, worstVerdict } from './mutants/verdict.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const programRules = rules.filter((rule) => rule.kind === 'program');

async function judged(
  planted: PlantedProgramRule,
  without: readonly string[],
): Promise<{ readonly verdict: string; readonly declined: readonly string[] }> {
  const found = await weakened(planted, without, solver);
  return { verdict: worstVerdict(found, planted) ?? 'as it was', declined: found.declined };
}

for (const planted of plantedProgramRules) {
  test(`${planted.rule} without ${planted.without}: ${planted.outcome}`, async () => {
    const found = await judged(planted, [planted.without]);
    expect(found.verdict).toBe(planted.outcome);
    expect(planted.because !== undefined).toBe(planted.outcome === 'refines');
    const whole = await judged(planted, []);
    expect(whole.declined).toContain(planted.without);
    expect(['as it was', 'refines']).toContain(whole.verdict);
  });
}

test('every condition that an example of a rule shows is planted', () => {
  const shown = programRules.flatMap((rule) =>
    rule.examples.declines.map((each) => `${rule.name} ${each.condition}`),
  );
  const done = plantedProgramRules.map((each) => `${each.rule} ${each.without}`);
  expect(shown.filter((each) => !done.includes(each))).toEqual([]);
});
