/** Tests of the stratification check, including recursion through lattices. */
import { expect, test } from 'vitest';
import { tickDependences, unstratifiableCycles } from '../../../src/language/ir/stratification.ts';
import { lower } from '../../../src/language/syntax/lower/program.ts';
import { collectScope } from '../../../src/language/syntax/lower/scope.ts';
import { parse } from '../../../src/language/syntax/parse/parser.ts';

/**
 * Lists the unstratifiable cycles of a role as `from -use-> to …`. Skips the checker, which would
 * reject them.
 */
function badCycles(statements: string): readonly string[] {
  const source = { name: 'strata.ir', text: `role a {\n${statements}\n}` };
  const ast = parse(source);
  const { program } = lower(source, ast, collectScope(ast).scope, {});
  const [role] = program.roles;
  if (role === undefined) throw new Error('the text declares one role');
  return unstratifiableCycles(tickDependences(role)).map(
    ({ dependence: { from, use, to }, back }) =>
      `${[from, `-${use}->`, to, ...back.map((step) => step.to)].join(' ')}`,
  );
}

const plain = 'relation r(x: int)\nrelation s(x: int)\nrelation t(n: int)\n';

test('recursion through joins or through the next tick is allowed', () => {
  expect(badCycles(`${plain}r(x) :- s(x)\ns(x) :- r(x), t(x)\nt(x) :- s(x)`)).toEqual([]);
  expect(badCycles(`${plain}r(x) :- s(x), !t(x)\nt(x) :+ r(x)`)).toEqual([]);
  expect(badCycles(`${plain}r(x) :- s(x), !t(x)\nt(x) :- s(x)`)).toEqual([]);
});

test('recursion through negation, aggregates, ranks or defaults is rejected', () => {
  expect(badCycles(`${plain}r(x) :- s(x), !t(x)\nt(x) :- r(x)`)).toEqual(['t -negation-> r t']);
  expect(badCycles(`${plain}t(count<x>) :- r(x)\nr(x) :- s(x), t(x)`)).toEqual([
    'r -aggregate-> t r',
  ]);
  expect(badCycles(`${plain}t(index<x>) :- r(x)\nr(x) :- t(x)`)).toEqual(['r -index-> t r']);
  expect(badCycles(`${plain}t(count<x> default 0 over s(_)) :- r(x)\ns(x) :- t(x)`)).toEqual([
    's -aggregate-> t s',
  ]);
  expect(badCycles(`${plain}r(x) :- r(x), !r(x)`)).toEqual(['r -negation-> r']);
});

test('`stable` and `after` read earlier ticks, so they do not close a cycle', () => {
  const durable = 'durable relation d(x: int)\nrelation r(x: int)\n';
  expect(badCycles(`${durable}r(x) :- stable d(x)\nd(x) :- r(x), !d(x)`)).toEqual([
    'd -negation-> d',
  ]);
  expect(badCycles(`${durable}r(x) :- stable d(x), !d(x)\nd(x) :- r(x)`)).toEqual([
    'd -negation-> r d',
  ]);
  expect(badCycles(`${durable}r(x) :- after 3 since d(x)\nd(count<x>) :- r(x)`)).toEqual([]);
});

const lattices = `relation m(x: max<int>)
relation n(x: min<int>)
relation b(x: or)
relation u(x: set<int>)
relation k(x: map<int, max<int>>)
relation l(x: lex<int, max<int>>)
relation r(x: int)
relation go()
`;

test.each([
  // Lattice elements are copied, increased or compared with a threshold.
  'm(x) :- m(y), x = y + 1, y < 9',
  'm(x + 1) :- m(x)',
  'm(2 * x - 3) :- m(x)',
  'm(max(x, y)) :- m(x), r(y)',
  'go() :- m(x), x >= 3\nm(1) :- go()',
  'go() :- m(x), 3 < x\nm(1) :- go()',
  'n(x - 1) :- n(x)',
  'n(min(x, 3)) :- n(x)',
  'n(0 - x) :- m(x)\nm(0 - x) :- n(x)',
  'go() :- n(x), x <= 3\nn(1) :- go()',
  'b(x || y) :- b(x), b(y)',
  'go() :- b(x), x\nb(true) :- go()',
  'u(union(x, {y})) :- u(x), r(y)',
  'go() :- u(x), contains(x, 3) && size(x) > 2\nu({1}) :- go()',
  'm(size(x)) :- u(x)\nu({1}) :- m(x), x > 3',
  'm(get(x, 1, 0)) :- k(x)\nk({1: x}) :- m(x)',
  'l(x) :- l(x)',
  'm(x.0) :- l(x)\nl((1, 1)) :- m(x), x > 1',
  'm(if y > 3 then x else x + 1) :- m(x), r(y)',
])('recursion is allowed if lattices are used monotonically: %s', (clauses) => {
  const cycles = badCycles(lattices + clauses);
  // The first case is the exception: its upper bound `y < 9` is not monotone.
  expect(cycles).toEqual(clauses.includes('y < 9') ? ['m -lattice-> m'] : []);
});

test.each([
  'r(x) :- m(x)\nm(x) :- r(x)',
  'm(0 - x) :- m(x)',
  'm(x * x) :- m(x)',
  'm(x % 3) :- m(x)',
  'm(1) :- m(x), x == 3',
  'm(1) :- m(3)',
  'm(1) :- m(x), x <= 3',
  'm(1) :- m(x), !(x > 3)',
  'm(x) :- m(x), r(x)\nr(1) :- m(_)',
  'm(x) :- n(x)\nn(x) :- m(x)',
  'b(!x) :- b(x)',
  'u({x}) :- m(x)\nm(size(x)) :- u(x)',
  'm(hash(x)) :- m(x)',
  'm(max(size(x), 3)) :- u(x)\nu(max(x, {1})) :- u(x), m(_)',
  'm(x.1) :- l(x)\nl((1, x)) :- m(x)',
  'm(if x > 3 then x else 5) :- m(x)',
  'm(x) :- y = 0 - x, x = z, m(z), y > 0',
  'r(count<x>) :- m(x)\nm(x) :- r(x)',
])('recursion through a non-monotone use of a lattice is rejected: %s', (clauses) => {
  expect(badCycles(lattices + clauses)).not.toEqual([]);
});
