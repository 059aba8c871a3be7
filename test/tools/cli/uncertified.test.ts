/** An uncertified step needs a flag, and every command that uses such a plan warns of it. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { root } from '../../support/files.ts';
import { type CommandResult, freshFolder, run, runProcess } from './support.ts';

const warning = 'warning: the plan is not certified';
const counting = join(root, 'test/cases/trust/uncertified-step.ir');
const optimizing = [
  '--model',
  'published',
  '--rules',
  'decouple/mutually-independent',
  '--no-save',
];
const optimized = (...flags: readonly string[]) => run('storing.ir', ...optimizing, ...flags);
const read = (file: string): PlanDocument => JSON.parse(readFileSync(file, 'utf8'));

let allowed: CommandResult;
let strict: CommandResult;

beforeAll(async () => {
  freshFolder();
  // This registry ignores a second `hello`. The rule sees that, and the checker does not.
  const storing = `role registry {
    durable relation starts(n: int)
    init starts(0)
    starts(1) :- hello()
    persist starts
    started@c(id, n) :~ ask(c, id), stable starts(n)
  }`;
  writeFileSync(
    'storing.ir',
    readFileSync(counting, 'utf8').replace(/role registry {[^}]*}/, storing),
  );
  allowed = await optimized('--allow-uncertified', '--out', 'open.json');
  strict = await optimized('--out', 'certified.json');
  const plan = read('certified.json');
  const ir = plan.ir.replace('init starts(0)', 'init starts(5)');
  writeFileSync('edited.json', JSON.stringify({ ...plan, ir }));
});

test('a default plan leaves the step out, and says why', () => {
  const { trace, certificate, declined } = read('certified.json');
  expect([strict.status, trace, certificate.verdict]).toEqual([0, [], 'certified']);
  expect(strict.err).not.toContain('warning');
  const reason = expect.stringContaining('never send the same `hello`');
  expect(declined).toContainEqual(expect.objectContaining({ condition: 'certificate', reason }));
});

test('no flag gives the step to a registry that counts its greetings', async () => {
  await run(counting, ...optimizing, '--allow-uncertified', '--out', 'counting.json');
  const { trace, declined } = read('counting.json');
  expect(trace).toEqual([]);
  expect(declined).toContainEqual(expect.objectContaining({ condition: 'one-sender' }));
});

test('--allow-uncertified keeps the step, with a warning', async () => {
  expect(read('open.json').trace).toMatchObject([{ status: 'uncertified' }]);
  expect(allowed).toMatchObject({ status: 0, err: expect.stringContaining(warning) });
  expect((await optimized('--allow-uncertified', '--certified-only')).status).toBe(2);
});

test.each([
  ['emit', '--format', 'ir'],
  ['emit', '--format', 'client'],
  ['emit', '--format', 'compose', '--out', 'PLAN.compose'],
  ['emit', '--format', 'dfir', '--out', 'PLAN.crate'],
  ['sim', '--commands', '2'],
  ['verify', '--send', 'ask', '--faults', 'none', '--retries', '0', '--seeds', '0'],
])('%s %s %s warns of an uncertified or edited plan', async (command, ...flags) => {
  const errOf = async (plan: string): Promise<string> => {
    const own = flags.map((flag) => flag.replace('PLAN', plan));
    return (await run(command, `${plan}.json`, ...own)).err;
  };
  expect(await errOf('open')).toContain('step 1, decouple/mutually-independent, is uncertified');
  expect(await errOf('edited')).toContain('does not match its certificate');
  expect(await errOf('certified')).not.toContain(warning);
});

test.each([
  ['run', 'edited.json'],
  ['bench', 'open.json'],
])('%s warns of %s', async (command, file) => {
  const interrupt = { after: /warning|error|start|ready/, signal: 'SIGTERM' } as const;
  expect((await runProcess([command, file], { interrupt })).err).toContain(warning);
});
