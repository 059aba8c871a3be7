/** Migrations of the flat Paxos on real processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { baselineText } from '../../../bench/shipped.ts';
import { migrate } from '../../../src/service/migrate/migrate.ts';
import type { Lineage } from '../../../src/service/runtime/volume.ts';
import { compiledPath } from '../../support/compiled.ts';
import { integration, soak } from '../../support/tiers.ts';
import { type Engines, runningOn } from '../dfir/support/binaries.ts';
import { TestCluster } from '../runtime/support/cluster.ts';
import {
  asWritten,
  compartmentalized,
  migrationOptions,
  optimized,
  withPartitions,
} from './support.ts';

const clients = [0, 1, 2, 3, 4, 5, 6, 7];
const putsPerClient = 25;

test('Paxos keeps every acknowledged write through its plan and back', soak, () =>
  migrateAround('node'),
);

test('the same holds with both engines in each deployment', integration, () =>
  migrateAround('both'),
);

async function migrateAround(engines: Engines): Promise<void> {
  const plan = await optimized(baselineText(), compartmentalized);
  const original = asWritten(plan.original);
  const root = mkdtempSync(join(tmpdir(), 'compart-migrate-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const written = new Map<number, string>();
  let lastId = 0;

  const serve = async (origin: Lineage, folder: string, stage: number): Promise<void> => {
    const entry = compiledPath('src/service/runtime/host-process.ts');
    const options = {
      folder,
      origin,
      startMs: 300_000,
      ...(await runningOn(engines, origin.program)),
    };
    const cluster = new TestCluster(origin.program, entry, options);
    onTestFinished(() => cluster.remove());
    await cluster.start();
    const call = async (client: number, channel: string, ...args: (number | string)[]) => {
      const id = ++lastId;
      const request = { channel, fact: [client, id, ...args], members: 2 };
      const [, value] = await cluster.request(request, { channel: 'answer', client, id });
      return value;
    };
    const earlier = [...written];
    await Promise.all(
      clients.map(async (client) => {
        for (const [key, value] of earlier.filter(([key]) => key % clients.length === client)) {
          expect(await call(client, 'get', key), `stage ${stage}, key ${key}`).toBe(value);
        }
        for (let put = 0; put < putsPerClient; put++) {
          // Each stage overwrites a few keys of the one before, and leaves the others alone.
          const key = (stage * (putsPerClient - 5) + put) * clients.length + client;
          await call(client, 'put', key, `${stage} ${key}`);
          written.set(key, `${stage} ${key}`);
        }
      }),
    );
    // The replicas answer before they flush, so the last writes may be only in the acceptors' logs.
    if (stage > 0) cluster.supervisor.killAll();
    await cluster.stop();
    expect(cluster.supervisor.failures).toEqual([]);
  };

  for (const [stage, target] of [original, plan, withPartitions(plan, 3), original].entries()) {
    const [from, to] = [join(root, `${stage - 1}`), join(root, `${stage}`)];
    if (stage > 0) {
      expect(migrate({ ...migrationOptions, from, to, target })).toMatchObject({ kind: 'ok' });
    }
    await serve(target, to, stage);
  }
}
