/**
 * Tests every diagnostic code with a program that triggers it, and checks the text under the caret.
 */
import { expect, test } from 'vitest';
import type { Diagnostic } from '../../../src/base/diagnostic.ts';
import { textAt } from '../../../src/base/source.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { syntaxMessages } from '../../../src/language/syntax/messages.ts';
import { readImport } from '../../support/protocols.ts';

/** A code, the text under the caret, and the program. Text after `~` is wrapped in a role. */
type Row = readonly [code: string, caret: string, text: string];

const rows: readonly Row[] = [
  // Lexical errors.
  ['IR0001', '§', '~ r(x) :+ r(x) §'],
  ['IR0002', '"open', '~ r("open\n r(x) :+ r(x)'],
  ['IR0003', '"\\q"', '~ s("\\q") :+ s(_)'],
  ['IR0004', '99999999999999999999', '~ r(99999999999999999999) :+ r(_)'],
  ['IR0005', '3x', '~ r(3x) :+ r(_)'],
  ['IR0006', '/*', '~ /* not\n ours */ r(x) :+ r(x)'],
  ['IR0006', '#', '~ # not ours\n r(x) :+ r(x)'],
  ['IR0007', '"\\ud83d"', '~ s("\\ud83d") :+ s(_)'],
  // Syntax errors.
  ['IR0101', '+', '~ r(x) :+ r(+)'],
  ['IR0102', 'channel', 'role a {\n relation r(x: int)\n r(x) :+ r(x)\nchannel c(x: int): a -> a'],
  ['IR0103', '(', `~ r(x) :+ r(x), x > ${'('.repeat(300)}1${')'.repeat(300)}`],
  ['IR0104', 'key', '~ relation key(x: int)\n r(x) :+ r(x)'],
  ['IR0105', 's', '~ r(x) :+ r(x) s(x)'],
  ['IR0106', 'r', 'r(x) :+ r(x)\nrole a {\n relation q(x: int)\n q(x) :+ q(x)\n}'],
  ['IR0107', 'r', '~ r(1)\n r(x) :+ r(x)'],
  ['IR0108', 'not', '~ r(x) :+ r(x), not s(x)'],
  ['IR0109', ';', '~ r(x) :+ r(x);'],
  ['IR0110', '<', '~ r(x) :+ r(x), 1 < x < 3'],
  ['IR0111', '=', '~ r(x) :+ r(x), x + 1 = 3'],
  ['IR0112', '', 'param f = 1'],
  ['IR0113', 'lossy', 'channel c(x: int): a -> a reliable lossy\n~ r(x) :+ r(x)'],
  ['IR0113', 'by', 'channel c(x: int): a -> a by (x) by (x)\n~ r(x) :+ r(x)'],
  ['IR0114', 'chanel', '~ r(x) :+ r(x)\n}\nchanel c(x: int): a -> a {'],
  ['IR0115', 'count<x', '~ r(x) :+ r(x), count<x> >= 3'],
  ['IR0116', 'isue', 'workload {\n isue c(1) to a until c(_)\n}\n~ r(x) :+ r(x)'],
  ['IR0117', ',', '~ r(x) :+ r(x),'],
  ['IR0119', '"{}"', 'channel m(x: int): client -> server method "{}"\n~ r(x) :+ r(x)'],
  ['IR0118', 'cost', 'function f(x: int): int = x cost 5\n~ r(f(x)) :+ r(x)'],
  ['IR0118', 'cost', 'function f(x: int): int extern fd (result -> x) cost 5\n~ r(f(x)) :+ r(x)'],
  ['IR0101', '-', 'function f(x: int): int extern cost -5\n~ r(f(x)) :+ r(x)'],
  // Names.
  ['IR0201', 'rr', '~ r(x) :+ rr(x)'],
  ['IR0202', 'itn', '~ relation q(x: itn)\n q(x) :+ q(x)'],
  ['IR0203', 'b', 'channel c(x: int): a -> b\n~ r(x) :+ r(x)'],
  ['IR0204', 'hsh(x)', '~ r(x) :+ r(x), hsh(x) == 3'],
  ['IR0205', 'r', '~ relation r(x: int)\n r(x) :+ r(x)'],
  ['IR0206', 'hash', 'function hash(x: int): int = x\n~ r(x) :+ r(x)'],
  ['IR0207', 'workload {', 'workload {\n}\nworkload {\n}\n~ r(x) :+ r(x)'],
  ['IR0208', 'y', '~ relation q(x: int) key (y)\n q(x) :+ q(x)'],
  ['IR0209', 'q', '~ init q(1)\n r(x) :+ r(x)'],
  ['IR0210', 'y', '~ r(y) :+ r(_)'],
  ['IR0210', 'y', '~ r(x) :+ r(x), !s(y)'],
  ['IR0211', 'x = 3', '~ r(x) :+ r(x), x = 3'],
  ['IR0215', 'f', 'param f = g\nparam g = f\n~ r(f) :+ r(_)'],
  ['IR0216', 'f = 3', 'param f = 1\n~ r(x) :+ r(x), f = 3'],
  ['IR0215', 'f', 'function f(x: int): int = f(x - 1)\n~ r(f(x)) :+ r(x)'],
  ['IR0215', 'T', 'type T = list<T>\n~ r(x) :+ r(x)'],
  ['IR0216', 'A = x', 'enum E { A }\n~ r(x) :+ r(x), A = x'],
  ['IR0217', '"none.ir"', 'import "none.ir"\n~ r(x) :+ r(x)'],
  ['IR0218', '"row.ir"', 'import "row.ir"\n~ r(x) :+ r(x)'],
  ['IR0219', 'trem', record('r(e.trem) :+ q(e)')],
  ['IR0219', 'trem', record('r(x) :+ q(P {trem: x})')],
  ['IR0219', 'trem', record('q({trem: x, n: 1}) :+ r(x)')],
  ['IR0219', 'E.C', 'enum E { A }\n~ r(x) :+ r(x), A == E.C'],
  ['IR0219', 'Leadr', 'enum E { Leader }\n~ relation q(e: E)\n r(1) :+ q(Leadr)'],
  ['IR0220', 'A', 'enum E { A }\nenum F { A }\n~ r(hash(A)) :+ r(_)'],
  ['IR0220', '{n: 1}', 'type P = { n: int }\ntype Q = { n: int }\n~ r(hash({n: 1})) :+ r(_)'],
  ['IR0201', 'vots', '~ vots(x) :+ r(x)\n votes(x) :- r(x)\n r(x) :+ votes(x)'],
  ['IR0205', 'n', record('q(P {n: 1, term: 2, n: 3}) :+ r(_)')],
  ['IR0206', 'slice', 'function slice(x: int): int = x\n~ r(slice(x)) :+ r(y), x in [y]'],
  ['IR0210', 'xs', '~ r(x) :+ r(_), x in xs'],
  // Types and arity.
  ['IR0301', '(x, x)', record('q((x, x)) :+ r(x)')],
  ['IR0301', 'A', 'enum E { A }\n~ r(A) :+ r(_)'],
  ['IR0301', '"a"', '~ r(size([1, "a"])) :+ r(_)'],
  ['IR0301', '"a"', '~ q(x) :- r(x)\n q("a") :- r(_)\n r(x) :+ q(x)'],
  ['IR0310', 'e.0', record('r(e.0) :+ q(e)')],
  ['IR0318', 'P {n: x}', record('r(x) :+ r(x), !q(P {n: x})')],
  ['IR0320', 'q', '~ q(x) :+ q(x)'],
  ['IR0320', 'r(1) :+ r(_), _ in []', '~ r(1) :+ r(_), _ in []'],
  ['IR0320', 'q', '~ q(x, []) :+ r(x)'],
  ['IR0321', 'P {n: x}', record('q(P {n: x}) :+ r(x)')],
  ['IR0322', 'x.n', '~ r(x.n) :+ r(x)'],
  ['IR0322', 'y', '~ r(x) :+ r(y), x in y'],
  ['IR0323', 'D', nestedTypes()],
  ['IR0301', '"a"', '~ r("a") :+ r(_)'],
  ['IR0302', 'r(x, 1)', '~ r(x) :+ r(x, 1)'],
  ['IR0303', 'b < true', '~ t(b) :+ t(b), b < true\n relation t(b: bool)'],
  ['IR0304', 'abs()', '~ r(abs()) :+ r(_)'],
  ['IR0305', '_', '~ r(_) :+ r(_)'],
  ['IR0306', 'me', 'invariant i: r(x) => x == me\n~ r(x) :+ r(x)'],
  ['IR0307', 'hash(1)', 'param f = hash(1)\n~ r(f) :+ r(_)'],
  ['IR0308', '1 - 2', 'role b[1 - 2] {\n}\n~ r(x) :+ r(x)'],
  ['IR0308', '2 * f', 'param f = 0\nrole b[2 * f] {\n}\n~ r(x) :+ r(x)'],
  ['IR0309', 'int', '~ relation q(x: map<int, int>)\n q(x) :+ q(x)'],
  ['IR0310', 'x.0', '~ r(x.0) :+ r(x)'],
  ['IR0311', 'x', '~ q(x, index<y>) :+ s(y), r(x)\n relation q(x: int, i: int)'],
  [
    'IR0312',
    'x',
    '~ q(x, count<y> default 0 over r(_)) :+ s(y), r(x)\n relation q(x: int, n: int)',
  ],
  [
    'IR0313',
    'lattice L(a: K, b: K) = a',
    'lattice K(a: int, b: int) = a\nlattice L(a: K, b: K) = a\n~ r(x) :+ r(x)',
  ],
  ['IR0319', 'bool', 'lattice L(a: int, b: bool) = a\n~ r(x) :+ r(x)'],
  ['IR0314', 's(x)', '~ r(x) :+ r(x), s(x) == 1'],
  ['IR0317', 'size(x)', '~ r(x) :+ r(x), size(x) > 3'],
  ['IR0318', '_', '~ relation q(x: (int, int))\n r(x) :+ r(x), !q((x, _))\n q(x) :+ q(x)'],
  // Stratification and time.
  ['IR0401', '!s(x)', '~ r(x) :- s(x)\n s(x) :- r(x), !s(x)'],
  ['IR0402', 'r(x)', '~ r(count<x>) :- r(x)'],
  ['IR0403', 'm(x)', '~ m(x) :- r(x)\n r(x) :- m(x)\n relation m(x: max<int>)'],
  ['IR0404', 'r(x)', '~ r(x) :+ stable r(x)'],
  ['IR0405', 't', '~ timer t every 3\n t() :- r(_)'],
  ['IR0406', '0', '~ persist r(0) until s(_)'],
  ['IR0407', 't()', '~ timer t every 3\n r(1) :- after 10 since t()'],
  ['IR0407', 'c(x)', 'channel c(x: int): a -> a\n~ r(x) :- after 10 since c(x)'],
  ['IR0408', 'm(s)', '~ relation m(s: set<int>)\n m({x + 1}) :- m(s), x in s'],
  // Placement.
  ['IR0501', '{', 'role b external {\n}\n~ r(x) :+ r(x)'],
  ['IR0502', 'c', 'channel c(x: int): a -> a\n~ c(x) :- r(x)'],
  ['IR0503', 'far', 'role b {\n relation far(x: int)\n far(x) :+ far(x)\n}\n~ r(x) :+ far(x)'],
  ['IR0504', 'c', 'role b {\n}\nchannel c(x: int): a -> b\n~ r(x) :+ c(x)'],
  ['IR0505', 'c', 'role b {\n}\nchannel c(x: int): b -> a\n~ c@me(x) :~ r(x)'],
  ['IR0506', 'c', 'channel c(x: int): a -> a\n~ c(x) :~ r(x)'],
  ['IR0507', 'me', '~ r@me(x) :+ r(x)'],
  ['IR0508', 'c', '~ c@me(x) :~ r(x)'],
  ['IR0509', 'c', 'role b parts 2 {\n}\nchannel c(x: int): a -> b\n~ c@p(x) :~ r(x), b(p)'],
  ['IR0510', 'c', 'channel c(x: int): a -> a by (x)\n~ c@me(x) :~ r(x)'],
  ['IR0511', 'b', 'role b[3] of a {\n}\n~ r(x) :+ r(x)'],
  ['IR0513', 'c', 'role b external\nchannel c(x: int): b -> b\n~ r(x) :+ r(x)'],
  ['IR0514', 'c', 'channel c(x: int): a -> a stale\n~ c@me(x) :~ r(x)'],
  ['IR0515', 'g', 'param g = 2\nrole c of a groups g {\n}\n~ r(x) :+ r(x)'],
  ['IR0516', 'g', 'role b groups g {\n}\n~ r(x) :+ r(x)'],
  [
    'IR0517',
    'c',
    'param g = 2\nrole b groups g {\n}\nrole e external\nchannel c(x: int): e -> b\n~ r(x) :+ r(x)',
  ],
  ['IR0518', 'c', 'param g = 2\nrole b groups g {\n}\nchannel c(): a -> b\n~ c@y() :~ r(_), b(y)'],
  ['IR0519', 'c', 'channel c(x: int): a -> a group (x)\n~ c@me(x) :~ r(x)'],

  // Invariants, history and workload.
  ['IR0601', '!r(x)', 'invariant i: s(x), !r(x) => false\n~ r(x) :+ r(x)'],
  ['IR0601', 'ever s(x)', 'invariant i now: r(x) => ever s(x)\n~ r(x) :+ r(x)'],
  ['IR0601', '!g(x)', 'ghost g(x: int) of a: r(x), !g(x)\n~ r(x) :+ r(x)'],
  ['IR0603', 'g', 'ghost g(x: int) of a: r(x)\ninvariant i: g(_) => false\n~ r(x) :+ r(x)'],
  ['IR0615', 'k', 'lemma l: r(_) => false by (k)\n~ r(x) :+ r(x)'],
  ['IR0601', 'c(x)', 'channel c(x: int): a -> a\neventually e: r(x) => c(x)\n~ r(x) :+ r(x)'],
  ['IR0602', 'p', '~ r(x) :+ r@p(x)'],
  ['IR0603', 'q', 'invariant i: q(x) => x > 1\n~ r(x) :+ r(x)'],
  ['IR0604', 'r', 'invariant i: r(x) => x == x\nrole b {\n relation r(x: bool)\n}\n~ r(x) :+ r(x)'],
  [
    'IR0605',
    'p',
    'invariant i: r@p(x) => x == 1\nrole b {\n relation r(x: int)\n}\n~ r(x) :+ r(x)',
  ],
  ['IR0606', 'c', 'workload {\n issue c(1) to a until c(_)\n}\n~ r(x) :+ r(x)'],
  ['IR0607', 'c(1)', client('issue c(1) to b until d(_)')],
  ['IR0614', 'keys 9 zipf 11', client('issue c(1) to a until d(_)\n keys 9 zipf 11')],
  ['IR0101', 'zipf', client('issue c(1) to a until d(_)\n clients 9 zipf 1')],
  ['IR0608', 'keys 0', client('issue c(1) to a until d(_)\n keys 0')],
  ['IR0609', 'd', client('issue d(1) to a until d(_)')],
  ['IR0610', 'workload {', client('keys 3')],
  ['IR0611', 'bytes(3)', client('issue c(bytes(3)) to a until d(_)')],
  ['IR0612', 'key', client('issue c(1) to a until d(key)')],
  ['IR0613', 'write c(x) -> d(y) key y value x', history('write c(x) -> d(y) key y value x')],
  ['IR0614', 'keys 5000000000', client('issue c(1) to a until d(_)\n keys 5000000000')],
  // Unused.
  ['IR0701', 'y', '~ r(x) :+ r(x), s(y)\n s(x) :+ r(x)'],
  ['IR0702', 's', '~ s(x) :+ r(x)\n r(x) :+ r(x)'],
  ['IR0703', 'q', '~ relation q(x: int)\n r(x) :+ q(x), r(x)'],
  ['IR0704', 'f', 'param f = 1\n~ r(x) :+ r(x)'],
  ['IR0705', 'c', 'channel c(x: int): a -> a\n~ r(x) :+ r(x)'],
  ['IR0706', 'y = x', '~ r(x) :+ r(x), y = x'],
  // Sessions, replication and logs.
  ['IR0801', 's', service('role s {', 'role s[3] replicated by paxos {')],
  ['IR0801', 'once', service('role s {', 'role s[3] {')],
  ['IR0802', 'paxo', service('role s {', 'role s replicated by paxo {')],
  ['IR0803', 'l', log('port applied(slot: int)', '')],
  ['IR0803', 'l', log('param f = 1', '')],
  ['IR0804', 'hash(x)', log('deliver(0, x)', 'deliver(hash(x), x)')],
  ['IR0804', '"a"', log('deliver(0, x) :- propose(x)', 'deliver(0, x) :- propose(x), x != "a"')],
  ['IR0805', 'once', service('issue ask(me, id)', 'issue ask(me, 1)')],
  ['IR0805', 'once', 'role u external\nchannel c(x: int, v: u): u -> a once\n~ r(x) :+ c(x, _)'],
  ['IR0806', 'once', service('until told(id)', 'until told(_)')],
  ['IR0807', 's', `${service('persist seen', '')} replicate all`],
  ['IR0808', 'reliable', `${service('s -> u', 's -> u reliable')} replicate all`],
  ['IR0809', 'role u external', log('param f = 1', 'param f = 1 role u external')],
  ['IR0809', 'port p(x: int)', '~ port p(x: int)\n r(x) :+ p(x)'],
  [
    'IR0810',
    'ordinal(me)',
    `${service('persist seen', 'persist seen init seen(ordinal(me))')} replicate all`,
  ],
  ['IR0811', 'skips', log('port applied', 'port skips(slot: int) port applied')],
  ['IR0812', 'applied', log('applied(slot: int)', 'applied(slot: string)')],
  [
    'IR0813',
    'once',
    service('workload', 'role v external channel more(c: v, id: int): v -> s once workload'),
  ],
  ['IR0814', 'session_open', service('persist seen', 'relation session_open(x: int)')],
  [
    'IR0815',
    'more',
    service('workload', 'role v external channel more(b: packed<int>): v -> s workload'),
  ],
];

