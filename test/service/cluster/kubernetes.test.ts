/**
 * Runs the commands of docs/operations.md on a real Docker engine and a real Kubernetes cluster.
 * Both are in one file, so that they never compete for the cores.
 */

import { execFileSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { groupBy } from '../../../src/base/collections.ts';
import { engineCache } from '../../../src/tools/cli/input/dfir-engine.ts';
import { integration } from '../../support/tiers.ts';
import { Clients } from './support/clients.ts';
import { follow, PaxosOnKubernetes, startWithPlan } from './support/guide.ts';
import type { Sandbox } from './support/sandbox.ts';

/** Clients without a pause would take the CPU time that restarting nodes need. */
const load = { count: 8, pauseMs: 200 };
const intact = { verdict: 'linearizable', lost: 0, problem: null };

const adder = `
function twice(x: int): int extern
role client external
role box {
  durable relation kept(x: int)
  relation waits(c: client, id: int, y: int)
  kept(twice(x)) :- add(_, _, x)
  persist kept
  waits(c, id, twice(x)) :- add(c, id, x)
  persist waits(c, id, _) until saved(c, id)
  saved(c, id) :- waits(c, id, y), stable kept(y)
  total(sum<x>) :- kept(x)
  done@c(id, n) :~ saved(c, id), total(n)
}
channel add(c: client, id: int, x: int): client -> box
channel done(id: int, n: int): box -> client
workload {
  issue add(me, id, key) to box until done(id, _)
  keys 10
  retry 500
}
`;

const twiceInRust = `
impl crate::functions::Externs for crate::functions::Implementation {
    fn twice(x: i64) -> Result<i64, String> {
        Ok(2 * x)
    }
}
`;

describe('the operations guide', integration, () => {
  let sandbox: Sandbox;
  beforeAll(async () => {
    sandbox = await startWithPlan();
  }, 900_000);
  afterAll(() => sandbox?.stop());

  describe('on Docker Compose', () => {
    const compose = (command: string) =>
      sandbox.run(`docker compose --project-directory local ${command}`);
    afterEach(async ({ task }) => {
      if (task.result?.state === 'fail') process.stderr.write(await compose('logs --tail 3'));
      await compose('down --timeout 0');
    });

    test('serves while a member of each role is killed', async () => {
      expect(await follow(sandbox, 'compose')).toContain('"v":"hello"');
      const clients = new Clients(
        sandbox,
        'http://127.0.0.1:8081',
        'local/credentials/token',
        load,
      );
      await clients.progress(100);
      await compose('kill paxos-proposer-0 paxos-acceptor-p1b-log-p0-1 paxos-replica-2');
      await clients.progress(100);
      expect(await clients.finish()).toMatchObject(intact);
    });

    test('another program with external functions is restored, and changes its engine', async () => {
      writeFileSync(join(sandbox.folder, 'adder.ir'), adder);
      writeFileSync(join(sandbox.folder, 'twice.mjs'), 'export const twice = (x) => 2 * x;');
      // The credentials belong to a user who is neither root nor the user of the image.
      await sandbox.run(`rm -rf local; umask 077
        npx optimize adder.ir --functions twice.mjs --machines 1 --out adder.json
        npx optimize emit adder.json -t compose --functions twice.mjs --image adder:1 --out local
        npx optimize credentials adder.json --out local/credentials
        echo secret >local/credentials/token
        chown -R 1234:1234 local/credentials; echo COMPART_USER=1234:1234 >local/.env
        docker build --tag adder:1 local`);
      const add = async (x: number) => {
        await compose('up --detach');
        return sandbox.run(`curl -fsS --retry 120 --retry-delay 1 --retry-all-errors \\
          localhost:8080/v1/add --json '{"x": ${x}}' --oauth2-bearer secret`);
      };
      expect(await add(1)).toBe('{"n":2}\n');
      await expect(sandbox.run('local/volumes.sh save hot')).rejects.toThrow('stop the deployment');
      await compose('stop');
      await sandbox.run('local/volumes.sh save cold');
      await expect(sandbox.run('local/volumes.sh load cold')).rejects.toThrow('is not empty');
      await compose('down --volumes');
      await sandbox.run('local/volumes.sh load cold');
      expect(await add(10)).toBe('{"n":22}\n');
      await compose('down');
      writeFileSync(join(sandbox.folder, 'twice.rs'), twiceInRust);
      await sandbox.run(`npx optimize emit adder.json -t compose --engine dfir \\
        --functions twice.mjs --image adder:2 --out local`);
      // The sandbox has no Rust image and no registry. Its `cargo` copies a binary built outside.
      const target = join(engineCache(), 'target');
      const cwd = join(sandbox.folder, 'local/engine');
      execFileSync('cargo', ['build', '--release', '--locked', '-q', '--target-dir', target], {
        cwd,
      });
      await sandbox.run('mkdir rust');
      copyFileSync(join(target, 'release/compart-node'), join(sandbox.folder, 'rust/built'));
      const answer = await sandbox.run(`cd rust
        printf '#!/bin/sh\\nmkdir -p target/release; busybox cp /bin/built target/release/compart-node' >cargo
        printf 'FROM node:20-bookworm-slim\\nCOPY cargo built /bin/' >Dockerfile
        chmod 755 cargo built; docker build --tag rust . >&2; cd ..
        docker build --build-arg RUST_IMAGE=rust --tag adder:2 local >&2
        docker compose --project-directory local up --wait >&2
        curl -fsS localhost:8080/v1/add --json '{"x": 100}' --oauth2-bearer secret`);
      expect(answer).toBe('{"n":222}\n');
      expect(await compose('top')).toContain('/app/compart-node');
    });
  });

  describe('on Kubernetes', () => {
    let paxos: PaxosOnKubernetes;
    let clients: Clients;
    // Each test starts where the previous one ended, so a failure must not cost every time limit.
    let hasFailed = true;
    beforeAll(async () => {
      paxos = new PaxosOnKubernetes(sandbox);
      await paxos.deploy().catch(async (thrown) => {
        throw new Error(`${thrown}\n${await paxos.diagnosis()}`);
      });
      clients = paxos.clients(load);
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
      const inside = (script: string) =>
        paxos.kubectl(`exec paxos-acceptor-1 -- sh -c '${script}'`);
      expect(await inside('find /app /credentials -name "*.key"')).toBe('/credentials/tls.key\n');
      expect(await inside('cat /credentials/tls.key')).toBe(
        await sandbox.run('cat deploy/credentials/nodes/acceptor-1/tls.key'),
      );
      await expect(inside('mkdir /app/new')).rejects.toThrow('Read-only file system');
    });

    test('has metrics that promtool accepts', async () => {
      await clients.progress(100);
      for (const host of ['paxos-replica-0.paxos-replica', 'paxos-gateway']) {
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
      await sandbox.run(`until ${evict('paxos-acceptor-p1b-log-p1-0')}; do sleep 1; done`);
      await expect(sandbox.run(evict('paxos-acceptor-1'))).rejects.toThrow('disruption budget');
      await clients.progress(100);
      await paxos.kubectl('uncordon sandbox');
      await paxos.recovery('paxos-acceptor-p1b-log-p1-0');
    });

    test('serves after the loss of a partition, each proposer, a replica and a gateway', async () => {
      await paxos.crash('paxos-acceptor-p1b-log-p0-2');
      // One of the two proposers leads when it is deleted.
      await paxos.deletePods('paxos-proposer-0', 'paxos-replica-0');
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

    test('has lost no command after a migration to another plan', async () => {
      await clients.progress(100);
      await follow(sandbox, 'migrate');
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
        npx optimize emit plan.json --target kubernetes --out zones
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
  });
});
