/** Log tails and sweeps preserve behaviour, and a Paxos leader uses both. */
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { Tail } from '../../../src/engine/exec/codegen/runtime/log-tail.ts';
import { CompiledEvaluator as Process } from '../../../src/engine/exec/evaluator.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import { soak } from '../../support/tiers.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import {
  type ChannelInput,
  compareWithReference,
  messages,
  parseInputs,
} from './support/compare-reference.ts';
import { recordInputs } from './support/recorded-inputs.ts';
import { logWith, tailRole } from './support/tail-role.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

test('a tail is a queue from any first sequence number, and clears dropped rows', () => {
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

test('a tail shrinks after a burst', () => {
  const tail = new Tail(1);
  for (let count = 0; count < 10_000; count++) tail.push();
  for (let count = 0; count < 20; count++) {
    tail.push();
    tail.dropBefore(tail.to);
  }
  expect(tail.cells).toHaveLength(16);
});

test('random logs agree with full ticks and the reference', soak, () => {
  const push = vi.spyOn(Tail.prototype, 'push');
  const property = fc.property(fc.noBias(fc.nat()), (seed) => {
    const { text, inputs } = tailRole(seed);
    const code = codeOf(programOf(text), 'n');
    // Saving a state unpacks its tails, so long tails are tested only by whole runs.
    for (const end of [15, 30, inputs.length])
      compareFastPath(code, 0, messages(inputs.slice(0, end)));
    compareWithReference(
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
const lookup = 'out@o(v, s, m) :~ ask(s, _), log(v, s, m), other(o)';
const crowd = Array.from({ length: 70 }, (_, at) => `add 0 ${at}`).join(', ');
const marked = 'out@o(v, s, true) :~ flip(_), log(v, s, true), other(o)';
const open = 'persist vote; out@o((0, ""), s, true) :~ vote(s, _), !log(_, s, _), other(o)';

test.each([
  [
    'a record already has the sequence number',
    lookup,
    'add 3 1, add 1 0, add 2 0, add 3 0, ask 3 0',
  ],
  ['the table has switched to a better hash', lookup, `${crowd}, add 1 0, ask 1 0`],
  [
    'the first bound is derived from state',
    'low(s) :+ ask(s, _)',
    'add 1 0, add 2 0, add 3 0, ask 2 0',
  ],
  ['a row already has the fact', lookup, 'add 1 0, add 2 0, add 2 0, ask 2 0'],
  ['a fact arrives below the bound', '', 'add 1 0, cut 5, add 2 0'],
  ['a fact arrives already marked', marked, 'add 1 0, add 2 2, flip 0'],
  ['a sweep has marked some rows', marked, 'add 1 0, add 2 0, tick, add 3 0, flip 0'],
  ['a fact exists both marked and unmarked', marked, 'add 1 0, tick, add 1 0, tick, flip 0'],
  [
    'another clause reacts to an insertion',
    'persist vote(s, y) until log(_, s, _)',
    'ask 2 0, add 1 0, add 2 0',
  ],
  ['another clause reacts to a deletion', open, 'cut 0, add 1 0, add 2 0, add 3 0, ask 2 0, cut 4'],
  [
    'a change of state moves the bound',
    'low(s) :+ ask(s, _)',
    'cut 0, add 1 0, add 2 0, add 3 0, ask 3 0',
  ],
  [
    'another clause carries a fact',
    'persist vote; log((0, "a"), s, false) :+ vote(s, _)',
    'ask 1 0, tick',
  ],
  [
    'a full tick carries a row',
    'log(v, s, m) :+ ask(s, _), log(v, s, m)',
    'add 1 0, add 2 0, ask 2 0, cut 3',
  ],
])('a tail is correct when %s', (_, clauses, inputs) => {
  const code = codeOf(programOf(logWith([...swept, ...clauses.split('; ')], 0)), 'n');
  expect(code.text).toContain('newTail');
  compareFastPath(code, 0, messages(parseInputs(inputs)));
});

test.each([
  ['it marks fewer facts than are kept', '', ', off()'],
  ['the mark decides whether a fact is kept', ', wanted(m)', ', wanted(m)'],
])('a sweep is not applied when %s', (_, keeps, marks) => {
  const clauses = [
    'relation wanted(m: bool)',
    'init wanted(false)',
    'persist wanted',
    'log((y, "a"), s, false) :+ add(s, y)',
    `log(v, s, m) :+ log(v, s, m), !tick()${keeps}`,
    `log(v, s, true) :+ log(v, s, _), tick()${marks}`,
  ];
  compareFastPath(
    codeOf(programOf(logWith(clauses, 0)), 'n'),
    0,
    messages(parseInputs('add 1 0, tick')),
  );
});

test('rows count as records, and loading a state replaces them', () => {
  const code = codeOf(programOf(logWith(swept, 0)), 'n');
  const machine = new Machine(code, 0);
  const add = (...numbers: readonly number[]): number =>
    machine.runFastPath(messages(numbers.map((each): ChannelInput => ['add', each, 0])), 0);
  machine.tick([]);
  machine.tick([]);
  const [empty, records] = [machine.save(), machine.records()];
  expect(add(0, 1, 2, 3)).toBe(4);
  expect(machine.records()).toBeGreaterThanOrEqual(records + 4);
  expect(machine.runFastPath(messages([['cut', 1]]), 0)).toBe(1);
  expect(machine.carriedCount(code.names.indexOf('log'))).toBe(2);
  expect(add(4)).toBe(1);
  machine.load(empty);
  machine.tick([]);
  expect(machine.records()).toBe(records);
});

test('a leader keeps proposals and decisions as rows, and resends one without a full tick', () => {
  const commands = 150;
  const recorded = recordInputs(programOf(shippedText('paxos')), {
    role: 'proposer',
    commands,
    clients: 1,
  });
  const leader = new Process(recorded.process.code, recorded.process.member, null);
  const push = vi.spyOn(Tail.prototype, 'push');
  for (const inputs of [[], ...recorded.batches]) leader.evaluate(inputs);
  expect(push.mock.calls.length).toBeGreaterThan(1.8 * commands);
  leader.evaluate(
    messages([
      ['get', 0, 1000, 0],
      ['get', 0, 1001, 0],
    ]),
  );
  const tick = vi.spyOn(Machine.prototype, 'tick');
  const { ticks } = leader.evaluate(messages([['lacks', 0, commands]]));
  expect(ticks.flatMap(({ outbox }) => outbox).map(({ channel }) => channel)).toContain('p2a');
  expect(tick).not.toHaveBeenCalled();
});
