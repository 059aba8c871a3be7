/** Runs emitted deployments on a real Docker engine. */

import { execFileSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { engineCache } from '../../../src/tools/cli/input/dfir-engine.ts';
import { integration } from '../../support/tiers.ts';
import { Clients, intact, lightLoad } from './support/clients.ts';
import { startWithPlan } from './support/guide.ts';
import type { Sandbox } from './support/sandbox.ts';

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

describe('deployments on Docker Compose', integration, () => {
  let sandbox: Sandbox;
  beforeAll(async () => {
    sandbox = await startWithPlan();
  }, 900_000);
  afterAll(() => sandbox?.stop());

  const compose = (command: string) =>
    sandbox.run(`docker compose --project-directory local ${command}`);
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(await compose('logs --tail 3'));
    await compose('down --timeout 0 --volumes');
  });

  const deployFixed = () =>
    sandbox.run(`rm -rf local
      npx optimize emit plan.json --format compose --fixed --image paxos:1 --out local
      npx optimize credentials plan.json --out local/credentials
      echo secret >local/credentials/token
      docker build --tag paxos:1 local
      docker compose --project-directory local up --wait`);

  test('serves while a member of each role is killed', async () => {
    await deployFixed();
    const clients = new Clients(
      sandbox,
      'http://127.0.0.1:8081',
      'local/credentials/token',
      lightLoad,
    );
    await clients.progress(100);
    await compose('kill paxos-proposer-0 paxos-acceptor-storage-p0-1 paxos-store-2');
    await clients.progress(100);
    expect(await clients.finish()).toMatchObject(intact);
  });

  test('the default plan serves while the hosts of all leaders and other first members are killed', async () => {
    await sandbox.run('npx optimize paxos.ir --out plan.json');
    await deployFixed();
    const token = 'local/credentials/token';
    const clients = new Clients(sandbox, 'http://127.0.0.1:8081', token, lightLoad);
    await clients.progress(100);
    const { plan }: PlanDocument = JSON.parse(await sandbox.run('cat plan.json'));
    const killed = (plan.placement ?? []).filter(({ nodes }) =>
      nodes.every((node) => node.endsWith(':0')),
    );
    const leaders = ['proposer.0:0', 'proposer.1:0', 'proposer.2:0'];
    expect(killed.flatMap(({ nodes }) => nodes)).toEqual(expect.arrayContaining(leaders));
    await compose(`kill ${killed.map(({ machine }) => `paxos-host-${machine}`).join(' ')}`);
    await clients.progress(100);
    expect(await clients.finish()).toMatchObject(intact);
  });

  test('a class keeps its state while a host is killed', async () => {
    await sandbox.run(`rm -rf local
      echo 'export default class Tally { n = 0; add() { return ++this.n; } }' >tally.ts
      npx optimize tally.ts --log raft --machines 3 --out tally.json; rm tally.ts
      npx optimize emit tally.json --format compose --image tally:1 --out local
      npx optimize credentials tally.json --out local/credentials
      echo secret >local/credentials/token
      chown -R 1234:1234 local/credentials; echo COMPART_USER=1234:1234 >local/.env
      docker build --tag tally:1 local`);
    await compose('up --detach');
    const add = (port: number, key: string) =>
      sandbox.run(`curl -fsS --retry 120 --retry-delay 1 --retry-all-errors --oauth2-bearer secret \\
        localhost:${port}/v1/add --json '{"key": "a"}' -H 'Idempotency-Key: ${key}'`);
    expect(await add(8080, 'first')).toBe('{"result":1}\n');
    await compose('kill tally-host-0');
    expect(await add(8081, 'first')).toBe('{"result":1}\n');
    expect(await add(8081, 'second')).toBe('{"result":2}\n');
  });

  test('another program with external functions is restored, and changes its engine', async () => {
    writeFileSync(join(sandbox.folder, 'adder.ir'), adder);
    writeFileSync(join(sandbox.folder, 'twice.mjs'), 'export const twice = (x) => 2 * x;');
    // The credentials belong to a user who is neither root nor the user of the image.
    await sandbox.run(`rm -rf local; umask 077
      npx optimize adder.ir --functions twice.mjs --machines 1 --out adder.json
      npx optimize emit adder.json --format compose --functions twice.mjs --image adder:1 --out local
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
    await sandbox.run(`npx optimize emit adder.json --format compose --engine dfir \\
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
