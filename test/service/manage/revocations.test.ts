/** A revocation is permanent, so it survives a backup and a restoration. */

import { cpSync, createReadStream, renameSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withRevoked } from '../../../src/service/client/catalog.ts';
import { Client } from '../../../src/service/client/client.ts';
import {
  backupLines,
  parseBackup,
  planRestoration,
  restore,
  takeBackup,
} from '../../../src/service/manage/backup.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { deploymentToken, served, start } from '../client/deployment.ts';
import { setUp } from '../gateway/support.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, counters } from './support/programs.ts';

test('a restoration unites the revocations before it starts a group', async () => {
  const deployment = new MemoryDeployment(await compiled(counters));
  const { admin } = deployment;
  await deployment.play(async () => {
    const present = { certificates: ['01'], callers: ['ann'] };
    await admin.edit(({ catalog }) => withRevoked(catalog, present));
    const backup = await takeBackup(admin);
    expect(backup.revoked).toEqual(present);

    const publish = vi.spyOn(deployment, 'publishRevoked');
    const startGroup = deployment.start.bind(deployment);
    let publishedAtStart: unknown;
    vi.spyOn(deployment, 'start').mockImplementation((id, release, hosts) => {
      if (id === 3) publishedAtStart ??= publish.mock.lastCall?.[0] ?? [];
      return startGroup(id, release, hosts);
    });
    const revoked = { certificates: ['02'], callers: ['bob', 'ann'] };
    await restore(admin, await planRestoration(admin, { ...backup, revoked }, null));
    expect(publishedAtStart).toEqual(['01', '02']);
    expect((await admin.read()).catalog.revoked.callers).toEqual(['ann', 'bob']);
  });
});

test('a gateway sends no request that it admitted before it knew of the revocation', async () => {
  const { nodes, send } = await setUp();
  const isRevoked = vi.spyOn(Client.prototype, 'isRevoked');
  onTestFinished(() => isRevoked.mockRestore());
  isRevoked.mockReturnValue(true).mockReturnValueOnce(false);
  expect((await send('/v1/get', '{"name": "a"}')).status).toBe(401);
  expect(nodes.received).toEqual([]);
  isRevoked.mockReturnValue(false);
  expect((await send('/v1/get', '{"name": "a"}')).status).toBe(200);
});

test('a new deployment refuses the callers and certificates of its backup', soak, async () => {
  freshFolder();
  const manage = (line: string) => run(...line.split(' '), '--folder', 'data');
  const token = (await start(['token', 'ann'], /\n/, deploymentToken)).output().trim();
  const old = await served('raft.ir');
  cpSync('data/credentials/clients/admin', 'leaked', { recursive: true });
  await run('credentials', 'raft.ir', '--out', 'data/credentials');
  for (const line of ['revoke leaked', 'revoke --caller ann', 'backup --out one'])
    expect((await manage(line)).status).toBe(0);
  await old.stop();
  renameSync('data', 'old');
  cpSync('old/credentials', 'data/credentials', { recursive: true });

  const { post } = await served('raft.ir');
  const asAnn = async () =>
    (await post('get', { k: 1 }, { authorization: `Bearer ${token}` })).status;
  expect((await manage('restore one --credentials leaked')).err).toContain(
    'revokes the certificate',
  );
  expect((await manage('restore one --dry-run')).out).toContain('1 caller and 1 certificate');
  expect(await asAnn()).toBe(200);
  expect((await manage('restore one')).status).toBe(0);
  expect(await asAnn()).toBe(401);
  expect((await manage('status --credentials leaked')).err).toContain('cannot reach');

  const backup = await parseBackup(createInterface({ input: createReadStream('one') }), 'one');
  writeFileSync('older', [...backupLines({ ...backup, revoked: undefined })].join(''));
  expect((await manage('restore older')).out).toMatch(/without revocations.*Restored/s);
  expect(await asAnn()).toBe(401);
});
