/** Real replicas of a class that diverges, hangs or exhausts the memory. */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, test } from 'vitest';
import { pidOf, served } from '../../service/client/deployment.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { freshFolder } from '../../tools/cli/support.ts';

// The trial calls of the compiler never pass 1000.
const unruly = `import { setAlarm } from 'compart/class';
const hidden = (() => { const seen: number[] = []; return { get: () => seen }; })();
const backtrack = (n: number) => /^(a+)+$/.test('a'.repeat(n) + '!');
export default class Unruly {
  count = 0;
  add() { return ++this.count; }
  leak(n: number) { return n === 1000 ? hidden.get().push(n) : 0; }
  hang(n: number) { this.count++; return backtrack(n); }
  crash(n: number) { this.count++; return n === 1000 && 'x'.repeat(2 ** 28).split('').length; }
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
    expect(await post('crash', input, patient)).toMatchObject(givenUp);
    expect(await add()).toMatchObject({ result: 2 });
    await post('later', input, patient);
    let response = await add();
    expect(response).toMatchObject(givenUp);
    while (response.status === 422) response = await add();
    expect(response).toMatchObject({ result: 3 });
    expect(output()).toContain('a call with "hang" took too much');
    expect(output()).not.toContain('diverged');
  });
}

for (const log of ['paxos', 'raft']) {
  test(
    `on ${log}, a replica that diverges is reported, and answers no more`,
    soakUnless(log === 'raft'),
    async () => {
      const running = await served('unruly.ts', '--log', log);
      const { post, output } = running;
      const leak = async () => (await post('leak', input, patient)).result;
      const logOf = (member: number) => readFileSync(`data/logs/unruly-${member}.log`, 'utf8');
      let calls = 0;
      while (calls < 10) expect(await leak()).toBe(++calls);
      // After a checkpoint, a restart loses the hidden state. The first replica answers the first slots.
      await sleep(2000);
      process.kill(pidOf(running, 'unruly:0'), 'SIGKILL');
      for (; !output().includes('has diverged'); calls++) {
        await leak();
        await sleep(200);
      }
      await sleep(2000);
      for (let more = 0; more < 50; more++) expect(await leak()).toBe(++calls);
      expect([0, 1, 2].map((member) => logOf(member).includes('has diverged'))).toEqual([
        true,
        false,
        false,
      ]);
    },
  );
}
