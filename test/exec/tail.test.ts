/** Tails of logs and sweeps change nothing of what a role does, and are what a leader runs on. */
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { recordInputs } from '../../bench/recorded-inputs.ts';
import { shippedText } from '../../bench/whole-run.ts';
import { Tail } from '../../src/exec/codegen/storage/tail.ts';
import { Machine } from '../../src/exec/machine.ts';
import { Machine as Process } from '../../src/runtime/machine.ts';
import { compare } from './both-ways.ts';
import { type ChannelInput, compareRuns, messages, parseInputs } from './compare-runs.ts';
import { codeOf, programOf } from './role-runner.ts';
import { logWith, tailRole } from './tail-role.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

test('a tail is a queue, wherever its numbers begin, and keeps nothing of what it dropped', () => {
  const starts = fc.constantFrom(0, -30, 2 ** 31 - 30, 2 ** 32 - 30, 2 ** 50);
  const property = fc.property(
    starts,
    fc.array(fc.tuple(fc.nat(90), fc.nat(120))),
    (start, rounds) => {
      const tail = new Tail(2);
      tail.restart(start);
      for (const [pushes, drops] of rounds) {
        for (let count = 0; count < pushes; count++) {
          const at = tail.push();
          tail.cells.fill(tail.to - 1, at, at + 2);
        }
        tail.dropBefore(Math.min(tail.from + drops, tail.to));
        const numbers = Array.from({ length: tail.size }, (_, at) => tail.from + at);
        expect(numbers.map((each) => tail.cells[tail.at(each) + 1])).toEqual(numbers);
        expect(tail.cells.filter((cell) => cell !== null)).toHaveLength(2 * tail.size);
      }
    },
  );
  fc.assert(property, { seed: 20261225 });
});

test('a tail gives back the room of a burst', () => {
  const tail = new Tail(1);
  for (let count = 0; count < 10_000; count++) tail.push();
  for (let count = 0; count < 20; count++) {
    tail.push();
    tail.dropBefore(tail.to);
  }
  expect(tail.cells).toHaveLength(16);
});

test('random logs', () => {
  const push = vi.spyOn(Tail.prototype, 'push');
  const property = fc.property(fc.noBias(fc.nat()), (seed) => {
    const { text, inputs } = tailRole(seed);
    const code = codeOf(programOf(text), 'n');
    // To look at a state is to unpack its tails, so what a long one leads to is seen at the end of a run only.
    for (const end of [15, 30, inputs.length]) compare(code, 0, messages(inputs.slice(0, end)));
    compareRuns(
      text,
      inputs.slice(0, 30).map((input) => [input]),
    );
  });
  fc.assert(property, { seed: 20261225, numRuns: 50, endOnFailure: true });
  expect(push.mock.calls.length).toBeGreaterThan(50 * 30);
});

const swept = [
  'log((y, "a"), s, y == 2) :+ add(s, y)',
  'done(s) :- log(_, s, _), top(t), s <= t',
  'persist low(s) until top(t), s < t',
  'log(v, s, m) :+ log(v, s, m), !done(s), !tick()',
  'log(v, s, true) :+ log(v, s, _), !done(s), tick()',
];
const asked = 'out@o(v, s, m) :~ ask(s, _), log(v, s, m), other(o)';
const crowd = Array.from({ length: 70 }, (_, at) => `add 0 ${at}`).join(', ');
const marked = 'out@o(v, s, true) :~ flip(_), log(v, s, true), other(o)';
const open = 'persist vote; out@o((0, ""), s, true) :~ vote(s, _), !log(_, s, _), other(o)';

