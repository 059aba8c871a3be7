/** A deployed node survives the faults of its program. */
import { expect, test } from 'vitest';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import type { ExecLimits } from '../../../src/engine/exec/node-code.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import { keyOfFact } from '../../../src/engine/exec/value.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import {
  codeOf,
  message,
  printOutgoing,
  programOf,
  roleOf,
} from '../../engine/exec/role-runner.ts';
import { baselineSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryCluster } from './support/memory-cluster.ts';

const limits: ExecLimits = {
  ...defaultRuntimeLimits.exec,
  factsPerTickMax: 200,
  joinStepsMax: 100_000,
};

/** Starts role `n`, and returns a function that evaluates one batch. */
function started(
  program: ReturnType<typeof roleOf>,
  options: { functions?: ExternalFunctions; limits?: Partial<ExecLimits> } = {},
) {
  const code = codeOf(program, 'n', { ...options, limits: { ...limits, ...options.limits } });
  const evaluator = new CompiledEvaluator(code, 0, null);
  evaluator.evaluate([]);
  const batch = (...inputs: readonly NodeInput[]) => {
    const { ticks, skipped, fault } = evaluator.evaluate(inputs);
    return {
      sent: ticks.flatMap(({ outbox }) => outbox.map(printOutgoing)).sort(),
      written: ticks.flatMap(({ changes }) => changes?.flatMap(({ added }) => added) ?? []),
      skipped: [...new Set(skipped.map((each) => each.message))],
      fault: fault?.kind ?? null,
      ticks: ticks.length,
    };
  };
  return Object.assign(batch, { records: () => evaluator.records() });
}

const ping = (x: number): NodeInput => message('ping', x);

test('an external function that returns a rejected promise does not end the process', async () => {
  const program = roleOf(
    'out@p(x, check(x)) :~ ping(x), left(p)',
    'function check(x: int): int extern',
  );
  const check = () => Promise.reject(new Error('later'));
  expect(started(program, { functions: { check } })(ping(1)).skipped).toEqual([
    '`check` returned a promise; it must be synchronous',
  ]);
  // Vitest fails the run if a rejection is still unhandled by now.
  await new Promise(setImmediate);
});

test('an external function that throws loses only its own answer', () => {
  const check = (x: unknown): unknown => {
    if (x === 2) throw new Error('two');
    return x;
  };
  const program = roleOf(
    'out@p(x, check(x)) :~ ping(x), left(p)',
    'function check(x: int): int extern',
  );
  expect(started(program, { functions: { check } })(ping(1), ping(2), ping(3))).toMatchObject({
    sent: ['out@0(1, 1)', 'out@0(3, 3)'],
    skipped: ['`check` failed: two'],
    fault: null,
  });
});

test('a string that is too long is skipped like any undefined value', () => {
  const program = roleOf(
    'out@p(x, y) :~ ping(x), left(p), y = if x == 2 then size(big(big(big(big("ab"))))) else 0',
    `function four(s: string): string = concat(concat(s, s), concat(s, s))
     function big(s: string): string = four(four(four(four(s))))`,
  );
  expect(started(program)(ping(2), ping(3))).toMatchObject({
    sent: ['out@0(3, 0)'],
    skipped: ['a value is too large'],
  });
});

test('a list that doubles in a recursion is cut short before it exhausts the memory', () => {
  const program = roleOf(`relation grow(i: int, s: list<int>)
    grow(0, [x]) :- ping(x)
    grow(i + 1, concat(concat(s, s), concat(s, s))) :- grow(i, s), i < 20
    out@p(i, 0) :~ grow(i, _), i > 10, left(p)`);
  expect(started(program)(ping(1))).toMatchObject({
    sent: ['out@0(11, 0)'],
    skipped: ['a value is too large'],
  });
});

