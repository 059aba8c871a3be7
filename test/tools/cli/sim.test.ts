/** How `sim` and `verify` report violated declarations and unanswered commands. */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { expectOneScreen, freshFolder, run, runProcess } from './support.ts';

beforeEach(() => {
  freshFolder();
});

const program = (persist: string): string => `role client external

role server {
  relation last(c: client, id: int) key (c)

  last(c, id) :- save(c, id)
${persist}  saved@c(id) :~ save(c, id)
}

channel save(c: client, id: int): client -> server
channel saved(id: int): server -> client

workload {
  issue save(me, id) to server until saved(id)
}
`;

test('a violated invariant is named in the verdict, with the facts that break it', async () => {
  const voting = shippedText('voting').replace('n == participants', 'n == 2');
  writeFileSync('hasty.ir', voting);
  const { status, out } = await run('sim', 'hasty.ir');
  expect(status).toBe(1);
  expectOneScreen(out, /^\[violated\] hasty\.ir violated the invariant unanimous\.$/);
  expect(out).toMatch(/^ {2}Violated by +unanimous: reply@\d+\(.*participant\(\d\)/m);
});

test('a violated key is reported with the two conflicting facts', async () => {
  writeFileSync('untrue.ir', program('  persist last\n'));
  const { status, out } = await run('sim', 'untrue.ir');
  expect(status).toBe(1);
  expect(out).toMatch(/^\[violated\] untrue\.ir /);
  expect(out.replace(/\s+/g, ' ')).toContain(
    'the declared `key (c)` of last does not hold: server has last(client:0, 0) and last(client:0, 1) in one tick',
  );
  expect(out).toMatch(
    /Causes, in order.*derives last\(client:0, 0\).*derives last\(client:0, 1\)/s,
  );
  const json = await run('sim', 'untrue.ir', '--json');
  expect(json.status).toBe(1);
  expect(JSON.parse(json.out)).toMatchObject({
    verdict: 'violated',
    brokenDependencies: [
      {
        relation: 'last',
        dependency: 'key (c)',
        node: 'server',
        facts: ['last(client:0, 0)', 'last(client:0, 1)'],
      },
    ],
  });
});

test('a declared key that holds is not mentioned', async () => {
  writeFileSync('true.ir', program(''));
  const { status, out } = await run('sim', 'true.ir');
  expect({ status, mentions: /declared/i.test(out) }).toEqual({ status: 0, mentions: false });
});

test('verify reports that the original violates a declared key', async () => {
  writeFileSync('untrue.ir', program('  persist last\n'));
  await run('untrue.ir', '--no-save', '--out', 'plan.json');
  const { status, out } = await runProcess(['verify', 'plan.json', '--seeds', '2', '--json']);
  const verdict = JSON.parse(out);
  expect(status).toBe(1);
  expect(verdict.verdict).toBe('violated');
  expect(verdict.counterexample.claim).toMatch(
    /^The original breaks the declared key \(c\) of last/,
  );
  expect(verdict.random.brokenDependencies).toHaveLength(1);
});

test('commands left unanswered by message loss are explained and are not a violation', async () => {
  const { status, out } = await run('sim', 'voting.ir', '--faults', 'loss', '--seed', '3');
  expect(status).toBe(0);
  expect(out).toMatch(/^\[unanswered\] .* voting\.ir /);
  expect(out.replace(/\s+/g, ' ')).toMatch(
    /Pending \d+ commands unanswered, \d+ never issued: .* the workload has no `retry`; under faults that is not a violation/,
  );
});

test('the report states whether registers are linearizable', async () => {
  expect((await run('sim', 'kvs.ir', '--commands', '20')).out).toMatch(
    /^ {2}History +linearizable: 20 operations on \d+ keys$/m,
  );
  const register = `
history register {
  write save(c, id) -> saved(id) key c value id
}
`;
  const lost = program('').replace(
    'saved@c(id) :~ save(c, id)',
    'saved@c(id) :~ save(c, id), id < 0',
  );
  writeFileSync('silent.ir', `${lost}${register}`);
  const { status, out } = await run('sim', 'silent.ir');
  expect(status).toBe(1);
  expect(out.replace(/\s+/g, ' ')).toContain('no message was lost, and none is in flight');
  expect(out).toMatch(/History +linearizable: 1 operation on 1 key/);
});

test('a liveness violation shows the last events, and --events shows all', async () => {
  writeFileSync(
    'silent.ir',
    program('').replace('saved@c(id) :~ save(c, id)', 'saved@c(id) :~ save(c, id), id > 99'),
  );
  const { status, out } = await run('sim', 'silent.ir', '--commands', '1');
  expect(status).toBe(1);
  expect(out).toMatch(/Last events\n.*client:\d+ -> server: save\(.*\n.*server receives save\(/);
  const asked = await run('sim', 'silent.ir', '--commands', '1', '--events', '--json');
  expect(JSON.parse(asked.out).events.map((event: { kind: string }) => event.kind)).toEqual([
    'send',
    'receive',
  ]);
});

test('an invariant whose body never matches is not reported as held', async () => {
  const invariants = `invariant asked: saved(id) => save(_, id)
invariant negative: saved(id), id < -1 => save(_, id)
invariant absent: saved(id), id < -1 => false
`;
  writeFileSync('saves.ir', program('') + invariants);
  const { out } = await run('sim', 'saves.ir', '--commands', '3');
  expect(out).toContain('1 of 3 held: asked');
  expect(out).toContain('1 of 3 never matched, as `=> false` requires: absent');
  expect(out).toContain('1 of 3 not tested, because the body never matched: negative');
});

test('without a workload, neither sim nor prove claims that a run tested the invariant', async () => {
  const file = fileURLToPath(
    new URL('../../cases/values/prove-says-seen-without-runs.ir', import.meta.url),
  );
  const { out } = await run('sim', file);
  expect(out).toMatch(/received\s+no\s+command/);
  expect(out).toContain('1 of 1 not tested');
  const proof = await run('prove', file, '--invariants', '--json');
  expect(proof.status).toBe(3);
  expect(JSON.parse(proof.out).obligations).toMatchObject([
    { kind: 'instance', verdict: 'unknown', claim: expect.stringContaining('no workload') },
  ]);
});
