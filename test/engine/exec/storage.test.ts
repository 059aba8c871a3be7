/**
 * Storage optimizations preserve behaviour: in-place registers, shared and partial indexes,
 * flattened tuples and broadcasts. Each test compares full ticks with the reference, and the fast
 * path with full ticks.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import { type ChannelInput, compareWithReference, messages } from './support/compare-reference.ts';

function roleOf(clauses: readonly string[]): string {
  return `
role other external
role peer[4] {}
role n {
  ${clauses.join('\n  ')}
}
channel add(s: int, x: int): other -> n
channel trim(s: int): other -> n
channel drop(s: int): other -> n
channel ask(s: int): other -> n
channel seen(s: int, x: int): n -> other
channel told(o: other, s: int): n -> other
`;
}

/** Runs both comparisons and returns the generated code. */
function check(clauses: readonly string[], inputs: readonly ChannelInput[]): string {
  const text = roleOf(clauses);
  const code = codeOf(programOf(text), 'n');
  compareWithReference(
    text,
    inputs.map((input) => [input]),
  );
  compareFastPath(code, 0, messages(inputs));
  return code.text;
}

const small = fc.nat(3);
const input: fc.Arbitrary<ChannelInput> = fc.oneof(
  fc.tuple(fc.constant('add'), small, small),
  fc.tuple(fc.constantFrom('trim', 'drop', 'ask'), small),
);
const inputs = fc.array(input, { minLength: 8, maxLength: 30 });

function adds(count: number, factOf: (at: number) => readonly number[]): readonly ChannelInput[] {
  return Array.from({ length: count }, (_, at) => ['add', ...factOf(at)]);
}

