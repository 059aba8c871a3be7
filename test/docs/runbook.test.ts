/** Executes the runbook of docs/operations.md as one shell script. It needs curl. */

import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { freePort } from '../service/client/deployment.ts';
import { outputOf } from '../service/cluster/support/sandbox.ts';
import { compiledPath } from '../support/compiled.ts';
import { codeBlocks } from '../support/markdown.ts';
import { integration } from '../support/tiers.ts';
import { freshFolder } from '../tools/cli/support.ts';

test('the runbook works as written', { ...integration, timeout: 900_000 }, async () => {
  freshFolder();
  const textOf = (name: string): string =>
    codeBlocks('docs/operations.md')
      .flatMap(({ info, text }) => (info[1] === name ? [text] : []))
      .join('');
  writeFileSync('store.ir', textOf('store.ir'));
  const commands = textOf('runbook')
    .replaceAll('npx optimize', `${process.execPath} ${compiledPath('src/tools/cli/main.ts')}`)
    .replaceAll('8080', `${await freePort()}`);
  const script = `trap 'kill $(jobs -p); wait; grep -v messages run.log >&2' EXIT\n${commands}`;
  const output = await outputOf(
    spawn('timeout', ['850', 'bash', '-eo', 'pipefail', '-c', script]),
    'the runbook',
  );
  const expected = [
    '[healthy] store serves',
    'runs in 2 groups on batched raft',
    'runs in 1 group on paxos',
    'a member is down',
    'has lost directory:0',
    '[ok] Restored 1 fact',
    'refused, because cell is removed',
    '"v":"HELLO"',
    'the old one is refused',
  ];
  expect(
    expected.filter((text) => !output.includes(text)),
    output,
  ).toEqual([]);
});