test('a merge that faults keeps the greater fact, in either order', () => {
  const program = roleOf(
    `relation top(x: Picky)
     top(x) :- in(x, _)
     persist top
     out@p(x, 0) :~ ping(_), top(x), left(p)`,
    'lattice Picky(a: int, b: int) = max(a, b) + 0 / (a + b - 7)',
  );
  for (const order of [
    [3, 4],
    [4, 3],
  ]) {
    expect(started(program)(...order.map((x) => message('in', x, 0)), ping(0))).toMatchObject({
      sent: ['out@0(4, 0)'],
      skipped: ['division by zero'],
    });
  }
});

test('a kept fact that faults neither keeps the node busy nor makes it scan its state', () => {
  let calls = 0;
  const check = (x: unknown): unknown => {
    calls += 1;
    if (x === -1) throw new Error('negative');
    return x;
  };
  const program = roleOf(
    `relation kept(x: int)
     relation hidden(x: int)
     relation checked(x: int)
     kept(x) :- in(x, _)
     persist kept
     hidden(x) :+ ping(x)
     checked(y) :- kept(x), !hidden(x), y = check(x)
     out@p(x, 0) :~ ping(x), checked(x), left(p)`,
    'function check(x: int): int extern',
  );
  const batch = started(program, { functions: { check } });
  batch(...Array.from({ length: 20_000 }, (_, x) => message('in', x, 0)));
  expect(batch(message('in', -1, 0)).skipped).toEqual(['`check` failed: negative']);
  calls = 0;
  expect(batch(ping(5))).toMatchObject({ sent: ['out@0(5, 0)'], skipped: [] });
  expect(batch(ping(-1)).ticks).toBeLessThan(10);
  expect(calls).toBeLessThan(10_000);
});

/** Counts down from each request, and never reaches 0 from a negative number. */
const countdown = (sender: string, source: string) =>
  programOf(`
role left ${sender}
role n {
  relation start(x: int)
  relation down(x: int, y: int)
  ${source}
  down(x, x) :- start(x)
  down(x, y - 1) :- down(x, y), y != 0
  relation asker(p: left)
  asker(p) :- hello(p)
  persist asker
  out@p(x) :~ down(x, 0), asker(p)
}
channel hello(p: left): left -> n
channel ping(x: int): left -> n
channel end(x: int): left -> n
channel out(x: int): n -> left`);

const runaway = 'one tick derives more than 200 facts';
const peer = '{ relation got(x: int)\n got(x) :- out(x) }';

test.each([
  ['external', `${runaway}, so a message on \`ping\` was discarded`],
  [peer, runaway],
])('a runaway recursion spares the other inputs of its batch (%#)', (sender, report) => {
  const batch = started(countdown(sender, 'start(x) :- ping(x)'));
  batch(message('hello', 0));
  const inputs = [1, 2, 3, -1, 4, 5, -2, 6];
  expect(batch(...inputs.map(ping))).toMatchObject({
    sent: inputs.filter((x) => x > 0).map((x) => `out@0(${x})`),
    skipped: [report],
    fault: null,
  });
  expect(batch.records()).toBeLessThan(20);
});

test('a recursion over a kept fact is skipped once, and resumes when that fact goes', () => {
  const source = 'start(x) :+ ping(x)\n start(x) :+ start(x), !end(x)';
  const batch = started(countdown('external', source));
  expect(batch(message('hello', 0), ping(-1))).toMatchObject({ skipped: [runaway], fault: null });
  expect(batch(message('hello', 0)).skipped).toEqual([]);
  expect(batch(ping(2))).toMatchObject({ sent: [], skipped: [runaway] });
  expect(batch(message('end', -1))).toMatchObject({ sent: ['out@0(2)'], skipped: [] });
});

test('a message whose join is too large is discarded, and the state stays', () => {
  const batch = started(
    roleOf(`relation kept(x: int)
      kept(x) :- in(x, _)
      persist kept
      out@p(x, count<a, b>) :~ ping(x), kept(a), a < x, kept(b), a + b < 1, left(p)`),
    { limits: { joinStepsMax: 1000 } },
  );
  batch(...Array.from({ length: 100 }, (_, x) => message('in', x, 0)));
  expect(batch(ping(1), ping(99), ping(2))).toMatchObject({
    sent: ['out@0(1, 1)', 'out@0(2, 1)'],
    skipped: ['a join looks at too many facts, so a message on `ping` was discarded'],
  });
});

