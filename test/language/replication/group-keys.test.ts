import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { loadProgram, withDesign } from '../../../src/language/syntax/load.ts';
import { root } from '../../support/files.ts';
import { readImport } from '../../support/protocols.ts';

const transfer = readFileSync(join(root, 'test/cases/trust/stray-reply.ir'), 'utf8');

const byAccount = { put: [2], credit: [2], debited: [0], credited: [0] };
const byId = { put: [1], credit: [1], debited: [2], credited: [2] };
const joined = transfer.replace('!credited(k, c, id)', '$&, debited(k, c, id)');

function partitioned(text: string, keys: Keys) {
  const loaded = loadProgram({ name: 'transfer.ir', text }, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  return withDesign(loaded.value, { bank: { isBatched: true, keys } });
}

test('a design keeps the reply to a `once` request in the group of its session', () => {
  const error = expect.stringContaining('`done` may leave from another group');
  expect(partitioned(transfer, byAccount)).toMatchObject({ error });
  expect(partitioned(joined, byAccount).kind).toBe('ok');
  expect(partitioned(transfer, byId).kind).toBe('ok');
});

test('a design has no key for a generated name', () => {
  const error = '`bank` does not read `session`';
  expect(partitioned(transfer, { ...byId, session: [0] })).toMatchObject({ error });
});

test('a `now` invariant is kept only if its facts share a group', () => {
  const text = `${joined} invariant paid now: credited(_, c, id) => debited(_, c, id)`;
  const isKept = [byId, byAccount]
    .map((keys) => partitioned(text, keys))
    .map((each) =>
      each.kind === 'ok'
        ? each.value.program.invariants.some(({ name }) => name === 'paid')
        : each.error,
    );
  expect(isKept).toEqual([true, false]);
});
