/**
 * The certificates for the idioms of first drafts. Each mutant changes the program before and after a
 * certified step alike, and keeps the witness. The step is then wrong, and must be refused.
 */
import { afterAll, describe, expect, test } from 'vitest';
import { at, invariant } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import type { SingleStep } from './support/single-steps.ts';
import { certify, ruleNamed, stepsOf } from './support/steps.ts';

// A false claim with quantifiers uses up the whole budget. The true ones need a small part of it.
const solver = createSolver({ workersMax: 1, rlimit: 200_000 });
afterAll(() => solver.dispose());

async function exampleStep(name: string, example: number, index = 0): Promise<SingleStep> {
  const rule = ruleNamed(name);
  const { program, role } = at(rule.examples.fires, example);
  const steps = await stepsOf(rule, load(program), solver);
  return at(
    steps.filter(({ witness }) => (witness.subject ?? role) === role),
    index,
  );
}

/** Replaces text in both programs of a step, and returns why the checker refuses the result. */
async function problemsWith(step: SingleStep, from: string, to: string): Promise<string> {
  const [before, after] = [step.before, step.after].map(printProgram) as [string, string];
  const mutated = after.replace(from, to);
  expect(mutated).not.toBe(after);
  const mutant = { ...step, before: load(before.replace(from, to)) };
  const { status, problems } = await certify(mutant, solver, mutated);
  expect(status).not.toBe('certified');
  return problems.join('; ');
}

describe('a resend timer', () => {
  const resend = 'answer@c(k, x) :~ beat(), cell(k, x), client(c)';

  test('is certified without an assumption', async () => {
    const step = await exampleStep('partition/co-hashing', 1);
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions: [] });
  });

  test.for([
    ['clears the state', 'persist cell', 'cell(k, x) :+ cell(k, x), !beat()', 'changes `cell`'],
    ['sends reliably', 'server -> client', 'server -> client reliable', 'cannot lose'],
    [
      'starts a delay',
      resend,
      'due(k) :+ beat(), cell(k, _)  answer@c(k, 0) :~ after 5 since due(k), client(c)',
      'changes `due`',
    ],
    [
      'compares keys',
      resend,
      'answer@c(k, x) :~ beat(), cell(k, x), cell(j, _), j < k, client(c)',
      'the same `answer` messages',
    ],
  ] as const)('that %s is refused', async ([, from, to, problem]) => {
    const step = await exampleStep('partition/co-hashing', 1);
    expect(await problemsWith(step, from, to)).toContain(problem);
  });
});

describe('a timer that marks facts as old', () => {
  test('is certified without an assumption', async () => {
    const step = await exampleStep('partition/co-hashing', 2);
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions: [] });
  });

  test.for([
    ['a mark suppresses an answer', 'get(c, k), cell(k, x)', 'get(c, k), cell(k, x), !old(k)'],
    ['a firing erases marks', 'persist old', 'old(k) :+ old(k), !beat()'],
    ['a mark is sent when it appears', ':~ beat(), old(k)', ':~ old(k)'],
    ['marks have a key', 'relation old(k: int)', 'relation old(k: int) key ()'],
  ] as const)('is refused if %s', async ([, from, to]) => {
    const step = await exampleStep('partition/co-hashing', 2);
    expect(await problemsWith(step, from, to)).toContain('changes `old`');
  });
});

describe('a duplicate filter', () => {
  test('is certified, with what it assumes of clients', async () => {
    const { status, assumptions } = await certify(
      await exampleStep('partition/requests', 0),
      solver,
    );
    expect(status).toBe('certified');
    expect(assumptions.join('\n')).toMatch(/its own `id`\n.*await each answer.*\nafter a restart/);
  });

  test.for([
    ['accepts only the next id', 'id <= l', 'id != l + 1'],
    [
      'tells a client its latest id',
      'added@c(id) :~ add(c, id, _)',
      'added@c(l) :~ get(c, _, _), lastId(c, l)',
    ],
    ['forgets a client', '!fresh(c, _, _)', '!fresh(c, _, _), !get(c, _, _)'],
    ['is shared by all clients', 'lastId(c, l), id <= l', 'lastId(_, l), id <= l'],
    ['changes another key', 'total(k, 1) :+ fresh(_, _, k)', 'total(k + 1, 1) :+ fresh(_, _, k)'],
  ] as const)('that %s is refused', soak, async ([, from, to]) => {
    await problemsWith(await exampleStep('partition/requests', 0), from, to);
  });

  test('is certified with the same assumptions if its helper is inlined', async () => {
    const step = await exampleStep('partition/requests', 1);
    const named = await certify(await exampleStep('partition/requests', 0), solver);
    const { assumptions } = named;
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions });
  });

  test.for([2, 3])('is certified in spelling %i', soak, async (example) => {
    const step = await exampleStep('partition/requests', example);
    expect(await certify(step, solver)).toMatchObject({ status: 'certified' });
  });

  test('is refused if it is inlined, and keeps earlier ids', soak, async () => {
    const step = await exampleStep('partition/requests', 1);
    const problems = await problemsWith(step, 'lastId(c, id), !fresh(c, _, _)', 'lastId(c, id)');
    expect(problems).toContain('one id for each client');
  });

  test('is refused if the front gives one request two keys', soak, async () => {
    const step = await exampleStep('partition/requests', 0);
    const add = 'add@s(c, id, k) :~ write(c, id, k), server(s)';
    const problems = await problemsWith(step, add, `${add}  ${add.replace('k)', 'k + 1)')}`);
    expect(problems).toContain('each `add` has the key of its request');
  });
});

