/** Executes the runbook of docs/guides/run-a-service.md as one shell script. It needs curl. */

import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { freePort } from '../service/client/deployment.ts';
import { outputOf } from '../service/cluster/support/sandbox.ts';
import { compiledPath } from '../support/compiled.ts';
import { codeBlocks } from '../support/markdown.ts';
import { integration } from '../support/tiers.ts';
import { freshFolder } from '../tools/cli/support.ts';

const options = { ...integration, timeout: 900_000 };

/** Runs all blocks of this name, and resolves with their output. */
async function follow(blocks: string): Promise<string> {
  freshFolder();
  const textOf = (name: string): string =>
    codeBlocks('docs/guides/run-a-service.md')
      .flatMap(({ info, text }) => (info[1] === name ? [text] : []))
      .join('');
  writeFileSync('store.ir', textOf('store.ir'));
  const commands = textOf(blocks)
    .replaceAll('npx optimize', `${process.execPath} ${compiledPath('src/tools/cli/main.ts')}`)
    .replaceAll('8080', `${await freePort()}`);
  const script = `trap 'kill $(jobs -p); wait; grep -v messages run.log >&2' EXIT\n${commands}`;
  return outputOf(
    spawn('timeout', ['850', 'bash', '-eo', 'pipefail', '-c', script]),
    'the runbook',
  );
}

test('an idle service with --autoscale shrinks', options, async () => {
  expect(await follow('autoscale')).toMatch(/the plan is now 1 group.*\[healthy\]/s);
});

test('the runbook works as written', options, async () => {
  const output = await follow('runbook');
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
