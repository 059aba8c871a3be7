/** Expressions that the generator emits in a special form have their usual results and faults. */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import type { Value } from '../../../src/engine/exec/value.ts';
import { codeOf, programOf } from './role-runner.ts';

/** Returns the value of an expression over `x` and `xs`, or undefined if it faults. */
function evaluatorOf(expression: string): (x: number) => Value | undefined {
  const text = `
param three = 3
role other external
role n {
  result@o(${expression}) :~ given(x, xs), other(o), ordinal(o) == 0
}
channel given(x: int, xs: list<int>): other -> n
channel result(y: int): n -> other`;
  const code = codeOf(programOf(text), 'n');
  return (x) => {
    const input = { kind: 'message', channel: 'given', fact: [x, [10, 11]] } as const;
    const { ticks } = new CompiledEvaluator(code, 0, null).evaluate([input]);
    return ticks.flatMap(({ outbox }) => outbox)[0]?.fact[0];
  };
}

const largest = Number.MAX_SAFE_INTEGER;

test.each([
  ['1', 1n],
  ['2 * three + 1', 7n],
  ['1073741824', 2n ** 30n],
])('division by the constant %s rounds down (seed 1)', (constant, by) => {
  const [quotient, rest] = ['/', '%'].map((sign) => evaluatorOf(`x ${sign} (${constant})`));
  const prng = Prng.fromSeed(1);
  const sizes = [
    1,
    7,
    2 ** 31,
    largest,
    ...Array.from({ length: 20 }, () => 1 + prng.below(2 ** 48)),
  ];
  for (const x of [0, ...sizes, ...sizes.map((size) => -size)]) {
    const remainder = ((BigInt(x) % by) + by) % by;
    expect([quotient?.(x), rest?.(x)]).toEqual(
      [(BigInt(x) - remainder) / by, remainder].map(Number),
    );
  }
});

test('a sum or difference is exact, or it faults', () => {
  const inputs = [2 ** 31 - 1, largest - 1, largest];
  expect(inputs.map(evaluatorOf('x + 1'))).toEqual([2 ** 31, largest, undefined]);
  expect(inputs.map(evaluatorOf('-1 - x'))).toEqual([-(2 ** 31), -largest, undefined]);
});

test('the single element of a slice exists only if the slice has size 1', () => {
  const inputs = [-1, 0, 1, 2];
  const element = evaluatorOf('single(slice(xs, x, x + 1))');
  expect(inputs.map(element)).toEqual([undefined, 10, 11, undefined]);
  expect(inputs.map(evaluatorOf('single(slice(xs, x, x + 2))'))).toEqual([
    10,
    undefined,
    11,
    undefined,
  ]);
});
