/** Behaviour that needs a real process: stdin, closed pipes, signals and verification workers. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { digestOf } from '../../../src/proof/certify/chain.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, runProcess } from './support.ts';

test('a program from stdin gives a plan on stdout that verify accepts', soak, async () => {
  freshFolder();
  const { text } = shippedSource('voting');
  const optimized = await runProcess(['-', '--json', '--out', 'plan.json', '--machines', '6'], {
    input: text,
  });
  expect(optimized.status).toBe(0);
  expect(optimized.out).toBe(readFileSync('plan.json', 'utf8'));
  const verified = await runProcess(['verify', 'plan.json', '--seeds', '6', '--json']);
  const verdict = JSON.parse(verified.out);
  expect(verified.status).toBe(0);
  expect(verdict.schema).toBe('compart/verdict@1');
  expect(['refines', 'no-violation-found']).toContain(verdict.verdict);
  expect(verdict.exhaustive.states).toBeGreaterThan(100);
  expect(verdict.random).toMatchObject({ seeds: 7, simulated: 6 });
  expect(verdict.notCovered).toEqual([]);

  const few = ['--exhaustive', '--states', '100', '--seeds', '1', '--json'];
  const cut = await runProcess(['verify', 'plan.json', ...few]);
  expect(cut.status).toBe(3);
  expect(JSON.parse(cut.out).exhaustive.complete).toBe(false);
  expect((await runProcess(['verify', 'plan.json', '--states', '0'])).status).toBe(2);

  const plan = JSON.parse(optimized.out);
  const ir = plan.ir.replace('n == participants', 'n == 1');
  expect(ir).not.toBe(plan.ir);
  writeFileSync('unsound.json', JSON.stringify({ ...plan, ir }));
  const refuted = await runProcess(['verify', 'unsound.json', '--seeds', '6']);
  expect(refuted.status).toBe(1);
  expectOneScreen(refuted.out, /^\[violated\] The invariant unanimous is violated: reply/);
  expect(refuted.out).toContain('Causes, in order');
});

test.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)('%s ends the search with the best plan so far', soak, async (signal, status) => {
  freshFolder();
  const ran = await runProcess(['paxos.ir', '--json'], {
    interrupt: { after: 'measure', signal },
  });
  expect(ran.status).toBe(status);
  expect(ran.err).toContain('interrupted: finishing with the best plan so far');
  expect(['interrupted', 'saturated']).toContain(JSON.parse(ran.out).search.stop);
});

/** Writes `echo.ir`, and its function, which prints `looping` and never returns. */
function writeLoopingProgram(): void {
  freshFolder();
  const text = `function echo(x: int): int extern
    role client external
    role server { pong@c(id, echo(id)) :~ ping(c, id) }
    channel ping(c: client, id: int): client -> server
    channel pong(id: int, x: int): server -> client
    workload { issue ping(me, id) to server until pong(id, _) }`;
  writeFileSync('echo.ir', text);
  writeFileSync(
    'echo.mjs',
    `import { writeSync } from 'node:fs';
    export function echo() { writeSync(2, 'looping'); for (;;); }`,
  );
}

const whenLooping = { interrupt: { after: 'looping', signal: 'SIGTERM' } } as const;

test('SIGTERM ends a function that never returns', soak, async () => {
  writeLoopingProgram();
  const { status, err } = await runProcess(['echo.ir', '--functions', 'echo.mjs'], whenLooping);
  expect(err).toContain('looping');
  // The signal itself ends the process, which therefore has no exit status.
  expect(status).toBe(-1);
});

test.each([
  ['SIGTERM', whenLooping, 143],
  ['its time limit', {}, 3],
])('%s ends prove if a tick of a wrong plan never ends', soak, async (_, options, status) => {
  writeLoopingProgram();
  writeFileSync('quick.mjs', 'export const echo = (x) => x;');
  const found = await runProcess([
    'echo.ir',
    '--functions',
    'quick.mjs',
    '--machines',
    '1',
    '--json',
  ]);
  const plan = JSON.parse(found.out);
  plan.ir = plan.ir.replace('echo(id)', 'echo(id + 1)');
  plan.certificate.digest = digestOf(plan);
  writeFileSync('plan.json', JSON.stringify(plan));
  const proved = await runProcess(['prove', 'plan.json', '--functions', 'echo.mjs'], options);
  expect(proved.err).toContain('looping');
  expect(proved.out).toMatch(/^\[unknown\]/);
  expect(proved.status).toBe(status);
});

test('an interrupted verify reports the verdict so far', soak, async () => {
  freshFolder();
  const { text } = shippedSource('voting');
  const argv = ['-', '--no-save', '--out', 'plan.json', '--rules', 'relay'];
  await runProcess(argv, { input: text });
  const { status, out, err } = await runProcess(['verify', 'plan.json', '--exhaustive', '--json'], {
    interrupt: { after: 'verifying', signal: 'SIGINT' },
  });
  expect(status).toBe(130);
  expect(err).toContain('interrupted: reporting the verdict so far');
  const { verdict, random, exhaustive } = JSON.parse(out);
  const isUnchecked = random.seeds === 0 && exhaustive === null;
  expect(verdict).toBe(isUnchecked ? 'unknown' : 'no-violation-found');
  expect(random.seeds).toBeLessThan(64);
});

test('after an interrupt, prove reports the unchecked steps as uncertified', soak, async () => {
  freshFolder();
  const { status, out } = await runProcess(['prove', 'voting.ir', '--json'], {
    interrupt: { after: 'possible cut', signal: 'SIGTERM' },
  });
  expect(status).toBe(143);
  const { verdict, steps } = JSON.parse(out);
  expect(verdict).toBe('unknown');
  expect(steps[0]).toMatchObject({
    status: 'uncertified',
    problems: ['the check was interrupted'],
  });
});

test('an interrupted simulation is not a liveness violation', async () => {
  const argv = ['sim', 'voting.ir', '--commands', '100000', '--json'];
  const { status, out } = await runProcess(argv, {
    interrupt: { after: 'using the shipped', signal: 'SIGINT' },
  });
  expect(status).toBe(130);
  expect(JSON.parse(out)).toMatchObject({ verdict: 'unfinished', stop: 'interrupted' });
});

test('a closed pipe is not an error', async () => {
  const { status, err } = await runProcess(['sim', 'voting.ir', '--commands', '2000', '--json'], {
    readsOnly: 10,
  });
  expect(status).toBe(0);
  expect(err).not.toContain('EPIPE');
});
