/** Hand-written wrong steps that aim at the corners of the language. None may be certified. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { rejectionNames } from '../../../src/language/ir/rejection.ts';
import { linksOf } from '../../../src/proof/certify/chain.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import { type Argument, parseWitness } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { commandSet, load } from '../../engine/verify/support.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { verifyTiny } from '../../rules/support/apply-rules.ts';
import { root } from '../../support/files.ts';
import { groupedVoting } from '../../support/grouped.ts';
import { soak } from '../../support/tiers.ts';
import { certify, ruleNamed, stepsOf } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const program = (server: string, declarations = ''): string => `${declarations}
role client external
role front {
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
}
role server {
  relation cell(k: int, x: int)
  relation pair(p: (int, int))
  ${server}
}
channel write(c: client, k: int, x: int): client -> front
channel read(c: client, k: int): client -> front
channel put(c: client, k: int, x: int): front -> server
channel get(c: client, k: int): front -> server
channel out(x: int): server -> client reliable
`;

async function statusOf(
  text: string,
  changes: readonly Change[],
  argument: Argument = { kind: 'equivalent' },
): Promise<string> {
  const witness = { subject: 'server', roles: {}, argument };
  return (await certifyStep(load(text), load(applyChanges(text, changes)), witness, solver)).status;
}

const cells = 'cell(k, x) :- put(_, k, x)  persist cell';
const pairs = 'pair((k, x)) :- put(_, k, x)  persist pair';

/** What the plan does, the server's clauses, the edit, and further declarations. */
const respellings: readonly (readonly [string, string, Change, string?])[] = [
  [
    'divides while the relation after `over` is empty',
    `${cells}  out@c(count<y> default 0 over get(c, _)) :~ cell(_, x), client(c), y = 6 / x`,
    ['persist cell', 'persist cell  relation v(y: int)  v(6 / x) :- cell(_, x)'],
  ],
  [
    'divides although the other item of a tuple does not match',
    `${pairs}  out@c(k) :~ get(c, k), pair((1, 6 / k))`,
    ['persist pair', 'persist pair  relation v(y: int)  v(6 / k) :- get(_, k), pair(_)'],
  ],
  [
    'reads a table that merges its rows',
    'static t(x: int) { (1), (2) }  out@c(x) :~ get(c, _), t(x)',
    ['t(x: int)', 't(x: max<int>)'],
  ],
  [
    'calls a function that has the name of the order',
    'out@c(k) :~ get(c, k), str(k) < "5"',
    ['str(k) < "5"', 'less(str(k), "5")'],
    'function less(a: string, b: string): bool extern',
  ],
  [
    'merges two clauses that each remember their messages',
    `${cells}  out@c(x) :~ cell(1, x), client(c)  out@c(x) :~ cell(2, x), client(c)`,
    [/out@c\(x\) :~ cell\(1.*/, 'out@c(x) :~ cell(k, x), k == 1 || k == 2, client(c)'],
  ],
  [
    'sends only when an event relation changes',
    'cell(k, k) :- get(_, k)  out@c(x) :~ cell(_, x), client(c)',
    ['cell(k, k) :-', 'cell(0, 0) :- client(_), false  cell(k, k) :-'],
  ],
  [
    'waits for another delay',
    `${cells}  out@c(x) :~ after 5 since cell(_, x), client(c)`,
    ['after 5', 'after 6'],
  ],
  ['fires a timer less often', 'timer t every 5  out@c(1) :~ t(), client(c)', ['y 5', 'y 6']],
  ['starts with another fact', `${cells}  init cell(1, 1)`, ['cell(1, 1)', 'cell(1, 2)']],
  [
    'changes a function',
    'out@c(f(k)) :~ get(c, k)',
    ['= x + 1', '= x + 2'],
    'function f(x: int): int = x + 1',
  ],
  [
    'drops a view that only an invariant reads',
    'cell(k, k) :- get(_, k)  out@c(k) :~ get(c, k)',
    ['cell(k, k) :- get(_, k)', ''],
    'invariant asked: out(x) => cell(x, _)',
  ],
  [
    'fills an unused relation that has a key',
    `${cells}  relation v(a: int, b: int) key (a)`,
    ['persist cell', 'persist cell  v(0, k) :- cell(k, _)'],
  ],
  [
    'gives the role a disk',
    cells,
    ['persist cell', 'persist cell  durable relation v(k: int)  v(k) :- get(_, k)'],
  ],
  [
    'makes the host take the role for a replica',
    cells,
    [
      'persist cell',
      `persist cell ${Object.values(rejectionNames)
        .map((name) => `relation ${name}(s: int)`)
        .join(' ')}`,
    ],
  ],
  ['drops an invariant', cells, [/^invariant.*/, ''], 'invariant small: out(x) => x < 9'],
  ['weakens an invariant', cells, ['x < 9', 'x < 99'], 'invariant small: out(x) => x < 9'],
  ['changes a parameter', 'out@c(n) :~ get(c, _)', ['n = 1', 'n = 2'], 'param n = 1'],
  ['changes a row', 'static t(x: int) { (1) }  out@c(x) :~ get(c, _), t(x)', ['(1)', '(2)']],
];

for (const [what, server, change, declarations] of respellings) {
  test(`a plan that ${what}`, async () => {
    expect(await statusOf(program(server, declarations), [change])).not.toBe('certified');
  });
}

test('a dead clause stays if it decides what a durable relation writes', async () => {
  const dead = 'log(k) :+ log(k), false';
  const text = program(`durable relation log(k: int)  log(k) :- get(_, k)  ${dead}
    out@c(k) :~ stable log(k), client(c)`);
  const argument = { kind: 'dead-code', role: 'server', empty: [], unread: [] } as const;
  expect(await statusOf(text, [[dead, '']], argument)).toBe('failed');
  expect(await statusOf(text.replace(dead, `${dead}  persist log`), [[dead, '']], argument)).toBe(
    'certified',
  );
});

test('a wildcard in a tuple matches any item', async () => {
  const text = program(`${pairs}  out@c(k) :~ get(c, k), pair((k, _))`);
  expect(await statusOf(text, [['(k, _))', '(k, y))']])).toBe('certified');
  expect(await statusOf(text, [['(k, _))', '(_, k))']])).toBe('failed');
});

test('a step cannot declare a key for later steps to assume', () => {
  const text = program(cells).replace('cell(k: int, x: int)', '$& key (k)');
  const keysAfter = (...texts: readonly string[]): readonly unknown[] => {
    const trace = texts.map((ir) => ({ ir, witness: null }));
    const chain = { program: { name: 'p', text, parameters: {} }, trace, ir: '' };
    const last = linksOf(chain).at(-1)?.after;
    if (last?.kind !== 'ok') throw new Error('the last text loads');
    return last.value.roles.flatMap(({ relations }) => relations.flatMap((r) => r.dependencies));
  };
  expect(keysAfter(text, text)).toHaveLength(1);
  expect(keysAfter(program(cells), text)).toEqual([]);
  expect(keysAfter(text.replace('cell(k: int, x: int)', 'cell(x: int, k: int)'))).toEqual([]);
  expect(keysAfter(text.replaceAll('cell', 'other'))).toEqual([]);
});

test('a witness keeps a relation that is named __proto__', () => {
  const argument = JSON.parse('{ "kind": "partition", "keys": { "__proto__": [0] } }');
  const parsed = parseWitness({ subject: 'server', roles: {}, argument });
  expect(JSON.stringify(parsed)).toContain('"keys":{"__proto__":[0]}');
});

describe('a partitioning', () => {
  const byKey: Argument = { kind: 'partition', keys: { cell: [0] } };
  const routed = (put: string, get: string): readonly Change[] => [
    ['role server', 'role server parts 2'],
    [/channel put.*/, `$& by (${put})`],
    [/channel get.*/, `$& by (${get})`],
  ];

  test('must route the messages that nobody reads, too', async () => {
    expect(await statusOf(program(cells), routed('k', 'k'), byKey)).toBe('certified');
    expect(await statusOf(program(cells), routed('k', '6 / k'), byKey)).toBe('uncertified');
  });

  test('tells a column from the parameter of the same name', async () => {
    const text = program(
      `${cells}  out@c(y) :~ get(c, k), cell(k, y)`.replace(
        '(k, x) :- put(_, k, x)',
        '(y, y) :- put(_, _, y)',
      ),
      'param x = 1  function f(): int = x',
    ).replace('(c, k, x) :~ write(c, k, x)', '(c, k, y) :~ write(c, k, y)');
    expect(await statusOf(text, routed('f()', 'k'), byKey)).toBe('failed');
  });

  test('cannot leave a message to a partition that may not exist', async () => {
    const text = program(`${cells}  out@c(1) :~ client(c)`);
    const guarded: Change = [':~ client(c)', ':~ client(c), !cell(0, 0), !cell(1, 0)'];
    expect(await statusOf(text, [...routed('k', 'k'), guarded], byKey)).toBe('failed');
  });

  test('cannot use the symbols of the checker in a key', () => {
    const keys = { cell: [{ kind: 'parameter', name: 'the partition' }] };
    const witness = { subject: 'server', roles: {}, argument: { kind: 'partition', keys } };
    expect(parseWitness(witness).kind).toBe('err');
  });
});

describe('a receiver that may crash between two copies of a message', soak, () => {
  const copies = (store: string): string => `
role client external
role server {
  static two(n: int) { (1), (2) }
  relation row(x: int, n: int)
  row(x, n) :- put(_, x), two(n)
  copy@s(z) :~ row(x, n), store(s), z = min(x, n)
}
role store {
  ${store}
}
channel put(c: client, x: int): client -> server reliable
channel ask(c: client, n: int): client -> store reliable
channel copy(x: int): server -> store lossy
channel has(n: int, count: int): store -> client reliable
`;
  const counts = (read: string): string =>
    `held(x) :- copy(x)  persist held  has@c(n, count<x> default 0 over ask(c, n)) :~ ask(c, n), ${read}(x)`;
  const onDisk = 'durable relation held(x: int)';
  const cuts = async (text: string, without = '') => {
    const steps = await stepsOf(ruleNamed('decouple/functional', without), load(text), solver);
    return steps.filter(({ after }) =>
      after.channels.some(({ name, columns }) => name.endsWith('Forward') && columns.length === 2),
    );
  };

  const collected = `relation held(x: int)  relation top(x: int)
    held(x) :- copy(x)  top(max<x>) :- held(x)  persist held(x) until top(t), x < t
    has@c(n, t) :~ ask(c, n), top(t)  has@c(n, 0) :~ ask(c, n), !top(_)`;

  test.each([
    ['reads a fact before its flush', `${onDisk}  ${counts('held')}`],
    ['collects garbage in memory', collected],
  ])('can tell the copies apart if it %s', async (_, store) => {
    const text = copies(store);
    const pools = [commandSet('put(0, 1)', 'ask(0, 1)', 'ask(0, 2)', 'ask(0, 3)')];
    const scope = { crashes: 1, statesMax: 200_000, statesPerSearchMax: 200_000 };
    const verdicts = (await cuts(text, 'repeats-harmless')).map(
      ({ before, after }) => verifyTiny(before, after, pools, scope).verdict,
    );
    expect(verdicts).toContain('violated');
    expect(await cuts(text)).toHaveLength(0);
  });

  test('absorbs them if it reads only the disk, which the checker cannot show', async () => {
    const steps = await cuts(copies(`${onDisk}  ${counts('stable held')}`));
    expect(steps).not.toEqual([]);
    for (const { before, after, witness } of steps) {
      expect((await certifyStep(before, after, witness, solver)).status).toBe('uncertified');
    }
  });
});

test('a step must keep the family of each role', async () => {
  const text = `${groupedVoting}param others = 2\n`;
  const witness = { subject: 'voter', roles: {}, argument: { kind: 'equivalent' } } as const;
  const statusAfter = async (plan: string): Promise<string> =>
    (await certifyStep(load(text), load(plan), witness, solver)).status;
  expect(await statusAfter(text)).toBe('certified');
  expect(await statusAfter(text.replaceAll('groups shards', 'groups others'))).toBe('failed');
});

test('a new parameter cannot capture a variable of a clause that prints as before', async () => {
  const text = readFileSync(join(root, 'test/cases/trust/captured-name.ir'), 'utf8');
  const step = at(await stepsOf(ruleNamed('normalize/slow-path'), load(text), solver), 0);
  const statusWith = async (name: string): Promise<string> =>
    (await certify(step, solver, `param ${name} = 1\n${printProgram(step.after)}`)).status;
  expect(await statusWith('unused')).toBe('certified');
  expect(await statusWith('amount')).not.toBe('certified');
});
