/** Runs the commands of docs/guides/deploy.md on a real Kubernetes cluster. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { groupBy } from '../../../src/base/collections.ts';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { hostsOf } from '../../../src/language/plan/machines.ts';
import { printYaml } from '../../../src/service/emit/deployment.ts';
import { groupObjects } from '../../../src/service/emit/kubernetes.ts';
import { describeGroup } from '../../../src/service/manage/kubernetes-platform.ts';
import { hostsOfGroup, withSpread } from '../../../src/service/manage/release.ts';
import { loadPlan } from '../../../src/tools/api/load.ts';
import { integration } from '../../support/tiers.ts';
import { managed } from '../manage/support/programs.ts';
import { type Clients, intact, lightLoad } from './support/clients.ts';
import { follow, PaxosOnKubernetes, startWithPlan } from './support/guide.ts';
import type { Sandbox } from './support/sandbox.ts';

describe('the operations guide on Kubernetes', integration, () => {
  let sandbox: Sandbox;
  beforeAll(async () => {
    sandbox = await startWithPlan();
  }, 900_000);
  afterAll(() => sandbox?.stop());

  let paxos: PaxosOnKubernetes;
  let clients: Clients;
  // Each test starts where the previous one ended, so a failure must not cost every time limit.
  let hasFailed = true;
  beforeAll(async () => {
    paxos = new PaxosOnKubernetes(sandbox);
    await paxos.deploy().catch(async (thrown) => {
      throw new Error(`${thrown}\n${await paxos.diagnosis()}`);
    });
    clients = paxos.clients(lightLoad);
    hasFailed = false;
  }, 900_000);
  beforeEach(({ onTestFailed }) => {
    if (hasFailed) throw new Error('an earlier step failed');
    onTestFailed(async () => {
      hasFailed = true;
      process.stderr.write(await paxos.diagnosis());
    });
  });

  test('answers curl', async () => {
    expect(await follow(sandbox, 'curl')).toContain('"v":"hello"');
  });

  test('runs restricted, and each container sees only its own key', async () => {
    await expect(paxos.kubectl('run unrestricted --image none')).rejects.toThrow('PodSecurity');
    const inside = (script: string) => paxos.kubectl(`exec paxos-acceptor-1 -- sh -c '${script}'`);
    expect(await inside('find /app /credentials -name "*.key"')).toBe('/credentials/tls.key\n');
    expect(await inside('cat /credentials/tls.key')).toBe(
      await sandbox.run('cat deploy/credentials/nodes/acceptor-1/tls.key'),
    );
    await expect(inside('mkdir /app/new')).rejects.toThrow('Read-only file system');
  });

  test('has metrics that promtool accepts', async () => {
    await clients.progress(100);
    for (const host of ['paxos-store-0.paxos-store', 'paxos-gateway']) {
      const url = `${host}.paxos.svc.cluster.local:${host === 'paxos-gateway' ? 8080 : 9000}`;
      const text = await sandbox.run(`curl -fsS ${url}/metrics | tee metrics.txt`);
      expect(text).toContain('process_cpu_seconds_total{');
      await sandbox.run('promtool check metrics <metrics.txt');
    }
  });

  test('refuses to evict a second member of a role', async () => {
    const evict = (name: string) => {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
      const path = `/api/v1/namespaces/paxos/pods/${name}/eviction`;
      return `kubectl create --raw ${path} -f - <<<'${JSON.stringify(eviction)}'`;
    };
    // On a cordoned node, the evicted pod stays down however slow this test is.
    await paxos.kubectl('cordon sandbox');
    await sandbox.run(`until ${evict('paxos-acceptor-storage-p1-0')}; do sleep 1; done`);
    await expect(sandbox.run(evict('paxos-acceptor-1'))).rejects.toThrow('disruption budget');
    await clients.progress(100);
    await paxos.kubectl('uncordon sandbox');
    await paxos.recovery('paxos-acceptor-storage-p1-0');
  });

  test('serves after the loss of a partition, each proposer, a replica and a gateway', async () => {
    await paxos.crash('paxos-acceptor-storage-p0-2');
    // One of the two proposers leads when it is deleted.
    await paxos.deletePods('paxos-proposer-0', 'paxos-store-0');
    await clients.progress(100);
    await paxos.deletePods('paxos-proposer-1', 'paxos-gateway-0');
    await clients.progress(100);
  });

  test('serves after new certificates have rolled every pod', async () => {
    const pods = async () =>
      (await paxos.kubectl("get pods -o jsonpath='{.items[*].metadata.uid}'")).split(' ');
    const before = await pods();
    await follow(sandbox, 'rotate');
    expect((await pods()).filter((uid) => before.includes(uid))).toEqual([]);
    await clients.progress(100);
  });

  test('has lost no command after its volumes were copied out and in', async () => {
    await clients.progress(100);
    await follow(sandbox, 'volumes');
    await clients.progress(100);
    expect(await clients.finish()).toMatchObject(intact);
  });

  test('places each member in a zone of its own', async () => {
    // These nodes have no kubelet, so their pods are scheduled and never start.
    const nodes = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: {
        name,
        labels: { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': name[0] },
      },
      status: { capacity: { cpu: '4', memory: '8Gi', pods: '110' } },
    }));
    await sandbox.run(`kubectl cordon sandbox; kubectl create namespace zones
      kubectl create -f - <<<'${nodes.map((node) => JSON.stringify(node)).join('\n')}'
      npx optimize emit plan.json --format kubernetes --fixed --out zones
      kubectl -n zones apply -f zones/manifests/nodes.yaml
      until [ $(kubectl -n zones get pods -o name --field-selector spec.nodeName!= | wc -l) = 18 ]
      do sleep 1; done`);
    const columns = `'{range .items[*]}{.metadata.labels.compart/role} {.metadata.name} {.spec.nodeName}{"\\n"}{end}'`;
    const placed = (await sandbox.run(`kubectl -n zones get pods -o jsonpath=${columns}`))
      .trim()
      .split('\n')
      .map((line) => line.split(' '))
      .map(([role, pod, host]) => ({ zone: `${role} ${host?.[0]}`, member: pod?.at(-1) }));
    const zones = [...groupBy(placed, ({ zone }) => zone).values()];
    // The 8 members each fill one zone of their role.
    expect(zones.map((pods) => new Set(pods.map(({ member }) => member)).size)).toEqual(
      Array(8).fill(1),
    );
  });

  test('places each process of a plan with --cores on its machine', async () => {
    const hosts = ['a1', 'b1', 'c1'];
    const labels = hosts.map(
      (host, machine) => `kubectl label node ${host} compart/paxos-machine=${machine}`,
    );
    await sandbox.run(`kubectl delete statefulsets,pods --all -n zones --force
      npx optimize paxos.ir --machines 3 --cores 4 --out placed.json
      npx optimize emit placed.json --format kubernetes --fixed --out placed
      ${labels.join('; ')}
      kubectl create namespace placed; kubectl -n placed apply -f placed/manifests/nodes.yaml`);
    const { plan }: PlanDocument = JSON.parse(await sandbox.run('cat placed.json'));
    const expected = (plan.placement ?? [])
      .flatMap((placed) => hostsOf([placed]).map(() => hosts[placed.machine]))
      .map((machine, number) => `paxos-host-m${number}-0 ${machine}`);
    const columns = `'{range .items[*]}{.metadata.name} {.spec.nodeName}{"\\n"}{end}'`;
    const scheduled = await sandbox.run(`
      until [ $(kubectl -n placed get pods -o name --field-selector spec.nodeName!= | wc -l) = ${expected.length} ]
      do sleep 1; done
      kubectl -n placed get pods -o jsonpath=${columns}`);
    expect(expected.length).toBeGreaterThan(8);
    expect(scheduled.trim().split('\n').sort()).toEqual(expected.sort());
  });

  test('hands that placement to a controller without --fixed', async () => {
    const emit = 'npx optimize emit placed.json --format kubernetes --out spread';
    const report = await sandbox.run(emit);
    expect(report).toContain('planned for 3 hosts in 1 zone');
    expect(report).not.toContain('kubectl label');
    const { first } = JSON.parse(await sandbox.run('cat spread/app/controller.json'));
    const spread = { machines: 3, zones: 1 };
    expect(first).toMatchObject({ release: { spread }, directory: { spread } });
  });

  test('never puts two members of a managed group into one zone', async () => {
    const plan = loadPlan(JSON.parse(await sandbox.run('cat plan.json')), 'plan.json');
    if (plan.kind === 'err') throw new Error('the plan does not load');
    const { release, capacity, placement } = withSpread(await managed(plan.value), {
      machines: 3,
      zones: 3,
    });
    const settings = {
      name: 'it',
      image: 'it',
      functions: null,
      namespace: 'spread',
      rate: 1,
      storage: '1Gi',
      capacity,
    };
    const group = describeGroup(settings, 'it-g2', {
      release,
      identity: 0,
      hosts: hostsOfGroup(placement, 0),
    });
    writeFileSync(
      join(sandbox.folder, 'group.yaml'),
      printYaml(...groupObjects({ ...settings, ...group })),
    );
    const columns = `'{range .items[*]}{.metadata.labels.compart/role} {.metadata.name} {.spec.nodeName}{"\\n"}{end}'`;
    const list = `kubectl -n spread get pods --field-selector spec.nodeName!= -o jsonpath=${columns}`;
    // With two zones, the third member of a role must wait although hosts are free.
    const listed = await sandbox.run(`kubectl cordon c1 c2 >&2
      kubectl create namespace spread >&2; kubectl apply -f group.yaml >&2
      until [[ $(kubectl -n spread get pods -o jsonpath='{..message}') = *"match pod topology spread"* ]]; do sleep 1; done
      kubectl uncordon c1 c2 >&2
      until [ $(${list} | wc -l) = ${release.processes} ]; do sleep 1; done
      ${list}`);
    const pods = listed
      .trim()
      .split('\n')
      .map((line) => line.split(' '));
    const members = new Set(pods.map(([role, pod, host]) => `${role} ${pod?.at(-1)} ${host}`));
    const zones = new Set(pods.map(([role, , host]) => `${role} ${host?.[0]}`));
    expect([pods.length, members.size, zones.size]).toEqual([18, 8, 8]);
  });
});
