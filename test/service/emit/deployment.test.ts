/** Checks the emitted deployments without a cluster. test/service/cluster runs them. */

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.d.ts';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { linkedNodes, wireTopology } from '../../../src/engine/exec/topology.ts';
import { rolesWithoutSpare } from '../../../src/language/plan/survival.ts';
import { composeFiles } from '../../../src/service/emit/compose.ts';
import {
  containersOf,
  describeDeployment,
  dnsLabel,
  nodeArguments,
} from '../../../src/service/emit/deployment.ts';
import { kubernetesFiles } from '../../../src/service/emit/kubernetes.ts';
import { namedHosts } from '../../../src/service/wire/named-hosts.ts';
import { parsePeers } from '../../../src/service/wire/peers.ts';
import { groupedVoting } from '../../support/grouped.ts';
import { programOf } from '../../support/protocols.ts';
import { samplePlan } from '../../support/sample-plan.ts';

const long = 'a'.repeat(70);

// The names collide with each other, with the gateways, and once they are shortened.
const text = `
role client external
role gateway {
  ask@s(c, k) :~ put(c, k), myStore(s)
}
role myStore[3] {
  keep@me(c, k) :~ ask(c, k)
}
role my_store of myStore parts 2 {
  ok@c(k) :~ keep(c, k)
}
role ${long}One[2] {}
role ${long}Two[2] {}
channel put(c: client, k: int): client -> gateway
channel ask(c: client, k: int): gateway -> myStore
channel keep(c: client, k: int): myStore -> my_store reliable by (k)
channel ok(k: int): my_store -> client
`;
const topology = wireTopology(programOf({ name: 'names.ir', text }), {});
const roles = samplePlan.plan.roles.slice(0, 1).map((role) => ({
  ...role,
  name: 'my_store',
  utilization: 0.5,
}));
const predicted = { throughput: 10_000, bottleneck: 'gateway' };
const deployment = describeDeployment({ roles, predicted }, topology, {
  name: 'no',
  image: 'no:1',
  functions: 'functions.mjs',
  isCompiled: false,
  gatewayIdentities: ['gateway-0', 'gateway-1'],
});
const files = kubernetesFiles(deployment, { namespace: null, rate: 4000, storage: '1Gi' });

function manifests<T>(kind: string, from = files): readonly T[] {
  return Object.entries(from)
    .filter(([path]) => path.startsWith('manifests/'))
    .flatMap(([, text]) => parseAllDocuments(text, { version: '1.1' }).map((each) => each.toJS()))
    .filter((manifest) => manifest.kind === kind);
}

const pods = manifests<StatefulSet>('StatefulSet').flatMap(({ metadata, spec }) =>
  Array.from({ length: spec?.replicas ?? 0 }, (_, ordinal) => {
    const container = spec?.template.spec?.containers[0];
    const node = container?.args?.find((each) => each.startsWith('--name='))?.slice(7);
    return {
      host: `${metadata?.name}-${ordinal}.${spec?.serviceName}`,
      node: node?.replace('$(MEMBER)', `${ordinal}`) ?? 'the gateway',
      labels: spec?.template.metadata?.labels ?? {},
      container,
    };
  }),
);
const podOf = (node: string) => pods.find((pod) => pod.node === node);

function selects(selector: LabelSelector | undefined, node: string): boolean {
  const labels = podOf(node)?.labels ?? {};
  return (
    selector !== undefined &&
    Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value) &&
    (selector.matchExpressions ?? []).every(({ key, values }) =>
      values?.includes(labels[key] ?? ''),
    )
  );
}

test('names are valid, short and distinct', () => {
  for (const kind of ['StatefulSet', 'Service', 'PodDisruptionBudget', 'NetworkPolicy']) {
    const names = manifests<StatefulSet>(kind).map(({ metadata }) => metadata?.name ?? '');
    expect(new Set(names).size).toBe(names.length);
    expect(names.filter((name) => !/^[a-z][a-z\d-]{0,50}[a-z\d]$/.test(name))).toEqual([]);
  }
  expect(['2pc', '<stdin>', 'größe', '数', 'myKV_'].map((name) => dnsLabel(name))).toEqual([
    'x2pc',
    'xstdin',
    'gr-e',
    'x',
    'my-kv',
  ]);
});

test('the peers file names the pod that runs each node', () => {
  const names = topology.nodes.map(({ name }) => name);
  const peers = parsePeers(files['app/peers.json'] ?? '', names);
  for (const name of names) {
    const entry = peers.kind === 'ok' ? peers.value.get(name) : null;
    expect(entry?.address).toEqual({ kind: 'tcp', host: podOf(name)?.host, port: 7000 });
  }
  expect(pods).toHaveLength(names.length + 2);
});

