/**
 * One transcript per shipped protocol, in `transcripts/`. It holds what `optimize` reports and the
 * steps of the trace, so that a diff shows what a change did to each plan.
 *
 * `npm run transcripts` rewrites them.
 */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { sha256 } from '../../src/base/digest.ts';
import { filesUnder, root } from '../support/files.ts';
import { excessGrowth } from '../support/growth.ts';
import { logOnlyNames, programOf } from '../support/protocols.ts';
import { soakUnless } from '../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from '../tools/cli/support.ts';

const folder = 'test/protocols/transcripts';

const protocols = filesUnder('protocols', ['.ir'])
  .filter((path) => !/^protocols\/(lemmas|moves|std|tutorial)\//.test(path))
  .map((path) => basename(path, '.ir'))
  .filter((name) => !logOnlyNames.includes(name));

/** These are the stores that gain from clients that address partitions or replicas themselves. */
const routed = ['kvs', 'kvs-causal', 'kvs-lww', 'kvs-lww-hot'];

/** These run in `npm test`, and the others in the soak tier. */
const representative = ['voting', 'tickets', 'kvs-talk'];

/** The transcripts of these also show each step. */
const detailed = ['paxos', 'voting'];

function flagsOf(protocol: string): readonly string[] {
  const usual = ['', '--model published --machines 20'];
  return routed.includes(protocol) ? [...usual, '--route-clients --machines 8'] : usual;
}

/** Runs a command that must succeed, and returns what it prints. */
async function outputOf(...argv: readonly string[]): Promise<string> {
  const { status, out, err } = await run(...argv);
  expect(status, err).toBe(0);
  return out.replace(/ +$/gm, '');
}

async function transcriptOf(protocol: string, flags: string): Promise<string> {
  const command = `${protocol}.ir ${flags}`.trim();
  const report = await outputOf(...command.split(' '), '--no-save', '--out', 'plan.json');
  expectOneScreen(report, new RegExp(`^${protocol}\\.ir: `));
  const trace = await outputOf('trace', 'plan.json');
  expectOneScreen(trace, /: (\d+ rewrites?|the plan equals the original)/);
  const { ir, program, trace: steps } = JSON.parse(readFileSync('plan.json', 'utf8'));
  const details: string[] = [];
  for (let number = 1; number <= steps.length; number++) {
    const step = await outputOf('trace', 'plan.json', '--step', `${number}`);
    expectOneScreen(step, /^Step \d+ of \d+, .* certified/);
    if (detailed.includes(protocol)) details.push(`$ optimize trace latest --step ${number}`, step);
  }
  // The plans are at hand here, and a test of its own would search for each of them again.
  const original = programOf(program);
  expect(excessGrowth(original, programOf({ name: 'plan.ir', text: ir }), 600)).toEqual([]);
  return [
    `$ optimize ${command}`,
    report,
    '$ optimize trace latest',
    trace,
    ...details,
    `# SHA-256 of the plan's text: ${sha256(ir)}\n`,
  ].join('\n');
}

for (const protocol of protocols) {
  // The searches of this protocol take over 15 minutes on a busy machine.
  const patience = protocol === '2pc-replicated' && { timeout: 1_800_000 };
  const options = { ...soakUnless(representative.includes(protocol)), ...patience };
  test(`the transcript of ${protocol}`, options, async () => {
    freshFolder();
    const parts: string[] = [];
    for (const flags of flagsOf(protocol)) parts.push(await transcriptOf(protocol, flags));
    await expect(parts.join('\n')).toMatchFileSnapshot(join(root, folder, `${protocol}.txt`));
  });
}

test('each transcript belongs to a shipped protocol', () => {
  const recorded = filesUnder(folder, ['.txt']).map((path) => basename(path, '.txt'));
  expect(protocols).toEqual(expect.arrayContaining(recorded));
  expect(protocols).toContain('paxos');
});
