/** Programs with imports, records and enumeration, from their files to a checked plan. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { load } from '../../../src/index.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from './support.ts';

beforeEach(() => {
  freshFolder();
  cpSync(join(root, 'test/cases/language'), 'cases', { recursive: true });
});

test('the cases load, once the missing file exists', async () => {
  const missing = await run('check', 'cases/missing.ir');
  expect(missing.status).toBe(2);
  expect(missing.err).toMatch(/IR0217[\s\S]*cases\/missing\.ir:3:8[\s\S]*\^{11}[\s\S]*= help: /);
  expect((await run('fmt', 'cases/missing.ir')).status).toBe(0);
  writeFileSync('cases/common.ir', 'type Slot = int\n');
  const all = await run('check', 'cases/missing.ir', 'cases/unnest.ir', 'cases/empty-list.ir');
  expect([all.status, all.err]).toEqual([0, '']);
});

test('a program that enumerates is partitioned, and its plan needs no imported file', async () => {
  const { out } = await run('cases/batches.ir', '--route-clients', '--json', '--no-save');
  const { plan, certificate } = JSON.parse(out);
  expect(plan.roles).toMatchObject([{ name: 'server', instances: 3, partitionKey: ['k'] }]);
  expect(certificate.verdict).toBe('certified');
  writeFileSync('plan.json', out);
  rmSync('cases', { recursive: true });
  for (const command of ['trace', 'sim']) expect((await run(command, 'plan.json')).status).toBe(0);
});

test('the plan of a program that enumerates is proved and verified', soak, async () => {
  await run('cases/batches.ir', '--route-clients', '--out', 'plan.json');
  rmSync('cases', { recursive: true });
  for (const command of ['prove', 'verify']) {
    expect((await run(command, 'plan.json')).status).toBe(0);
  }
});

test('a copy of a shipped protocol finds its lemmas, in the command and in the library', async () => {
  const text = readFileSync(join(root, 'protocols/paxos.ir'), 'utf8');
  writeFileSync('mine.ir', text);
  expect((await run('check', 'mine.ir')).status).toBe(0);
  const loaded = load({ name: 'mine.ir', text });
  const log = loaded.kind === 'ok' ? loaded.value.library.logs.get('paxos') : undefined;
  expect(log?.program.lemmas.length).toBeGreaterThan(30);
});
