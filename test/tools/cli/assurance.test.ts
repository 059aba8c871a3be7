/** A verdict says what was checked, and what is only trusted. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { sha256 } from '../../../src/base/digest.ts';
import { load } from '../../../src/index.ts';
import { digestOf } from '../../../src/proof/certify/chain.ts';
import { logStatus, logsOf } from '../../../src/proof/certify/records.ts';
import { localRecords } from '../../../src/tools/cli/input/proof-records.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run, runProcess } from './support.ts';

const caseFile = (name: string): string => join(root, `test/cases/trust/${name}.ir`);
const read = (path: string): string => readFileSync(path, 'utf8');
const oneLine = (text: string): string => text.replace(/\s+/g, ' ');
const repeating = (text: string): string => text.replace('last < id,', 'last <= id,');
const sessions = read(join(root, 'protocols/std/sessions.ir'));
const tally = read(caseFile('tally'));
const save = ['--no-save', '--out', 'plan.json'];
/** This rule finds nothing to rewrite. */
const unchanged = ['--rules', 'read/markers', ...save];

beforeEach(() => {
  freshFolder();
  writeFileSync('tally.ir', tally);
});

test('a reply that may leave from another group keeps the role on one log', soak, async () => {
  await run(caseFile('reply-from-other-group'), '--tolerate', '1', '--log', 'raft', ...save);
  const { plan, declined } = JSON.parse(read('plan.json'));
  expect(plan.groups).toMatchObject([{ count: 1 }]);
  expect(JSON.stringify(declined)).toContain('may leave from another group');
});

test.each([[[]], [['check']], [['sim']], [['prove']]])(
  '%j refuses a changed template beside the program',
  async (command) => {
    mkdirSync('std');
    writeFileSync('std/sessions.ir', repeating(sessions));
    const { status, err } = await run(...command, 'tally.ir');
    expect(status).toBe(2);
    expect(err).toMatch(/CF0100.*std\/sessions.ir:\d+.*last <= id/s);
  },
);

test('a program may hold a copy of a template only if that is unchanged', () => {
  const withCopy = (text: string) =>
    load({ name: 'tally.ir', text: `${tally}\n// #file std/sessions.ir\n${text}` });
  expect(withCopy(sessions).kind).toBe('ok');
  expect(withCopy(repeating(sessions))).toMatchObject({ error: [{ code: 'CF0100' }] });
});

test('a function of the program cannot replace a built-in one in its log', async () => {
  writeFileSync('tally.ir', `${tally} function single(x: int): list<int> extern`);
  const { status, err } = await run('check', 'tally.ir', '--log', 'raft');
  expect(status).toBe(2);
  expect(err).toContain('`single` is the name of a built-in function');
});

test("prove does not trust a plan's copy of a template, even with a matching digest", async () => {
  await run('tally.ir', ...unchanged);
  const proved = await run('prove', 'plan.json');
  expectOneScreen(proved.out, /^\[ok\]/);
  expect(proved.out).toMatch(/sessions +proved earlier.*engine +tested.*checker +trusted/s);
  const plan = JSON.parse(read('plan.json').replaceAll('last < id', 'last <= id'));
  plan.program.sha256 = sha256(plan.program.text);
  plan.certificate.digest = digestOf(plan);
  writeFileSync('plan.json', JSON.stringify(plan));
  const named = expect.stringContaining('std/sessions.ir');
  expect(await run('prove', 'plan.json')).toMatchObject({ status: 1, out: named });
  expect(await run('prove', 'plan.json', '--invariants')).toMatchObject({ status: 2, err: named });
  expect(await run('sim', 'plan.json')).toMatchObject({ err: named });
});

test('with quorums that need not intersect, every claim has a condition', soak, async () => {
  const { out } = await run('paxos.ir', '--set', 'phase1=1', ...save);
  const unproved = 'NOT PROVED; its recorded proof does not cover phase1=1';
  expectOneScreen(out, /^paxos.ir/);
  expect(oneLine(out)).toContain(unproved);
  expect(oneLine(out)).toContain('tolerates 1 failure if its log is correct');
  expect(oneLine(out)).toContain('any 1 machine, if the log paxos keeps its contract');
  const plan = JSON.parse(read('plan.json'));
  writeFileSync(
    'plan.json',
    JSON.stringify({ ...plan, logs: [{ name: 'paxos', proof: 'shipped' }] }),
  );
  expect(plan.certificate).toMatchObject({ verdict: 'partial', open: ['log paxos'] });
  const proved = await runProcess(['prove', 'plan.json']);
  expect([1, 3]).toContain(proved.status);
  expectOneScreen(proved.out, /not certified, because there is no proof of the log paxos/);
  expect(oneLine(proved.out)).toContain(unproved);
});

test('prove certifies neither a wrong log nor its empty plan', soak, async () => {
  const { status, out } = await runProcess(['prove', caseFile('selfish')]);
  expect([1, 3]).toContain(status);
  expect(out).toContain('agreement of the log selfish');
  await run(caseFile('selfish'), ...unchanged);
  expect((await run('prove', 'plan.json')).status).toBe(3);
});

test('prove records each log of a file, for its text only', soak, async () => {
  // This log delivers nothing, so it is safe without any lemma.
  const mute = read(caseFile('selfish')).replace(':- decide(s, x)', ':- decide(s, x), s < s');
  writeFileSync(
    'logs.ir',
    mute.replace('log selfish', 'log first') + mute.replace('next(0)', 'next(1)'),
  );
  const { status, out } = await runProcess(['prove', 'logs.ir', '--json']);
  expect(status, out).toBe(0);
  expect(JSON.parse(out).obligations.at(-1)).toMatchObject({ log: 'selfish' });
  const proofs = (text: string) => {
    const loaded = load({ name: 'logs.ir', text }, { set: { f: 2 } });
    return (
      loaded.kind === 'ok' &&
      logsOf(loaded.value).map((log) => logStatus(log, localRecords()).proof)
    );
  };
  expect(proofs(read('logs.ir'))).toEqual(['local', 'local']);
  expect(proofs(read('logs.ir').replace('next(1)', 'next(2)'))).toEqual(['local', 'none']);
});
