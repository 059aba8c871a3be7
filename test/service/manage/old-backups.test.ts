/**
 * Restores backups of the format in which groups ran another text than their plan. Commit ee288d8c has
 * made those in `backups` of two programs in `test/cases/services`, with `--tolerate 1`.
 */

import { createReadStream, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { createGunzip } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Client } from '../../../src/service/client/client.ts';
import { parseBackup, planRestoration, restore } from '../../../src/service/manage/backup.ts';
import { type Target, withGroups } from '../../../src/service/manage/release.ts';
import { servicePath } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, compiledClass } from './support/programs.ts';

/** Restores into two groups, so that each row must find the group of its key. */
async function restored(name: string, target: Target, check: (client: Client) => Promise<void>) {
  const file = new URL(`backups/${name}.backup.gz`, import.meta.url);
  const lines = createInterface({ input: createReadStream(file).pipe(createGunzip()) });
  const backup = await parseBackup(lines, name);
  const deployment = new MemoryDeployment(withGroups(target, 2));
  await deployment.play(async () => {
    const client = await deployment.client();
    await restore(deployment.admin, await planRestoration(deployment.admin, backup, null));
    await check(client);
  });
}

test('an old backup of a role is restored', async () => {
  const store = await compiled(readFileSync(servicePath('store'), 'utf8'));
  await restored('store', store, async (client) => {
    const values = await Promise.all([1, 4100, -7].map((k) => client.call('get', { k })));
    expect(values).toEqual(['one', 'two', 'four'].map((v) => ({ found: true, v })));
  });
});

test('an old backup of a class is restored', soak, async () => {
  const file = new URL('../../cases/services/seats.ts', import.meta.url);
  await restored('seats', await compiledClass(readFileSync(file, 'utf8')), async (client) => {
    expect(await client.call('seatsOf', { key: 'hall', name: 'ann' })).toEqual({ result: [1] });
    expect(await client.call('seatsOf', { key: 'club', name: 'bob' })).toEqual({ result: [2] });
  });
});
