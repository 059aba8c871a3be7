/** `sim` and `verify` run a plan with its directory and its controller, and notice broken moves. */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { memoized } from '../../../src/base/memoized.ts';
import { faultNames } from '../../../src/engine/sim/faults.ts';
import { type OptimizeOptions, optimize } from '../../../src/index.ts';
import type { Release } from '../../../src/service/manage/release.ts';
import { type MoveOptions, simulateMoves } from '../../../src/service/simulate/moves.ts';
import { loadPlan } from '../../../src/tools/api/load.ts';
import { root } from '../../support/files.ts';
import { type Change, mutated } from '../../support/log-mutants.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from '../../tools/cli/support.ts';
import { counters, managed } from '../manage/support/programs.ts';

interface Subject {
  readonly text: string;
  readonly options?: OptimizeOptions;
}

const withoutLog: Subject = { text: counters };

async function planFor({ text, options = {} }: Subject) {
  const optimized = await optimize({ name: 'test.ir', text }, options);
  const plan = optimized.kind === 'ok' ? loadPlan(optimized.value.document, 'plan') : optimized;
  if (plan.kind === 'err') throw new Error(JSON.stringify(plan.error));
  return plan.value;
}

const deployed = memoized(async ({ text, options }: Subject) => {
  const plan = await planFor({ text, options: { movable: true, ...options } });
  return { ...plan, target: await managed(plan) };
});

const settings: MoveOptions = { seed: 1, faults: [], functions: {}, survivesCrash: false };

test('a run with faults moves every bucket, and depends only on its seed', async () => {
  const { program, target } = await deployed(withoutLog);
  const simulate = (seed: number) =>
    simulateMoves(program, target, { ...settings, seed, faults: faultNames });
  const result = await simulate(1);
  expect(result).toMatchObject({ verdict: 'ok', linearizable: { kind: 'linearizable' } });
  expect(result.moves).toBeGreaterThan(8);
  expect(result.answered).toBeGreaterThan(500);
  expect(await simulate(1)).toEqual(result);
  expect(await simulate(2)).not.toEqual(result);
});

test.for<[string, 'release' | 'directory', Change, string]>([
  ['rows that do not arrive', 'release', ['total(k, n) :+ arriving_total(k, n)', ''], 'violated'],
  ['a source that keeps serving', 'release', ['owns(b), !givesUp(b)', 'owns(b)'], 'violated'],
  [
    'an owner that never changes',
    'directory',
    [':+ assigns(b, g, e)', ':+ assigns(b, g, e), g < 5'],
    'stalls',
  ],
])('%s are found', async ([, part, change, verdict]) => {
  const { program, target } = await deployed(withoutLog);
  const { text } = mutated({ name: part, text: target[part].text }, [change]);
  const mutant: Release = { ...target[part], text };
  const result = await simulateMoves(program, { ...target, [part]: mutant }, settings);
  expect(result).toMatchObject({ verdict, problem: expect.any(String) });
});

test('clients reach a role that replies from another process', soak, async () => {
  const text = readFileSync(`${root}/protocols/tickets.ir`, 'utf8');
  // If the messages of clients are costly, one process takes the requests and another replies.
  const work = { ...publishedModel.work, fromClient: 50, toClient: 50 };
  const options = { model: { ...publishedModel, work }, machinesMax: 2 };
  const { program, target } = await deployed({ text, options });
  expect(target.release.processes).toBe(2);
  expect(await simulateMoves(program, target, settings)).toMatchObject({ verdict: 'ok', moves: 2 });
});

test.for([
  ['', /^\[unanswered\].*`apply`/],
  ['reliable', /^\[ok\]/],
] as const)(
  '`sim` says if a move loses a request between roles: %s',
  soak,
  async ([flag, verdict]) => {
    // A request passes between the roles so often that nearly every client has one in flight.
    const text = `role client external
role front sequential {
  durable relation asked(c: client, id: int)
  asked(c, id) :+ ask(c, id)
  asked(c, id) :+ asked(c, id), !known(c, id, 0)
  note@b(c, id, 30) :~ ask(c, id), back(b)
  note@b(c, id, left) :~ known(c, id, left), left > 0, back(b)
  told@c(id) :~ known(c, id, 0)
}
role back sequential {
  durable relation seen(c: client, id: int)
  seen(c, id) :+ note(c, id, _)
  persist seen
  known@f(c, id, left - 1) :~ note(c, id, left), front(f)
}
channel ask(c: client, id: int): client -> front once
channel note(c: client, id: int, left: int): front -> back ${flag}
channel known(c: client, id: int, left: int): back -> front ${flag}
channel told(id: int): front -> client
workload {
  issue ask(me, id) to front until told(id)
  clients 8
}`;
    freshFolder();
    writeFileSync('plan.json', JSON.stringify((await deployed({ text })).document));
    const { status, out } = await run('sim', 'plan.json');
    expect([status, out]).toEqual([0, expect.stringMatching(verdict)]);
  },
);

test.for([1, 2, 3])('groups on shared hosts survive all faults (seed %i)', soak, async (seed) => {
  const text = `${counters}\nreplicate all tolerating 1`;
  const { program, target } = await deployed({ text, options: { machinesMax: 3 } });
  const options = { ...settings, seed, faults: faultNames, survivesCrash: true };
  const result = await simulateMoves(program, target, options);
  expect(result).toMatchObject({ verdict: 'ok', faults: 12, answered: result.issued });
});

test('a plan with groups but no buckets says why it cannot be managed', soak, async () => {
  const plan = await planFor({ text: counters.replace('durable ', '') });
  expect(plan.document.design).toMatchObject({ counters: { hasGroups: true } });
  await expect(managed(plan)).rejects.toThrow('its plan has no buckets');
});

test('`sim` and `verify` report the moves of a plan, unless it is --fixed', soak, async () => {
  freshFolder();
  // A restart would excuse the loss of this state.
  const { document } = await deployed({ text: counters.replace('durable ', '') });
  writeFileSync('plan.json', JSON.stringify(document));
  const simulated = await run('sim', 'plan.json');
  expectOneScreen(simulated.out, /^\[ok\]/);
  expect(simulated.out).toMatch(/Moves +1 run with the directory.*\n.*; linearizable/);
  expect((await run('sim', 'plan.json', '--fixed')).out).not.toContain('Moves');

  const change: Change = [
    'total(k, n) :+ arriving_total(k, n)',
    'total(k, 1) :+ arriving_total(k, _)',
  ];
  const { text: ir } = mutated({ name: 'ir', text: document.ir }, [change]);
  writeFileSync('mutant.json', JSON.stringify({ ...document, ir }));
  const quick = ['--seeds=1', '--states=10'];
  expect(await run('verify', 'mutant.json', '--fixed', ...quick)).toMatchObject({ status: 0 });
  const { status, out } = await run('verify', 'mutant.json', ...quick);
  expect(status).toBe(1);
  expectOneScreen(out, /^\[violated\].*not linearizable while `apply`/);
});