describe('the order of the requests at a filter', () => {
  const { fires } = ruleNamed('partition/requests').examples;
  const throughFront = (clauses: string): string =>
    at(fires, 0)
      .program.replace('added@c(id) :~ add(c, id, _)', 'ack@f(c, id) :~ add(c, id, _), front(f)')
      .replace('role front {', `role front {\n${clauses}`)
      .replace('channel added(id: int): server', 'channel added(id: int): front')
      .concat('channel ack(c: client, id: int): server -> front');

  /** Returns the checker's problems with the first step of the rule, which lacks one condition. */
  async function problemsWithout(condition: string, program: string): Promise<readonly string[]> {
    const steps = await stepsOf(ruleNamed('partition/requests', condition), load(program), solver);
    const own = steps.filter(({ witness }) => witness.subject === 'server');
    return (await certify(at(own, 0), solver)).problems;
  }

  test('is lost if several members have a filter', async () => {
    const program = at(fires, 0).program.replace('role server', 'role server[2]');
    expect(await problemsWithout('one-receiver', program)).toEqual([
      'a retry of `add` may reach the filter of another member',
    ]);
  });

  const home = 'ordinal(me) == ordinal(c) % 2';
  const toHome = 'server(p), ordinal(p) == ordinal(c) % 2';
  test.for([
    ['the home of its client', `:- add(c, id, k), ${home}`, toHome, true],
    ['each member to which it is passed', `:- add(c, id, k), ${home}`, 'server(p)', false],
    ['all members but one', ':- add(c, id, k), ordinal(me) != ordinal(c) % 3', toHome, false],
    ['any listed member', ':- add(c, id, k), server(me)', toHome, false],
    ['each member that equals itself', ':- add(c, id, k), me == me', toHome, false],
  ] as const)('with a request at %s', async ([, taken, passed, isKept]) => {
    const clauses = `
      request(c, id, k) ${taken}
      request(c, id, k) :- passed(c, id, k)
      passed@p(c, id, k) :~ add(c, id, k), ${passed}`;
    const program = at(fires, 0)
      .program.replaceAll(/(:[-~]) add\(/g, '$1 request(')
      .replace('server sequential {', `server[3] sequential {${clauses}`)
      .concat('channel passed(c: client, id: int, k: int): server -> server');
    expect(await problemsWithout('one-receiver', program)).toEqual(
      isKept ? [] : ['a retry of `request` may reach the filter of another member'],
    );
  });

  test.for([
    ['at once', 'added@c(id) :~ write(c, id, _)'],
    ['in one of two clauses', 'added@c(id) :~ ack(c, id)\nadded@c(id) :~ write(c, id, 0)'],
    ['after any acknowledgement', 'added@c(id) :~ write(c, id, _), ack(c, _)'],
    ['from a table', 'open(c, id) :- write(c, id, _)\npersist open\nadded@c(id) :~ open(c, id)'],
  ] as const)('is lost if a proxy answers %s', async ([, clauses]) => {
    expect(await problemsWithout('answers-wait', throughFront(clauses))).toEqual([
      '`added` may be sent before its request has reached the filter',
    ]);
  });

  test('is kept if a proxy answers from a table of acknowledgements', async () => {
    const clauses = 'got(c, (0, id)) :- ack(c, id)\npersist got\nadded@c(p.1) :~ got(c, p)';
    expect(await problemsWithout('answers-wait', throughFront(clauses))).toEqual([]);
  });
});

describe('a carried key', () => {
  test('assumes that a volatile counter is not reset', async () => {
    expect(await certify(await exampleStep('normalize/carry-key', 0), solver)).toMatchObject({
      status: 'certified',
      assumptions: ['`oracle` does not restart, which would reset `clock`'],
    });
  });

  test('assumes nothing of a durable counter, whose messages then wait for the disk', async () => {
    for (const [index, kind] of ['flushed', 'carried-key'].entries()) {
      const step = await exampleStep('normalize/carry-key', 1, index);
      expect(step.witness.argument.kind).toBe(kind);
      expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions: [] });
    }
  });

  test.for([
    ['may lose its last write', 'relation clock', 'durable relation clock', 'may undo `clock`'],
    ['has two members', 'role oracle', 'role oracle[2]', 'its own counter'],
    ['gives a batch one number', 'id, t + i)', 'id, t + i - i)', 'the numbers of one tick differ'],
    ['falls behind', 'clock(t + n)', 'clock(t + n - 1)', 'passes each number'],
    [
      'wraps around',
      'clock(t) :+ clock(t), !asked',
      'clock(t % 9) :+ clock(t), !asked',
      'never falls',
    ],
    [
      'has a number changed on the way',
      'prepared@f(t',
      'prepared@f(t + 1',
      'each `prepared` has its key',
    ],
  ] as const)('from a counter that %s is refused', async ([, from, to, problem]) => {
    const step = await exampleStep('normalize/carry-key', 0);
    expect(await problemsWith(step, from, to)).toContain(problem);
  });

  test('is refused if the plan passes on another key', async () => {
    const step = await exampleStep('normalize/carry-key', 0);
    const text = printProgram(step.after).replace('prepared@f(t, id)', 'prepared@f(t, 0)');
    expect((await certify(step, solver, text)).problems.join()).toContain('`prepared` has its key');
  });
});