/** Returns a service with sessions, after one edit. */
function service(from: string, to: string): string {
  const text = `role u external
    role s {
      seen(1) :- ask(_, _)
      persist seen
      told@c(id) :~ ask(c, id), seen(_)
    }
    channel ask(c: u, id: int): u -> s once
    channel told(id: int): s -> u
    workload { issue ask(me, id) to s until told(id) }`;
  return text.replace(from, to);
}

/** Returns a log that has every required port, after one edit. */
function log(from: string, to: string): string {
  const text = `log l<T> {
    param f = 1
    role n[2 * f + 1] {
      port propose(x: T)
      port leader(member: n)
      port deliver(slot: int, x: T)
      port missing(slot: int)
      port applied(slot: int)
      port truncated(slot: int)
      deliver(0, x) :- propose(x)
    }
  }`;
  return text.replace(from, to);
}

function record(clause: string): string {
  return `type P = { term: int, n: int }\n~ relation q(e: P)\n ${clause}`;
}

/** Defines types whose sizes grow exponentially. */
function nestedTypes(): string {
  const types = [...'ABCD'].map(
    (name, at) => `type ${name} = (${Array(6).fill(['int', ...'ABC'][at])})`,
  );
  return `${types.join('\n')}\n~ r(x) :+ r(x)`;
}

