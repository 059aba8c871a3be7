/** Imported programs compute what the `datalog!` macro would. The expected replies are by hand. */

import { expect, test } from 'vitest';
import { run } from '../../../tools/cli/support.ts';
import { type Extra, imported, importFiles, replies, server } from './support.ts';

const sales = {
  server: {
    inputs: {
      sale: [
        [1, 10, 5],
        [1, 11, 5],
        [2, 12, 1],
        [2, 10, 9],
      ],
    },
  },
};

const onSales = (rules: string) => server(`.input sale\n${rules}`, sales);

test.each([
  [
    'count(*) counts rows that differ only under `_`',
    'tell@c(g, count(*)) :~ ask(c, _), sale(g, _, _)',
    ['[1,2]', '[2,2]'],
  ],
  [
    'count(x) counts distinct values',
    'tell@c(g, count(p)) :~ ask(c, _), sale(g, _, p)',
    ['[1,1]', '[2,2]'],
  ],
  [
    'count(*) of a whole group is 1',
    'one(g) :- sale(g, _, _)\nn(g, count(*)) :- one(g)\ntell@c(g, k) :~ ask(c, _), n(g, k)',
    ['[1,1]', '[2,1]'],
  ],
  [
    'sum adds equal values of different rows',
    'tell@c(g, sum(p)) :~ ask(c, _), sale(g, i, p)',
    ['[1,10]', '[2,10]'],
  ],
  ['min and max are independent', 'tell@c(min(i), max(p)) :~ ask(c, _), sale(_, i, p)', ['[10,9]']],
  [
    'two choices come from one row',
    'tell@c(choose(i), choose(p)) :~ ask(c, _), sale(g, i, p), (g == 2)',
    ['[10,9]'],
  ],
  [
    'index() numbers rows',
    'at(g, index()) :- sale(g, _, _)\ntell@c(g, i) :~ ask(c, _), at(g, i)',
    ['[1,0]', '[1,1]', '[2,2]', '[2,3]'],
  ],
  [
    'index() numbers groups',
    'at(g, max(p), index()) :- sale(g, _, p)\ntell@c(p, i) :~ ask(c, _), at(_, p, i)',
    ['[5,0]', '[9,1]'],
  ],
  [
    'collect_vec and patterns',
    'all(g, collect_vec(i, p)) :- sale(g, i, p)\ntell@c(i, p) :~ ask(c, _), all(g, *(i, p)), (g > 1)',
    ['[10,9]', '[12,1]'],
  ],
  [
    'a variable only under `!` matches anything',
    'tell@c(g, n) :~ ask(c, n), sale(g, _, _), !sale(n, x, y), !sale(z, z2, g)',
    ['[2,3]'],
  ],
  [
    'less_than generates',
    'tell@c(x, y) :~ ask(c, n), less_than(x, n), less_than(y, x)',
    ['[1,0]', '[2,0]', '[2,1]'],
  ],
  [
    'less_than tests a bound variable',
    'tell@c(g, p) :~ ask(c, n), sale(g, _, p), less_than(p, n).',
    ['[2,1]'],
  ],
  [
    "arithmetic has Rust's precedence",
    'tell@c(10 + n % 2, (10 + n) * 2 - 1) :~ ask(c, n)',
    ['[11,25]'],
  ],
])('%s', async (_, rules, expected) => {
  expect(await replies(rules.includes('sale') ? onSales(rules) : server(rules))).toEqual(expected);
});

test.each([
  ['a parameter', 'n * 2', ['[3,14]']],
  ['an expression over me', 'me + 4', ['[3,4]']],
  ['a string', '"x"', ['[3,"x"]']],
  ['rows', [4, 'me'], ['[3,0]', '[3,4]']],
  ['a range whose index hides a parameter', 'n * 5 for n < 2', ['[3,0]', '[3,5]']],
  ['the members of a role', 'members server', ['[3,0]']],
])('an input can be %s', async (_, value, expected) => {
  const extra = { top: { params: { n: 7 } }, server: { inputs: { v: value } } };
  expect(await replies(server('.input v\ntell@c(n, x) :~ ask(c, n), v(x)', extra))).toEqual(
    expected,
  );
});

