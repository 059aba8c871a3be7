/** Generates roles whose clauses have operations that can fail, and guards that may protect them. */
import type { Prng } from '../../../../src/base/prng.ts';
import type { ChannelInput } from './compare-reference.ts';

/** Returns a program whose role `n` has these statements after a fixed set of relations. */
export function partialRole(statements: string): string {
  return `
role left { relation got(x: int, y: int)
  got(x, y) :- out(x, y) }
role n {
  relation a(x: int)
  relation b(x: int, y: int)
  relation seen(x: int)
  relation register(x: int)
  relation hidden(x: int)
  relation tally(n: int, x: int)
  relation h(x: int, y: int)
  static zero(x: int) { (0) }
  init register(1)
  a(x) :+ one(x)
  a(x) :+ a(x), !end(x)
  b(x, y) :- two(x, y)
  persist b(x, _) until end(x)
  seen(x) :- one(x)
  register(x) :+ two(_, x)
  register(x) :+ register(x), !two(_, _)
  hidden(x) :- b(x, y), y < 1
  tally(count<y>, x) :- b(x, y)
  ${statements}
}
channel one(x: int): left -> n
channel two(x: int, y: int): left -> n
channel end(x: int): left -> n
channel out(x: int, y: int): n -> left
`;
}

/** Returns a random clause as its head with the arrow, and its literals. */
export function randomClause(prng: Prng): {
  readonly head: string;
  readonly body: readonly string[];
} {
  const pick = (...texts: readonly string[]): string => texts[prng.below(texts.length)] ?? '';
  const names = ['x', 'y'];
  const name = (): string => pick(...names);
  const value = (): string =>
    pick(
      name(),
      `6 / ${name()}`,
      `${name()} % (${name()} - 1)`,
      `${name()} + 1`,
      `${name()} * 4503599627370496 % 3`,
      `(if ${name()} == 0 then 1 else ${name()})`,
      `abs(2 / ${name()})`,
    );
  const unary = (): string => pick('a', 'a', 'seen', 'one', 'register', 'zero');
  const body = prng.chance(0.5)
    ? [`${pick('b', 'b', 'two')}(x, y)`]
    : [
        `${unary()}(x)`,
        pick(`${unary()}(y)`, `b(${value()}, y)`, 'tally(y, x)', `tally(y, ${value()})`),
      ];
  for (const defined of ['u', 'v'].slice(prng.below(3))) {
    body.push(`${defined} = ${value()}`);
    names.push(defined);
  }
  for (let count = prng.below(4); count > 0; count--) {
    body.push(
      pick(
        `!${unary()}(${value()})`,
        `!${pick('zero', 'hidden', 'end')}(${name()})`,
        `!b(${value()}, ${pick('_', name())})`,
        `${unary()}(${value()} + 0)`,
        `${value()} ${pick('<', '>', '==', '!=')} ${value()}`,
        `${name()} == ${name()}`,
        `${pick('', '!')}defined((${value()}, ${value()}))`,
        `${name()} != 0 && ${value()} > 0`,
        `${name()} == 0 || ${value()} > 1`,
      ),
    );
  }
  const head = pick(
    `h(${name()}, ${value()}) :-`,
    `h(${name()}, ${value()}) :+`,
    `h(${name()}, ${pick('count', 'sum', 'max')}<${value()}>) :-`,
    `h(0, count<x, y, ${value()}>) :-`,
    `h(x, count<${value()}> default 0 over a(x)) :-`,
    `h(x, ${value()} % 3) :- h(y, _),`,
    `a(x) :+ a(x),`,
    `out@p(${name()}, ${value()}) :~ left(p),`,
  );
  return { head, body };
}

/** Returns inputs over a few small integers, among them 0 and 1, which make operations fail. */
export function randomInputs(prng: Prng, count: number): readonly ChannelInput[] {
  const small = (): number => prng.below(4) - 1;
  return Array.from({ length: count }, (): ChannelInput => {
    const channel = prng.below(5);
    return channel < 2 ? ['two', small(), small()] : [channel < 4 ? 'one' : 'end', small()];
  });
}