test('a relation that has outgrown its limit does not stop later ticks', () => {
  const batch = started(
    roleOf(`relation kept(x: int)
      kept(x) :- in(x, _)
      persist kept
      out@p(0, sum<x>) :~ ping(_), kept(x), left(p)`),
    { limits: { factsHeldMax: 3 } },
  );
  for (const x of [1, 2, 3, 4, 5]) batch(message('in', x, 0));
  expect(batch(ping(0))).toMatchObject({ sent: ['out@0(0, 15)'], fault: null });
});

test('the limit on held facts bounds their growth in a tick, and not a copy of them', () => {
  const batch = started(
    roleOf(`relation kept(x: int)
      relation pairs(x: int, y: int)
      kept(x) :- in(x, _)
      persist kept
      pairs(x, y) :+ ping(n), kept(x), kept(y), y <= n
      out@p(0, count<x, y>) :~ pairs(x, y), left(p)`),
    { limits: { factsHeldMax: 3 } },
  );
  for (const x of [1, 2, 3, 4, 5]) batch(message('in', x, 0));
  expect(batch(ping(1))).toMatchObject({ sent: ['out@0(0, 5)'], skipped: [] });
  expect(batch(ping(2))).toMatchObject({
    sent: [],
    skipped: ['`pairs` holds more than 3 facts, so a message on `ping` was discarded'],
  });
});

test('an input after which the node never settles leaves nothing on disk', () => {
  const batch = started(
    roleOf(`durable relation flip(x: int)
      flip(x) :+ ping(x)
      flip(0 - x) :+ flip(x)`),
  );
  batch(ping(0));
  expect(batch(ping(1))).toMatchObject({ written: [], fault: 'never-settles' });
});

/** Runs the flat Paxos with a guard on writes that faults for key 7, and further replica clauses. */
function expectPaxosToSurvive(guard: string, clauses: string): void {
  const write = 'write(k, v) :- perform(_, _, k, v), v != ""';
  const { text } = baselineSource();
  expect(text).toContain(write);
  const program = programOf(text.replace(write, `${write}, ${guard}\n${clauses}`));
  const clients = 8;
  const replicas: CompiledEvaluator[] = [];
  const cluster = new MemoryCluster(program, {
    clients,
    messageMs: 0.05,
    limits: { exec: limits },
    makeEvaluator: (code, me, recovered) => {
      const evaluator = new CompiledEvaluator(code, me, recovered);
      if (code.role === 'replica') replicas.push(evaluator);
      return evaluator;
    },
  });
  cluster.load.start({ kind: 'closed', clients, commands: 1500 });
  // One replica falls behind, so it executes the same commands in other ticks and batches.
  cluster.run(1000);
  cluster.process('replica:2').isStopped = true;
  cluster.run(60);
  cluster.process('replica:2').isStopped = false;
  cluster.run(4000);
  expect(cluster.load.totals.answered).toBe(1500);
  const [first, ...others] = replicas.map((replica) =>
    replica.durableFacts().map((facts) => facts.map(keyOfFact).sort()),
  );
  expect(others).toEqual([first, first]);
  const keys = first?.[1]?.map((cell) => Number.parseInt(cell, 10));
  expect(keys).toContain(8);
  expect(keys).not.toContain(7);
}

test('Paxos goes on, and its replicas agree, after a command that divides by zero', () => {
  expectPaxosToSurvive('k / (k - 7) >= -9', '');
});

test('Paxos goes on, and its replicas agree, after a command that recurses for ever', soak, () => {
  expectPaxosToSurvive(
    'down(0)',
    `relation down(n: int)
     down(abs(k - 7) - 1) :- perform(_, _, k, _)
     down(n - 1) :- down(n), n != 0`,
  );
});
