/**
 * Rules with one condition left out, each on a program where that condition matters: the judge must catch the
 * plan, or another condition must stop the rule all the same.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { createSolver } from '../../src/smt/solver.ts';
import type { PlantedRule } from './mutants/rule.ts';
import { plantedRules } from './mutants/rule-cases.ts';
import { weakened, worstVerdict } from './mutants/verdict.ts';

const solver = createSolver({ workersMax: 1 });
const table: string[] = [];
afterAll(async () => {
  await solver.dispose();
  process.stdout.write(`rule | without | what happens\n${table.join('\n')}\n`);
});

const refinements = rules.filter((rule) => rule.kind === 'refinement');

/** The worst verdict on the plans that the rule makes without these conditions, or what else stops it. */
async function judged(planted: PlantedRule, without: readonly string[]): Promise<string> {
  const found = await weakened(planted, without, solver);
  return worstVerdict(found, planted) ?? `declined: ${found.declined.join()}`;
}

for (const planted of plantedRules) {
  test(`${planted.rule} without ${planted.without}: ${planted.outcome}`, async () => {
    const found = await judged(planted, [planted.without]);
    table.push(`${planted.rule} | ${planted.without} | ${found}`);
    expect(found).toBe(planted.outcome);
    expect(planted.because !== undefined).toBe(planted.outcome === 'refines');
    const whole = await judged(planted, []);
    expect(whole === 'refines' || whole.includes(planted.without), whole).toBe(true);
  });
}

test('every condition that an example of a rule shows is planted', () => {
  const shown = refinements.flatMap((rule) =>
    rule.examples.declines.map((each) => `${rule.name} ${each.condition}`),
  );
  const done = plantedRules.map((each) => `${each.rule} ${each.without}`);
  expect(shown.filter((each) => !done.includes(each))).toEqual([]);
});