describe('a key that is carried beside an id', () => {
  test('assumes that an id names one request', async () => {
    expect(await certify(await exampleStep('normalize/carry-key', 2), solver)).toMatchObject({
      status: 'certified',
      assumptions: ['a client gives each request (`claim`) its own `id`'],
    });
  });

  test.for([
    ['the id changes on the way', 'logged@b(c, id', 'logged@b(c, id + 1', '`logged` has its key'],
    ['the key changes on the way', 'record@a(c, id, k', 'record@a(c, id, k + 1', 'has its key'],
  ] as const)('is refused if %s', async ([, from, to, problem]) => {
    const step = await exampleStep('normalize/carry-key', 2);
    expect(await problemsWith(step, from, to)).toContain(problem);
  });
});

test('a witness cannot name requests by other columns than a client and an id', async () => {
  const step = await exampleStep('normalize/carry-key', 2);
  const { argument } = step.witness;
  invariant(argument.kind === 'carried-key', 'the rule has this argument');
  const keyed = argument.keyed.map((each) => ({ ...each, by: each.by.toReversed() }));
  const witness = { ...step.witness, argument: { ...argument, keyed } };
  expect((await certify({ ...step, witness }, solver)).problems.join()).toContain('no client');
});

describe('a cut behind a counter', () => {
  test.for([0, 1])('is certified in spelling %i, without an assumption', async (example) => {
    const step = await exampleStep('decouple/counter', example);
    expect(await certify(step, solver)).toMatchObject({ status: 'certified', assumptions: [] });
  });

  test.for([
    ['the work is on disk', 'relation open', 'durable relation open', '`open` is on disk'],
    ['a number is repeated', 'next(n + 1) :+', 'next(n + n % 2) :+', 'passes each number'],
    ['a mirror guesses a number', 'ack@w(n)', 'ack@w(n + 1)', 'whose forward has arrived'],
    [
      'a reply is reliable',
      'writer -> client',
      'writer -> client reliable',
      'lose and repeat `added`',
    ],
    [
      'numbers meet',
      'ack(n), open(n, c, id)',
      'ack(m), open(n, c, id), m >= n',
      'the same `added`',
    ],
  ] as const)('is refused if %s', async ([, from, to, problem]) => {
    const step = await exampleStep('decouple/counter', 0);
    expect(await problemsWith(step, from, to)).toContain(problem);
  });

  test('is refused if the forward may be lost', async () => {
    const step = await exampleStep('decouple/counter', 0);
    const text = printProgram(step.after).replace(/\breliable\b/, 'lossy');
    expect((await certify(step, solver, text)).problems.join()).toContain('exactly once');
  });
});
