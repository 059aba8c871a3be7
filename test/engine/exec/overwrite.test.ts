/** The fast path overwrites a record in place only where that equals an insertion and a deletion. */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import { type ChannelInput, messages } from './support/compare-reference.ts';

/** A store with a version register. `add` violates the declared key, which is not trusted. */
function storeWith(extra: string, key = 'key (k)'): string {
  return `
role other external
role n {
  durable relation cell(k: int, v: int) ${key}
  durable relation version(n: int)
  relation watch(x: int)
  relation some(k: int)
  init version(0)
  cell(k, v) :+ set(k, v)
  cell(k, v) :+ add(k, v)
  cell(k, v) :+ cell(k, v), !set(k, _)
  version(v) :+ set(_, v)
  version(n) :+ version(n), !set(_, _)
  watch(x) :- mark(x)
  ${extra}
}
channel set(k: int, v: int): other -> n
channel add(k: int, v: int): other -> n
channel mark(x: int): other -> n
channel seen(x: int): n -> other
`;
}

test.each([
  ['no other reader', 'seen@o(v) :~ mark(k), cell(k, v), other(o)'],
  ['a reader of the key', 'some(k) :- cell(k, _)  seen@o(k) :~ some(k), other(o)'],
  [
    'a reader that is sometimes empty',
    'persist watch(x) until set(x, _)  some(v) :- cell(k, v), watch(k)  seen@o(v) :~ some(v), other(o)',
  ],
  ['stable views', 'seen@o(v + n) :~ mark(k), stable cell(k, v), stable version(n), other(o)'],
  ['a rising and falling lower bound', 'persist watch(x) until version(n), x < n'],
  ['a rising and falling upper bound', 'persist watch(x) until version(n), x >= n'],
  ['no declared key', 'seen@o(v) :~ mark(k), stable cell(k, v), other(o)', ''],
  ['no declared key, and a reader', 'some(k) :- cell(k, _)  seen@o(k) :~ some(k), other(o)', ''],
])('%s', (_, extra, key?: string) => {
  const code = codeOf(programOf(storeWith(extra, key)), 'n');
  expect(code.text).toMatch(/replace_t\d+__cell\(old/);
  const prng = Prng.fromSeed(1);
  const input = (): ChannelInput => {
    const kind = prng.below(10);
    if (kind < 4) return ['mark', prng.below(6)];
    return [kind === 4 ? 'add' : 'set', prng.below(4), prng.below(6)];
  };
  const inputs = messages(Array.from({ length: 120 }, input));
  expect(compareFastPath(code, 0, inputs)).toBeGreaterThan(60);
});
