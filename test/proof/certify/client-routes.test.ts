/** Plans in which clients address components and partitions themselves (`--route-clients`). */

import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { at } from '../../../src/base/assert.ts';
import type { Source } from '../../../src/base/source.ts';
import {
  type OptimizeOptions,
  optimize,
  type PlanDocument,
  prove,
  rules,
  simulate,
  verify,
} from '../../../src/index.ts';
import { saturate, searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import { certifyLink, linksOf } from '../../../src/proof/certify/chain.ts';
import type { StepCertificate } from '../../../src/proof/certify/proof.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { tinyScope } from '../../rules/support/apply-rules.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from '../../tools/cli/support.ts';
import { singleSteps } from './support/single-steps.ts';
import { certify as certifyStep, differenceOf } from './support/steps.ts';

async function planOf(source: Source, options: OptimizeOptions): Promise<PlanDocument> {
  const result = await optimize(source, options);
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  return result.value.document;
}

const solver = createSolver();
afterAll(() => solver.dispose());

let plan: PlanDocument;

beforeAll(async () => {
  freshFolder();
  plan = await planOf(shippedSource('kvs'), {
    machinesMax: 8,
    routeClients: true,
    model: publishedModel,
  });
});

/** Certifies the plan's only step with another text or witness. */
function certify(change: { ir?: string; witness?: unknown }): Promise<StepCertificate> {
  const trace = plan.trace.map((step) => ({ ...step, ...change }));
  return certifyLink(at(linksOf({ ...plan, trace }), 0), solver);
}

const briefly = { scope: tinyScope, seeds: 2, comparedSeeds: 1, comparedCommands: 20 };

test('the store is partitioned without a relay, and the certificate lists the routes', () => {
  expect(plan.plan.roles).toMatchObject([{ name: 'server', instances: 8, partitionKey: ['k'] }]);
  expect(plan.plan.predicted.throughput / plan.original.predicted.throughput).toBeGreaterThan(6);
  expect(plan.certificate).toMatchObject({
    verdict: 'certified',
    assumptions: ['clients route `put` by k', 'clients route `get` by k'],
  });
});

test(
  'a wrong client route fails, and so does a redirect that the witness does not declare',
  soak,
  async () => {
    const ir = plan.ir.replace(/(channel get.*) by \(k\)/, '$1 by (id)');
    expect(ir).not.toBe(plan.ir);
    expect((await certify({ ir })).status).toBe('failed');
    const { routeClients: _, ...witness } = at(plan.trace, 0).witness as { routeClients: true };
    expect((await certify({ witness })).problems).toEqual([
      'clients send `put` and cannot be redirected',
    ]);
  },
);

test('the model checker accepts the routed plan', () => {
  expect(verify(plan, briefly)).toMatchObject({ value: { verdict: 'refines' } });
});

test('the flag cannot change an existing plan', async () => {
  writeFileSync('plan.json', JSON.stringify(plan));
  const { status, err } = await run('trace', 'plan.json', '--route-clients');
  expect([status, err]).toEqual([2, expect.stringContaining('its routes cannot be changed')]);
});

test('the reports name the gain of the flag, and then the routes', soak, async () => {
  const args = ['kvs.ir', '--machines', '8', '--no-save'];
  const [plain, routed] = [await run(...args), await run(...args, '--route-clients')];
  const [, gain, machines] = /: (\S+x) predicted throughput on (\d+)/.exec(routed.out) ?? [];
  expect(plain.out).toContain(`with --route-clients: ${gain} predicted on ${machines} machines`);
  expect(plain.out).not.toContain('clients route');
  expect(routed.out).toContain(`must know the routes: put to server by k mod ${machines}`);
  expect(routed.out).not.toContain('with --route-clients');
});

test('the flag adds no route that does not pay', soak, async () => {
  const { cost, declined } = await planOf(shippedSource('tickets'), { routeClients: true });
  expect(cost.routeClients).toBeUndefined();
  expect(declined.filter(({ reason }) => reason.includes('redirected'))).toEqual([]);
});

const blockedByClients = rules.flatMap((rule) =>
  rule.kind === 'refinement'
    ? rule.examples.rejects
        .filter(({ condition }) => condition === 'redirectable')
        .map(({ program }) => ({ name: rule.name, rule, program }))
    : [],
);

test.for(blockedByClients)(
  '$name is certified where it must redirect clients',
  soak,
  async ({ rule, program }) => {
    const base = load(program);
    const limits = { ...searchLimits, componentsMax: base.roles.length };
    const search = { rules: [rule], solver, limits, rate: () => 1, routeClients: true };
    const assumed: string[] = [];
    for (const step of singleSteps(await saturate(base, search))) {
      const { status, problems, assumptions } = await certifyStep(step, solver);
      expect([status, problems]).toEqual(['certified', []]);
      expect(differenceOf(step.before, step.after)).toBeNull();
      assumed.push(...assumptions);
    }
    expect(assumed).toContainEqual(expect.stringMatching(/^clients /));
  },
);

/** Two services at one address. Neither can be partitioned, because each keeps one maximum. */
const twoServices = `
role client external
role server {
  relation bids(n: int)
  relation high(n: int)
  relation asks(n: int)
  relation low(n: int)
  bids(n) :- bid(_, _, n)
  persist bids
  high(max<n>) :- bids(n)
  highest@c(id, n) :~ bid(c, id, _), high(n)
  asks(n) :- ask(_, _, n)
  persist asks
  low(min<n>) :- asks(n)
  lowest@c(id, n) :~ ask(c, id, _), low(n)
}
channel bid(c: client, id: int, n: int): client -> server
channel ask(c: client, id: int, n: int): client -> server
channel highest(id: int, n: int): server -> client
channel lowest(id: int, n: int): server -> client
workload {
  issue bid(me, id, below(9)) to server until highest(id, _)
  issue ask(me, id, below(9)) to server until lowest(id, _)
  clients 4
}
`;

test('a cut moves the reader of a client channel, and every tool follows it', soak, async () => {
  const source = { name: 'market.ir', text: twoServices };
  const cut = await planOf(source, { machinesMax: 2, routeClients: true });
  expect(cut.certificate).toMatchObject({
    verdict: 'certified',
    assumptions: ['clients send `ask` to the component that reads it'],
  });
  expect(await prove({ plan: cut })).toMatchObject({ value: { verdict: 'proved' } });
  expect(verify(cut, briefly)).toMatchObject({ value: { verdict: 'refines' } });
  expect(await simulate(cut)).toMatchObject({ value: { verdict: 'ok' } });

  const { routeClients: _, ...cost } = cut.cost;
  expect(await simulate({ ...cut, cost })).toMatchObject({ error: [{ code: 'PL0106' }] });

  for (const each of [cut, plan]) {
    writeFileSync('plan.json', JSON.stringify(each));
    const { status, out } = await runProcess([
      'run',
      'plan.json',
      '--clients',
      '8',
      '--for',
      '2',
      '--json',
    ]);
    expect(status).toBe(0);
    expect(JSON.parse(out).measured.load.answered).toBeGreaterThan(50);
  }
});
