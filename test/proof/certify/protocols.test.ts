/** Certificates for the rules that generate barrier rounds and batch streams. */
import { afterAll, describe, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { parseWitness } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { protocolPlanMutants } from '../../rules/broken-plans/protocols.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { harmfulMutants } from './support/mutants.ts';
import type { SingleStep } from './support/single-steps.ts';
import { certify, ruleNamed, stepsOf } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const follower = 'decouple/state-machine';
const upstream = 'decouple/asymmetric';
const keyed = 'decouple/asymmetric-partitioned';
const partial = 'partition/partial';
const sealing = 'partition/sealing';
const names = [follower, upstream, keyed, partial, sealing];

function example(name: string): string {
  const rule = ruleNamed(name);
  return at(rule.kind === 'equation' ? [] : rule.examples.fires, 0).program;
}

/** Returns the rule's first step on the server, which has partitions if the rule makes any. */
async function stepOn(name: string, text: string): Promise<SingleStep> {
  const steps = await stepsOf(ruleNamed(name), load(text), solver);
  return defined(
    steps.find(({ witness }) => witness.subject === 'server'),
    'the rule applies',
  );
}

const program = (server: string, key = 'int'): string => `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
  reset@s() :~ clear(), server(s)
}
role server {
  ${server.replaceAll('KEY', key)}
}
channel up(c: client, n: int): client -> front
channel write(c: client, k: ${key}, x: int): client -> front
channel read(c: client, k: ${key}): client -> front
channel clear(): client -> front
channel ask(c: client): client -> server
channel raise(c: client, n: int): front -> server
channel put(c: client, k: ${key}, x: int): front -> server
channel get(c: client, k: ${key}): front -> server
channel reset(): front -> server
channel level(n: int): server -> client
channel answer(k: ${key}, x: int): server -> client
channel total(a: int, b: int): server -> client
`;

const cells = 'relation cell(k: KEY, x: int)  cell(k, x) :- put(_, k, x)  persist cell';
const reads = 'answer@c(k, x) :~ get(c, k), cell(k, x)';
const ranks = `relation raised(n: int)  raised(n) :- raise(_, n)  persist raised
  total@c(n, m) :~ raise(c, n), raised(m)`;
const ranked = `${ranks}  ${cells}  ${reads}, raised(x)`;
const sized = `${cells}  relation size(n: int, c: client)
  size(count<k>, c) :- raise(c, _), cell(k, _)`;
const alarms = `${cells}  ${reads}  relation alarm(x: int)  relation alarms(x: int)
  alarms(x) :- alarm(x)  persist alarms  level@c(x) :~ ask(c), alarms(x)`;

const collectsGarbage = program(
  `durable ${ranks}  durable ${cells}(k, x) until raised(x)  ${reads}, !raised(x)`,
);
const gathering = program(`${cells}  weight(sum<x, k>) :- raise(_, _), cell(k, x), x > 0
  level@c(n) :~ raise(c, _), weight(n)  level@c(0) :~ raise(c, _), !weight(_)  ${reads}`);
const delayedAlarms = program(`${alarms}  alarm(x) :- after 5 since cell(_, x)`);
const beating = program(`${cells}  timer beat every 9  level@c(k) :~ put(c, k, _)
  answer@c(k, x) :~ beat(), cell(k, x), client(c)`);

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
    const certificate = await certify(await stepOn(rule, text), solver);
    expect(certificate).toMatchObject({ status: 'certified', problems: [] });
  });

  test.each([
    ['`level` is an aggregate', sealing, `${sized}  level@c(max<n>) :~ size(n, c)`],
    ['may expire while it is behind', partial, `${ranked}, after 5 since cell(k, _)`],
  ])('stays uncertified with the reason: %s', async (reason, rule, server) => {
    expect(await certify(await stepOn(rule, program(server)), solver)).toMatchObject({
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
  expect((await certify(defined(step, 'the weaker rule applies'), solver)).status).toBe('refuted');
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

/** A wrong step: edits of the text after it, and of the JSON of its witness. */
interface Forgery {
  readonly what: string;
  readonly rule: string;
  readonly original?: string;
  readonly text?: readonly Change[];
  readonly witness?: readonly Change[];
}

const adding = (clauses: string): Change => [/role \w+ of server.*\n/, `$&  ${clauses}\n`];
const restless = 'relation flip()  flip() :+ !flip()';

const forgeries: readonly Forgery[] = [
  {
    what: 'a second buffer of an input that stays empty',
    rule: partial,
    text: [
      adding('relation never(c: client, k: int, n: int)  never(c, k, n) :- put(c, k, n), k < k'),
      ['done@c(k, n) :~ putNow', 'done@c(k, n) :~ never'],
    ],
    witness: [['"gates":[', '$&{"of":"put","now":"never","held":"putHeld"},']],
  },
  {
    what: 'an empty relation in place of a timer',
    rule: follower,
    original: beating,
    text: [['timer beat every 9', 'relation beat()  beat() :- put(_, k, _), k < k']],
  },
  {
    what: 'a relation that never settles, named as a buffer of outputs',
    rule: upstream,
    text: [adding(restless)],
    witness: [['"held":[', '$&{"of":"nothing","copy":"flip"},']],
  },
  {
    what: 'two buffers of outputs that pass their messages back and forth',
    rule: upstream,
    text: [
      [
        /toldHeld\(b, to, y1\) :\+ .*/,
        `relation spare(batch: int, to: client, x: int)
        spare(b, to, y1) :+ toldHeld(b, to, y1), !alarmClosed(b)
        toldHeld(b, to, y1) :+ spare(b, to, y1), !alarmClosed(b)
        told@to(y1) :~ spare(b, to, y1), alarmClosed(b)`,
      ],
    ],
    witness: [['"held":[', '$&{"of":"told","copy":"spare"},']],
  },
  {
    what: 'a relation that never settles, under the name of a crossing',
    rule: upstream,
    text: [adding('relation alarm(x: int)  alarm(0) :+ !alarm(0)')],
  },
  {
    what: 'an overflow in a relation that is named as a counter',
    rule: partial,
    text: [adding('relation more(n: int)  more(n + 1) :- putNow(_, _, n)')],
    witness: [['"serverShareTick"', '"putNow"']],
  },
  {
    what: 'batch numbers that overflow after three batches',
    rule: follower,
    text: [['Opens(b + 1)', 'Opens(b + 4000000000000000)']],
  },
  {
    what: 'a sum that may overflow',
    rule: partial,
    text: [adding('relation all(n: int)  all(sum<n>) :- putNow(_, _, n)')],
  },
  {
    what: 'a route that divides by zero',
    rule: partial,
    text: [['by (part)', 'by (if 1 / part == 0 then part else part)']],
  },
  {
    what: 'a batch that needs a message, although a delay has caused it',
    rule: upstream,
    original: delayedAlarms,
    text: [[/alarmCrosses\(\) :- .*/, '$&, put(_, _, _)  $&, get(_, _)  $&, alarmTaken(_)']],
  },
  {
    what: 'a witness that denies garbage collection',
    rule: partial,
    original: collectsGarbage,
    witness: [['"recoveryTicks":1', '"recoveryTicks":0']],
  },
  { what: 'a witness with another key', rule: partial, witness: [['"cell":[0]', '"cell":[]']] },
  {
    what: 'a witness without the seeds',
    rule: partial,
    witness: [[/,\{"kind":"seed".*?\}/, '']],
  },
  {
    what: 'a witness without the barrier',
    rule: keyed,
    witness: [[/"barrier":.*"stream"/, '"barrier":null,"stream"']],
  },
  {
    what: 'a witness without the acknowledgements',
    rule: upstream,
    witness: [[/"acknowledgements":.*\]\}/, '"acknowledgements":null']],
  },
  {
    what: 'a witness that takes a relation with columns for a flag',
    rule: sealing,
    witness: [['"takes":"serverTakes"', '"takes":"serverUnlocked"']],
  },
  {
    what: 'a gathered sum without its filter',
    rule: sealing,
    original: gathering,
    text: [[/(weightTotal\(j, sum.*?),\s+x > 0/s, '$1']],
  },
  {
    what: 'the absence of a sum before all shares have arrived',
    rule: sealing,
    original: gathering,
    text: [[/(level@c\(0\) :~.*?),\s+serverEnds\(\)/s, '$1']],
  },
  {
    what: 'a witness with a name that the plan lacks',
    rule: sealing,
    witness: [['"total":"sizeTotal"', '"total":"missing"']],
  },
];

for (const [index, { what, rule, original, text = [], witness = [] }] of forgeries.entries()) {
  test(`${what} is not certified`, soakUnless(index === 0), async () => {
    const step = await stepOn(rule, original ?? example(rule));
    const parsed = parseWitness(JSON.parse(applyChanges(JSON.stringify(step.witness), witness)));
    const forged = {
      ...step,
      witness: defined(parsed.kind === 'ok' ? parsed.value : null, 'valid'),
    };
    const edited = applyChanges(printProgram(step.after), text);
    expect((await certify(forged, solver, edited)).status).not.toBe('certified');
  });
}

test.each(harmfulMutants.filter(({ rule }) => names.includes(rule)))(
  'the checker alone rejects the $kind mutant of $rule: $what',
  soak,
  async ({ check }) => {
    expect(await check(solver)).not.toBe('certified');
  },
);
