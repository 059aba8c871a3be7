import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type Extra, importFiles, server } from './support.ts';

const answer = 'tell@c(n, n) :~ ask(c, n), a(n)';
/** The workload never sends 4, so the simulation does not reach what follows from `rare`. */
const rare = 'tell@c(n, n) :~ ask(c, n), !a(n)\nrare(n) :- ask(_, n), (n == 4)';

it.each([
  [`a(n) :- rare(n)\nb(n) :+ a(n)\na(n) :+ b(n)\n${rare}`, ['DD0026']],
  [`.persist b\nb(n) :- rare(n)\na(n) :+ b(n), !a(n)\n${rare}`, ['DD0026']],
  [`a(n) :- rare(n)\nb(n) :- a(n)\na(n + 1) :+ b(n)\n${rare}`, ['DD0026']],
  [`a(n) :- ask(_, n)\na(n + 1) :+ a(n), (n < 9)\n${answer}`, []],
  [`a(n) :- ask(_, n)\na(n) :- b(n)\nb(n) :+ a(n)\n${answer}`, []],
  ['d(c, n, n - 5) :- ask(c, n)\ntell@c(n, y % 3) :~ d(c, n, y)', ['DD0025']],
  ['d(c, n, n - 5) :- ask(c, n)\ntell@c(n % 3, y) :~ d(c, n, y)', []],
])('%s has the warnings %j', async (rules, codes) => {
  const { status, err } = await importFiles(server(rules));
  expect([status, err.match(/DD002[56]|IM\d+/g) ?? []]).toEqual([0, codes]);
});

/** Imports the lines, and lists the findings of the trial with their line numbers. */
async function findings(lines: readonly string[], start: unknown) {
  const extra: Extra = { server: { inputs: { start }, resend: 'never' } };
  const rules = `${lines.join('\n')}\n.input start`;
  const { status, err } = await importFiles(server(rules, extra));
  const found = [...err.matchAll(/\[(IM\d+)\].*?server\.ded:(\d+)/gs)];
  expect(existsSync('app.ir')).toBe(status === 0);
  return [status, ...found.map(([, code, line]) => `${code} at ${line}`)];
}

it.each<[string, unknown, readonly string[], readonly unknown[]]>([
  [
    'counts ticks',
    0,
    ['r(n) :- start(n)', 'a(max(n)) :- r(n)', 'r(n + 1) :+ a(n)', answer],
    [2, 'IM0001 at 3'],
  ],
  [
    'counts after a request',
    0,
    [
      '.persist k',
      'k(n) :+ a(n), start(_)',
      'a(n) :- ask(_, n)',
      'a(n + 1) :+ b(n)',
      'b(n) :- a(n)',
      answer,
    ],
    [2, 'IM0001 at 4'],
  ],
  ['alternates', 0, [answer, 'a(n) :+ start(n), !a(n)'], [2, 'IM0001 at 2']],
  [
    'counts far, but not forever',
    { initially: 0 },
    ['a(n) :- start(n)', 'a(n + 1) :+ a(n), (n < 20000)', 'tell@c(n, n) :~ ask(c, n), !a(n)'],
    [0, 'IM0003 at 2'],
  ],
  ['joins an initial fact', { initially: 3 }, ['a(n) :- start(n)', answer], [0, 'IM0002 at 2']],
  ['joins a kept fact', { initially: 3 }, ['a(n) :- start(n)', 'a(n) :+ a(n)', answer], [0]],
  [
    'joins a deferred fact',
    3,
    ['b(n) :+ ask(_, n), start(n)', 'a(n) :- b(n), ask(_, n)', answer],
    [0, 'IM0002 at 2', 'IM0002 at 3'],
  ],
  ['reads an empty input', 'none', ['a(n) :- start(n), ask(_, n)', answer], [0, 'IM0002 at 2']],
  ['has a false condition', 3, [`${answer}, (n < 0)`, 'a(n) :- start(n)'], [0, 'IM0003 at 1']],
])('a program that %s is reported at its line', async (_, start, lines, expected) => {
  expect(await findings(lines, start)).toEqual(expected);
});

it.each([
  'a(9007199254740993) :- ask(_, _)',
  'a(count()) :- ask(_, _)',
  `a(${'n + '.repeat(300)}n) :- ask(_, n)`,
  'a(N)@next :- a(N), notin b(N);',
])('valid Dedalus is unsupported, and no syntax error: %s', async (rule) => {
  const { status, err } = await importFiles(server(`${rule}\n${answer}`));
  expect([status, err.match(/DD\d+|unsupported/g)]).toEqual([2, ['DD0004', 'unsupported']]);
});

it('a workload that waits for ever is reported at the rule of its reply', async () => {
  const files = Object.entries(server('tell@c(n, n) :~ ask(c, n)'));
  const waiting = files.map(([name, text]) => [name, text.replace('tell(_, _)', 'tell(4, _)')]);
  const { err } = await importFiles(Object.fromEntries(waiting));
  expect(err).toMatch(/IM0003.*never got its `tell`.*server\.ded:1/s);
});
