/** `verify`, `sim` and `prove` on a log that a file declares. */
import { writeFileSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run, runProcess } from './support.ts';

/** A log of one process, which tolerates no crash. */
const solo = (slot: string, invariant = ''): string => `log solo<T> {
  param f = 0
  role keeper[1] {
    port propose(x: T)
    port leader(member: keeper)
    port deliver(slot: int, x: T)
    port missing(slot: int)
    port applied(slot: int)
    port truncated(slot: int)
    durable relation entry(s: int, x: T)
    init free(0)
    durable relation free(s: int)

    ranked(x, index<x>) :- propose(x)
    arrived(count<x>) :- propose(x)
    entry(${slot}, x) :+ ranked(x, o), free(s)
    persist entry
    free(s + k) :+ free(s), arrived(k)
    free(s) :+ free(s), !arrived(_)
    deliver(s, x) :- missing(s), stable entry(s, x)
    deliver(s, x) :- propose(_), stable entry(s, x)
  }
  ${invariant}
}
`;

const service = `role client external
role counter sequential replicated by solo {
  durable relation seen(id: int)
  seen(id) :- add(_, id)
  persist seen
  added@c(id) :~ add(c, id)
}
channel add(c: client, id: int): client -> counter
channel added(id: int): counter -> client
workload {
  issue add(me, id) to counter until added(id)
  clients 2
}
`;

const briefly = ['--seeds', '2', '--states', '50', '--workers', '1'];

beforeAll(() => {
  freshFolder();
  writeFileSync('good.ir', solo('s + o') + service);
  writeFileSync('bad.ir', solo('(s + o) / 2') + service);
  writeFileSync('assumes.ir', solo('o', 'invariant natural: missing(s) => s >= 0'));
});

test('verify reports on the service and on its log', soak, async () => {
  const { status, out, err } = await runProcess(['verify', 'good.ir', ...briefly]);
  expect(status, err + out).toBe(0);
  expectOneScreen(out, /^\[incomplete\]/);
  expect(out.replace(/\s+/g, ' ')).toMatch(
    /Log solo alone broke no law .* 2 runs .*\(1 process, 2 commands.*held: agreement, validity/,
  );
});

test.each([[[]], [['--target', '1']]])(
  'verify %j blames the log, and sim replays its counterexample',
  soak,
  async (flags) => {
    const { status, out } = await runProcess(['verify', 'bad.ir', ...flags, ...briefly]);
    expect(status, out).toBe(1);
    expectOneScreen(out, /^\[violated\] The invariant agreement is violated: deliver/);
    expect(out).toMatch(/At fault +the log solo; see agreement at std\/contract.ir:\d+/);
    const [, replay = ''] = out.split(/Replay +optimize /);
    const again = await run(...replay.split(/[\s\\]+/).filter((word) => word !== ''));
    expect(again.status).toBe(1);
    expect(again.out).toContain('agreement');
  },
);

test('--contract needs a log that the file declares', soak, async () => {
  const { status, err } = await run('sim', 'good.ir', '--contract', 'sol');
  expect(status).toBe(2);
  expect(err).toContain('solo');
});

test('the proof of a log assumes nothing about its input ports', soak, async () => {
  const { out } = await runProcess(['prove', 'assumes.ir', '--invariants', '--json']);
  expect(JSON.parse(out).obligations).toMatchObject([
    // The contract's stand-in for the replica does keep this one.
    { log: 'solo', lemma: 'natural', verdict: 'unknown' },
    { log: 'solo', lemma: 'agreement', verdict: expect.stringMatching(/refuted|unknown/) },
    { log: 'solo', lemma: 'validity', verdict: 'proved' },
  ]);
});

test.each([
  ['s + 1', true],
  ['6 / s', false],
])('the proof of a log assumes only that sums do not overflow: %s', soak, async (value, holds) => {
  const text = solo('o', 'invariant follows now: missing(s) => successor(s, _)');
  const clause = `successor(s, ${value}) :- missing(s)`;
  writeFileSync('after.ir', text.replace('persist entry', `persist entry  ${clause}`));
  const { out } = await runProcess(['prove', 'after.ir', '--invariants']);
  const fields = out.split(/^ {2}(?=\S)/m);
  const isProved = fields.some((each) => each.startsWith('Proved') && each.includes('follows'));
  expect(isProved, out).toBe(holds);
  expect(out).toMatch(/Assumes +no `\+` or `-` in the log solo overflows/);
  expect(out).toMatch(/Not checked +retention, progress, noHoles, catchUp/);
});

test('a log that overflows in its first run is proved under no assumption', soak, async () => {
  const clauses = 'big(9007199254740991) :- propose(_)  bigger(k + 1) :- big(k)';
  const text = solo('o', 'invariant follows now: big(_) => bigger(_)');
  writeFileSync('big.ir', text.replace('persist entry', `persist entry  ${clauses}`));
  const { out } = await runProcess(['prove', 'big.ir', '--invariants', '--json']);
  const { assumptions, obligations } = JSON.parse(out);
  expect(assumptions).toEqual([]);
  const verdict = expect.stringMatching(/refuted|unknown/);
  expect(obligations[0]).toMatchObject({ lemma: 'follows', verdict });
});

test("a plan's certificate says that its log was not checked", soak, async () => {
  const { out } = await run('good.ir', '--rules', 'relay', '--no-save', '--json');
  expect(JSON.parse(out).certificate.assumptions).toContain(
    'the log solo keeps its contract (not proved)',
  );
});
