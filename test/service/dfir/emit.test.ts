/** `emit --format dfir`, and the errors of `--engine dfir`. Nothing here needs cargo. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { shippedSource } from '../../support/protocols.ts';
import { expectOneScreen, freshFolder, run } from '../../tools/cli/support.ts';

const read = (path: string): string => readFileSync(path, 'utf8');

const signer = `function stamp(x: int): string extern
role client external
role server {
  signed@c(stamp(x)) :~ sign(c, x)
}
channel sign(c: client, x: int): client -> server
channel signed(text: string): server -> client
`;

afterEach(() => vi.unstubAllEnvs());

test('the comments of a flow point to the lines of the plan and of its original', async () => {
  freshFolder();
  await run('voting.ir', '--machines', '6', '--out', 'plan.json', '--no-save');
  const { status, out } = await run('emit', 'plan.json', '--format', 'dfir', '--out', 'rs');
  expect(status).toBe(0);
  expectOneScreen(out, /rs is a Cargo project with 3 DFIR flows/);
  expect(read('rs/Cargo.lock')).toContain('name = "dfir_rs"');
  const flow = read('rs/src/roles/participant/mod.rs');
  const [, planned, original] =
    /\/\/ voting\.plan\.ir:(\d+) \(from voting\.ir:(\d+)\) {2}vote@/.exec(flow) ?? [];
  expect(read('rs/voting.plan.ir').split('\n')[Number(planned) - 1]).toContain('vote@');
  expect(shippedSource('voting').text.split('\n')[Number(original) - 1]).toContain('vote@');

  await run('emit', 'voting.ir', '--format', 'dfir', '--out', 'rs');
  expect(existsSync('rs/src/roles/leader/mod.rs')).toBe(true);
  expect(existsSync('rs/src/roles/leader_reply')).toBe(false);
});

test('the draft of the extern functions is kept once it exists', async () => {
  freshFolder();
  writeFileSync('signer.ir', signer);
  const emit = () => run('emit', 'signer.ir', '--format', 'dfir', '--out', 'rs');
  expect((await emit()).out).toContain('implement the extern functions');
  expect(read('rs/src/externs.rs')).toContain('fn stamp(x: i64) -> Result<Text, String>');
  writeFileSync('rs/src/externs.rs', '// mine');
  await emit();
  expect(read('rs/src/externs.rs')).toBe('// mine');
});

test('another project is not overwritten', async () => {
  freshFolder();
  mkdirSync('rs');
  writeFileSync('rs/Cargo.toml', '# mine');
  expect((await run('emit', 'voting.ir', '--format', 'dfir', '--out', 'rs')).status).toBe(2);
  expect([read('rs/Cargo.toml'), existsSync('rs/src')]).toEqual(['# mine', false]);
});

test('without cargo, the engine says what to install', async () => {
  const folder = freshFolder();
  vi.stubEnv('PATH', folder);
  vi.stubEnv('COMPART_CACHE', folder);
  const { status, err } = await run('run', 'voting.ir', '--engine', 'dfir');
  expect([status, err]).toEqual([4, expect.stringContaining('needs cargo: install Rust')]);
});

test('extern functions need an implementation in Rust beside that in JavaScript', async () => {
  freshFolder();
  writeFileSync('signer.ir', signer);
  writeFileSync('stamp.mjs', 'export const stamp = String;');
  const { status, err } = await run(
    'run',
    'signer.ir',
    '--engine',
    'dfir',
    '--functions',
    'stamp.mjs',
  );
  expect([status, err]).toEqual([2, expect.stringMatching(/write them in .*stamp\.rs/)]);
});
