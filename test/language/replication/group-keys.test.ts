import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { loadProgram, withDesign } from '../../../src/language/syntax/load.ts';
import { root } from '../../support/files.ts';
import { readImport } from '../../support/protocols.ts';

const transfer = readFileSync(join(root, 'test/cases/trust/stray-reply.ir'), 'utf8');

function problemOf(text: string, keys: Keys): string | null {
  const loaded = loadProgram({ name: 'transfer.ir', text }, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  const designed = withDesign(loaded.value, { bank: { isBatched: true, keys } });
  return designed.kind === 'err' ? designed.error : null;
}

test('a design keeps the reply to a `once` request in the group of its session', () => {
  const byAccount = { put: [2], credit: [2], debited: [0], credited: [0] };
  expect(problemOf(transfer, byAccount)).toContain('`done` may leave from another group');
  const joined = transfer.replace('!credited(k, c, id)', '$&, debited(k, c, id)');
  expect(problemOf(joined, byAccount)).toBeNull();
  expect(problemOf(transfer, { put: [1], credit: [1], debited: [2], credited: [2] })).toBeNull();
});
