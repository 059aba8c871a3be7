/** `sim --why` and `sim --why-not` on the command line. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Explanation } from '../../../src/index.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from './support.ts';

test('a reply of Paxos is traced to its request on one screen', async () => {
  const { status, out } = await run('sim', 'paxos.ir', '--why', 'done(70)');
  expect(status).toBe(0);
  expectOneScreen(out, /^\[derived\] done\(70\) /);
  expect(out).toMatch(
    / done@client:\d+\(70\).*paxos.ir:\d+ +out@.* p2b@.* p2a@.*, 70, [^\n]*\(request\)/s,
  );
  expect(out).toMatch(/ commit\(put\(client:\d+, 70, /);
});

test('a reply that nobody asked for is traced through all roles of Paxos', soak, async () => {
  const { status, out } = await run('sim', 'paxos.ir', '--why-not', 'done(700)');
  expect(status).toBe(0);
  expectOneScreen(out, /^\[missing\] .* cause: no put@proposer/);
});

test('a mistaken question gets the opposite answer, and a malformed one a diagnostic', async () => {
  const ask = (...flags: readonly string[]) => run('sim', 'voting.ir', ...flags);
  expect(await ask('--why', 'reply(900, _)')).toMatchObject({
    status: 1,
    out: expect.stringContaining('[missing]'),
  });
  expect(await ask('--why-not', 'reply(9, _)')).toMatchObject({
    status: 1,
    out: expect.stringContaining('[derived]'),
  });
  expect(await ask('--why', 'reply(1, 2)')).toMatchObject({
    status: 2,
    out: '',
    err: expect.stringContaining('--why:1:10'),
  });
});

test('the JSON of a plan gains only the explanation, with lines of both texts', soak, async () => {
  freshFolder();
  await run('quota.ir', '--no-save', '--out', 'plan.json');
  const { provenance, ...rest } = JSON.parse(
    (await run('sim', 'plan.json', '--json', '--why', 'verdict')).out,
  );
  expect(rest).toEqual(JSON.parse((await run('sim', 'plan.json', '--json')).out));
  const files: Record<string, string> = {
    'quota.ir': JSON.parse(readFileSync('plan.json', 'utf8')).program.text,
    'quota.plan.ir': (await run('emit', 'plan.json', '--format', 'ir')).out,
  };
  const named = Object.values((provenance[0] as Explanation).clauses).map(({ place, text }) => {
    const [file = '', line] = place.split(':');
    const rest = files[file]
      ?.split('\n')
      .slice(Number(line) - 1)
      .join(' ');
    expect(rest?.trim().replace(/ +/g, ' ').slice(0, text.length)).toBe(text);
    return file;
  });
  expect(new Set(named)).toEqual(new Set(Object.keys(files)));
});

test('the likeliest cause lies in a clause of the user, not in one of the sessions', async () => {
  const file = join(root, 'test/cases/replication/fault-in-third-tick.ir');
  const { out } = await run('sim', file, '--commands=6', '--clients=1', '--why-not', 'r(4, _)');
  expect(out).toMatch(/^\[missing\] .* cause: no r@_\(4, _\) at s:\d .*100\s+\/\s+0/s);
});
