/** Explanations of shipped and random programs pass the independent check of `support.ts`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/collections.ts';
import { printValue } from '../../../src/engine/exec/value.ts';
import type { Step } from '../../../src/engine/provenance/explanation.ts';
import { outline } from '../../../src/engine/provenance/outline.ts';
import { faultNames, harshFaultRates } from '../../../src/engine/sim/faults.ts';
import { type Checked, explain, load, optimize, simulate } from '../../../src/index.ts';
import { filesUnder, root } from '../../support/files.ts';
import { baselineSource, checkedOf, shippedNames, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { randomRole } from '../exec/support/random-role.ts';
import { check, type NewestFact, newestFacts, valueIn, type Watched, watch } from './support.ts';

/** Asks about a fact of every relation at every node, and about a similar one. Returns the kinds seen. */
async function checkRun(
  checked: Checked,
  seed: number,
  { ticksMax = 2500, ask = newestFacts } = {},
): Promise<readonly string[]> {
  const faults = seed === 0 ? {} : { faults: faultNames, rates: harshFaultRates };
  const run = await watch(checked, {
    seed,
    commands: 20,
    stepsMax: 40,
    limits: { ticksMax, traceMax: 1e6 },
    ...faults,
  });
  const replies = run.simulation.history
    .filter(({ kind }) => kind === 'recv')
    .slice(-3)
    .map(({ channel, client, fact }) => ({
      atom: `${channel}@${client}`,
      args: fact.map((each) => printValue(each)),
    }));
  return [...replies, ...ask(run)].flatMap(({ atom, args }) => {
    const answers = [valueIn(run.why(args === undefined ? atom : `${atom}(${args})`))];
    expect(answers[0]?.matches, atom).toBe(args === undefined ? 0 : 1);
    const similar = run.whyNot(
      `${atom}(${`${args}`.replace(/\d+(?=\D*$)/, (n) => `${Number(n) + 1}`)})`,
    );
    if (similar.kind === 'ok') answers.push(similar.value);
    for (const answer of answers) {
      check(run, answer);
      expect(outline(answer, 10).length).toBeLessThanOrEqual(10);
    }
    return answers.flatMap(({ steps }) => steps.map(({ kind }) => kind));
  });
}

async function checkRandomPrograms(seed: number, numRuns: number): Promise<ReadonlySet<string>> {
  const kinds = new Set<string>();
  const driver = `role other[3] {
  timer beat every 15
  init count(0)
  count(k + 1) :+ beat(), count(k)
  count(k) :+ !beat(), count(k)
  one@t(k * k / 3 % 4) :~ beat(), count(k), n(t), k % 3 == 0
  two@t(k % 4, k / 3 % 4) :~ beat(), count(k), n(t), k % 5 < 3`;
  const client = `role client external
channel go(id: int): client -> other
channel never(id: int): other -> client
workload { issue go(id) to other until never(id) }`;
  const property = fc.asyncProperty(
    randomRole.map(({ text }) => text),
    fc.nat(1000),
    async (text, runSeed) => {
      const loaded = load({
        name: 'random.ir',
        text: text.replace('role other[3] {', driver) + client,
      });
      fc.pre(loaded.kind === 'ok');
      for (const kind of await checkRun(valueIn(loaded), runSeed, { ticksMax: 500 }))
        kinds.add(kind);
    },
  );
  await fc.assert(property, { seed, numRuns, endOnFailure: true });
  return kinds;
}

const shipped = (name: string): Checked => checkedOf(shippedSource(name));

test.each(['voting', '2pc-recovery'])('%s with faults, seed 1', async (name) => {
  expect(await checkRun(shipped(name), 1)).toContain('send');
});

test('a sequential role that wakes up to several messages, seed 0', async () => {
  const text = readFileSync(join(root, 'cost-models/calibration/node/ticks.ir'), 'utf8');
  expect(await checkRun(checkedOf({ name: 'test.ir', text }), 0)).toContain('send');
});

const texts = [
  ...shippedNames().map((name) => [name, shippedSource(name).text] as const),
  ...['test/cases/lattices', 'cost-models/calibration']
    .flatMap((folder) => filesUnder(folder, ['.ir']))
    .map((path) => [path, readFileSync(join(root, path), 'utf8')] as const),
].filter(([, text]) => /^workload/m.test(text) && !/\bextern\b/.test(text));

test.for(texts)('%s, seeds 0 and 2', soak, async ([, text]) => {
  expect([
    ...(await checkRun(checkedOf({ name: 'test.ir', text }), 0)),
    ...(await checkRun(checkedOf({ name: 'test.ir', text }), 2)),
  ]).toContain('send');
});

/** The processes of a role run the same clauses, so those that had a fact of a name take turns. */
function oncePerRole(run: Watched): readonly NewestFact[] {
  return [...groupBy(newestFacts(run), ({ inRole }) => inRole).values()].map((all, turn) => {
    const held = all.filter(({ args }) => args !== undefined);
    const candidates = held.length > 0 ? held : all;
    return at(candidates, turn % candidates.length);
  });
}

// The same questions at all of its processes take over half an hour.
test('the plan of Paxos, seed 2', soak, async () => {
  const { document } = valueIn(await optimize(shippedSource('paxos')));
  const plan = checkedOf({ name: 'plan.ir', text: document.ir });
  expect(await checkRun(plan, 2, { ticksMax: 1200, ask: oncePerRole })).toContain('send');
});

test('random programs, seed 1', async () => {
  expect([...(await checkRandomPrograms(1, 12))]).toEqual(
    expect.arrayContaining(['now', 'next', 'kept', 'absent']),
  );
});

test('many random programs, seed 2', soak, async () => {
  const rare = ['recovered', 'stable', 'expired', 'blocked', 'timing', 'differs', 'lost'];
  expect([...(await checkRandomPrograms(2, 200))]).toEqual(expect.arrayContaining(rare));
});

test('the check accepts a derivation in Paxos, and rejects damaged copies', async () => {
  const run = await watch(checkedOf(baselineSource()));
  const answer = valueIn(run.why('answer(5, _)'));
  check(run, answer);
  const damages: readonly ((step: Step) => Partial<Step>)[] = [
    ({ premises }) => ({ premises: premises.slice(1) }),
    ({ premises }) => ({ premises: [...premises, 0] }),
    ({ tick = 0 }) => ({ tick: tick - 1 }),
    ({ values = [] }) => ({ values: values.with(0, 7) }),
  ];
  for (const damage of damages) {
    const steps = answer.steps.map((step) =>
      step.relation === 'tally' ? { ...step, ...damage(step) } : step,
    );
    expect(() => check(run, { ...answer, steps })).toThrow(/invalid step|own premise/);
  }
});

test('asking does not change the run, seed 3', soak, async () => {
  const [paxos, options] = [checkedOf(baselineSource()), { seed: 3, faults: faultNames }];
  const run = valueIn(await explain(paxos, options));
  expect(valueIn(run.why('answer(90, _)')).matches).toBe(1);
  expect(run.simulation).toEqual(valueIn(await simulate(paxos.program, options)));
});
