/** End-to-end optimization of small programs, to show the predicted gain from each pass. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { defaultRules as rules } from '../../../rules/index.ts';
import { batchMessages } from '../../../rules/normalize/batch-messages/rule.ts';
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

const withoutPasses = rules.filter((rule) => rule.kind !== 'program');
const stepsOf = ({ trace }: PlanDocument): readonly string[] => trace.map((step) => step.rule);
const gain = ({ plan, original }: PlanDocument): number =>
  plan.predicted.throughput / original.predicted.throughput;

test(
  'selection and projection remove the messages and columns that no monitor reads',
  soak,
  async () => {
    const plan = await compiled('telemetry');
    expect(stepsOf(plan)).toEqual([
      'normalize/push-selection',
      'normalize/push-projection',
      'normalize/push-projection',
    ]);
    for (const { before, after, ir } of plan.trace) {
      expect(after.throughput).toBeGreaterThan(before.throughput);
      expect(load(ir).roles.length).toBeGreaterThanOrEqual(3);
    }
    expect(gain(plan)).toBeGreaterThan(1.5);
    const plain = await compiled('telemetry', withoutPasses);
    expect(plain.original).toEqual(plan.original);
    expect(gain(plain)).toBe(1);
  },
);

test('a reading that joins no row at any monitor is not sent', soak, async () => {
  const plan = await compiled('watch-list');
  expect(stepsOf(plan)).toEqual(['normalize/push-semi-join']);
  expect(gain(plan)).toBeGreaterThan(1.7);
  const plain = await compiled('watch-list', without('normalize/push-semi-join'));
  expect(gain(plain)).toBe(1);
});

test('only the best offer is sent when the readers take the minimum', soak, async () => {
  const plan = await compiled('best-offer');
  expect(stepsOf(plan)).toEqual(['normalize/push-aggregation']);
  expect(gain(plan)).toBeGreaterThan(2.1);
  const plain = await compiled('best-offer', without('normalize/push-aggregation'));
  expect(gain(plan)).toBeGreaterThan(1.4 * gain(plain));
});

test('values that the reader only sums are summed before they are sent', soak, async () => {
  const plan = await compiled('parcels');
  expect(stepsOf(plan)).toEqual(['normalize/push-total']);
  expect(gain(plan)).toBeGreaterThan(2.1);
  const plain = await compiled('parcels', without('normalize/push-total'));
  expect(gain(plan)).toBeGreaterThan(1.4 * gain(plain));
});

test('an aggregate is not pushed when partitioning the role gains more', soak, async () => {
  const plan = await compiled('few-offers');
  expect(stepsOf(plan)).not.toContain('normalize/push-aggregation');
  expect(plan.declined.at(-1)).toMatchObject({
    rule: 'normalize/push-aggregation',
    condition: 'if-cheaper',
    reason: expect.stringContaining('with it the best plan is 166 k/s @ 3'),
  });
  expect(gain(plan)).toBeGreaterThan(1.5);
});

test('removing an unread count lets a broadcast move off the hub', soak, async () => {
  const plan = await compiled('fan-out');
  const [first, second] = plan.trace;
  expect(first?.summary).toBe('sends `report` without `together`, which no clause reads');
  expect(second?.rule).toBe('alias');
  expect(second?.summary).toBe(
    'sends `report` from a process of its own; splits hub.5 above `reading(_, id, level)` (`reportForward`)',
  );
  expect(gain(plan)).toBeGreaterThan(1.3);
  const plain = await compiled('fan-out', without('normalize/push-projection'));
  expect(gain(plain)).toBe(1);
});

test('removing an unread count lets a role be partitioned by client', soak, async () => {
  const plan = await compiled('sessions');
  const steps = new Set(stepsOf(plan));
  expect([...steps]).toEqual(['normalize/push-projection', 'relay', 'partition/co-hashing']);
  expect(gain(plan)).toBeGreaterThan(1.4);
  const plain = await compiled('sessions', without('normalize/push-projection'));
  expect(stepsOf(plain)).not.toContain('partition/co-hashing');
  expect(gain(plain)).toBe(1);
});

test(
  'splitting a channel lets each kind of message be partitioned by its own key',
  soak,
  async () => {
    const plan = await compiled('event-bus');
    const steps = new Set(stepsOf(plan));
    expect([...steps]).toEqual([
      'normalize/split-message',
      'normalize/push-projection',
      'relay',
      'partition/co-hashing',
    ]);
    expect(gain(plan)).toBeGreaterThan(1.25);
    const plain = await compiled('event-bus', without('normalize/split-message'));
    expect(gain(plain)).toBe(1);
  },
);

test('reply counting can be decoupled once only new epochs are forwarded', soak, async () => {
  const plan = await compiled('epochs');
  expect(new Set(stepsOf(plan))).toEqual(new Set(['normalize/take-once', 'decouple/asymmetric']));
  expect(gain(plan)).toBeGreaterThan(1.35);
  const plain = await compiled('epochs', without('normalize/take-once'));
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

test('a rate is sent once instead of with every order', async () => {
  // With `rate` inlined, the desk can be partitioned, which gains more on nine machines.
  const plan = await compiled('repeated-rates', without('normalize/fuse-clauses'));
  expect(stepsOf(plan)).toEqual(['normalize/send-once']);
  expect(gain(plan)).toBeGreaterThan(1.05);
});

test(
  'duplicate relations are shared, and so are the relations derived from them',
  soak,
  async () => {
    const plan = await compiled('two-ledgers');
    expect(stepsOf(plan).slice(0, 2)).toEqual([
      'normalize/share-definitions',
      'normalize/share-definitions',
    ]);
    const plain = await compiled('two-ledgers', withoutPasses);
    expect(plan.trace.at(1)?.after.throughput).toBeGreaterThan(
      1.1 * plain.original.predicted.throughput,
    );
    expect(plan.plan.predicted.throughput).toBeGreaterThanOrEqual(plain.plan.predicted.throughput);
  },
);

test(
  'the best partitioning key is not projected away, and unrepeated messages are not recorded',
  soak,
  async () => {
    const compileVariant = (
      name: string,
      change: (text: string) => string,
    ): Promise<PlanDocument> => compiled(name, rules, change);
    const keyed = await compileVariant('fan-out', (text) =>
      text
        .replace('report@m(id, level, count<c>) :~', 'report@m(0, level, id) :~')
        .replace('together: int): hub -> watcher', 'together: int): hub -> watcher reliable'),
    );
    const reasons = keyed.declined.filter((each) => each.rule === 'normalize/push-projection');
    expect(reasons.map((each) => [each.condition, each.reason])).toEqual([
      [
        'keeps-spread',
        '`together` is a better partitioning key for `report` than any other column',
      ],
    ]);
    const fresh = await compileVariant('repeated-rates', (text) =>
      text
        .replace(
          'rate(k, price) :- start(k, price)',
          'rate(id, k) :- order(_, id, k)  persist rate',
        )
        .replace(
          'told@me(k, price) :~ order(_, _, _), rate(k, price)',
          'told@me(i, k) :~ order(_, i, k), rate(i, k)',
        ),
    );
    expect(fresh.declined.map((each) => each.condition)).toContain('repeats-often');
  },
);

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

test(
  'an ordered broadcast uses the best number of branches that the machine limit allows',
  soak,
  async () => {
    const branches = ({ plan }: PlanDocument): number | undefined =>
      plan.roles.find(({ name }) => name === 'quoteBranch')?.instances;
    const plan = await compiled('ticker', rules, undefined, 50);
    expect([stepsOf(plan), branches(plan)]).toEqual([['normalize/broadcast-tree'], 6]);
    expect(gain(plan)).toBeGreaterThan(2.2);
    expect(branches(await compiled('ticker', rules, undefined, 40))).toBe(3);
    expect(stepsOf(await compiled('ticker', rules, undefined, 38))).toEqual([]);
    expect(gain(await compiled('ticker', without('normalize/broadcast-tree'), undefined, 50))).toBe(
      1,
    );
  },
);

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

test(
  'the parts of a kit are sent as one batch, and a single message is not batched',
  soak,
  async () => {
    const plan = await compiled('picking', [batchMessages]);
    expect(stepsOf(plan)).toEqual(['normalize/batch-messages']);
    expect(gain(plan)).toBeGreaterThan(1.25);
    const single = await compiled('picking', [batchMessages], (text) =>
      text.replace('packer(p)', 'packer(p), part < 2'),
    );
    expect(single.declined.map(({ condition }) => condition)).toEqual(['sent-often']);
  },
);

test('a role that is already partitioned is not cut', soak, async () => {
  const partitioned = (text: string): string =>
    text.replace('role shop', 'role shop parts 2').replace('key (c, id)', 'key (c, id) by (id)');
  const plan = await compiled('picking', rules, partitioned);
  expect(plan.plan.roles.filter(({ origin }) => origin === 'shop')).toHaveLength(1);
  expect(plan.declined).toContainEqual(
    expect.objectContaining({ rule: 'relay', condition: 'one-process' }),
  );
});
