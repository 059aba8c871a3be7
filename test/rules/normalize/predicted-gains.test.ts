/** End-to-end optimization of small programs, to show the predicted gain from a rule. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { rules } from '../../../rules/index.ts';
import { planProblems } from '../../../src/language/plan/check.ts';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { optimize } from '../../../src/optimizer/optimize.ts';
import type { Rule } from '../../../src/optimizer/rewrite/rule.ts';
import { searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import { load } from '../../engine/verify/support.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';

async function compiled(
  name: string,
  using: readonly Rule[] = rules,
  change: (text: string) => string = (text) => text,
): Promise<PlanDocument> {
  const file = join(root, 'test/data/programs/channels', `${name}.ir`);
  const text = change(readFileSync(file, 'utf8'));
  const optimized = await optimize({
    source: { name: `${name}.ir`, text },
    objective: 'throughput',
    machinesMax: 9,
    target: null,
    rules: using,
    seed: 0,
    functions: {},
    model: publishedModel,
    limits: searchLimits,
  });
  if (optimized.kind === 'err') throw new Error(optimized.error[0]?.message);
  const { document } = optimized.value;
  expect(planProblems(load(text), load(document.ir))).toEqual([]);
  return document;
}

const without = (name: string): readonly Rule[] => rules.filter((rule) => rule.name !== name);

const stepsOf = ({ trace }: PlanDocument): readonly string[] => trace.map((step) => step.rule);
const gain = ({ plan, original }: PlanDocument): number =>
  plan.predicted.throughput / original.predicted.throughput;

test('reordering joins lets a broadcast move off the stateful process', soak, async () => {
  const plan = await compiled('alerts');
  expect(stepsOf(plan)).toContain('decouple/functional');
  expect(gain(plan)).toBeGreaterThan(1.15);
  const plain = await compiled('alerts', without('normalize/join-rigid-last'));
  expect(stepsOf(plain)).toEqual([]);
  expect(gain(plain)).toBe(1);
});

test('a role that is already partitioned is not cut', soak, async () => {
  const partitioned = (text: string): string =>
    text.replace('role shop', 'role shop parts 2').replace('key (c, id)', 'key (c, id) by (id)');
  const plan = await compiled('picking', rules, partitioned);
  expect(plan.plan.roles.filter(({ origin }) => origin === 'shop')).toHaveLength(1);
  expect(plan.declined).toContainEqual(
    expect.objectContaining({ rule: 'relay', condition: 'one-process' }),
  );
});
