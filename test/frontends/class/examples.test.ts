/** The shipped classes keep their promises when they are replicated and faults occur. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { faultNames } from '../../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import { withFewerKeys } from '../../../src/engine/sim/workload.ts';
import { root } from '../../support/files.ts';
import { checkedOf } from '../../support/protocols.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { roleOf } from './support.ts';

const example = (name: string) => readFileSync(join(root, `protocols/classes/${name}.ts`), 'utf8');

const commands = 300;

/** Simulates one key, and returns the results. All replicas must give the same ones. */
async function resultsOf<Result>(text: string, log: string, seed: number) {
  const role = await roleOf(text);
  const { program } = checkedOf({ ...role, text: `${role.text}replicate all by ${log}` });
  const replies = new Map<unknown, unknown>();
  const run = simulate(withFewerKeys(program, 1), {
    ...defaultSimulationOptions,
    seed,
    commands,
    faults: faultNames,
    onTick: (_, { sent }) => {
      for (const { fact } of sent.filter(({ channel }) => channel === 'returned')) {
        const [id, outcome, value] = fact;
        expect([outcome, value]).toEqual(['returned', replies.get(id) ?? value]);
        replies.set(id, value);
      }
    },
  });
  expect(run).toMatchObject({
    fault: null,
    commandFaults: [],
    violations: [],
    figures: { answered: commands },
  });
  expect(run.figures.restarts).toBeGreaterThan(0);
  const results: Result[] = Array.from(replies.values(), (each) => JSON.parse(String(each)));
  return { results, seconds: run.figures.simulatedUs / 1e6 };
}

describe.each([
  ['paxos', 0],
  ['paxos', 1],
  ['raft', 2],
])('on %s with all faults (seed %i)', (log, seed) => {
  const tier = soakUnless(seed === 0);

  test('leases never overlap, and their tokens count up', soak, async () => {
    const text = example('lock').replace('(100, 0)', '(100, Math.random() < 0.5 ? 0 : 300)');
    const { results } = await resultsOf<{ token: number; expiresAt: number } | null>(
      text,
      log,
      seed,
    );
    const leases = results.filter((each) => each !== null).sort((a, b) => a.token - b.token);
    expect(leases.length).toBeGreaterThan(5);
    for (const [before, { token, expiresAt }] of leases.slice(1).entries()) {
      expect(token).toBe(before + 2);
      expect(expiresAt - 100).toBeGreaterThanOrEqual(at(leases, before).expiresAt);
    }
  });

  test('a job is a dead letter after exactly three attempts', tier, async () => {
    const calls = "it.add('a'); it.takeDead(); for (let n = 0; n < 6; n++) it.take(20);";
    const text = `${example('jobs')} export function workload(it: Jobs) { ${calls} }`;
    type Job = { id: number; attempts: number };
    const { results } = await resultsOf<number | null | Job | Job[]>(text, log, seed);
    const dead = results.flatMap((each) => (Array.isArray(each) ? each.map(({ id }) => id) : []));
    const taken = results.filter((each): each is Job => 'attempts' in Object(each));
    expect(dead.length).toBeGreaterThan(5);
    expect(new Set(dead).size).toBe(dead.length);
    for (const id of dead) {
      const attempts = taken.filter((job) => job.id === id).map((job) => job.attempts);
      expect(attempts.sort()).toEqual([1, 2, 3]);
    }
  });

  test('the limiter allows its burst and its rate, and no more', tier, async () => {
    const text = example('limiter').replace('? 1 : 5', '? 1 : 1');
    const { results, seconds } = await resultsOf<{ allowed: boolean }>(text, log, seed);
    const allowed = results.filter((each) => each.allowed).length;
    expect(allowed).toBeGreaterThan(10);
    expect(allowed).toBeLessThanOrEqual(10 + 2 * seconds);
  });
});

test.each(['paxos', 'raft'])(
  'on %s, alarms fire once, and need no call (seed 0)',
  soak,
  async (log) => {
    const text = `import { setAlarm } from 'compart/class';
    export default class Metronome {
      due = 0;
      beats = 0;
      read() { if (this.due === 0) this.alarm(); const { beats } = this; this.beats = 0; return beats; }
      alarm() {
        if (Date.now() < this.due) throw new Error('it is early, or repeated');
        this.beats++;
        setAlarm(this.due = Date.now() + 50);
      }
    }`;
    const { results } = await resultsOf<number>(text, log, 0);
    // A call fires at most one alarm itself.
    expect(Math.max(...results)).toBeGreaterThan(1);
  },
);

test('if all replicas differ, one goes on answering (seed 0)', async () => {
  const role = await roleOf(example('limiter'));
  const { program } = checkedOf({ ...role, text: `${role.text}replicate all` });
  let calls = 0;
  const answering: string[] = [];
  const run = simulate(program, {
    ...defaultSimulationOptions,
    clients: 1,
    commands,
    functions: { invoke: () => [`${calls++}`, 'returned', '', 0, 0, []] },
    onTick: ({ name }, { sent }) => {
      if (sent.some(({ channel }) => channel === 'replica_fault'))
        answering.push(`${name} is fenced`);
      if (sent.some(({ channel }) => channel === 'returned')) answering.push(name);
    },
  });
  expect(run.figures.answered).toBe(commands);
  expect(answering.filter((each) => each.endsWith('fenced')).sort()).toEqual([
    'limiter:1 is fenced',
    'limiter:2 is fenced',
  ]);
  expect(new Set(answering.slice(-50))).toEqual(new Set(['limiter:0']));
});
