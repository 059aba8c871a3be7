/**
 * Generates random roles that use the fast path: messages insert and delete state, from which
 * counts, bounds and flags are derived. The roles of random-role.ts mostly need full ticks, because
 * of their lattices, expiries and recursion.
 */
import { defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import type { ChannelInput } from './compare-reference.ts';

/** Arities by name. A `:-` clause reads only relations that are listed before its head. */
const channels = { one: 1, two: 2, end: 1 };
const kept = { reg: 1, a: 1, b: 2, c: 2 };
const derived = { top: 1, tally: 2, best: 2, flag: 0, d: 1, e: 2 };
const arities: Readonly<Record<string, number>> = { ...channels, ...kept, ...derived };
const names = Object.keys(arities);
const state = names.slice(Object.keys(channels).length);

const idioms = [
  ['a(x) :- one(x)', 'a(x) :+ one(x)', 'a(y) :- two(_, y)', 'a(x) :- end(x)'],
  ['b(x, y) :- two(x, y)', 'b(x, y) :+ two(x, y)', 'b(x, y) :+ one(y), reg(x)'],
  ['c(x, y) :- two(y, x)', 'c(x, y) :+ two(x, y), !c(x, _)', 'c(x, y) :+ e(x, y)', ''],
  [
    'top(max<x>) :- a(x)',
    'top(min<x>) :- a(x)',
    'top(count<x>) :- a(x)',
    'top(max<y>) :- stable c(_, y)',
    '',
  ],
  ['tally(count<y>, x) :- b(x, y)', 'tally(count<y>, x) :- b(x, y), a(x)', ''],
  [
    'best(x, max<y>) :- b(x, y)',
    'best(x, min<y>) :- c(x, y)',
    'best(x, count<y> default 0 over a(x)) :- a(x), stable c(x, y)',
    '',
    '',
  ],
  ['reg((x + 1) % 4) :+ reg(x), one(_)', 'reg(x) :+ one(x)', 'reg(y) :+ reg(x), b(x, y), one(_)'],
  ['reg(x) :+ reg(x), !one(_)', 'reg(x) :+ reg(x), !one(_), !flag()', 'reg(x) :+ reg(x), !d(_)'],
];

export interface RandomRun {
  readonly text: string;
  readonly inputs: readonly ChannelInput[];
}

export class RandomWriter {
  readonly #prng: Prng;

  constructor(seed: number) {
    this.#prng = Prng.fromSeed(seed);
  }

  pick<T>(items: readonly T[]): T {
    return defined(items[this.#prng.below(items.length)], 'the list is not empty');
  }

  some<T>(counts: readonly number[], make: () => T): readonly T[] {
    return Array.from({ length: this.pick(counts) }, make);
  }

  atom(name: string, args: readonly string[]): string {
    return `${name}(${this.some([arities[name] ?? 2], () => this.pick(args)).join(', ')})`;
  }

  clause(head: string, operator: string, sources: readonly string[]): string {
    const atoms = [
      ...this.some([0, 1], () => this.pick(['one(x)', 'two(x, y)', 'end(x)'])),
      ...this.some([1, 1, 2], () => {
        const atom = this.atom(this.pick(sources), ['x', 'x', 'y', 'y', 'z', '_']);
        return atom.startsWith('c') ? this.pick([atom, `stable ${atom}`]) : atom;
      }),
    ];
    const bound = [...(atoms.join().match(/\b[xyz]\b/g) ?? []), '1'];
    const body = [
      ...atoms,
      ...this.some([0, 1], () => `!${this.atom(this.pick(sources), [...bound, '_'])}`),
      ...this.some([0, 0, 0, 1], () => `${this.pick(bound)} <= ${this.pick(bound)}`),
    ];
    return `${this.atom(head, bound)} ${operator} ${body.join(', ')}`;
  }

  carried(fact: string): string {
    const other = (): string => this.atom(this.pick(names), ['x', 'x', '_']);
    const also = this.pick(['', `, !${other()}`, `, ${other()}`]);
    const last = (value: string): string => fact.replace(/\w\)$/, `${value})`);
    return this.pick([
      `${fact} :+ ${fact}, !end(_)${also}\n  ${last('1')} :+ ${last('_')}, end(_)${fact.startsWith('a') ? '' : also}`,
      `persist ${fact.slice(0, 1)}`,
      `persist ${fact} until end(x)`,
      `persist ${fact} until top(t), x < t`,
      `${fact} :+ ${fact}, !${other()}`,
      `${fact} :+ ${fact}, !${other()}, ${this.pick(['!', ''])}${other()}`,
    ]);
  }
}

/** Returns a program whose role `n` has these clauses. */
export function roleWith(clauses: readonly string[]): string {
  const declared = state.map((name) => {
    const columns = ['x: int', 'y: int'].slice(0, arities[name]);
    return `${name === 'c' ? 'durable ' : ''}relation ${name}(${columns.join(', ')})`;
  });
  return `role other external
role n {
  ${[...declared, 'init reg(0)', ...clauses].filter((line) => line !== '').join('\n  ')}
}
channel one(x: int): other -> n
channel two(x: int, y: int): other -> n
channel end(x: int): other -> n
channel out(x: int, y: int): n -> other
`;
}

export function fastPathRole(seed: number): RandomRun {
  const writer = new RandomWriter(seed);
  const clauses = [
    ...idioms.map((ways) => writer.pick(ways)),
    ...['a(x)', 'b(x, y)', 'c(x, y)'].flatMap((fact) =>
      writer.some([1, 1, 1, 2], () => writer.carried(fact)),
    ),
    ...['flag', 'd', 'e'].flatMap((name) =>
      writer.some([0, 1, 1, 2], () =>
        writer.clause(name, ':-', state.slice(0, state.indexOf(name))),
      ),
    ),
    ...writer.some([0, 1, 2], () => writer.clause(writer.pick(Object.keys(kept)), ':+', state)),
    ...writer.some([1, 2, 3], () => `${writer.clause('out@o', ':~', state)}, other(o)`),
  ];
  const inputs = writer.some([40], (): ChannelInput => {
    const name = writer.pick(['one', 'two', 'two', 'end'] as const);
    return [name, ...writer.some([channels[name]], () => writer.pick([0, 1, 2, 3]))];
  });
  return { text: roleWith(clauses), inputs };
}
