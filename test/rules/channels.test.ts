/** Whole compiles of programs whose channels carry more than anybody reads: what each rule is worth. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { throughputModel } from '../../cost-models/index.ts';
import { provedRules as rules } from '../../rules/index.ts';
import { batchMessages } from '../../rules/normalize/batch-messages/rule.ts';
import { optimize } from '../../src/optimize.ts';
import { planProblems } from '../../src/plan/check.ts';
import type { PlanDocument } from '../../src/plan/document.ts';
import type { Rule } from '../../src/rewrite/rule.ts';
import { searchLimits } from '../../src/rewrite/saturate.ts';
import { root } from '../support/files.ts';
import { load } from '../verify/judge.ts';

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
    model: throughputModel,
    limits: searchLimits,
  });
  if (optimized.kind === 'err') throw new Error(optimized.error[0]?.message);
  const { document } = optimized.value;
  expect(planProblems(load(text), load(document.ir))).toEqual([]);
  return document;
}

const without = (name: string): readonly Rule[] => rules.filter((rule) => rule.name !== name);

const others = rules.filter((rule) => rule.kind !== 'program');
const stepsOf = ({ trace }: PlanDocument): readonly string[] => trace.map((step) => step.rule);
const gain = ({ plan, original }: PlanDocument): number =>
  plan.predicted.throughput / original.predicted.throughput;

test('what no monitor looks at is not sent: fewer messages, and smaller ones', async () => {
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
  const plain = await compiled('telemetry', others);
  expect(plain.original).toEqual(plan.original);
  expect(gain(plain)).toBe(1);
});

test('a reading that joins nothing at any monitor is not sent', async () => {
  const plan = await compiled('watch-list');
  expect(stepsOf(plan)).toEqual(['normalize/push-semi-join']);
  expect(gain(plan)).toBeGreaterThan(1.7);
  const plain = await compiled('watch-list', without('normalize/push-semi-join'));
  expect(gain(plain)).toBe(1);
});

test('of all offers only the best one is sent, as all that is done with them is to look for it', async () => {
  const plan = await compiled('best-offer');
  expect(stepsOf(plan)).toEqual(['normalize/push-aggregation']);
  expect(gain(plan)).toBeGreaterThan(2.1);
  const plain = await compiled('best-offer', without('normalize/push-aggregation'));
  expect(gain(plan)).toBeGreaterThan(1.4 * gain(plain));
});

test('what is only added up is added up before it is sent', async () => {
  const plan = await compiled('parcels');
  expect(stepsOf(plan)).toEqual(['normalize/push-total']);
  expect(gain(plan)).toBeGreaterThan(2.1);
  const plain = await compiled('parcels', without('normalize/push-total'));
  expect(gain(plan)).toBeGreaterThan(1.4 * gain(plain));
});

test('neither is done where the role can be spread by a key instead, which gains more', async () => {
  const plan = await compiled('few-offers');
  expect(stepsOf(plan)).not.toContain('normalize/push-aggregation');
  expect(plan.declined.at(-1)).toMatchObject({
    rule: 'normalize/push-aggregation',
    condition: 'if-cheaper',
    reason: expect.stringContaining('with it the best plan is 166 k/s @ 3'),
  });
  expect(gain(plan)).toBeGreaterThan(1.5);
});

test('a broadcast can leave the hub only when the count that nobody reads is gone', async () => {
  const plan = await compiled('fan-out');
  const [first, second] = plan.trace;
  expect(first?.summary).toBe('sends `report` without `together`, which nobody reads');
  expect(second?.rule).toBe('alias');
  expect(second?.summary).toBe(
    'sends `report` from a process of its own; splits hub.5 above `reading(_, id, level)` (`reportForward`)',
  );
  expect(gain(plan)).toBeGreaterThan(1.3);
  const plain = await compiled('fan-out', without('normalize/push-projection'));
  expect(gain(plain)).toBe(1);
});

test('a role can be spread by client only when a count over clients that nobody reads is gone', async () => {
  const plan = await compiled('sessions');
  const steps = new Set(stepsOf(plan));
  expect([...steps]).toEqual(['normalize/push-projection', 'relay', 'partition/co-hashing']);
  expect(gain(plan)).toBeGreaterThan(1.4);
  const plain = await compiled('sessions', without('normalize/push-projection'));
  expect(stepsOf(plain)).not.toContain('partition/co-hashing');
  expect(gain(plain)).toBe(1);
});

test('a role that reads two kinds of messages has a key for each when each has a channel', async () => {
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
});

test('what counts answers can leave when it tells of a rejection, and not of every answer', async () => {
  const plan = await compiled('epochs');
  expect(new Set(stepsOf(plan))).toEqual(new Set(['normalize/take-once', 'decouple/asymmetric']));
  expect(gain(plan)).toBeGreaterThan(1.35);
  const plain = await compiled('epochs', without('normalize/take-once'));
  expect(stepsOf(plain)).not.toContain('decouple/asymmetric');
  expect(gain(plan)).toBeGreaterThan(1.2 * gain(plain));
});

test('a broadcast can leave the node that has the state when joins change places', async () => {
  const plan = await compiled('alerts');
  expect(stepsOf(plan)).toContain('decouple/functional');
  expect(gain(plan)).toBeGreaterThan(1.15);
  const plain = await compiled('alerts', without('normalize/join-rigid-last'));
  expect(stepsOf(plain)).toEqual([]);
  expect(gain(plain)).toBe(1);
});

test('a rate that was told is not told again with every order', async () => {
  const plan = await compiled('told-again');
  expect(stepsOf(plan)).toEqual(['normalize/send-once']);
  expect(gain(plan)).toBeGreaterThan(1.05);
});

test('what is kept twice under two names is kept once, and what was derived of it, too', async () => {
  const plan = await compiled('two-ledgers');
  expect(stepsOf(plan).slice(0, 2)).toEqual([
    'normalize/share-definitions',
    'normalize/share-definitions',
  ]);
  const plain = await compiled('two-ledgers', others);
  expect(plan.trace.at(1)?.after.throughput).toBeGreaterThan(
    1.1 * plain.original.predicted.throughput,
  );
  expect(plan.plan.predicted.throughput).toBeGreaterThanOrEqual(plain.plan.predicted.throughput);
});

test('a column that spreads messages best is worth its bytes, and a message sent once is not remembered', async () => {
  const balance = (name: string, change: (text: string) => string): Promise<PlanDocument> =>
    compiled(name, rules, change);
  const keyed = await balance('fan-out', (text) =>
    text
      .replace('report@m(id, level, count<c>) :~', 'report@m(0, level, id) :~')
      .replace('together: int): hub -> watcher', 'together: int): hub -> watcher reliable'),
  );
  const reasons = keyed.declined.filter((each) => each.rule === 'normalize/push-projection');
  expect(reasons.map((each) => [each.condition, each.reason])).toEqual([
    ['keeps-spread', '`together` spreads `report` better than every other column'],
  ]);
  const fresh = await balance('told-again', (text) =>
    text
      .replace('rate(k, price) :- start(k, price)', 'rate(id, k) :- order(_, id, k)  persist rate')
      .replace(
        'told@me(k, price) :~ order(_, _, _), rate(k, price)',
        'told@me(i, k) :~ order(_, i, k), rate(i, k)',
      ),
  );
  expect(fresh.declined.map((each) => each.condition)).toContain('repeats-often');
});

test('a role that no key fits is cut in two, and each half has a key of its own', async () => {
  const plan = await compiled('credits');
  expect(stepsOf(plan)).toContain('decouple/monotonic-parts');
  const spread = load(plan.ir).roles.filter((role) => role.parts !== null && role.size === null);
  expect(spread.length).toBe(2);
  const plain = await compiled('credits', without('decouple/monotonic-parts'));
  expect(gain(plan)).toBeGreaterThan(1.25 * gain(plain));
});

test('an ordered broadcast leaves from as many branches as pay, or as there are machines for', async () => {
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
});

test('what was cut in the wrong places is put together, and cut anew', async () => {
  const plan = await compiled('pipeline', rules, undefined, 4);
  expect([...new Set(stepsOf(plan))]).toEqual([
    'normalize/fuse-roles',
    'relay',
    'partition/co-hashing',
  ]);
  expect([plan.original.machines, plan.plan.machines]).toEqual([4, 3]);
  expect(gain(plan)).toBeGreaterThan(1.3);
  expect(gain(await compiled('pipeline', without('normalize/fuse-roles'), undefined, 4))).toBe(1);
});

test('the parts of a kit leave as one message; a message that is alone is not wrapped', async () => {
  const plan = await compiled('picking', [batchMessages]);
  expect(stepsOf(plan)).toEqual(['normalize/batch-messages']);
  expect(gain(plan)).toBeGreaterThan(1.25);
  const single = await compiled('picking', [batchMessages], (text) =>
    text.replace('packer(p)', 'packer(p), part < 2'),
  );
  expect(single.declined.map(({ condition }) => condition)).toEqual(['sent-often']);
});

test('a role that the program has spread is not cut: what moved would be one process', async () => {
  const spread = (text: string): string =>
    text.replace('role shop', 'role shop parts 2').replace('key (c, id)', 'key (c, id) by (id)');
  const plan = await compiled('picking', rules, spread);
  expect(plan.plan.roles.filter(({ origin }) => origin === 'shop')).toHaveLength(1);
  expect(plan.declined).toContainEqual(
    expect.objectContaining({ rule: 'relay', condition: 'one-process' }),
  );
});
