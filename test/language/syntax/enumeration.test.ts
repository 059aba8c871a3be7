/** Runs clauses that enumerate collections, and compares their messages with the expected ones. */
import { expect, test } from 'vitest';
import { makeMap, makeSet, type Value } from '../../../src/engine/exec/value.ts';
import { message, programOf, runnerOf } from '../../engine/exec/role-runner.ts';

function serverOf(type: string, statements: string) {
  const program = programOf(`
role client external
role server {
  static cell(k: int, v: int) { (1, 10), (2, 20), (3, 30) }
${statements}
}
channel put(c: client, xs: ${type}): client -> server
channel out(a: int, b: int): server -> client`);
  const runner = runnerOf(program, 'server');
  /** Delivers the collections in one batch, and returns the columns of the replies. */
  return (...values: readonly Value[]): string =>
    runner
      .settle(...values.map((value) => message('put', 0, value)))
      .map((text) => text.replace('out@0', ''))
      .sort()
      .join(' ');
}

const map = makeMap([
  [1, 5],
  [2, 6],
]);

test.each<[type: string, body: string, inputs: readonly Value[], replies: string]>([
  ['list<int>', 'a in xs, b = 0', [[3, 1, 3], [], [2]], '(1, 0) (2, 0) (3, 0)'],
  ['list<int>', 'contains(xs, a), b = size(xs)', [[4, 5], [6]], '(4, 2) (5, 2) (6, 1)'],
  ['list<int>', '(a, b) in indexed(xs)', [[7, 7, 4]], '(0, 7) (1, 7) (2, 4)'],
  ['list<int>', 'a in xs, cell(a, b)', [[2, 9, 3]], '(2, 20) (3, 30)'],
  ['list<int>', 'a in xs, !cell(a, _), b = 0', [[2, 9]], '(9, 0)'],
  ['list<int>', 'a in xs, cell(a + 1, b)', [[1, 5]], '(1, 20)'],
  ['list<int>', 'a in xs, b in xs, a < b', [[1, 2, 3]], '(1, 2) (1, 3) (2, 3)'],
  ['list<int>', 'a in xs, a in [2, 5], b = 0', [[1, 2]], '(2, 0)'],
  ['list<int>', 'a in xs, b = 12 / size(xs)', [[], [1, 2]], '(1, 6) (2, 6)'],
  ['list<int>', 'a in [6 / b], b = size(xs), b != 0', [[], [1, 2]], '(3, 2)'],
  ['list<int>', 'a in xs, a != 0, b = 6 / a', [[0, 2]], '(2, 3)'],
  [
    'list<list<int>>',
    'a in ys, ys in xs, b = size(ys)',
    [[[1, 2], [], [3]]],
    '(1, 2) (2, 2) (3, 1)',
  ],
  [
    'list<(int, int)>',
    '(a, b) in xs, b = a + 1',
    [
      [
        [1, 2],
        [1, 3],
      ],
    ],
    '(1, 2)',
  ],
  [
    'list<(int, int)>',
    '(2, _) in xs, a = 0, b = size(xs)',
    [
      [[1, 2]],
      [
        [2, 3],
        [4, 4],
      ],
    ],
    '(0, 2)',
  ],
  ['set<int>', 'a in xs, b = size(xs)', [makeSet([1, 2])], '(1, 2) (2, 2)'],
  [
    'list<set<int>>',
    's in xs, a in s, b = size(s)',
    [[makeSet([1]), makeSet([2])]],
    '(1, 1) (2, 1)',
  ],
  ['map<int, max<int>>', '(a, b) in xs', [map], '(1, 5) (2, 6)'],
  ['map<int, max<int>>', '(a, b) in xs', [makeMap([])], ''],
  ['map<int, max<int>>', 'a in xs, b = get(xs, a, 0)', [map], '(1, 5) (2, 6)'],
  ['map<int, max<int>>', 'cell(a, b), !((a, 5) in xs), a in xs', [map], '(2, 20)'],
])('over a `%s`, `%s` gives the expected facts', (type, body, inputs, replies) => {
  expect(serverOf(type, `out@c(a, b) :~ put(c, xs), ${body}`)(...inputs)).toBe(replies);
});

test('a clause over an event sends every time, and one over state only when it becomes true', () => {
  const event = serverOf('list<int>', 'out@c(x, 0) :~ put(c, xs), x in xs');
  expect([event([1]), event([1])]).toEqual(['(1, 0)', '(1, 0)']);
  const state = serverOf(
    'list<int>',
    'kept(c, xs) :- put(c, xs)\npersist kept\nout@c(x, 0) :~ kept(c, xs), x in xs',
  );
  expect([state([1]), state([1]), state([1, 2])]).toEqual(['(1, 0)', '', '(2, 0)']);
});

test('an aggregate sees every element of a long list, and its default an empty one', () => {
  const send = serverOf(
    'list<int>',
    `all(c, collect<x> default [] over put(c, _)) :- put(c, xs), x in xs
     out@c(size(xs), last(xs, -1)) :~ all(c, xs)`,
  );
  expect(send(Array.from({ length: 1001 }, (_, at) => at))).toBe('(1001, 1000)');
  expect(send([])).toBe('(0, -1)');
});

test('a literal list can be the only source of facts', () => {
  const send = serverOf('int', 'r(x) :- x in [4, 5]\nout@c(x, n) :~ put(c, n), r(x)');
  expect(send(1)).toBe('(4, 1) (5, 1)');
});
