/** Certificates for the rules that generate barrier rounds and batch streams. */
import { afterAll, describe, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { protocolPlanMutants } from '../../rules/broken-plans/protocols.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import {
  alarms,
  beating,
  cells,
  collectsGarbage,
  delayedAlarms,
  example,
  follower,
  gathering,
  keyed,
  names,
  partial,
  program,
  ranked,
  ranks,
  reads,
  sealing,
  sized,
  stepOn,
  upstream,
} from './support/protocol-programs.ts';
import { certify, ruleNamed, stepsOf } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

for (const name of names) {
  test(`the example of ${name} is certified`, soakUnless(name === upstream), async () => {
    const steps = await stepsOf(ruleNamed(name), load(example(name)), solver);
    const isPartitioned = steps.map(({ after }) => after.roles.some(({ parts }) => parts !== null));
    expect(new Set(isPartitioned).size).toBe([follower, upstream].includes(name) ? 1 : 2);
    for (const step of steps) {
      expect(await certify(step, solver)).toMatchObject({ status: 'certified', problems: [] });
    }
  });
}

describe('a correct step', soak, () => {
  test.each([
    ['a second replicated input without columns', partial, program(`${ranked}, !reset()`)],
    ['a tuple as its key', partial, program(ranked, '(int, string)')],
    ['a lattice', partial, program(ranked.replace('x: int', 'x: max<int>'))],
    ['garbage collection on disk', partial, collectsGarbage],
    ['a division', partial, program(`${ranked}, 6 / x > 1`)],
    [
      'a minimum and a maximum',
      sealing,
      program(`${cells}  relation low(x: int, c: client)  relation high(c: client, x: int)
        low(min<x>, c) :- raise(c, _), cell(_, x)  high(c, max<x>) :- raise(c, _), cell(_, x)
        total@c(a, b) :~ low(a, c), high(c, b)  ${reads}`),
    ],
    ...['collect<k, x>', 'max<x, k>', 'collect<k> default [] over raise(c, _)'].map((value) => [
      `the gathered ${value}`,
      sealing,
      program(`${cells}  found(c, ${value}) :- raise(c, _), cell(k, x)
        level@c(1) :~ found(c, ${value.startsWith('max') ? '_, _' : '_'})  ${reads}`),
    ]),
    ['the absence of a gathered sum', sealing, gathering],
    [
      'a sum next to the disk',
      sealing,
      program(`durable ${ranks}  ${sized}  level@c(n) :~ size(n, c), stable raised(n)`),
    ],
    [
      'an aggregate that crosses',
      upstream,
      program(`${alarms}  alarm(count<k>) :- put(_, _, _), cell(k, _)`),
    ],
    ['a delay upstream', upstream, delayedAlarms],
    [
      'a string as its key',
      keyed,
      program(`${alarms}  alarm(x) :- get(_, k), cell(k, x)`, 'string'),
    ],
    ['a timer in its batches', follower, beating],
    ...protocolPlanMutants.map((each) => ['a disk', each.rule, each.program]),
  ])('with %s is certified (%s, %#)', async (_, rule, text) => {
    const certificate = await certify(await stepOn(rule, text, solver), solver);
    expect(certificate).toMatchObject({ status: 'certified', problems: [] });
  });

  test.each([
    ['`level` is an aggregate', sealing, `${sized}  level@c(max<n>) :~ size(n, c)`],
    ['may expire while it is behind', partial, `${ranked}, after 5 since cell(k, _)`],
  ])('stays uncertified with the reason: %s', async (reason, rule, server) => {
    expect(await certify(await stepOn(rule, program(server), solver), solver)).toMatchObject({
      status: 'uncertified',
      problems: [expect.stringContaining(reason)],
    });
  });
});

test.each([
  ['a sum next to a timer', 'sums-add-up', `timer t every 9  level@c(n) :~ size(n, c), !t()`],
  [
    'a sum next to a delay',
    'sums-add-up',
    `${ranks}  level@c(n) :~ size(n, c), after 5 since raised(_)`,
  ],
])('%s is not partitioned', soak, async (_, condition, server) => {
  const original = load(program(`${sized}  ${server}`));
  expect(await stepsOf(ruleNamed(sealing), original, solver)).toEqual([]);
  const [step] = await stepsOf(ruleNamed(sealing, condition), original, solver);
  expect((await certify(defined(step, 'the weaker rule applies'), solver)).status).toBe('failed');
});

test.each(['count<x> default 0 over get(c, k)', 'index<c, k, x>'])(
  'a message with `%s` is not held back',
  soak,
  async (value) => {
    const server = `${alarms}  alarm(k) :- get(_, k), cell(k, _)`;
    const original = load(program(server.replace('answer@c(k, x)', `answer@c(k, ${value})`)));
    const steps = await stepsOf(ruleNamed(upstream), original, solver);
    expect(steps.filter(({ after }) => printProgram(after).includes('answerHeld'))).toEqual([]);
  },
);
