/** Roles that are written with `parts` or `groups` move node by node. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import { root } from '../../support/files.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { repeat, TicketChecker, unreplicated } from './support/programs.ts';

const partitioned = readFileSync(join(root, 'test/cases/moves/partitioned.ir'), 'utf8');
const keys = [...Array(12).keys()];

for (const seed of [1, 2, 3]) {
  test(`each partition keeps its facts (seed ${seed})`, soakUnless(seed === 1), async () => {
    const old = await unreplicated(partitioned);
    const next = await unreplicated(partitioned.replaceAll('after 50', 'after 60'));
    const deployment = new MemoryDeployment(old, seed);
    const { admin, prng } = deployment;
    await deployment.play(async (kill) => {
      const [client, checker] = [await deployment.client(), new TicketChecker()];
      const taken = keys.map(() => 0);
      const load = repeat(3, async () => {
        const k = prng.below(keys.length);
        await checker.take(client, k);
        taken[k] = (taken[k] ?? 0) + 1;
        await admin.pause(prng.below(100));
      });
      const faults = deployment.killControllersInMoves(kill, 200);
      await deployment.replaceGroups(old);
      await deployment.apply(next);
      await Promise.all([load.stop(), faults.stop()]);
      await admin.pause(200);
      expect(checker.problems()).toEqual([]);
      expect(Math.min(...taken)).toBeGreaterThan(0);
      const tallies = await Promise.all(keys.map((k) => client.call('audit', { k })));
      expect(tallies).toEqual(taken.map((n) => ({ n })));
    });
  });
}

test('a call whose partition key is undefined is refused at once', async () => {
  const target = await unreplicated(
    partitioned.replace(
      'tally reliable by (k)\nchannel tallied',
      'tally reliable by (6 / k)\nchannel tallied',
    ),
  );
  const deployment = new MemoryDeployment(target);
  await deployment.play(async () => {
    const client = await deployment.client();
    expect(await client.call('audit', { k: 1 })).toEqual({ n: 0 });
    await expect(client.call('audit', { k: 0 })).rejects.toMatchObject({ code: 'invalid-value' });
  });
});

test('a backup has each partition, and a version keeps their number and keys', soak, async () => {
  const target = await unreplicated(partitioned);
  const wider = await unreplicated(partitioned.replace('tally parts 3', 'tally parts 4'));
  const rerouted = await unreplicated(partitioned.replace('by (k / shards)', 'by (k)'));
  const deployment = new MemoryDeployment(target);
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    const takeAll = () => Promise.all(keys.map((k) => client.call('take', { k })));
    await takeAll();
    const backup = await takeBackup(admin);
    await takeAll();
    await restore(admin, await planRestoration(admin, backup, null));
    expect(await takeAll()).toEqual(keys.map(() => ({ n: 2 })));
    await expect(deployment.apply(wider)).rejects.toThrow(/tally \(4 nodes\), and was in/);
    await expect(deployment.apply(rerouted)).rejects.toThrow('were placed by (k / shards)');
  });
});
