/**
 * The fast path sends the same messages and reaches the same state as the full ticks that it
 * replaces.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { soak } from '../../support/tiers.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath, settle } from './support/compare-fast-path.ts';
import {
  type ChannelInput,
  compareWithReference,
  messages,
  parseInputs,
} from './support/compare-reference.ts';
import { fastPathRole, roleWith } from './support/fast-path-role.ts';
import { logInput, logOf } from './support/log-role.ts';
import { randomRole } from './support/random-role.ts';
import { recordInputs } from './support/recorded-inputs.ts';

test.each(['proposer', 'acceptor', 'store'])(
  'most inputs of a Paxos %s take the fast path',
  (role) => {
    const program = programOf(shippedText('paxos'));
    const recorded = recordInputs(program, { role, commands: 150, clients: 4 });
    const { code, member } = recorded.process;
    const inputs = recorded.batches.flat();
    expect(compareFastPath(code, member, inputs)).toBeGreaterThan(inputs.length / 2);
  },
);

/** Clauses that are added to the log role in random combinations. */
const extras = [
  'fresh(x) :- pause(x)',
  'later(x) :+ next(x), !run(_, _)',
  'later(x) :+ fresh(x), held(x)',
  'later(x) :- log(x, s), next(t), s > t',
  'later(x) :+ later(x), next(x)',
  'persist later(x) until next(x)',
  'later(x) :- next(x), !fresh(_)',
  'counted(count<x>) :- held(x)',
  'counted(count<x> default 0 over later(_)) :- held(x), later(_)',
  'counted(k) :+ counted(k), !run(_, _)',
  'seen@o(s) :~ next(s), !run(_, _), other(o)',
  'seen@o(x) :~ later(x), other(o)',
  'seen@o(k) :~ counted(k), other(o)',
  'seen@o(x) :~ forget(x), !held(x), other(o)',
  'later(x) :+ run(x, _)',
  'counted(x) :+ run(x, _), later(x)',
  'counted(6 / x) :+ run(x, _)',
  'seen@o(s) :~ run(x, s), other(o)',
  'first@o(s) :~ next(s), other(o)',
];

test('the fast path agrees with full ticks on a log executed slot by slot', soak, () => {
  let taken = 0;
  const some = fc.uniqueArray(fc.constantFrom(...extras), { maxLength: 5 });
  const property = fc.property(some, fc.array(logInput, { maxLength: 24 }), (extra, inputs) => {
    taken += compareFastPath(
      codeOf(programOf(logOf(extra.join('\n  '))), 'n'),
      0,
      messages(inputs),
    );
  });
  fc.assert(property, { seed: 20261218, numRuns: 100, endOnFailure: true });
  expect(taken).toBeGreaterThan(200);
});

test.each<[string, readonly string[], readonly ChannelInput[]]>([
  [
    'a slot that unblocks a later one',
    [],
    [
      ['entry', 0, 1],
      ['entry', 0, 0],
      ['pause', 0],
    ],
  ],
  [
    'consecutive buffered slots derive the same message',
    ['later(0) :- run(_, _)', 'seen@o(x) :~ later(x), other(o)'],
    parseInputs('entry 2 2, entry 1 1, entry 0 0'),
  ],
  [
    'a buffered slot reads a fact that its tick does not carry',
    ['later(x) :+ run(x, _)', 'counted(s) :+ run(_, s), later(s)', 'persist counted'],
    parseInputs('entry 3 2, entry 2 1, entry 1 0'),
  ],
  [
    'a buffered slot fails',
    ['counted(6 / x) :+ run(x, _)'],
    parseInputs('entry 0 2, entry 2 1, entry 1 0'),
  ],
  [
    'a fact is derived first from a message and then from the state',
    [
      'later(x) :- log(x, s), next(t), s > t',
      'later(x) :+ later(x), next(x)',
      'seen@o(x) :~ later(x), other(o)',
    ],
    [
      ['entry', 0, 0],
      ['entry', 0, 2],
    ],
  ],
  [
    'a fact holds for one tick and derives a fact for the next',
    ['later(x) :+ forget(x)', 'counted(x) :+ later(x), !held(x)', 'persist counted'],
    [['forget', 1]],
  ],
  [
    'one clause stops carrying a fact that another clause keeps',
    ['later(x) :+ entry(x, _)', 'later(x) :+ later(x), !forget(_)', 'persist later'],
    [
      ['entry', 1, 5],
      ['forget', 2],
    ],
  ],
  [
    'the first fact arrives in the `over` relation of a default',
    [
      'later(x) :- pause(x)',
      'persist later',
      'counted(count<x> default 0 over later(_)) :- held(x), later(_)',
      'seen@o(k) :~ counted(k), other(o)',
    ],
    [
      ['forget', 1],
      ['pause', 0],
    ],
  ],
])('%s', (_, extra, inputs) => {
  const code = codeOf(programOf(logOf(extra.join('\n  '))), 'n');
  expect(compareFastPath(code, 0, messages(inputs))).toBeGreaterThan(0);
});

