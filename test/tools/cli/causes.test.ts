/** The report of a violation fits one screen, and its causes contain the bug. */
import { writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import type { Source } from '../../../src/base/source.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { minimizeFinding } from '../../../src/engine/verify/random/minimize.ts';
import { randomCounterexample } from '../../../src/engine/verify/random/random-counterexample.ts';
import { randomTasks, runTask } from '../../../src/engine/verify/random/random-testing.ts';
import { combineResults, defaultVerifyOptions } from '../../../src/engine/verify/verify.ts';
import { contractOf, loadProgram } from '../../../src/language/syntax/load.ts';
import { withCauses } from '../../../src/tools/api/explain.ts';
import { verifyReport } from '../../../src/tools/cli/report/verify-report.ts';
import { styleOf } from '../../../src/tools/cli/terminal/terminal.ts';
import { type Change, mutated } from '../../support/log-mutants.ts';
import { protocolMutants, readImport, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from './support.ts';

beforeEach(() => {
  freshFolder();
});

const changed = (name: string, ...changes: readonly Change[]): Source =>
  mutated(shippedSource(name), changes);

function patched(name: string): Source {
  const mutant = protocolMutants().find((each) => each.name === name);
  return defined(mutant, 'the patch exists').source;
}

/** Returns what `verify` prints for a log. The runs with most faults go first, to save time. */
function reportOfLog(source: Source): string {
  const loaded = loadProgram(source, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  const contract = contractOf(loaded.value, loaded.value.declaredLogs[0] ?? '');
  const { program } = contract;
  const subject = { original: program, plan: program, functions: {}, scope: defaultScope };
  const tasks = randomTasks(program, { ...defaultVerifyOptions, seeds: 200 }).filter(
    ({ kind, run }) => kind === 'checked' && run.faults.length >= 4,
  );
  for (const task of tasks) {
    const finding = minimizeFinding(subject, runTask(subject, task));
    if (finding === null) continue;
    const counterexample = randomCounterexample(subject, finding);
    const found = { ...combineResults(subject, null, null), counterexample };
    const texts = { running: contract, original: contract };
    const result = withCauses({ ...found, verdict: 'violated' }, texts, {});
    const view = { input: source.name, original: program.name, isProgram: true, verbose: false };
    const stream = { write: () => undefined, style: styleOf(false), columns: 100 };
    return verifyReport(result, view, { ...stream, isTerminal: false, unicode: true });
  }
  throw new Error('no run violates anything');
}

/** Expects a short report without the contract's stand-ins, in which a cause names the clause. */
function expectCulprit(source: Source, cause: RegExp, clause: string): void {
  const report = reportOfLog(source);
  expectOneScreen(report, /^\[violated\]/);
  expect(report).toMatch(/Left out +[\d,]+ of [\d,]+ events: see the replay with --events/);
  expect(report).not.toMatch(/submit|repeat\(|again\(\)|contract\.ir/);
  const line = source.text.slice(0, source.text.indexOf(clause)).split('\n').length;
  const rows = report.split('\n').filter((row) => cause.test(row));
  const lines = rows.flatMap((row) => /[\d,]+$/.exec(row)?.[0].split(',') ?? []);
  expect(lines, report).toContain(String(line));
}

describe('the causes of a random run of a log show', () => {
  const textbook = 'tutorial/textbook';

  test('a quorum that is one too small', () => {
    const source = changed(textbook, ['promiseCount(k), k > f', 'promiseCount(k), k >= f']);
    expectCulprit(source, /derives adopting\(\), as promiseCount\(1\), 1 >= f/, 'adopting() :-');
  });

  test('the lost decision that nobody sends again', () => {
    const source = changed(textbook, ['decision@r(s, cmd) :~ lacks(r, s), chosen(s, cmd)', '']);
    expectCulprit(source, /replica:\d +misses decision/, 'decision@r(s, cmd) :~ chosen');
  });

  test('a vote that is sent before it is on disk', () => {
    expectCulprit(patched('paxos-votes-early'), /sends p2b/, 'p2b@i(me, x, s, n) :~ log(');
  });

  test('a vote without a check of the ballot', soak, () => {
    const source = changed(
      textbook,
      ['accept(_, b, s, cmd), promised(b)', 'accept(_, b, s, cmd)'],
      ['accept(l, b, s, cmd), promised(b)', 'accept(l, b, s, cmd)'],
    );
    expectCulprit(source, /sends accepted/, 'voting(l, b, s, cmd) :+');
  });

  test('the crash that erases a vote, before the promise that lacks it', soak, () => {
    const source = changed(
      textbook,
      ['durable relation log(', 'relation log('],
      ['stable log(s, b, cmd)', 'log(s, b, cmd)'],
    );
    const forgets = /(acceptor:\d) +crashes, and loses log\(.*\1 +sends (emptyP|p)romise/s;
    expect(reportOfLog(source)).toMatch(forgets);
  });

  test('the entry of a promise that a new leader does not await', soak, () => {
    expectCulprit(patched('paxos-partial-log'), /misses p1bLog/, 'p1bLog@i(');
  });

  test("Raft's vote for a candidate with any log", soak, () => {
    const upToDate = 'lastEntry(mine, myTerm), (lastTerm, i) >= (myTerm, mine)';
    const anyLog = 'lastEntry(mine, myTerm), lastTerm + i + myTerm + mine >= -2';
    const source = changed(
      'raft',
      [`patience, ${upToDate}`, `patience, ${anyLog}`],
      [upToDate, anyLog],
    );
    expectCulprit(source, /sends preVote.* >= -2/, 'preVote@');
  });

  test('a view of Viewstamped Replication that starts without a quorum', soak, () => {
    const source = changed('vr', ['size),\n      size > f', 'size),\n      size > 0']);
    expectCulprit(source, /derives best.*reporters\(\d+, 1\), 1 > 0/, '    best(');
  });
});

/** A lock that a server grants once. The tests differ in how it forgets that. */
const lock = (server: string, rest = '') => `role client external
role server {
${server}
}
channel ask(c: client, id: int): client -> server
channel granted(id: int): server -> client
invariant once: granted(a), granted(b) => a == b
${rest}`;

async function modelCheck(text: string, ...flags: readonly string[]) {
  writeFileSync('lock.ir', text);
  const { status, out } = await run(
    'verify',
    'lock.ir',
    '--seeds',
    '0',
    '--workers',
    '1',
    ...flags,
  );
  expect(status, out).toBe(1);
  return out;
}

describe('the causes of a run of the model checker show', () => {
  const hasty = lock(`  durable relation taken(id: int)
  first(min<id, c>) :- ask(c, id), !taken(_)
  taken(id) :+ first(id, _)
  persist taken
  granted@c(id) :~ first(id, c)`);

  test('the crash that loses a write which was not awaited', async () => {
    const out = await modelCheck(hasty);
    expectOneScreen(out, /^\[violated\] The invariant once/);
    expect(out).toMatch(/sends granted.*crashes, and loses taken\(\d\).*sends granted/s);
    expect(out).toContain('granted@c(id) :~ first(id, c)');
  });

  test('the message without which a negation holds', async () => {
    const server = `  first(min<id, c>) :- ask(c, id), !taken()
  granted@c(id) :~ first(id, c)
  note@s() :~ first(_, _), server(s)
  taken() :- note()
  persist taken`;
    const out = await modelCheck(lock(server, 'channel note(): server -> server'));
    expect(out).toMatch(/server +misses note\(\) from server: .*, and !taken\(\) holds/);
  });

  test('the same in JSON and with --verbose, beside the whole run', async () => {
    const { counterexample } = JSON.parse(await modelCheck(hasty, '--json'));
    const kept = ['kind', 'claim', 'culprit', 'history', 'events', 'diagram', 'run', 'replay'];
    expect(Object.keys(counterexample)).toEqual([...kept, 'causes']);
    expect(counterexample.causes.steps).toContainEqual(expect.objectContaining({ kind: 'crash' }));
    expect(await modelCheck(hasty, '--verbose')).toMatch(/Causes, in order.*Events/s);
  });
});

test('a history that is not linearizable comes with the causes of its wrong answer', async () => {
  writeFileSync('kvs.ir', patched('kvs-executes-again').text);
  const { out } = await run('verify', 'kvs.ir', '--workers', '1');
  expectOneScreen(out, /^\[violated\] The history is not linearizable/);
  expect(out).toMatch(/Client history.*Causes.*sends put.*sends get.*sends answer/s);

  // The replay has the same causes.
  const [, flags = ''] = out.replaceAll('\\\n', '').split('optimize sim kvs.ir');
  const replayed = await run('sim', 'kvs.ir', ...flags.trim().split(/\s+/));
  const answerOf = (report: string) => /sends answer\(.*\)/.exec(report)?.[0];
  expect(answerOf(replayed.out)).toBe(answerOf(out));
});

test('the causes in a replicated service leave out the log and the sessions', async () => {
  const text = `role client external
role counter sequential replicated by paxos {
  durable relation last(id: int)
  last(id) :+ take(_, id)
  ticket@c(id, 7) :~ take(c, id)
}
channel take(c: client, id: int): client -> counter once
channel ticket(id: int, n: int): counter -> client
invariant unique: ticket(a, n), ticket(b, n) => a == b
workload {
  issue take(me, id) to counter until ticket(id, _)
}`;
  writeFileSync('counter.ir', text);
  const { out } = await run('sim', 'counter.ir', '--commands', '2');
  expectOneScreen(out, /^\[violated\]/);
  const causes = out.slice(out.indexOf('Causes'));
  expect(causes).toMatch(/gets take.*ticket@c\(id, 7\) :~ take\(c, id\)/s);
  expect(causes).not.toMatch(/proposer|acceptor|session/);
});
