/** Clauses that compare a large relation with a moving bound. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { compareNumbers, sorted } from '../../../src/base/order.ts';
import { compileRole, defaultCompileOptions } from '../../../src/engine/exec/compile.ts';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import {
  type ChannelInput,
  compareWithReference,
  messages,
  outcomesLikeReference,
} from './support/compare-reference.ts';

/** Ways to keep a bound that `move(k, n)` sets, each with the atom that reads it. */
const register = 'low(n) :+ move(0, n)  low(n) :+ low(n), !move(0, _)';
const byKey = 'low(k, n) :+ move(k, n)  low(k, n) :+ low(k, n), !move(k, _)';
const bounds: Readonly<Record<string, readonly [declared: string, atom: string]>> = {
  register: [`relation low(n: int)  ${register}`, 'low(n)'],
  'stable register': [`durable relation low(n: int)  ${register}`, 'stable low(n)'],
  'register by key': [`relation low(k: int, n: int)  ${byKey}`, 'low(k, n)'],
  'stable register by key': [`durable relation low(k: int, n: int)  ${byKey}`, 'stable low(k, n)'],
  maximum: ['seen(n) :- move(0, n)  persist seen  low(max<n>) :- seen(n)', 'low(n)'],
  'maximum by key': [
    'seen(k, n) :- move(k, n)  persist seen  low(k, max<n>) :- seen(k, n)',
    'low(k, n)',
  ],
  lattice: ['relation low(n: max<int>)  low(n) :- move(0, n)  persist low', 'low(n)'],
  'lattice by key': [
    'relation low(k: int, n: max<int>)  low(k, n) :- move(k, n)  persist low',
    'low(k, n)',
  ],
};

const comparisons = [
  's < n',
  's <= n',
  'n > s',
  's >= n',
  'n < s',
  's + 1 <= n',
  's < n - 3',
  'n + 1 - width >= s - 1',
  'n - 2 <= s, s < n',
];

/** Clauses over `log`, given the body that compares it with the bound. */
const kept = 'log(k, s) :+ add(k, s)  log(k, s) :+ log(k, s), !drop(s)';
const readers: Readonly<Record<string, (body: string) => string>> = {
  send: (body) => `${kept}  out@p(k, s) :~ log(k, s), ${body}, peer(p)`,
  derive: (body) => `${kept}  near(k, s) :- log(k, s), ${body}  out@p(k, s) :~ near(k, s), peer(p)`,
  count: (body) => `${kept}  size(k, count<s>) :- ${body}, log(k, s)`,
  carry: (body) => `log(k, s) :+ add(k, s)  log(k, s) :+ log(k, s), ${body}`,
  until: (body) => `log(k, s) :+ add(k, s)  persist log(k, s) until ${body}`,
};

function roleWith(clauses: string): string {
  return `param width = 2
role peer { got(k, s) :- out(k, s) }
role n {
  relation log(k: int, s: int)
  ${clauses.replaceAll('  ', '\n')}
}
channel add(k: int, s: int): peer -> n
channel drop(s: int): peer -> n
channel move(k: int, n: int): peer -> n
channel out(k: int, s: int): n -> peer`;
}

/**
 * Returns the blocks of code that a move of the bound runs, in a log with `size` facts per key. It
 * takes the median, because a move may also resize a table.
 */
function blocksPerMove(text: string, size: number, step: number, ticks: 'fast' | 'full'): number {
  const program = programOf(text);
  const role = program.roles.find(({ name }) => name === 'n');
  if (role === undefined) throw new Error('the role is declared');
  // Code that measures has no fast path.
  const options = { members: () => 1, countsBlocks: true, measure: ticks === 'full' };
  const code = compileRole(program, role, { ...defaultCompileOptions, ...options });
  const evaluator = new CompiledEvaluator(code, 0, null);
  const run = (...inputs: readonly ChannelInput[]): void => {
    for (const input of messages(inputs)) expect(evaluator.evaluate([input]).fault).toBeNull();
  };
  run(['move', 0, 0], ['move', 1, 0]);
  for (let s = -size / 2; s < size / 2; s++) run(['add', 0, s], ['add', 1, s]);
  const counts = [1, 2, 3, 4, 5].map((moves) => {
    const before = evaluator.counts.blocks;
    run(['move', 0, moves * step]);
    return evaluator.counts.blocks - before;
  });
  return at(sorted(counts, compareNumbers), 2);
}