test.each([
  ['a number that a record has', asked, 'add 3 1, add 1 0, add 2 0, add 3 0, ask 3 0'],
  ['a table that has taken a better hash', asked, `${crowd}, add 1 0, ask 1 0`],
  ['a first bound that state says', 'low(s) :+ ask(s, _)', 'add 1 0, add 2 0, add 3 0, ask 2 0'],
  ['a fact that a row says', asked, 'add 1 0, add 2 0, add 2 0, ask 2 0'],
  ['a fact behind the bound', '', 'add 1 0, cut 5, add 2 0'],
  ['a fact that comes marked', marked, 'add 1 0, add 2 2, flip 0'],
  ['rows that a sweep has marked', marked, 'add 1 0, add 2 0, tick, add 3 0, flip 0'],
  ['a fact that is there marked and unmarked', marked, 'add 1 0, tick, add 1 0, tick, flip 0'],
  [
    'a row whose coming somebody follows',
    'persist vote(s, y) until log(_, s, _)',
    'ask 2 0, add 1 0, add 2 0',
  ],
  ['a row whose going somebody follows', open, 'cut 0, add 1 0, add 2 0, add 3 0, ask 2 0, cut 4'],
  ['a bound that state moves', 'low(s) :+ ask(s, _)', 'cut 0, add 1 0, add 2 0, add 3 0, ask 3 0'],
  [
    'a fact that another clause carries',
    'persist vote; log((0, "a"), s, false) :+ vote(s, _)',
    'ask 1 0, tick',
  ],
  [
    'a whole tick that carries a row on',
    'log(v, s, m) :+ ask(s, _), log(v, s, m)',
    'add 1 0, add 2 0, ask 2 0, cut 3',
  ],
])('%s', (_, clauses, inputs) => {
  const code = codeOf(programOf(logWith([...swept, ...clauses.split('; ')], 0)), 'n');
  expect(code.text).toContain('newTail');
  compare(code, 0, messages(parseInputs(inputs)));
});

test.each([
  ['it marks fewer facts than are kept', '', ', off()'],
  ['the mark decides whether a fact is kept', ', wanted(m)', ', wanted(m)'],
])('no sweep where %s', (_, keeps, marks) => {
  const clauses = [
    'relation wanted(m: bool)',
    'init wanted(false)',
    'persist wanted',
    'log((y, "a"), s, false) :+ add(s, y)',
    `log(v, s, m) :+ log(v, s, m), !tick()${keeps}`,
    `log(v, s, true) :+ log(v, s, _), tick()${marks}`,
  ];
  compare(codeOf(programOf(logWith(clauses, 0)), 'n'), 0, messages(parseInputs('add 1 0, tick')));
});

test('rows count as records, and a state that is loaded replaces them', () => {
  const code = codeOf(programOf(logWith(swept, 0)), 'n');
  const machine = new Machine(code, 0);
  const add = (...numbers: readonly number[]): number =>
    machine.react(messages(numbers.map((each): ChannelInput => ['add', each, 0])), 0);
  machine.tick([]);
  machine.tick([]);
  const [empty, records] = [machine.save(), machine.records()];
  expect(add(0, 1, 2, 3)).toBe(4);
  expect(machine.records()).toBeGreaterThanOrEqual(records + 4);
  expect(machine.react(messages([['cut', 1]]), 0)).toBe(1);
  expect(machine.carriedCount(code.names.indexOf('log'))).toBe(2);
  expect(add(4)).toBe(1);
  machine.load(empty);
  machine.tick([]);
  expect(machine.records()).toBe(records);
});

test('a leader keeps proposals and decisions as rows, and marks them without a whole tick', () => {
  const commands = 150;
  const recorded = recordInputs(programOf(shippedText('paxos')), {
    role: 'proposer',
    commands,
    clients: 1,
  });
  const leader = new Process(recorded.process.code, recorded.process.member, null);
  const push = vi.spyOn(Tail.prototype, 'push');
  for (const inputs of [[], ...recorded.wakeUps]) leader.react(inputs);
  expect(push.mock.calls.length).toBeGreaterThan(1.8 * commands);
  leader.react(
    messages([
      ['get', 0, 1000, 0],
      ['get', 0, 1001, 0],
    ]),
  );
  const tick = vi.spyOn(Machine.prototype, 'tick');
  leader.react([{ kind: 'timer', timer: 'resend' }]);
  expect(tick).not.toHaveBeenCalled();
});
