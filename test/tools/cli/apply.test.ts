/** `apply` and `run` change a service that has data. */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { served } from '../../service/client/deployment.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from './support.ts';

test('--mapping takes a version after its last `@`', soak, async () => {
  freshFolder();
  writeFileSync('old.ir', shippedSource('raft').text);
  writeFileSync('new.ir', readFileSync('old.ir', 'utf8').replaceAll('cell(', 'entry('));
  writeFileSync(
    'to@entry.mjs',
    "export const cell = ({ k, v }) => ({ $relation: 'entry', k, v: v.toUpperCase() });",
  );
  const { post } = await served('old.ir');
  await post('put', { k: 1, v: 'hello' });
  const apply = (mapping: string) => run('apply', 'new.ir', '--folder=data', '--mapping', mapping);

  const mistyped = await apply('to@entry.mjs@0');
  expect(mistyped.status).toBe(2);
  const version = /the mapping\s+converts:\s+(\w+)/.exec(mistyped.err)?.[1];
  expect(await apply(`to@entry.mjs@${version}`)).toMatchObject({ status: 0 });
  expect(await post('get', { k: 1 })).toMatchObject({ v: 'HELLO' });
});

const list = (index: number): string => `export default class List {
  private items: string[] = [];
  add(item: string): void {
    this.items.push(item);
  }
  first(): string {
    return this.items[${index}].toUpperCase();
  }
}`;

test('a class without replicas is corrected on its data, and then replicated', soak, async () => {
  freshFolder();
  const first = { key: 'a' };
  writeFileSync('list.ts', list(1));
  const faulty = await served('list.ts');
  await faulty.post('add', { key: 'a', item: 'milk' });
  expect(await faulty.post('first', first)).toMatchObject({ status: 422 });
  await faulty.stop();

  writeFileSync('list.ts', list(0));
  const corrected = await served('list.ts');
  expect(await corrected.post('first', first)).toMatchObject({ result: 'MILK' });
  writeFileSync('next.ts', list(0).replace('toUpperCase', 'trim'));
  expect(await run('apply', 'next.ts', '--tolerate=1', '--folder=data')).toMatchObject({
    status: 0,
  });
  await corrected.stop();

  // The command is older than the applied version, so it must not undo that.
  const resumed = await served('list.ts');
  expect(resumed.output()).toContain('resumes with its own plan');
  expect(await resumed.post('first', first)).toMatchObject({ result: 'milk' });
});

test('an edited class keeps its replicas if the command forgets them', soak, async () => {
  freshFolder();
  writeFileSync('list.ts', list(0));
  await (await served('list.ts', '--tolerate=1')).stop();
  writeFileSync('list.ts', list(1));
  const resumed = await served('list.ts');
  expect(resumed.output()).toContain('it has paxos with f = 1, and this command gives it no log');
  expect((await run('status', '--folder=data')).out).toMatch(/g2 +active +paxos/);
});

test('a class without replicas gets credentials for an administrator', async () => {
  freshFolder();
  writeFileSync('list.ts', list(0));
  expect(await run('credentials', 'list.ts')).toMatchObject({ status: 0 });
  expect(readdirSync('credentials/clients')).toContain('admin');
});

test('a folder of the previous format is refused untouched', async () => {
  freshFolder();
  mkdirSync('data/groups', { recursive: true });
  writeFileSync('data/groups/g1.group', gzipSync(JSON.stringify({ identity: 1, release: {} })));
  const { status, err } = await run('run', 'raft.ir', '--folder=data');
  expect(status).toBe(4);
  expect(err).toMatch(/earlier version.*optimize\s+backup.*optimize\s+restore/s);
  expect(readdirSync('data', { recursive: true })).toEqual(['groups', 'groups/g1.group']);
});
