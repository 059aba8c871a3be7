/** Real replicas of a class that diverges, hangs or exhausts the memory. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, test, vi } from 'vitest';
import { served, unsupervised } from '../../service/client/deployment.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder } from '../../tools/cli/support.ts';

// The trial calls of the compiler never pass 1000.
const unruly = `import { setAlarm } from 'compart/class';
const backtrack = (n: number) => /^(a+)+$/.test('a'.repeat(n) + '!');
export default class Unruly {
  count = 0;
  add() { return ++this.count; }
  hang(n: number) { this.count++; return backtrack(n); }
  crash(n: number) { this.count++; return n === 1000 && 'x'.repeat(2 ** 28).split('').length; }
  hoard(n: number) { return Array.from({ length: n === 1000 ? n : 0 }, () => Array(2 ** 22).fill(n)).length; }
  later(n: number) { if (n === 1000) setAlarm(Date.now()); }
  alarm() { this.count++; backtrack(1000); }
}`;

beforeEach(() => {
  freshFolder();
  writeFileSync('unruly.ts', unruly);
});

const patient = { prefer: 'wait=120' };
const input = { key: 'a', n: 1000 };

for (const flags of [[], ['--log', 'paxos'], ['--log', 'raft']]) {
  test(`a call that hangs or crashes is given up [${flags}]`, soak, async () => {
    const { post, output } = await served('unruly.ts', ...flags);
    const givenUp = { status: 422, error: { message: expect.stringContaining('was given up') } };
    const add = () => post('add', { key: 'a' }, patient);
    expect(await add()).toMatchObject({ result: 1 });
    expect(await post('hang', input, patient)).toMatchObject(givenUp);
    // This call aborts V8, so it ends the host whose gateway has taken it. Only a log remembers it.
    const crash = () => post('crash', input, { ...patient, 'idempotency-key': 'crash' });
    if (flags.length === 0) await expect(crash()).rejects.toThrow('fetch failed');
    else expect(await vi.waitFor(crash, { timeout: 300_000 })).toMatchObject(givenUp);
    // The client may still hold another connection to the host that has died.
    const addOnce = () => post('add', { key: 'a' }, { ...patient, 'idempotency-key': 'add' });
    expect(await vi.waitFor(addOnce, { timeout: 300_000 })).toMatchObject({ result: 2 });
    await post('later', input, patient);
    let response = await add();
    expect(response).toMatchObject(givenUp);
    while (response.status === 422) response = await add();
    expect(response).toMatchObject({ result: 3 });
    expect(output()).toContain('a call with "hang" took too much');
    expect(output()).not.toContain('diverged');
  });
}

test('a call that hangs or fills the heap ends no other node of its host', soak, async () => {
  const { post, output } = await served('unruly.ts', '--log=paxos');
  expect(output()).toContain('3 processes for 16 nodes');
  expect(await post('hang', input, patient)).toMatchObject({ status: 422 });
  expect(await post('hoard', input, patient)).toMatchObject({ status: 422 });
  expect(await post('add', { key: 'a' }, patient)).toMatchObject({ result: 1 });
  expect(new Set(output().match(/\w+(?=:\d exited)/g))).toEqual(new Set(['unruly']));
});

test.each([
  ['raft', []],
  ['paxos', ['proposer:0', 'proposer:1', 'acceptor:0', 'acceptor:1', 'acceptor:2']],
])(
  'a replica of %s in another time zone is reported, and answers no more',
  soak,
  async (log, nodes) => {
    writeFileSync(
      'clock.ts',
      'export default class Clock { hour() { return new Date(0).getHours(); } }',
    );
    const odd = 'clock:0';
    const { post, outputOf, kill, restart } = await unsupervised(
      ['clock.ts', `--log=${log}`],
      [odd, 'clock:1', 'clock:2', ...nodes],
      (name) => ({ TZ: name === odd ? 'Asia/Tokyo' : 'UTC' }),
    );
    await post('hour', { key: 'a' });
    for (const isRestarted of [false, true]) {
      if (isRestarted) await kill([odd]).then(() => restart([odd]));
      while (!outputOf(odd).includes('has diverged')) await sleep(100);
      // Every replica answers the repetition of a request.
      for (let calls = 0; calls < 30; calls++) {
        expect(
          await post('hour', { key: 'a' }, { 'idempotency-key': `${calls % 5}` }),
        ).toMatchObject({ result: 0 });
      }
    }
    expect(outputOf('clock:1') + outputOf('clock:2')).not.toContain('diverged');
  },
);

test('restarts in turn do not fence the replica that has kept its hidden state', soak, async () => {
  writeFileSync(
    'ids.ts',
    `const next = ((n = 0) => () => ++n)();
    export default class Ids { take(n: number) { return n === 1000 ? next() : 0; } }`,
  );
  const log = ['proposer:0', 'proposer:1', 'acceptor:0', 'acceptor:1', 'acceptor:2'];
  const { post, outputOf, kill, restart } = await unsupervised(
    ['ids.ts', '--log=paxos'],
    ['ids:0', 'ids:1', 'ids:2', ...log],
  );
  let taken = 0;
  const take = async () => {
    taken += 1;
    await sleep(300);
    return post('take', input, patient);
  };
  while (taken < 10) await take();
  for (const name of ['ids:0', 'ids:1']) {
    await kill([name]).then(() => restart([name]));
    while (!(outputOf(name) + outputOf('ids:2')).includes('has diverged')) await take();
  }
  expect(outputOf('ids:2')).not.toContain('diverged');
  expect(await take()).toMatchObject({ result: taken });
});
