/** Plans for whole machines and shared hosts. The manifests carry their placement. */

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { publishedModel } from '../../cost-models/index.ts';
import { sum } from '../../src/base/collections.ts';
import type { Source } from '../../src/base/source.ts';
import { wireTopology } from '../../src/engine/exec/topology.ts';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../src/index.ts';
import { timeOf } from '../../src/language/plan/describe.ts';
import { describeDeployment } from '../../src/service/emit/deployment.ts';
import { kubernetesFiles } from '../../src/service/emit/kubernetes.ts';
import { type LoadedPlan, loadPlan } from '../../src/tools/api/load.ts';
import { checkedOf, shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';

async function planOf(source: Source, options: OptimizeOptions): Promise<LoadedPlan> {
  const result = await optimize(source, options);
  const loaded = result.kind === 'ok' ? loadPlan(result.value.document, source.name) : result;
  if (loaded.kind === 'err') throw new Error(JSON.stringify(loaded.error));
  return loaded.value;
}

/** Returns the machine that each pod selects, by the name of its node. */
function selectedMachines({ document, program }: LoadedPlan): ReadonlyMap<string, number> {
  const options = {
    name: 'it',
    image: 'it:1',
    functions: null,
    isCompiled: false,
    gatewayIdentities: [],
  };
  const deployment = describeDeployment(document.plan, wireTopology(program, {}), options);
  const files = kubernetesFiles(deployment, { namespace: null, rate: 1, storage: '1Gi' });
  const manifests = parseAllDocuments(files['manifests/nodes.yaml'] ?? '').map((each) =>
    each.toJS(),
  );
  const sets: StatefulSet[] = manifests.filter(({ kind }) => kind === 'StatefulSet');
  const pairs = sets.map(({ spec }) => {
    expect(spec).toMatchObject({ replicas: 1, updateStrategy: { type: 'OnDelete' } });
    const pod = spec?.template.spec;
    const node = pod?.containers[0]?.args?.at(-1)?.replace('--name=', '') ?? '';
    return [
      node.replace('$(MEMBER)', '0'),
      Number(pod?.nodeSelector?.['compart/it-machine']),
    ] as const;
  });
  return new Map(pairs);
}

function placedMachines({ plan: { placement = [] } }: PlanDocument): ReadonlyMap<string, number> {
  return new Map(
    placement.flatMap(({ machine, nodes }) => nodes.map((each) => [each, machine] as const)),
  );
}

test('a plan fills the cores of its machines, and each pod selects its machine', async () => {
  const plan = await planOf(shippedSource('voting'), { machinesMax: 3, cores: 3 });
  const { document } = plan;
  expect([document.original.machines, document.plan.machines]).toEqual([3, 3]);
  expect(document.plan.processes).toBeGreaterThan(7);
  expect(document.trace.at(-1)?.after.machines).toBe(3);
  expect(selectedMachines(plan)).toEqual(placedMachines(document));

  const placement = [{ machine: 0, zone: 0, nodes: [...placedMachines(document).keys()] }];
  const crowded = {
    ...document,
    cost: { ...document.cost, cores: 9 },
    plan: { ...document.plan, placement },
  };
  expect(loadPlan(crowded, 'plan.json')).toMatchObject({
    error: { diagnostics: [{ code: 'PL0109', help: [expect.stringContaining('`--machines 3`')] }] },
  });
});

test('three large machines hold several groups of Paxos', soak, async () => {
  const plan = await planOf(shippedSource('paxos'), { machinesMax: 3, cores: 10 });
  expect(plan.document.plan.machines).toBe(3);
  expect(plan.document.plan.groups?.[0]?.count).toBeGreaterThanOrEqual(3);
  expect(selectedMachines(plan)).toEqual(placedMachines(plan.document));
});

test('a plan without a limit gives each node a host and a machine', async () => {
  const { document, program } = await planOf(shippedSource('voting'), { rules: [] });
  expect(document.plan.placement?.map(({ nodes }) => nodes.length)).toEqual([1, 1, 1, 1]);
  expect([document.plan.processes, program.hosts]).toEqual([4, undefined]);
});

test('roles without a log share a host only if the limit needs it, which costs nearly their sum', async () => {
  const roomy = await planOf(shippedSource('voting'), { rules: [], machinesMax: 4 });
  expect(roomy.document.plan.processes).toBe(4);
  const { document, program } = await planOf(shippedSource('voting'), { machinesMax: 3 });
  const { original, plan, trace } = document;
  expect([plan.machines, plan.processes, trace]).toEqual([3, 3, []]);
  expect(program.hosts).toContainEqual(['leader', expect.stringMatching(/^participant/)]);
  const microseconds = sum(original.roles.map((role) => timeOf(original, role)));
  // The two nodes need no socket for each other.
  const saved = 1 - timeOf(plan) / microseconds;
  expect(saved).toBeGreaterThan(0);
  expect(saved).toBeLessThan(0.15);
});

test.for([
  ['paxos', { machinesMax: 3 }, 3],
  ['paxos', { machinesMax: 3, cores: 2 }, 6],
  ['paxos', { machinesMax: 5, set: { f: 2 } }, 5],
  ['raft', { machinesMax: 3 }, 3],
] as const)('%s is batched on shared hosts with %j', soak, async ([name, options, hostsMax]) => {
  const { document, program } = await planOf(shippedSource(name), options);
  expect(document.trace.map(({ rule }) => rule)).toContain('batch/commands');
  expect(document.plan.machines).toBe(options.machinesMax);
  expect(document.plan.processes).toBeLessThanOrEqual(hostsMax);
  expect(program.hosts).toHaveLength(document.plan.processes ?? 0);
  expect(document.certificate.verdict).toBe('certified');
});

const twoServices = `role client external
role shop sequential {
  sold(k) :- buy(_, _, k)
  persist sold
  ship@d(c, id, k) :~ buy(c, id, k), depot(d)
}
role depot sequential {
  sent(k) :- ship(_, _, k)
  persist sent
  ok@c(id) :~ ship(c, id, k), sent(k)
}
channel buy(c: client, id: int, k: int): client -> shop
channel ship(c: client, id: int, k: int): shop -> depot
channel ok(id: int): depot -> client
workload {
  issue buy(me, id, key) to shop until ok(id)
  keys 100
}
replicate all by paxos tolerating 1`;

test('two services share three hosts if the limit needs that', soak, async () => {
  const { source } = checkedOf({ name: 'two.ir', text: twoServices });
  const { document } = await planOf(source, { machinesMax: 3, rules: [] });
  expect([document.plan.machines, document.certificate.verdict]).toEqual([3, 'certified']);
});

const echo = `role client external
role server[3] {
  ok@c(id) :~ ping(c, id)
}
channel ping(c: client, id: int): client -> server
channel ok(id: int): server -> client
workload {
  issue ping(me, id) to any server until ok(id)
}`;

test('a plan that has enough cores but cannot be placed gives way to a smaller one', async () => {
  // Five partitions per member would fit 16 cores, but each member would need two machines.
  const options = { machinesMax: 4, cores: 4, routeClients: true, model: publishedModel };
  const { document } = await planOf({ name: 'echo.ir', text: echo }, options);
  expect(document.plan).toMatchObject({ machines: 3, roles: [{ instances: 4 }] });
  expect(document.search.optimal).toBe(false);
});

test.for([
  [{ machinesMax: 2, cores: 4 }, '`--machines 3`'],
  [{ machinesMax: 4, set: { f: 2 } }, '`--machines 5`'],
  [{ machinesMax: 3, cores: 2, set: { acceptors: 4 } }, '`--machines 4`'],
] as const)('Paxos does not fit on %j', async ([options, remedy]) => {
  expect(await optimize(shippedSource('paxos'), options)).toMatchObject({
    error: [{ code: 'CM0007', help: [`it needs at least ${remedy}`] }],
  });
});