test('network policies allow the links of the plan, and none between other roles', () => {
  const policies = manifests<NetworkPolicy>('NetworkPolicy');
  const policyOf = (node: string) =>
    policies.find(({ spec }) => selects(spec?.podSelector, node))?.spec;
  const allows = (from: string, to: string, port = 7000): readonly boolean[] =>
    [
      policyOf(from)?.egress?.some(
        (rule) =>
          rule.ports?.[0]?.port === port && rule.to?.some((p) => selects(p.podSelector, to)),
      ),
      policyOf(to)?.ingress?.some((rule) => rule.from?.some((p) => selects(p.podSelector, from))),
    ].map(Boolean);
  const { nodes } = topology;
  for (const from of nodes) {
    const peers = nodes.filter(({ role, part }) => role === from.role && part === from.part);
    const linked = peers.flatMap((node) => linkedNodes(topology, node));
    for (const to of nodes) {
      const isLinked = linked.some(({ role, part }) => role === to.role && part === to.part);
      expect(allows(from.name, to.name), `${from.name} ${to.name}`).toEqual([isLinked, isLinked]);
    }
  }
  expect(allows('the gateway', 'my_store:1/1')).toEqual([true, true]);
  expect(allows('the gateway', 'myStore:1')).toEqual([false, false]);
  expect(allows('the gateway', 'myStore:1', 9000)[0]).toBe(true);
});

test('one budget covers all pods of a base role', () => {
  const covered = manifests<StatefulSet>('PodDisruptionBudget').map(
    ({ spec }) => pods.filter(({ node }) => selects(spec?.selector, node)).length,
  );
  expect(covered).toEqual([1, 9, 2, 2, 2]);
  expect(rolesWithoutSpare(topology.program)).toEqual(['gateway']);
});

test('CPU requests follow the predicted utilization and the rate', () => {
  expect(podOf('my_store:0/1')?.container?.resources?.requests).toMatchObject({ cpu: '225m' });
  expect(podOf('myStore:0')?.container?.resources?.requests).toMatchObject({ cpu: '25m' });
});

test('each Compose service mounts its own volume and credentials', () => {
  const yaml = composeFiles(deployment, '7:8')['compose.yaml'] ?? '';
  const { services } = parse(yaml);
  for (const {
    name,
    host: { name: node },
  } of containersOf(deployment)) {
    expect(services[name].command).toContain(`--name=${node}`);
    expect(services[name].command).toContain('--functions=functions.mjs');
    expect(services[name].volumes).toMatchObject([
      { source: name },
      { source: `./credentials/nodes/${node.replace(/[:/]/g, '-')}`, read_only: true },
    ]);
  }
  expect(yaml + Object.values(files).join('')).not.toContain('ca.key');
});

test('on DFIR, nodes start the binary without a plan, and gateways stay on Node.js', () => {
  const compiled = { ...deployment, isCompiled: true };
  const { services } = parse(composeFiles(compiled, '7:8')['compose.yaml'] ?? '');
  const onKubernetes = kubernetesFiles(compiled, { namespace: null, rate: 4000, storage: '1Gi' });
  const starts = [
    ...Object.values<{ entrypoint?: string[]; command: string[] }>(services).map(
      ({ entrypoint = [], command }) => [...entrypoint, ...command],
    ),
    ...manifests<StatefulSet>('StatefulSet', onKubernetes).map(({ spec }) => {
      const { command = [], args = [] } = spec?.template.spec?.containers[0] ?? {};
      return [...command, ...args];
    }),
  ];
  expect(new Set(starts.map((argv) => argv.slice(0, 2).join(' ')))).toEqual(
    new Set(['/app/compart-node --peers=peers.json', 'gateway plan.json']),
  );
});

test('each group has its own sets of containers, which link only within it', () => {
  const grouped = wireTopology(programOf({ name: 'grouped.ir', text: groupedVoting }), {});
  const { groups } = describeDeployment(samplePlan.plan, grouped, { ...deployment, name: 'x' });
  expect(groups.map(({ name, base, linked }) => [name, base, ...linked])).toEqual([
    ['x-router', 'x-router', 'x-leader-0', 'x-leader-1'],
    ['x-leader-0', 'x-leader-0', 'x-voter-0'],
    ['x-leader-1', 'x-leader-1', 'x-voter-1'],
    ['x-voter-0', 'x-voter-0', 'x-leader-0'],
    ['x-voter-1', 'x-voter-1', 'x-leader-1'],
  ]);
});

test('nodes wait for all their peers only on request', () => {
  const waiting = { ...deployment, waitsForPeers: true };
  expect(nodeArguments(waiting, 'gateway')).toContain('--wait-for-peers');
  expect(nodeArguments(deployment, 'gateway')).not.toContain('--wait-for-peers');
});

test('nodes that share a host share a pod, with a port and a folder each', () => {
  const colocation = topology.nodes.map(({ member }) => member);
  const hosts = namedHosts(topology, colocation);
  const shared = describeDeployment({ roles, predicted }, topology, deployment, hosts);
  const emitted = kubernetesFiles(shared, { namespace: null, rate: 4000, storage: '1Gi' });
  const [{ spec } = {}] = manifests<StatefulSet>('StatefulSet', emitted);
  expect(spec?.replicas).toBe(3);
  expect(spec?.template.spec?.containers[0]?.args).toContain('--name=host-$(MEMBER)');
  // Only `--cores` and `--zones` bind the scheduler.
  expect(spec?.template.spec?.nodeSelector).toBeUndefined();
  const { nodes } = JSON.parse(emitted['app/peers.json'] ?? '');
  expect([nodes['myStore:2'].address, nodes['my_store:2/1'].address]).toEqual([
    'no-host-2.no-host:7000',
    'no-host-2.no-host:7002',
  ]);
  expect(emitted['volumes.sh']).toContain(
    "'no-host-2 data/myStore-2/my_store-1 /data/node/my_store-2-1'",
  );
});
