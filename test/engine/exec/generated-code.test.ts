/** The generated JavaScript: its comments, its escaping of program text, and some edge cases. */

import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { codeOf, message, printOutgoing, programOf, roleOf, runnerOf } from './role-runner.ts';

test('the generated code of each clause is headed by its source', () => {
  const program = roleOf(`
  relation r(x: int, y: int)
  r(x, y) :- in(x, y), x < y
  persist r
  out@p(x, y) :~ r(x, y), left(p)`);
  const { text } = codeOf(program, 'n');
  expect(text).toContain('// role n');
  expect(text).toMatch(/\/\/ n\.1 {2}r\(x, y\) :- in\(x, y\), x < y\nfunction run_0__r\(\) \{/);
  expect(text).toContain('// n.3  out@p(x, y) :~ r(x, y), left(p)');
  expect(text.split('\n').every((line) => !/^(class|function) .*undefined/.test(line))).toBe(true);
});

const injections = [
  '"); globalThis.injected = 1; ("',
  "'; globalThis.injected = 1; //",
  '*/ globalThis.injected = 1; /*',
  '// a comment\nglobalThis.injected = 1;',
  '\u2028globalThis.injected = 1;\u2029',
  ['`$', '{(globalThis.injected = 1)}`'].join(''),
  '\\',
];

test('string constants cannot inject code', () => {
  const rows = injections.map((text, at) => `(${at}, ${JSON.stringify(text)})`).join(', ');
  const named = injections.map((text, at) => `said(${at}) :- hears(${JSON.stringify(text)})`);
  const program = programOf(`
role left { relation got(x: int, y: string)
  got(x, y) :- out(x, y) }
role n {
  static table(x: int, y: string) { ${rows} }
  relation said(x: int)
  ${named.join('\n  ')}
  out@p(x, y) :~ said(x), table(x, y), left(p)
}
channel hears(y: string): left -> n
channel out(x: int, y: string): n -> left
`);
  const node = runnerOf(program, 'n');
  for (const [at, text] of injections.entries()) {
    expect(node.settle(message('hears', text))).toEqual([`out@0(${at}, ${JSON.stringify(text)})`]);
  }
  expect(Reflect.get(globalThis, 'injected')).toBeUndefined();
});

/** Renames a relation or variable, bypassing the parser's rules for identifiers. */
function renamed(program: Program, from: string, to: string): Program {
  const text = JSON.stringify(program).replaceAll(JSON.stringify(from), JSON.stringify(to));
  return JSON.parse(text) as Program;
}

test.each(injections)('names cannot inject code: %j', (name) => {
  const program = roleOf(`
  relation there(x: int)
  there(here) :- ping(here)
  persist there
  out@p(x, here) :~ there(x), ping(here), left(p)`);
  const node = runnerOf(renamed(renamed(program, 'there', `r${name}`), 'here', `v${name}`), 'n');
  node.settle(message('ping', 4));
  expect(node.settle(message('ping', 5)).toSorted()).toEqual(['out@0(4, 5)', 'out@0(5, 5)']);
  expect(Reflect.get(globalThis, 'injected')).toBeUndefined();
});

const hostileNames = [
  ...[
    'group',
    'part',
    'all',
    'delta',
    'timers',
    's',
    'x1',
    'count_s',
    'run_r',
    'r_all',
    'f_r',
    'v1__r',
  ],
  ...['constructor', '__proto__', 'toString', 'class', 'var', 'this', 'null', 'arguments', 'eval'],
  ...['add', 'eq', 'thrown', 'steps', 'T', 'OUT', 'CALL', 'REDO_', 'N_t0__r', 'undefined'],
];

/** A role with one name for a relation, a variable and a parameter, and one for a function. */
function roleNamed(name: string, functionName: string): Program {
  return roleOf(
    `
  relation ${name}(x: int, y: int)
  relation many(n: int, x: int)
  many(count<y>, x) :- ${name}(x, y)
  ${name}(x, ${name}) :- in(x, ${name})
  persist ${name}
  out@p(${functionName}(n), x) :~ many(n, x), left(p), "--steps" != ""`,
    `function ${functionName}(${name}: int): int = ${'('.repeat(45)}${name}${' + 1)'.repeat(45)}`,
  );
}

test.each(hostileNames)('the name %s clashes with no generated name', (name) => {
  const machine = new Machine(codeOf(roleNamed(name, `${name}_`), 'n'), 0);
  const declared = machine.code.text.match(/^(function|class) \w+/gm) ?? [];
  expect(declared).toEqual([...new Set(declared)]);
  const fresh = machine.save();
  const sent = (y: number): readonly string[] => {
    const result = machine.tick([message('in', 7, y)]);
    return result.kind === 'ticked' ? result.outbox.map(printOutgoing) : [];
  };
  expect(sent(1)).toEqual(['out@0(46, 7)']);
  machine.load(fresh);
  expect(sent(2)).toEqual(['out@0(46, 7)']);
  expect(machine.facts(0)).toEqual([[7, 2]]);
});

test('an external function is not looked up among the properties of all objects', () => {
  const program = roleOf(
    'out@p(x, valueOf(x)) :~ ping(x), left(p)',
    'function valueOf(x: int): int extern',
  );
  expect(() => runnerOf(program, 'n').settle(message('ping', 1))).toThrow("isn't bound");
});

test('deeply nested expressions are split into functions', () => {
  const deep = (levels: number): string => `${'('.repeat(levels)}x${' + 1)'.repeat(levels)}`;
  const program = roleOf(`  out@p(x, ${deep(150)}) :~ ping(x), left(p)`);
  const node = runnerOf(program, 'n');
  expect(node.settle(message('ping', 7))).toEqual(['out@0(7, 157)']);
  expect(node.code.text).toContain('function part_');
});

test('an expression that fails only on a mix of old and new facts is not a fault', () => {
  // From (1, 2) to (2, 3), the new x joins the old y, and 1 / (x - y) divides by zero.
  const program = roleOf(`
  relation a(x: int)
  relation b(y: int)
  relation h(z: int)
  a(x) :+ in(x, _)
  b(y) :+ in(_, y)
  a(x) :+ a(x), !in(_, _)
  b(y) :+ b(y), !in(_, _)
  h(1 / (x - y)) :- a(x), b(y)
  out@p(z, 0) :~ h(z), left(p)`);
  const machine = new Machine(codeOf(program, 'n'), 0);
  const settle = (x: number, y: number): readonly string[] => {
    const sent: string[] = [];
    let inbox = [message('in', x, y)];
    do {
      const result = machine.tick(inbox);
      if (result.kind === 'fault') return [result.fault.message];
      sent.push(...result.outbox.map(printOutgoing));
      inbox = [];
    } while (!machine.settled);
    return sent;
  };
  expect(settle(1, 2)).toEqual(['out@0(-1, 0)']);
  expect(settle(2, 3)).toEqual([]);
  expect(settle(3, 2)).toEqual(['out@0(1, 0)']);
  // A real division by zero faults in every tick, and the machine keeps its last good state.
  const before = machine.save();
  expect(settle(5, 5)).toEqual(['division by zero']);
  expect(settle(2, 3)).toEqual(['division by zero']);
  machine.load(before);
  expect(settle(2, 3)).toEqual(['out@0(-1, 0)']);
});

test('the records of deleted facts are freed', () => {
  const program = roleOf(`
  relation open(x: int, y: int)
  relation wide(y: int)
  relation size(n: int)
  relation top(x: int)
  open(x, y) :- in(x, y)
  persist open(x, _) until ping(x)
  wide(y) :- open(_, y)
  size(count<x>) :- open(x, _)
  top(max<x>) :- open(x, _)
  out@p(x, n) :~ top(x), size(n), left(p)`);
  const machine = new Machine(codeOf(program, 'n'), 0);
  const settle = (inputs: Parameters<Machine['tick']>[0]): void => {
    machine.tick(inputs);
    while (!machine.settled) machine.tick([]);
  };
  settle([]);
  machine.tick([]);
  const empty = machine.records();
  for (let x = 0; x < 3000; x++) settle([message('in', x, x)]);
  const slot = machine.code.names.indexOf('open');
  expect(machine.carriedCount(slot)).toBe(3000);
  expect(machine.facts(machine.code.names.indexOf('top'))).toEqual([[2999]]);
  for (let x = 2999; x >= 1; x--) settle([message('ping', x)]);
  expect(machine.facts(machine.code.names.indexOf('top'))).toEqual([[0]]);
  settle([message('ping', 0)]);
  machine.tick([]);
  expect(machine.records()).toBe(empty);
  expect(defined(machine.save().carried[slot], 'the relation').size).toBe(0);
});

test('a default and a body that each look up one fact do not clash', () => {
  const node = runnerOf(
    roleOf(`
  timer tick every 10
  relation size(n: int, x: int)
  size(count<1> default 9 over ping(1), 1) :- tick()
  out@p(n, x) :~ size(n, x), left(p)`),
    'n',
  );
  expect(node.tick(message('ping', 1))).toEqual(['out@0(9, 1)']);
  expect(node.tick({ kind: 'timer', timer: 'tick' })).toEqual([]);
  expect(node.tick({ kind: 'timer', timer: 'tick' }, message('ping', 1))).toEqual(['out@0(1, 1)']);
});

test('atoms that share their array of arguments get the same code as copies', () => {
  const program = roleOf(`
  relation round(x: int)
  relation spent(x: int)
  round(x) :+ ping(x)
  persist round(x) until in(x, _)
  spent(x) :+ in(_, x), round(x)
  spent(x) :+ spent(x), round(x)
  out@p(x, y) :~ in(y, x), round(x), !spent(x), left(p)`);
  const arrays = new Map<string, unknown>();
  const shared: Program = JSON.parse(JSON.stringify(program), (key, value) => {
    if (key !== 'args') return value;
    const text = JSON.stringify(value);
    if (!arrays.has(text)) arrays.set(text, value);
    return arrays.get(text);
  });
  expect(codeOf(shared, 'n').text).toBe(codeOf(program, 'n').text);
});