const [key, value] = [fc.integer({ min: 0, max: 1 }), fc.integer({ min: -4, max: 8 })];
const input: fc.Arbitrary<ChannelInput> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(fc.constant('add'), key, value) },
  { weight: 4, arbitrary: fc.tuple(fc.constant('move'), key, value) },
  // A long jump makes a scan cheaper than the range.
  fc.tuple(fc.constant('move'), key, fc.constantFrom(-1000, 1000)),
  fc.tuple(fc.constant('drop'), value),
);
const tick = fc.array(input, { maxLength: 3 });

function compareBothPaths(text: string, seed: number): void {
  const ticks = fc.sample(tick, { seed, numRuns: 30 });
  compareWithReference(text, ticks.slice(0, 15));
  compareFastPath(codeOf(programOf(text), 'n'), 0, messages(ticks.flat()));
}

/** Each bound meets each reader, with the comparisons in rotation. */
const cases = Object.entries(bounds)
  .flatMap((bound) => Object.entries(readers).map((reader) => ({ bound, reader })))
  .map(({ bound: [bound, [declared, atom]], reader: [reader, clausesOf] }, seed) => {
    const comparison = at(comparisons, seed % comparisons.length);
    const text = roleWith(`${declared}  ${clausesOf(`${atom}, ${comparison}`)}`);
    return { bound, reader, comparison, text, seed };
  });

describe.each(cases)('$bound, $reader, $comparison', ({ text, seed }) => {
  test('a move costs the same in a small and in a large relation', () => {
    const step = seed % 4 < 2 ? 2 : -2;
    const ticks = seed % 7 === 0 ? 'full' : 'fast';
    const blocksWith = (size: number): number => blocksPerMove(text, size, step, ticks);
    expect(blocksWith(300)).toBeLessThan(1.5 * blocksWith(60));
  });

  test('agrees with the reference, and the fast path with full ticks', () => {
    compareBothPaths(text, seed);
  });
});

test.each([
  'both(s) :- log(_, s), low(k, n), stable low(k, m), m <= s, s < n',
  'some(k, s) :- log(k, s), low(k, n), s < n  all(s) :- log(_, s), low(_, n), s < n',
  'shifted(k, s) :- log(k, s), low(k, n), s < n + k',
  'first(s) :- log(_, s), low(0, n), s < n',
  'positive(k, s) :- log(k, s), low(k, n), s < n, n > 0',
  'lagging(k, n) :- log(k, s), low(k, n), s > n',
  'other(k, s) :- log(k, s), log(k, t), s < t',
  'out@p(k, s) :~ log(_, s), low(k, n), s < n, peer(p)',
])('%s agrees with the reference', (clauses) => {
  const text = roleWith(`durable relation low(k: int, n: int)  ${byKey}  ${kept}  ${clauses}`);
  for (let seed = 0; seed < 3; seed++) compareBothPaths(text, seed);
});

test('an offset that overflows is a fault, although no fact is near the bound', () => {
  const text = roleWith(
    `relation low(n: int)  ${register}  ${kept}  far(s) :- log(_, s), low(n), s < n + 2`,
  );
  const top = Number.MAX_SAFE_INTEGER;
  const ticks = [[['add', 0, 1]], [['move', 0, top - 2]], [], [['move', 0, top - 1]], []] as const;
  expect(outcomesLikeReference(text, ticks).at(-1)).toBe('fault');
});