test('buffered slots are executed without full ticks', () => {
  const code = codeOf(programOf(logOf('')), 'n');
  const inputs = messages([5, 3, 1, 4, 2, 0].map((slot) => ['entry', slot, slot]));
  compareFastPath(code, 0, inputs);
  const machine = new Machine(code, 0);
  settle(machine, []);
  expect([machine.runFastPath(inputs, 0), machine.settled]).toEqual([inputs.length, true]);
});

test('a self-join looks up the new fact and does not scan the table', () => {
  const clauses = [
    'b(x, y) :- two(x, y)',
    'persist b',
    'out@o(x, y) :~ b(x, y), b(x, z), y != z, other(o)',
  ];
  const code = codeOf(programOf(roleWith(clauses)), 'n', { limits: { joinStepsMax: 20 } });
  const inputs = messages(Array.from({ length: 200 }, (_, x) => ['two', x, 0]));
  const machine = new Machine(code, 0);
  settle(machine, []);
  expect(machine.runFastPath(inputs, 0)).toBe(inputs.length);
});

/** A role that keeps facts until a bound passes them. */
function boundedBy(extra: readonly string[]): string {
  return `
role other external
role n {
  relation low(s: int)
  relation lowest(s: int)
  relation kept(x: int, s: int)
  relation later(x: int)
  relation counted(k: int)
  low(s) :- trim(s)
  kept(x, s) :- entry(x, s)
  ${extra.join('\n  ')}
}
channel entry(x: int, s: int): other -> n
channel trim(s: int): other -> n
channel ask(x: int): other -> n
channel seen(x: int): n -> other
`;
}

const bounds = [
  'persist kept(_, s) until lowest(t), s < t',
  'persist low(s) until lowest(t), s < t',
  'persist low(s) until ask(s)',
  'persist kept(x, s) until lowest(x)',
  'persist kept(x, _) until ask(x)',
  'kept(x, x) :+ ask(x), !lowest(x)',
  'later(t) :+ lowest(t)',
  'later(x) :+ later(x), lowest(t), x >= t',
  'later(x) :+ later(x), !lowest(x), !ask(_)',
  'later(x) :- kept(x, s), lowest(t), s >= t',
  'later(x) :- ask(x), lowest(t), x >= t',
  'later(s) :- low(s), !lowest(s)',
  'counted(count<x>) :- kept(x, _)',
  'seen@o(s) :~ lowest(s), other(o)',
  'seen@o(s) :~ ask(x), lowest(s), s != x, other(o)',
  'seen@o(x) :~ ask(x), !lowest(x), other(o)',
  'seen@o(x) :~ kept(x, s), lowest(t), s <= t, other(o)',
  'seen@o(k) :~ counted(k), other(o)',
  'seen@o(x) :~ later(x), other(o)',
];

test('the fast path agrees with full ticks when messages move a bound', soak, () => {
  let taken = 0;
  const first = fc.constantFrom('lowest(max<s>) :- low(s)', 'lowest(min<s>) :- low(s)');
  const some = fc.tuple(first, fc.uniqueArray(fc.constantFrom(...bounds), { maxLength: 8 }));
  const value = fc.nat(5);
  const input: fc.Arbitrary<NodeInput> = fc
    .oneof(
      fc.tuple(fc.constant('entry'), value, value),
      fc.tuple(fc.constantFrom('trim', 'trim', 'ask'), value),
    )
    .map(([channel, ...fact]) => ({ kind: 'message', channel, fact }));
  const property = fc.property(
    some,
    fc.array(input, { maxLength: 24 }),
    ([aggregate, extra], inputs) => {
      taken += compareFastPath(codeOf(programOf(boundedBy([aggregate, ...extra])), 'n'), 0, inputs);
    },
  );
  fc.assert(property, { seed: 20261221, numRuns: 300, endOnFailure: true });
  expect(taken).toBeGreaterThan(1000);
});

