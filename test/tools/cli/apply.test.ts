/** The flags of `apply`, on a running service. */

import { readFileSync, writeFileSync } from 'node:fs';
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