test('a register is replaced in place only if no incremental clause reads its value', soak, () => {
  const register = [
    'relation next(s: int, x: int)',
    'relation open()',
    'relation copy(s: int)',
    'next(s, 0) :+ trim(s), !next(_, _)',
    'next(s + k, x) :+ next(s, _), add(k, x)',
    'next(s, x) :+ next(s, x), open(), !add(_, _)',
    'open() :- next(_, _), !copy(3)',
    'told@o(o, s) :~ ask(s), open(), other(o)',
    'copy(s) :+ copy(s), open(), !ask(s)',
  ];
  const extra = fc.subarray(
    [
      'next(s, 1) :+ drop(s)',
      'next(s, x) :+ next(s, x), !ask(_)',
      'next(s, x) :+ next(s, x), s == 2',
      'next(s, 2) :+ copy(s)',
      'copy(s) :+ next(s, _)',
      'copy(x) :+ add(_, x)',
      'persist copy(s) until drop(s)',
      'seen@o(s, x) :~ ask(x), next(s, x), other(o)',
      'seen@o(s, x) :~ ask(s), next(s, x), other(o)',
      'seen@o(s, x) :~ next(s, x), other(o)',
      'told@o(o, s) :~ copy(s), !next(_, _), other(o)',
    ],
    { maxLength: 4 },
  );
  const inPlace = new Set<boolean>();
  const property = fc.property(extra, inputs, (more, given) => {
    inPlace.add(
      /replace_t\d+__next\(old/.test(check([...register, ...more], [['trim', 0], ...given])),
    );
  });
  fc.assert(property, { seed: 20261225, numRuns: 100, endOnFailure: true });
  expect(inPlace.size).toBe(2);
});

test('a register that is replaced in place is found by its new flag', () => {
  const clauses = [
    'relation next(s: int, odd: bool)',
    'next(s, x == 1) :+ add(s, x)',
    'next(s, odd) :+ next(s, odd), !add(_, _)',
    'seen@o(s, 1) :~ ask(_), next(s, true), other(o)',
    'seen@o(s, 0) :~ ask(_), next(s, false), other(o)',
  ];
  const given = adds(6, (at) => [at, at % 2]).flatMap((add): ChannelInput[] => [add, ['ask', 0]]);
  expect(check(clauses, given)).toMatch(/replace_t\d+__next\(old/);
});

const log = [
  'relation log(s: int, x: (int, string), odd: bool)',
  'relation low(s: int)',
  'relation lowest(s: int)',
  'relation spent(s: int)',
  'log(s, (x, "text"), x % 2 == 1) :- add(s, x)',
  'log(s, x, odd) :+ log(s, x, odd), !spent(s), !drop(s)',
  'spent(s) :- log(s, _, _), lowest(t), s < t',
  'low(s) :- trim(s)',
  'persist low',
  'lowest(max<s>) :- low(s)',
  'seen@o(s, x) :~ ask(s), log(s, (x, _), _), other(o)',
  'seen@o(s, x) :~ ask(-1), log(s, (x, _), true), other(o)',
  'seen@o(s, x) :~ ask(-2), log(s, (x, _), false), other(o)',
  'seen@o(s, x) :~ ask(-3), log(s, (x, _), _), other(o)',
  'told@o(o, s) :~ ask(x), log(s, (x, "text"), _), other(o)',
];
const queries = [1, 2, -1, -2, -3].map((s): ChannelInput => ['ask', s]);

test.each<[string, (at: number) => readonly number[]]>([
  ['is unique', (at) => [at, at]],
  ['is shared by many facts', (at) => [at % 3, at]],
  ['differs in its high bits only', (at) => [1 + at * 1024, at]],
])('a log grows and shrinks when its first column %s', (_, factOf) => {
  const steps: readonly ChannelInput[] = [
    ['drop', 1],
    ['trim', 1],
    ['trim', 60],
    ['trim', 68],
    ['trim', 68 * 1024],
    ['add', 1 << 20, 1],
  ];
  const text = check(log, [
    ...adds(70, factOf),
    ...queries,
    ...steps.flatMap((step) => [step, ...queries]),
  ]);
  expect(text).toMatch(/get c1\(\)/);
  expect(text).toMatch(/W_t\d+__log === 0 \? H_t\d+__log/);
});

test('deletions may insert into the table that is being scanned', () => {
  const clauses = [
    'relation kept(s: int, x: int)',
    'relation known(s: int, x: int)',
    'kept(s, x) :+ add(s, x)',
    'kept(s, x) :+ kept(s, x), !drop(s)',
    'known(s, x) :+ add(s, x)',
    'persist known',
    'kept(x, 7) :+ known(s, x), !kept(s, x)',
  ];
  for (let count = 1; count <= 16; count++) {
    check(clauses, [...adds(count, (at) => [0, at + 1]), ['drop', 0], ['ask', 0]]);
  }
});

test.each([
  ['int', 'x'],
  ['peer', 'p'],
])(
  'counts of %s agree with the reference under broadcasts and selective sends',
  soak,
  (type, voter) => {
    const votes = [
      `relation votes(s: int, x: ${type})`,
      'relation link(s: int, x: int)',
      'link(s, 3 - s) :+ trim(s)',
      'persist link',
      'relation tally(k: int, s: int)',
      `votes(s, ${voter}) :- add(s, x), peer(p), ordinal(p) == x`,
      'persist votes(s, x) until drop(s)',
      'tally(count<x>, s) :- votes(s, x)',
    ];
    const extra = fc.subarray(
      [
        'seen@o(k, s) :~ add(s, _), tally(k, s), other(o)',
        'seen@o(k, x) :~ add(_, x), tally(k, x), other(o)',
        'seen@o(s, x) :~ add(s, x), !tally(2, s), other(o)',
        'seen@o(s, x) :~ add(s, x), !tally(1, x), other(o)',
        'seen@o(s, x) :~ add(s, x), other(o)',
        'seen@o(x, s) :~ add(s, x), other(o), ordinal(o) == s',
        'seen@o(s, 0) :~ votes(s, _), other(o)',
        'seen@o(k, s) :~ add(k, _), tally(k, s), peer(p), s == ordinal(p), other(o)',
        'link(k, x) :+ add(s, _), link(s, x), tally(k, x)',
        'told@o(o, s) :~ ask(s), tally(2, s), other(o)',
        'told@o(p, s) :~ ask(s), other(o), other(p)',
      ],
      { minLength: 1, maxLength: 3 },
    );
    const property = fc.property(
      extra,
      inputs,
      (more, given) => void check([...votes, ...more], given),
    );
    fc.assert(property, { seed: 20261225, numRuns: 100, endOnFailure: true });
  },
);