function client(workload: string): string {
  const ends = 'role u external\nrole b {\n}\nchannel c(x: int): u -> a\nchannel d(x: int): a -> u';
  return `${ends}\nworkload {\n ${workload}\n}\n~ d@u2(x) :~ c(x), u(u2)`;
}

function history(operation: string): string {
  const ends = 'role u external\nchannel c(x: int): u -> a\nchannel d(x: int): a -> u';
  return `${ends}\nhistory h {\n ${operation}\n}\n~ d@u2(x) :~ c(x), u(u2)`;
}

/** Wraps the text after `~` in a role `a` that declares `r(x: int)` and `s(x: int)`. */
function program(text: string): string {
  if (!/^~/m.test(text)) return text;
  const [before, inside] = text.split(/^~/m);
  return `${before}role a {\n relation r(x: int)\n relation s(x: int)\n${inside}\n}\n`;
}

function diagnosticsOf(text: string): readonly Diagnostic[] {
  const loaded = loadProgram({ name: 'row.ir', text }, { readImport });
  return loaded.kind === 'ok' ? loaded.value.warnings : loaded.error;
}

test.each(rows)('%s is reported at `%s`', (code, caret, text) => {
  const whole = program(text);
  const found = diagnosticsOf(whole).find((each) => each.code === code);
  expect(diagnosticsOf(whole).map((each) => each.code)).toContain(code);
  const span = found?.span ?? { start: 0, end: 0 };
  expect(textAt({ name: 'row.ir', text: whole }, span)).toBe(caret);
  expect(found?.message.replaceAll('.ir', '')).toMatch(/^[^.]*(\.\.[^.]*)*[^.]$/);
  expect(JSON.stringify(found)).not.toMatch(/undefined|\[object/);
});

test('every code that program text can trigger has a test case', () => {
  const withoutText = ['IR0213', 'IR0214'];
  const tested = new Set([...rows.map(([code]) => code), ...withoutText]);
  expect([...syntaxMessages.descriptions.keys()].filter((code) => !tested.has(code))).toEqual([]);
});

test('a syntax error hides no other errors and causes no follow-on errors', () => {
  const text = `role a {
  relation r(x: )
  relation s(x: int)
  r(x) :- s(x), s(x y)
  s(x) :+ s(x), t(x)
  s(y) :+ s(_)
}
channel c(x: int): a -> d
`;
  expect(diagnosticsOf(text).map((each) => [each.code, each.span?.start])).toEqual([
    ['IR0101', text.indexOf(')\n  relation s')],
    ['IR0101', text.indexOf('y)')],
    ['IR0201', text.indexOf('t(x)')],
    ['IR0210', text.indexOf('y) :+')],
    ['IR0203', text.indexOf('d\n')],
  ]);
});

test('a malformed command is not also reported as missing, and `until` without columns gets a hint', () => {
  const broken = diagnosticsOf(program(client('issue c(1) to a')));
  expect(broken.map((each) => each.code)).toEqual(['IR0101']);
  const [found, ...more] = diagnosticsOf(program('~ persist r until r(1)\n r(x) :+ r(x)'));
  expect(more).toEqual([]);
  expect(found?.help).toEqual(['list the columns: `persist r(..) until ..`']);
});

test('an unknown relation and an ill-typed operand each give exactly one error', () => {
  expect(diagnosticsOf(program('~ r(x) :+ rr(x, 1, 2)')).map((each) => each.code)).toEqual([
    'IR0201',
  ]);
  expect(diagnosticsOf(program('~ r(x) :+ r(x), x + "a" > 2')).map((each) => each.code)).toEqual([
    'IR0301',
  ]);
});

test('a non-boolean built-in used as a literal is reported as an unknown relation', () => {
  const [found, ...more] = diagnosticsOf(program('~ r(x) :+ get(x, x, 3)'));
  expect(more).toEqual([]);
  expect([found?.code, found?.help]).toEqual([
    'IR0201',
    [
      'declare it: `relation get(..)` in role `a`, or a `channel`',
      "or compare the function's value: `get(..) == ..`",
    ],
  ]);
  const calls = diagnosticsOf(program('~ r(x) :+ r(x), verify(1, 2, "s")'));
  expect(calls.filter((each) => each.severity === 'error')).toEqual([]);
});

test('recursion through negation shows both clauses and suggests a fix', () => {
  const text = program('~ r(x) :- s(x), !s(x)\n s(x) :- r(x)');
  const [cycle] = diagnosticsOf(text).filter((each) => each.code === 'IR0401');
  expect(cycle?.label).toBe('`r` needs the complete `s` here ..');
  expect(cycle?.labels.map((label) => textAt({ name: '', text }, label.span))).toEqual(['s(x)']);
  expect(cycle?.notes).toEqual([{ message: 'cycle: s -> r -> s' }]);
  expect(cycle?.help).toEqual([
    'break the cycle in time: `r(x) :+ ..` derives it for the next tick',
  ]);
});

test('--set accepts only known parameters and integer values', () => {
  const text = program('param size = 3\n~ r(size) :+ r(_)\n');
  const load = (set: Record<string, number>): readonly string[] => {
    const loaded = loadProgram({ name: 'row.ir', text }, { set });
    return loaded.kind === 'ok'
      ? loaded.value.program.parameters.map((each) => `${each.name}=${each.value}`)
      : loaded.error.map((each) => `${each.code} ${each.help.join()}`);
  };
  expect(load({})).toEqual(['size=3']);
  expect(load({ size: 5 })).toEqual(['size=5']);
  expect(load({ sise: 5 })).toEqual(['IR0213 did you mean `size`?']);
  expect(load({ size: 0.5 })).toEqual(['IR0214 ']);
});

test('the help for a malformed string shows escapes as they are written', () => {
  const helpFor = (clause: string): readonly string[] => {
    const loaded = loadProgram({ name: 'row.ir', text: program(`~ ${clause}`) });
    return loaded.kind === 'ok' ? [] : loaded.error.flatMap(({ help }) => help);
  };
  expect(helpFor('s("open\n s(x) :+ s(x)')).toContain(
    'close it with `"`; write a line break inside a string as `\\n`',
  );
  expect(helpFor('s("\\q") :+ s(_)')).toContain(
    'use the escapes of JSON, such as `\\"`, `\\\\`, `\\n`, `\\t`, `\\r` and `\\u00e9`',
  );
});