test('an initial input holds later only if it is persisted', async () => {
  const rules =
    '.input a\n.input b\n.persist a\nv(x) :- a(x)\nv(x) :- b(x)\ntell@c(n, x) :~ ask(c, n), v(x)';
  const inputs = { a: { initially: 1 }, b: { initially: 2 } };
  expect(await replies(server(rules, { server: { inputs } }))).toEqual(['[3,1]']);
});

test('rules may add to an input and to a channel', async () => {
  const rules =
    '.input v\nv(x + 1) :- ask(_, x)\nask(c, 0) :- ask(c, _)\ntell@c(n, x) :~ ask(c, n), v(x), (x > n)';
  expect(await replies(server(rules, { server: { inputs: { v: 2 } } }))).toEqual([
    '[0,1]',
    '[0,2]',
    '[0,4]',
    '[3,4]',
  ]);
});

test('names that our language reserves, or that are taken, are changed', async () => {
  const rules = `
    role(me, if) :- ask(me, if)
    server(type, key) :- role(type, key), (key > 0)
    in(until, f) :- server(until, f)
    tell@client(in, relation) :~ in(client, in), in(_, relation), (relation == in)`;
  expect(await replies(server(rules, { top: { params: { f: 1 } } }))).toEqual(['[3,3]']);
});

const workers = (rules: string, inputs: object): Extra => ({
  top: { params: { n: 2 } },
  roles: {
    worker: {
      size: '3 * n',
      rules: `.async job .async done .input id\n${rules}\n`,
      inputs: { id: 'me', ...inputs },
    },
  },
  channels: { job: { from: 'server.work', to: 'worker' }, done: { from: 'worker', to: 'server' } },
});

test('address arithmetic reaches one partition of each group', async () => {
  const extra = workers(
    '.input group .input boss\ndone@b(c, i, g) :~ job(c), id(i), group(g), boss(b)',
    { group: 'me / n', boss: 0 },
  );
  const rules = `.async work .async done .input start .input parts
    work@(s + k % m)(c) :~ ask(c, k), start(s), parts(m)
    tell@c(i, g) :~ done(c, i, g)`;
  const files = server(rules, {
    ...extra,
    server: { inputs: { start: 'i * n for i < 3', parts: 'n' } },
  });
  expect(await replies(files)).toEqual(['[1,0]', '[3,1]', '[5,2]']);
  expect(imported()).toContain('channel done(c: client, i: worker, g: int)');
});

test('a column with both addresses and integers holds integers', async () => {
  const extra = workers('.input boss\ndone@b(c, i) :~ job(c), id(i), boss(b), (i > 3)', {
    boss: 'members server',
  });
  const rules = `.async work .async done .input all
    work@w(c) :~ ask(c, n), all(w), !ask(c, w)
    seen(c, i) :- done(c, i)
    seen(c, i * 10) :- done(c, i)
    tell@c(i, 0) :~ seen(c, i), !all(i)`;
  const files = server(rules, { ...extra, server: { inputs: { all: 'members worker' } } });
  expect(await replies(files)).toEqual(['[40,0]', '[50,0]']);
});

test('two roles of one file can send to the same relation', async () => {
  const helper = (factor: number): string =>
    `datalog!(r##"\r\n.async job .async done .input boss\r\ndone@b(c, ${factor} * n) :~ job(c, n), boss(b) # "#\r\n"##);`;
  const role = (block: number) => ({
    file: 'helpers.rs',
    block,
    inputs: { boss: 'members server' },
  });
  const rules = `.async toA .async toB .async done
    toA@0(c, n) :~ ask(c, n)
    toB@0(c, n) :~ ask(c, n)
    tell@c(n, n) :~ done(c, n)`;
  const channels = {
    toA: { from: 'server', to: 'a.job' },
    toB: { from: 'server', to: 'b.job' },
    done: { from: 'a', to: 'server' },
    doneB: { from: 'b.done', to: 'server.done' },
  };
  const files = server(rules, { roles: { a: role(1), b: role(2) }, channels });
  expect(await replies({ ...files, 'helpers.rs': helper(2) + helper(3) })).toEqual([
    '[6,6]',
    '[9,9]',
  ]);
});

