/** End-to-end optimization of small programs, to show the predicted gain from each pass. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { rules } from '../../../rules/index.ts';
import { fuseRoles } from '../../../rules/normalize/fuse-roles/rule.ts';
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
  machinesMax = 9,
): Promise<PlanDocument> {
  const file = join(root, 'test/data/programs/channels', `${name}.ir`);
  const text = change(readFileSync(file, 'utf8'));
  const optimized = await optimize({
    source: { name: `${name}.ir`, text },
    objective: 'throughput',
    machinesMax,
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

test('reply counting can be decoupled once only new epochs are forwarded', soak, async () => {
  // A slow path lets the writer be partitioned, which gains more and needs no such cut.
  const cutting = without('normalize/slow-path');
  const plan = await compiled('epochs', cutting);
  expect(new Set(stepsOf(plan))).toEqual(new Set(['normalize/take-once', 'decouple/asymmetric']));
  expect(gain(plan)).toBeGreaterThan(1.35);
  const others = cutting.filter(({ name }) => name !== 'normalize/take-once');
  const plain = await compiled('epochs', others);
  expect(stepsOf(plain)).not.toContain('decouple/asymmetric');
  expect(gain(plan)).toBeGreaterThan(1.2 * gain(plain));
});

test('reordering joins lets a broadcast move off the stateful process', soak, async () => {
  const plan = await compiled('alerts');
  expect(stepsOf(plan)).toContain('decouple/functional');
  expect(gain(plan)).toBeGreaterThan(1.15);
  const plain = await compiled('alerts', without('normalize/join-rigid-last'));
  expect(stepsOf(plain)).toEqual([]);
  expect(gain(plain)).toBe(1);
});

test(
  'a role without a common key is cut in two, and each half is partitioned by its own key',
  soak,
  async () => {
    const plan = await compiled('credits');
    expect(stepsOf(plan)).toContain('decouple/monotonic-parts');
    const partitioned = load(plan.ir).roles.filter(
      (role) => role.parts !== null && role.size === null,
    );
    expect(partitioned.length).toBe(2);
    const plain = await compiled('credits', without('decouple/monotonic-parts'));
    expect(gain(plan)).toBeGreaterThan(1.25 * gain(plain));
  },
);

test('roles are not fused if the plan is better without that', async () => {
  const plan = await compiled('pipeline', [fuseRoles], undefined, 4);
  expect(stepsOf(plan)).toEqual([]);
  expect(plan.declined.at(-1)).toMatchObject({
    rule: 'normalize/fuse-roles',
    condition: 'if-cheaper',
    reason: expect.stringContaining('with it the best plan is'),
  });
});

test('a badly cut pipeline is fused and then cut again', soak, async () => {
  const plan = await compiled('pipeline', rules, undefined, 4);
  expect([...new Set(stepsOf(plan))]).toEqual([
    'normalize/fuse-roles',
    'normalize/fuse-clauses',
    'relay',
    'partition/co-hashing',
  ]);
  expect([plan.original.machines, plan.plan.machines]).toEqual([4, 3]);
  expect(gain(plan)).toBeGreaterThan(1.3);
  expect(gain(await compiled('pipeline', without('normalize/fuse-roles'), undefined, 4))).toBe(1);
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
