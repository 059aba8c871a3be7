/** A relation that persists through a helper runs as if the helper were inlined. */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import { type ChannelInput, compareWithReference, messages } from './support/compare-reference.ts';

const storeWith = (clauses: string): string => `
role other external
role n {
  relation cell(k: int, v: int)
  relation alive(k: int, v: int)
  relation some(k: int)
  cell(k, v) :+ set(k, v)
  seen@o(v) :~ mark(k), cell(k, v), other(o)
  ${clauses}
}
channel set(k: int, v: int): other -> n
channel mark(x: int): other -> n
channel seen(x: int): n -> other
`;

const helper = 'alive(k, v) :- cell(k, v), !set(k, _)';
const carried = `${helper}  cell(a, b) :+ alive(a, b)`;

function inputsFrom(prng: Prng, length: number): readonly ChannelInput[] {
  return Array.from({ length }, () =>
    prng.below(3) === 0 ? ['mark', prng.below(4)] : ['set', prng.below(4), prng.below(4)],
  );
}

test('all inputs take the fast path', () => {
  const inputs = messages(inputsFrom(Prng.fromSeed(1), 60));
  expect(compareFastPath(codeOf(programOf(storeWith(carried)), 'n'), 0, inputs)).toBe(60);
});

test.each([
  ['one reader', carried],
  ['swapped columns', `${helper}  cell(k, v) :+ alive(v, k)`],
  ['a repeated variable', `${helper}  cell(k, k) :+ alive(k, k)`],
  ['a constant', `${helper}  cell(k, 1) :+ alive(k, 1)`],
  ['a second guard', `${helper}  cell(k, v) :+ alive(k, v), !mark(v)`],
  ['a second definition', `${carried}  alive(k, 0) :- cell(k, 1)`],
  ['a reader with an event', `${carried}  seen@o(v + 9) :~ set(k, _), alive(v, k), other(o)`],
  ['a reader without one', `${carried}  seen@o(k + v) :~ alive(k, v), other(o)`],
  ['a reader with `_`', `${carried}  some(k) :- alive(k, _)`],
  ['a self-join and a count', `${carried}  some(count<k>) :- alive(k, v), alive(v, k)`],
  ['a negation', `${carried}  some(k) :- cell(k, v), !alive(v, k)`],
  ['a recursion', `${carried}  some(k) :- mark(k)  some(v) :- some(k), alive(k, v)`],
  [
    'a second helper',
    'some(k) :- set(k, _)  alive(k, v) :- cell(k, v), !some(k), k < 3  cell(k, v) :+ alive(k, v)',
  ],
])('the facts and messages are right with %s (seed 1)', (_, clauses) => {
  const text = storeWith(clauses);
  const prng = Prng.fromSeed(1);
  const ticks = Array.from({ length: 60 }, () => inputsFrom(prng, prng.below(4)));
  compareWithReference(text, ticks);
  compareFastPath(codeOf(programOf(text), 'n'), 0, messages(ticks.flat()));
});
