/** Runs the runbook's commands for a managed deployment on a real Kubernetes cluster, and with Compose. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { integration } from '../../support/tiers.ts';
import { Clients, intact, lightLoad } from './support/clients.ts';
import { follow, startWithStore } from './support/guide.ts';
import { type Sandbox, scriptsFolder } from './support/sandbox.ts';

const url = 'http://store-gateway.store.svc.cluster.local:8080';

test('a store on Kubernetes grows, replaces its directory, is restored and shrinks by itself', {
  ...integration,
  timeout: 1_500_000,
}, async () => {
  const sandbox = await startWithStore();
  onTestFinished(() => sandbox.stop());
  await operate(sandbox).catch(async (thrown) => {
    const diagnosis = await sandbox.run(`exec 2>&1; kubectl -n store get pods
      kubectl -n store logs --selector app.kubernetes.io/name --prefix --tail 6 || true`);
    throw new Error(`${thrown}\n${diagnosis}`);
  });
});

/** Edits a plan so that each node has a machine to itself, whatever the cost model prefers. */
function placeApart(file: string): void {
  const document: PlanDocument = JSON.parse(readFileSync(file, 'utf8'));
  const nodes = (document.plan.placement ?? []).flatMap((machine) => machine.nodes);
  const placement = nodes.map((node, machine) => ({ machine, zone: 0, nodes: [node] }));
  const plan = { ...document.plan, placement, machines: nodes.length, processes: nodes.length };
  writeFileSync(file, JSON.stringify({ ...document, plan }));
}

async function operate(sandbox: Sandbox): Promise<void> {
  await sandbox.run(`bash ${scriptsFolder}/kubernetes.sh`);
  expect(await follow(sandbox, 'managed')).toContain('[healthy]');
  const clients = new Clients(sandbox, url, 'cluster/credentials/token', {
    count: 4,
    pauseMs: 500,
  });
  await clients.progress(30);
  const sets = async () =>
    (await sandbox.run('kubectl -n store get statefulsets -o name')).match(/store-.*/g);
  expect(await follow(sandbox, 'managed-resize')).toContain('runs in 2 groups');
  expect(await sets()).toEqual(['store-controller', 'store-host']);
  await sandbox.run('npx optimize store.ir --machines 5 --alternative batched --out five.json');
  placeApart(join(sandbox.folder, 'five.json'));
  const apart = await sandbox.run('cluster/admin.sh apply - < five.json');
  expect(apart).toContain('runs in 1 group');
  expect(await sets()).toEqual([
    'store-controller',
    'store-g5-batcher',
    'store-g5-store',
    'store-host',
  ]);
  expect(await follow(sandbox, 'managed-resize')).toContain('runs in 2 groups');
  await sandbox.run(`kubectl -n store rollout restart statefulset/store-host
    kubectl -n store rollout status statefulset/store-host`);
  await sandbox.run(`kubectl -n store rollout restart statefulset/store-controller
    kubectl -n store rollout status statefulset/store-controller`);
  expect(await follow(sandbox, 'managed-repair')).toContain('[ok] Applied');
  await clients.progress(30);
  expect(await clients.finish()).toMatchObject(intact);

  const read = () =>
    sandbox.run(`kubectl -n store wait --for condition=Ready --timeout 120s pod/store-host-{0,1,2} >&2
      curl -fsS ${url}/v1/get -d '{"k": 1016}' --oauth2-bearer $(cat cluster/credentials/token)`);
  const before = await read();
  expect(before).toContain('"found":true');
  expect(await follow(sandbox, 'managed-backup')).toContain('[ok] Restored');
  expect(await read()).toBe(before);
  await follow(sandbox, 'managed-autoscale');
  await sandbox.run(
    `until kubectl -n store logs store-controller-0 | grep 'the plan is now 1 group'; do sleep 3; done`,
  );
  // The objects and volumes of all groups but the directory and one other go away.
  await sandbox.run(`groups() {
      kubectl -n store get statefulsets,pvc,secrets,services,configmaps -o name | grep -oE 'store-g[0-9]+'
    }
    until [ $(groups | sort -u | wc -l) = 2 ]; do sleep 1; done
    until [ $(kubectl -n store exec store-host-1 -- ls /data/node | grep -c '^g[0-9]') -le 2 ]; do sleep 1; done`);
  expect(await read()).toBe(before);
}

test('a store on Compose changes inside its hosts, and gets more from a larger plan', {
  ...integration,
  timeout: 1_500_000,
}, async () => {
  const sandbox = await startWithStore();
  onTestFinished(() => sandbox.stop());
  const compose = (command: string) =>
    sandbox.run(`docker compose --project-directory local ${command}`);
  expect(await follow(sandbox, 'compose')).toMatch(/runs in 2 groups.*"v":"hello"/s);
  const token = 'local/credentials/token';
  const clients = new Clients(sandbox, 'http://127.0.0.1:8081', token, lightLoad);
  await clients.progress(100);
  await compose('kill store-host-0 store-controller');
  await clients.progress(100);
  await compose('up --wait');
  expect(await sandbox.run('local/admin.sh status')).toContain('[healthy]');
  expect((await compose('ps --services')).trim().split('\n')).toHaveLength(4);

  await sandbox.run('npx optimize store.ir --tolerate 2 --machines 5 --out five.json');
  const apply = () => sandbox.run('local/admin.sh apply - < five.json');
  await expect(apply()).rejects.toThrow(/needs 5 hosts. This deployment has 3/);
  await sandbox.run(`npx optimize emit five.json --format compose --image store:2 --out local
      npx optimize credentials five.json --out local/credentials
      docker build --tag store:2 local`);
  await compose('up --wait');
  expect(await apply()).toContain('[ok] Applied');
  await compose('kill store-host-0 store-host-4');
  await clients.progress(100);
  expect(await clients.finish()).toMatchObject(intact);
});
