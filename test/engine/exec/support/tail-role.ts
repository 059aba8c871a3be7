/**
 * Generates random roles around a log. Its numbered facts arrive mostly in order, are marked by a
 * timer, and are deleted when a bound passes them. Many clauses narrowly miss the conditions for
 * tails and sweeps.
 */
import type { ChannelInput } from './compare-reference.ts';
import { type RandomRun, RandomWriter } from './fast-path-role.ts';

const value = '(y, if y == 1 then "a" else "b")';

const insertions = [
  `log(${value}, s, false) :+ add(s, y)`,
  `log(${value}, s, false) :+ add(s, y), !log(_, s, _)`,
  `log(${value}, s, y == 2) :+ add(s, y)`,
  `log(${value}, s, false) :+ add(_, y), next(s)`,
];

const bounds = [
  'done(s) :- log(_, s, _), top(t), s < t',
  'done(s) :- log(_, s, _), top(t), s < t',
  'done(s) :- log(_, s, _), top(t), t >= s',
  'done(s) :- log(_, s, _), top(t), s + 2 < t',
  'done(s) :- log(_, s, _), low(t), s < t',
  'done(s) :- log(_, s, _), cut(t), s < t',
];

const lows = [
  'persist low(s) until top(t), s < t',
  'persist low(s) until top(t), s < t',
  'persist low(s) until flip(0)',
  'persist low',
];

const conditions = ['', '', '', ', !off()', ', on()', ', !flip(1)', ', !vote(s, 2)'];

const others = [
  `log(${value}, s, true) :+ ask(s, y)`,
  'log((y, "c"), s, false) :+ vote(s, y), off()',
  'log((0, "c"), max<s>, false) :+ vote(s, _)',
  'log((0, "c"), s - 1, false) :+ cut(s)',
  'log(v, s, false) :+ tick(), log(v, s, true), vote(s, _)',
  'log(v, s, m) :+ ask(s, _), log(v, s, m)',
  'log(v, s + 1, m) :+ ask(s, 0), log(v, s, m)',
  'done(s) :- log(_, s, _), ask(t, 2), s > t',
  'done(s) :- log(_, s, _), vote(t, 2), s > t',
  'done(s) :- log(_, s, _), top(t), s > t',
  'low(s - 4) :- add(s, 2)',
  'off() :- tick(), top(_)',
  'open(s) :- vote(s, _), !log(_, s, _)',
  'open(s) :- vote(s, _), !log(_, s, true)',
  'open(s) :- next(s), !log(_, s, _)',
  'open(s) :- top(s), log(_, s, _)',
  'open(count<s>) :- log(_, s, _)',
];

const sends = [
  'out@o(v, s, m) :~ ask(s, _), log(v, s, m)',
  'out@o(v, s, true) :~ ask(s, _), log(v, s, true)',
  'out@o(v, s, true) :~ tick(), log(v, s, true)',
  'out@o(v, s, false) :~ flip(2), log(v, s, false)',
  'out@o((y, w), s, m) :~ flip(y), log((y, w), s, m)',
  'out@o((y, ""), s, false) :~ ask(s, y), !log(_, s, _)',
  'out@o((y, ""), s, false) :~ ask(s, y), !log(_, s, true)',
  `out@o((y, ""), s, true) :~ ask(s, y), log(${value}, s, false)`,
  'out@o((y, ""), s, true) :~ tick(), vote(s, y)',
  'out@o((0, ""), s, true) :~ open(s)',
];

function carriers(writer: RandomWriter): readonly string[] {
  const condition = writer.pick(conditions);
  const keeps = `log(v, s, m) :+ log(v, s, m), !done(s)${condition}`;
  const input = writer.pick(['', 'tick()', 'tick()', 'tick()', 'flip(_)', 'flip(0)']);
  if (input === '') return [keeps];
  const marks = writer.pick([
    'log(v, s, true) :+ log(v, s, _)',
    'log(v, s, true) :+ log(v, s, _)',
    'log(v, s, false) :+ log(v, s, _)',
    'log(v, s, true) :+ log(v, s, false)',
  ]);
  const its = writer.pick([condition, condition, condition, writer.pick(conditions)]);
  return [`${keeps}, !${input}`, `${marks}, !done(s)${its}, ${input}`];
}

function inputsOf(writer: RandomWriter, first: number): readonly ChannelInput[] {
  let next = first;
  const small = (): number => writer.pick([0, 0, 1, 1, 2]);
  const near = (): number => next - writer.pick([-2, -1, 0, 1, 2, 3, 5, 9]);
  const rounds = writer.some([14], (): readonly ChannelInput[] => [
    ...writer.some([0, 1, 2, 3, 4, 5, 20], (): ChannelInput => ['add', next++, small()]),
    ...writer.some([1, 2, 3], () =>
      writer.pick<ChannelInput>([
        ['add', near(), small()],
        ['ask', near(), small()],
        ['ask', near(), small()],
        ['cut', near()],
        ['cut', near()],
        ['flip', small()],
        ['tick'],
      ]),
    ),
  ]);
  return [['add', first - 1, 0], ...rounds.flat()];
}

export function tailRole(seed: number): RandomRun {
  const writer = new RandomWriter(seed);
  const first = writer.pick([0, 0, -20, 2 ** 31 - 20, 2 ** 40]);
  const clauses = [
    ...[insertions, bounds, lows].map((ways) => writer.pick(ways)),
    ...carriers(writer),
    writer.pick(['persist vote(s, y) until log(_, s, _)', 'persist vote(s, y) until flip(y)']),
    ...writer.some([0, 1, 1, 2], () => writer.pick(others)),
    ...writer.some([1, 2, 3], () => `${writer.pick(sends)}, other(o)`),
  ];
  return { text: logWith(clauses, first), inputs: inputsOf(writer, first) };
}

/**
 * Returns a program whose role `n` has these additional clauses and numbers its log from `first`.
 */
export function logWith(clauses: readonly string[], first: number): string {
  return `role other external
role n {
  relation log(v: (int, string), s: int, marked: bool)
  relation vote(s: int, y: int)
  ${['next', 'low', 'top', 'done', 'open'].map((name) => `relation ${name}(s: int)`).join('\n  ')}
  relation off()
  relation on()
  timer tick every 100
  init next(${first})
  next(s + 1) :+ next(s), add(_, _)
  next(s) :+ next(s), !add(_, _)
  low(s) :- cut(s)
  top(max<s>) :- low(s)
  vote(s, y) :- ask(s, y)
  off() :+ flip(1)
  persist off() until cut(_)
  on() :+ add(_, _)
  persist on() until flip(1)
  ${[...new Set(clauses)].join('\n  ')}
}
channel add(s: int, y: int): other -> n
channel ask(s: int, y: int): other -> n
channel cut(s: int): other -> n
channel flip(y: int): other -> n
channel out(v: (int, string), s: int, marked: bool): n -> other
`;
}