test('the fast path agrees with full ticks on random roles', soak, () => {
  let taken = 0;
  const property = fc.property(randomRole, ({ text, ticks }) => {
    const loaded = loadProgram({ name: 'random.ir', text });
    if (loaded.kind === 'err') return;
    const inputs = ticks.flat().flatMap((input): readonly NodeInput[] => {
      if (input.kind === 'one') return [{ kind: 'message', channel: 'one', fact: [input.x] }];
      if (input.kind === 'two') {
        return [{ kind: 'message', channel: 'two', fact: [input.x, input.y] }];
      }
      return input.kind === 'timer' ? [{ kind: 'timer', timer: 'tick' }] : [];
    });
    taken += compareFastPath(codeOf(loaded.value.program, 'n'), 0, inputs);
  });
  fc.assert(property, { seed: 20261218, numRuns: 150, endOnFailure: true });
  expect(taken).toBeGreaterThan(50);
});

/** Compares full ticks with the reference, and the fast path with full ticks. */
function compareAll(text: string, inputs: readonly ChannelInput[]): number {
  compareWithReference(
    text,
    inputs.flatMap((input) => [[input], []]),
  );
  return compareFastPath(codeOf(programOf(text), 'n'), 0, messages(inputs));
}

test(
  'the fast path and the reference agree on random roles designed for the fast path',
  soak,
  () => {
    let taken = 0;
    const property = fc.property(fc.noBias(fc.nat()), (seed) => {
      const { text, inputs } = fastPathRole(seed);
      taken += compareAll(text, inputs);
    });
    fc.assert(property, { seed: 20261225, numRuns: 120, endOnFailure: true });
    expect(taken).toBeGreaterThan(120 * 15);
  },
);

/** Minimized counterexamples, each found among thousands of random roles. */
test.each([
  [
    'a fact is carried in two ways by one clause',
    'a(x) :- end(x); b(x, y) :- two(x, y); a(x) :+ a(x), !one(x), b(_, x); persist b',
    'two 0 2, two 1 2, end 2, one 2',
  ],
  [
    'a fact is carried because of another fact of its relation',
    'c(x, y) :- two(y, x); c(x, y) :+ c(x, y), !two(x, x), c(x, _)',
    'two 3 2, two 0 2, two 2 2',
  ],
  [
    'one clause stops carrying a fact as another begins',
    'a(x) :- end(x); b(x, y) :- two(x, y); top(max<x>) :- a(x); a(x) :+ a(x), !flag(); a(x) :+ a(x), !c(x, x), flag(); b(x, y) :+ b(x, y), !end(_); flag() :- b(_, _), top(x)',
    'end 3, two 3 0',
  ],
  [
    'a deleted fact still derives a fact for the next tick',
    'a(y) :- two(_, y); top(max<x>) :- a(x); reg(x) :+ one(x); reg(x) :+ reg(x), !one(_); a(x) :+ a(x), !one(_); reg(x) :+ top(x), a(x)',
    'two 0 3, one 1',
  ],
  [
    'a relation is joined with its stable view',
    'c(x, y) :- two(y, x); persist c(x, y) until end(x); out@o(y, x) :~ c(x, x), stable c(y, y), y <= x, other(o)',
    'two 2 2, end 2',
  ],
  [
    'an inlined view has an existential variable',
    'a(x) :- one(x); persist a; b(x, y) :- two(x, y); persist b(x, y) until end(x); flag() :- b(z, _); d(x) :- a(x), !flag()',
    'two 0 0, two 1 1, one 3, end 0',
  ],
])('%s', (_, clauses, given) => {
  compareAll(roleWith(clauses.split('; ')), parseInputs(given));
});
