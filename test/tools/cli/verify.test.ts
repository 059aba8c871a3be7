/** The flags of `verify`, the determinism of its worker pool, and replaying a counterexample. */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run, runProcess } from './support.ts';

beforeAll(async () => {
  freshFolder();
  const flags = ['--rules', 'relay', '--no-save', '--json'];
  const { out } = await run('kvs.ir', ...flags);
  const plan = JSON.parse(out);
  const answer = /answer@c\(id, v\) :~ (\w+)\(c, id, k\), cell\(k, _, v\)/;
  expect(plan.ir).toMatch(answer);
  const ir = plan.ir.replace(answer, 'answer@c(id, "old") :~ $1(c, id, k), cell(k, _, _)');
  writeFileSync('wrong.json', JSON.stringify({ ...plan, ir }));
});

test(
  'the result is independent of the number of workers, and sim replays the counterexample',
  soak,
  async () => {
    const flags = ['verify', 'wrong.json', '--states', '1', '--seeds', '12', '--json'];
    const alone = await runProcess([...flags, '--workers', '1']);
    const shared = await runProcess([...flags, '--workers', '3']);
    expect(alone.status).toBe(1);
    expect(shared).toEqual(alone);
    const { counterexample } = JSON.parse(alone.out);
    expect(counterexample.claim).toContain('not linearizable');
    // The run had 40 commands before shrinking.
    expect(counterexample.history.length).toBeLessThanOrEqual(20);
    const again = await run('sim', 'wrong.json', ...counterexample.replay.flags, '--json');
    expect(again.status).toBe(1);
    const { verdict, linearizable, history } = JSON.parse(again.out);
    expect({ verdict, linearizable }).toEqual({ verdict: 'violated', linearizable: 'violated' });
    expect(history.length).toBe(counterexample.history.length);
  },
);

test('--replay injects just the faults with the given numbers', async () => {
  const figures = async (...flags: readonly string[]): Promise<{ readonly lost: number }> => {
    const argv = ['sim', 'kvs.ir', '--commands', '20', '--faults', 'loss'];
    return JSON.parse((await run(...argv, ...flags, '--json')).out).figures;
  };
  const all = await figures('--replay', 'all');
  expect(all.lost).toBeGreaterThan(2);
  expect((await figures('--replay', 'none')).lost).toBe(0);
  expect((await figures('--replay', '0,1')).lost).toBe(2);
  expect((await run('sim', 'kvs.ir', '--replay', 'x')).status).toBe(2);
  expect(
    (await run('sim', 'kvs.ir', '--replay', 'small:all', '--why', 'cell(_, _, _)')).status,
  ).toBe(2);
});

test(
  'flags set the commands and faults of the model check, and the report states them',
  soak,
  async () => {
    await run('kvs.ir', '--rules', 'relay', '--no-save', '--out', 'kvs.json');
    const flags = ['verify', 'kvs.json', '--exhaustive', '--seeds', '0', '--commands', '1'];
    const modelCheck = async (...more: readonly string[]) => {
      const { status, out } = await runProcess([...flags, ...more, '--json']);
      expect(status).toBe(0);
      const { exhaustive } = JSON.parse(out);
      const { commands, faults, searchesPlanned, states, complete } = exhaustive;
      expect(complete).toBe(true);
      return { commands, faults, searchesPlanned, states };
    };
    const faultless = await modelCheck('--faults', 'none', '--retries', '0');
    const lossy = await modelCheck('--faults', 'loss');
    const all = await modelCheck();
    expect(faultless).toMatchObject({ commands: 1, faults: 0 });
    expect(lossy).toMatchObject({
      commands: 1,
      faults: 1,
      searchesPlanned: faultless.searchesPlanned,
    });
    expect(lossy.states).toBeGreaterThan(faultless.states);
    expect(all.searchesPlanned).toBeGreaterThan(faultless.searchesPlanned);
    const { out } = await runProcess([...flags, '--faults', 'loss,crash', '--batch', '2']);
    expectOneScreen(out, /^\[ok\] The plan refines kvs within these bounds\.$/);
    expect(out.replaceAll(/\s+/g, ' ')).toContain(
      '1 command, 1 retry, 1 fault (loss or crash), 2 inputs per tick',
    );
  },
);

test('--send selects the commands of the model check and their receivers', soak, async () => {
  const flags = ['verify', 'wrong.json', '--exhaustive', '--seeds', '0', '--faults', 'none'];
  const puts = await runProcess([...flags, '--send', 'put@0,put']);
  expect(puts.status).toBe(0);
  expect(puts.out.replaceAll(/\s+/g, ' ')).toContain('2 commands (put@0, put)');
  expect((await runProcess([...flags, '--send', 'put,get'])).status).toBe(1);
});

test('verify takes a program, sends on any client channel and lists the others', async () => {
  const file = fileURLToPath(
    new URL('../../cases/wrong-plans/command-outside-workload.ir', import.meta.url),
  );
  const flags = ['--set', 'limit=5', '--send', 'block', '--seeds', '0', '--faults', 'none'];
  const { status, out } = await runProcess(['verify', file, ...flags]);
  expect(status).toBe(0);
  expectOneScreen(out, /^\[ok\] command-outside-workload has no violation/);
  expect(out).toContain('Not covered  no command was sent on login');
});

test.each([
  ['gte', '`get`'],
  ['answer', 'command'],
  ['put@7', 'from 0 to 0'],
  ['put,,get', 'such as `put@0,get`'],
])('--send %s is rejected', async (text, hint) => {
  const { status, err } = await run('verify', 'wrong.json', '--send', text);
  expect(status).toBe(2);
  expect(err.replaceAll(/\s+/g, ' ')).toContain(hint);
});
