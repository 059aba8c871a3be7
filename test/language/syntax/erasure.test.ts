/** Checks that each source-level construct gives the same program as its written-out form. */
import { expect, test } from 'vitest';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { programOf } from '../../support/protocols.ts';

function printed(types: string, column: string, statements: string, rest = ''): string {
  const text = `${types}
role client external
role server {
${statements}
}
channel put(c: client, e: ${column}): client -> server
channel out(e: ${column}): server -> client
${rest}`;
  return printProgram(programOf({ name: 'erasure.ir', text }));
}

const types = 'type N = int\nenum S { Low, High }\ntype E = { n: N, s: S }';

test.each([
  ['out@c(E {s: High, n: e.n}) :~ put(c, e)', 'out@c((e.0, 1)) :~ put(c, e)'],
  ['out@c({s: s, n: n}) :~ put(c, {n: n, s: s})', 'out@c((n, s)) :~ put(c, (n, s))'],
  ['out@c(e) :~ put(c, e), put(_, E {s: S.Low})', 'out@c(e) :~ put(c, e), put(_, (_, 0))'],
  [
    'out@c(d) :~ d.s < High, k = d.n, d = {n: 1, s: Low}, put(c, E {n: k + 1})',
    'out@c(d) :~ d.1 < 1, k = d.0, d = (1, 0), put(c, (k + 1, _))',
  ],
  ['out@c(e) :~ put(c, E {n: e.n}), put(_, e)', 'out@c(e) :~ put(c, (e.0, _)), put(_, e)'],
  [
    'out@c(e) :~ put(c, e), n = 1, size({n: 2}) in [e.n]',
    'out@c(e) :~ put(c, e), n = 1, contains([e.0], size({n: 2}))',
  ],
  [
    'relation r(n: N)\nr(e.n) :- put(_, e)\npersist r(n) until put(_, E {n})',
    'relation r(n: int)\nr(e.0) :- put(_, e)\npersist r(n) until put(_, (n, _))',
  ],
])('`%s` is erased', (written, plain) => {
  expect(printed(types, 'E', written)).toBe(printed('', '(int, int)', plain));
});

test('records and variants are erased in every kind of declaration', () => {
  const rest = (type: string, record: string, high: string, field: string): string => `
function f(e: ${type}): ${type} = if e.${field} > 0 then e else ${record.replace('id', '1')}
lattice L(a: ${type}, b: ${type}) = if a.${field} < b.${field} then b else max(a, b)
invariant i: out(e), put(_, d), k = d.${field} => e.${field} >= k
workload { issue put(me, ${record}) to server until out(_) }
channel state(s: ${high === '1' ? 'int' : 'S'}): server -> client`;
  const body = (high: string): string => `state@c(${high}) :~ put(c, _)\nout@c(f(e)) :~ put(c, e)`;
  expect(printed(types, 'E', body('High'), rest('E', '{n: id, s: High}', 'High', 'n'))).toBe(
    printed('', '(int, int)', body('1'), rest('(int, int)', '(id, 1)', '1', '0')),
  );
});

test('a record with one field stays a tuple, so its set does not merge', () => {
  const clause = 'out@c(B {all: e.all}) :~ put(c, e)';
  expect(printed('type B = { all: set<int> }', 'B', clause)).toBe(
    printed('', '(set<int>, int)', 'out@c((e.0, 0)) :~ put(c, e)'),
  );
});

test('the expected type selects among enums with the same variant', () => {
  const clause = (value: string): string => `out@c(${value}) :~ put(c, e), e == ${value}`;
  expect(printed('enum A { X, Y }\nenum B { Y }', 'A', clause('Y'))).toBe(
    printed('', 'int', clause('1')),
  );
});

test.each([
  [
    'list<string>',
    'out@c(e) :~ b(c, e, _)\nb(c, e, size(e)) :- a(c, e)\na(c, e) :- put(c, e)',
    'b(c: client, e: list<string>, column2: int)\nrelation a(c: client, e: list<string>)',
  ],
  [
    'int',
    'init log([])\nlog(concat(xs, [e])) :+ log(xs), put(_, e)\nout@c(size(xs)) :~ log(xs), client(c)',
    'log(xs: list<int>)',
  ],
  [
    'map<int, max<int>>',
    'r(c, e) :- put(c, e)\npersist r(c, _) until put(c, e), size(e) == 0\nn(max<c, me>, count<e>) :- r(c, e)',
    'r(c: client, e: map<int, max<int>>)\nrelation n(c: client, column1: server, column2: int)',
  ],
])('the relations over a `%s` are inferred', (column, clauses, declarations) => {
  expect(printed('', column, clauses)).toBe(
    printed('', column, `relation ${declarations}\n${clauses}`),
  );
});

test('`import`, `enum` and `in` can still name relations', () => {
  const clauses = 'enum(e) :- put(_, e), e > 0\nin(e) :- enum(e), 1 < e\nimport(e) :- in(e)';
  expect(printed('', 'int', clauses)).toContain('  in(e) :- enum(e), 1 < e\n');
});

test('a variable whose type depends on `[]` is inlined, because rewrites need typed variables', () => {
  const clause = 'out@c(f) :~ put(c, e), none = [], f = (e.0, none)';
  expect(printed('', '(int, list<int>)', clause)).toContain('out@c((e.0, [])) :~ put(c, e)\n');
});
