/** Runs the runbook's commands for a managed deployment on a real Kubernetes cluster. */

import { expect, onTestFinished, test } from 'vitest';
import { integration } from '../../support/tiers.ts';
import { Clients, intact } from './support/clients.ts';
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

async function operate(sandbox: Sandbox): Promise<void> {
  await sandbox.run(`bash ${scriptsFolder}/kubernetes.sh`);
  expect(await follow(sandbox, 'managed')).toContain('[healthy]');
  const clients = new Clients(sandbox, url, 'cluster/credentials/token', {
    count: 4,
    pauseMs: 500,
  });
  await clients.progress(30);
  // The groups of a program share hosts. Those of this plan need three machines each.
  const sets = async () =>
    (await sandbox.run('kubectl -n store get statefulsets -o name')).match(/store-.*/g);
  const shared = await sandbox.run('cluster/admin.sh apply - --groups 2 < store.ir');
  expect(shared).toContain('runs in 2 groups');
  expect(await sets()).toEqual(['store-controller', 'store-host']);
  await sandbox.run('cluster/admin.sh apply - < small.json');
  expect(await follow(sandbox, 'managed-resize')).toContain('runs in 2 groups');
  expect(await sets()).toEqual(['store-controller', 'store-g4-store', 'store-host']);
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
  // The objects and volumes of the retired groups go away.
  await sandbox.run(
    `while kubectl -n store get statefulsets,pvc,secrets,services,configmaps -o name | grep 'store-g[123468]'; do sleep 1; done`,
  );
  expect(await read()).toBe(before);
}