test('mappings compute and filter at both ends', async () => {
  const extra = {
    top: { declare: 'function twice(x: int): int = 2 * x' },
    ask: { receive: '(c, n) -> (c, twice(n), n)' },
    tell: { send: '(to, x) -> (to, x, str(x)) when x != 3' },
  };
  const rules = 'tell@c(a) :~ ask(c, a, _)\ntell@c(b) :~ ask(c, _, b)';
  expect(await replies(server(rules, extra))).toEqual(['[6,"6"]']);
});

test('a body that stays true is sent again, with a warning', async () => {
  const files = (resend?: string) =>
    server('.persist open\nopen(c, n) :- ask(c, n)\ntell@c(n, n) :~ open(c, n)', {
      server: { resend },
    });
  expect((await importFiles(files())).err).toContain('warning[DD0020]');
  expect(imported()).toContain('timer resend every 100');
  expect(imported()).toContain('tell@c(n, n) :~ resend(), open(c, n)');
  // The workload repeats one request, whose reply is then not sent again.
  expect((await importFiles(files('never'))).err.match(/\w+(?=\]:)/g)).toEqual(['IM0003']);
  expect(imported()).not.toContain('resend');
});

const held =
  'held(c, n) :- ask(c, n)\ntotal(c, count(n)) :- held(c, n)\nfull(c, k) :- total(c, k), (k > 0)\ntell@c(k, k) :~ full(c, k)';

test.each([
  ['is one tick late', 'late(c, n) :+ ask(c, n)\ntell@c(n, n) :~ late(c, n)', false],
  ['deletes its own cause', `${held}\nheld(c, n) :+ held(c, n), !full(c, _)`, false],
  ['deletes only other facts', `${held}\nheld(c, n) :+ held(c, n), !full(c, n)`, true],
  [
    'has a second cause',
    `${held}\nheld(c, n) :+ held(c, n), !full(c, _)\nfull(c, 1) :- old(c)\n.persist old\nold(c) :- ask(c, _)`,
    true,
  ],
  [
    'sets the flag that stops it',
    '.persist w\nw(c) :- ask(c, _)\ntold() :+ w(_)\ntell@c(0, 0) :~ w(c), !told()',
    false,
  ],
  [
    'sets that flag only sometimes',
    '.persist w\nw(c, n) :- ask(c, n)\ntold() :+ w(_, n), (n > 5)\ntell@c(0, 0) :~ w(c, _), !told()',
    true,
  ],
])('whether a send needs a timer if its body %s', async (_, rules, needsTimer) => {
  expect((await importFiles(server(rules))).status).toBe(0);
  expect(imported().includes('timer resend')).toBe(needsTimer);
});

test('timers with one period are one timer, and two in one rule get a warning', async () => {
  const rules =
    '.input a .input b .persist w\nw(c) :- ask(c, _)\ndue() :- a()\ntell@c(0, 0) :~ w(c), due(), b()';
  const files = (b: string) => server(rules, { server: { inputs: { a: 'every 10', b } } });
  expect(await replies(files('every 10'))).toContain('[0,0]');
  expect((await importFiles(files('every 20'))).err).toContain(
    'needs `a` and `b` in the same tick',
  );
});

test('outputs are dropped, kept or logged, and comments stay', async () => {
  const rules = `
    .output debug .output audit .output journal
    #### Records
    debug(n) :- ask(_, n)
    audit(n) :- ask(_, n) // for the invariant
    journal(n) :- ask(_, n)
    written(c, n) :+ ask(c, n) # after the flush
    tell@c(n, n) :~ written(c, n)`;
  const extra = {
    top: { declare: 'invariant audited: tell(n, _) => audit(n)' },
    server: { outputs: { debug: 'drop', audit: 'keep', journal: 'durable' }, stable: ['written'] },
  };
  expect(await replies(server(rules, extra))).toEqual(['[3,3]']);
  expect(imported()).toContain('// Records\n  // A rule for `debug` is left out.');
  expect(imported()).toContain('audit(n) :- ask(_, n) // for the invariant');
  expect(imported()).toContain('durable relation journal(n: int)');
  expect(imported()).toContain(':~ stable written(c, n)');
  expect((await run('check', 'app.ir')).out).toContain('no problems');
});
