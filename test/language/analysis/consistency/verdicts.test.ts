/** The verdicts of the cases, of other spellings of their ideas, and of near misses. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { replicate } from '../../../../rules/replicate/lattice/construct.ts';
import { at } from '../../../../src/base/assert.ts';
import { reportStreams } from '../../../../src/language/analysis/consistency/verdicts.ts';
import { storesOf } from '../../../../src/language/ir/stale.ts';
import { consistency } from '../../../../src/tools/api/consistency.ts';
import { load } from '../../../engine/verify/support.ts';
import { root } from '../../../support/files.ts';
import { programText } from './random-programs.ts';

const caseText = (name: string): string =>
  readFileSync(join(root, 'test/cases/lattices', `${name}.ir`), 'utf8');
const lastOutput = (text: string) => consistency(load(text)).at(-1);
const racy = 'order-dependent';

test.each(
  Object.entries({
    anna: ['confluent', 'convergent'],
    'broadcast-reaches-all': ['confluent'],
    cart: [racy],
    'cart-sealed': ['confluent'],
    deadlock: ['confluent', 'confluent'],
    garbage: ['confluent', racy],
    'kvs-lww': ['confluent', 'convergent'],
    'kvs-lww-hot': ['confluent', 'convergent'],
    'kvs-talk': ['confluent', racy],
    over18: ['confluent', 'confluent'],
    'over18-transient': ['confluent', racy],
    youngest: [racy, racy],
  }),
)('%s.ir has the verdicts %j', (name, expected) => {
  const outputs = consistency(load(caseText(name)));
  expect(outputs.map((each) => each.consistency)).toEqual(expected);
  for (const { inputs, runs } of outputs.flatMap(({ witness }) => witness ?? [])) {
    expect(inputs.length).toBeLessThanOrEqual(3);
    expect(runs[0].outputs).not.toEqual(runs[1].outputs);
    for (const { steps } of runs) {
      const taken = steps.flatMap(({ takes }) => takes);
      expect(inputs.filter((input) => !taken.some((fact) => input.includes(fact)))).toEqual([]);
    }
  }
});

test.each([
  ['cart-sealed', 'k >= total', 'total == k', 'confluent'],
  ['cart-sealed', 'n >= 0, n < total', 'n > 0, total >= n', 'confluent'],
  [
    'cart-sealed',
    'persist manifest',
    'persist manifest persist sealed persist removed',
    'confluent',
  ],
  [
    'cart-sealed',
    'removed(cart, item) :- sealed(',
    'removed(cart, item) :- manifest(_, ',
    'confluent',
  ],
  ['cart-sealed', 'k >= total', 'k >= total - 1', racy],
  ['cart-sealed', 'false), n >= 0, n < total', 'false)', racy],
  ['cart-sealed', 'client -> replica key (cart, n)', 'client -> replica', racy],
  ['anna', 'replicas = 3', 'replicas = 500', 'convergent'],
  [
    'anna',
    'epoch(), dirty(k), cell(k, x), replica(r), r != me',
    'cell(k, x), replica(r), ordinal(r) == (ordinal(me) + 1) % replicas',
    'convergent',
  ],
  ['anna', 'r != me', 'ordinal(r) == (ordinal(me) + 1) % replicas', racy],
  ['anna', 'r != me', 'r != me, k > 0', racy],
  ['anna', 'cell(k, x) :- gossip(k, x)', '', racy],
  ['anna', 'dirty(k) :+ dirty(k), !epoch()', '', racy],
  ['anna', ' duplicating', '', racy],
])('%s.ir with `%s` replaced by `%s` is %s', (name, from, to, expected) => {
  expect(caseText(name)).toContain(from);
  expect(lastOutput(caseText(name).replaceAll(from, to))?.consistency).toBe(expected);
});

const kept = 's(x, y) :- a(x, y) persist s';
const sets = 's(x, {y}) :- a(x, y) persist s';
const votes = 'v(x, p, y) :- vote(x, p, y) persist v';
const tail = `channel vote(x: int, p: node, y: int): client -> node key (x, p)
channel manifest(ids: list<int>): client -> node key ()
channel hop(x: int, y: int): node -> node
function enough(n: int): bool = 2 * n > 3`;

test.each([
  [`${kept} n(x, count<y>) :- s(x, y)`, 'n(x, k), enough(k), y = 0', 'confluent'],
  [`${kept} n(x, count<y>) :- s(x, y)`, 'n(x, k), k == 1, y = 0', racy],
  [`${kept} hop@me(x, count<y>) :~ s(x, y)`, 'hop(x, k), k > 1, y = 0', 'confluent'],
  [`${kept} n(x, sum<y>) :- s(x, y), y > 0`, 'n(x, k), k > 1, y = 0', 'confluent'],
  [`${kept} n(x, sum<y>) :- s(x, y)`, 'n(x, k), k > 1, y = 0', racy],
  [sets, 's(x, all), size(all) > 1, contains(all, 1), y = 0', 'confluent'],
  [sets, 's(x, all), !contains(all, 1), y = 0', racy],
  [sets, 's(x, all), y in all', 'confluent'],
  [kept, 'a(x, y), s(x, y)', 'confluent'],
  ['', 'a(x, y), b(x, _)', racy],
  [`${votes} n(x, count<p>) :- v(x, p, _)`, 'n(x, 2), !v(x, _, 0), y = 0', 'confluent'],
  [`${votes} n(x, count<p>) :- v(x, p, _)`, 'n(x, k), k >= 1, !v(x, _, 0), y = 0', racy],
  [
    `${votes} open(x) :- v(x, _, _), node(p), !v(x, p, _)`,
    'v(x, _, y), !open(x), !v(x, _, 0)',
    'confluent',
  ],
  [
    's(x, y) :- b(x, y) persist s m(l) :- manifest(l) persist m n(count<x>, sum<y, x>) :- s(x, y), m(l), x in l',
    'm(l), n(x, y), x == size(l)',
    'confluent',
  ],
])('after `%s`, sending `%s` is %s', (clauses, body, expected) => {
  const text = programText(`${clauses}\nout@c(x, y) :~ ${body}, client(c)`, {
    members: 2,
    b: 'key (x)',
    tail,
  });
  expect(lastOutput(text)?.consistency).toBe(expected);
});

test.each([
  [' duplicating', '', ': the channel `gossip` may lose messages'],
  ['r != me', 'r > me', ': `r > me` restricts it'],
  [':- gossip(k, x)', '$&, k != 77', ': `k != 77` restricts it'],
  ['v)) :- put', 'v)) :+ put', ''],
])('anna.ir with `%s` replaced by `%s` blames its gossip', (from, to, why) => {
  expect(lastOutput(caseText('anna').replace(from, to))).toMatchObject({
    reason: `gossip is not shown to bring every write of \`cell\` to every \`replica\`${why}`,
    remedies: [{ kind: 'gossip' }, { kind: 'coordinate' }],
  });
});

test('an expiry is transient although its relation is kept, and the remedy works', () => {
  const sending = (body: string) =>
    lastOutput(
      programText(`${kept} w(x) :- b(x, _) persist w due(x) :- after 9 since w(x) persist due
        out@c(x, y) :~ ${body}, client(c)`),
    );
  for (const other of ['s(x, y)', 'a(x, y)']) {
    const output = sending(`after 9 since w(x), ${other}`);
    expect(output?.reason).toMatch(/^the expiry of the delay on `w` lasts one tick/);
    expect(output?.remedies[0]?.text).toMatch(/^keep the expiry/);
  }
  expect(sending('due(x), s(x, y)')?.consistency).toBe('confluent');
});

test.each([
  [
    'relation m(l: map<int, max<int>>) m({x: y}) :- s(x, y)',
    'm(l), (x, y) in l',
    'the enumeration',
  ],
  ['m(collect<y>) :- s(_, y)', 'm(l), (x, y) in indexed(l)', 'the enumeration'],
  ['m(x, count<y>) :- s(x, y)', 'm(x, 1), y = 0', '`m(x, 1)`'],
])('after `%s`, the cause of `%s` quotes only what the user wrote', (clauses, body, use) => {
  const output = lastOutput(programText(`${kept} ${clauses} out@c(x, y) :~ ${body}, client(c)`));
  expect(new Set(output?.causes.map(({ text }) => text))).toEqual(
    new Set([`${use} needs the exact value of \`m\`, which may still change`]),
  );
});

test.each([
  ['m(max<y>) :- s(_, y)', 'm(y), s(x, _), x * y > 3'],
  ['m(max<y>) :- s(_, y)', 'm(y), abs(y) > 3'],
  [
    'w(0) :- b(_, _) persist w m(x, max<y> default 0 over w(x)) :- w(x), s(_, y)',
    'm(_, y), y >= 0',
  ],
])('after `%s`, negative inputs show that `%s` is no threshold', (clauses, body) => {
  const output = lastOutput(programText(`${kept} ${clauses} out@c(0, 0) :~ ${body}, client(c)`));
  expect(output?.witness?.inputs.join()).toMatch(/-\d/);
});

test.each([
  ['epoch(), replica(r)', 'convergent'],
  ['epoch(), replica(r), ordinal(r) == (ordinal(me) + 1) % replicas', 'convergent'],
  ['epoch(), replica(r), ordinal(r) == 0', racy],
  ['epoch(), replica(r), !cell(_, _)', racy],
  ['get(_, _, _), replica(r)', racy],
  ['replica(r)', racy],
])('replicas that pull on `%s` are %s', (body, expected) => {
  const pulling = `pull@r(me) :~ ${body}\ngossip@r(k, x) :~ pull(r), cell(k, x)`;
  const text = caseText('anna')
    .replace(/gossip@r.*/, pulling)
    .replace(' duplicating', '\nchannel pull(r: replica): replica -> replica');
  expect(lastOutput(text)?.consistency).toBe(expected);
});

test('a clock does not converge, and has no complete run to show', () => {
  const clock = 'relation n(k: max<int>) init n(0) persist n timer t every 9 n(k + 1) :+ t(), n(k)';
  const output = lastOutput(programText(`${clock} out@c(x, k) :~ q(x, _), n(k), client(c)`));
  expect(output).toMatchObject({ consistency: 'unknown', witness: null });
});

test('a bag counts the answers to a duplicated request', () => {
  const text = caseText('kvs-talk').replace('done(id: int): server -> client', '$& bag');
  expect(consistency(load(text))[0]).toMatchObject({
    consistency: racy,
    causes: [{ sensitiveTo: 'duplication' }, {}],
  });
});

test('partitions converge only if each key has one partition', () => {
  const by = (route: string) =>
    lastOutput(
      caseText('kvs-lww')
        .replace('role server', '$& parts 2')
        .replaceAll('key (c, id)', `$& by (${route})`),
    );
  expect([by('k')?.consistency, by('id')?.consistency]).toEqual(['convergent', racy]);
});

test('the replicas that the optimizer builds converge', () => {
  const program = load(caseText('kvs-lww'));
  const { after } = replicate(program, at(storesOf(program), 0), 3);
  expect(consistency(after).map((each) => each.consistency)).toEqual(['confluent', 'convergent']);
});

test('the first cause is one that the witness reaches', () => {
  const clauses =
    'out@c(x, 0) :~ b(x, _), s(x, _), x != x, client(c) out@c(x, y) :~ q(x, _), s(x, y), client(c)';
  const output = lastOutput(programText(`${kept} ${clauses}`));
  expect(output?.causes.map(({ clause }) => clause)).toEqual(['node.4', 'node.3']);
  expect(output?.remedies.map(({ kind }) => kind)).toEqual(['keep', 'answer', 'coordinate']);
});

test('streams report their growth and what they are sensitive to', () => {
  const streams = reportStreams(load(caseText('anna')));
  expect(Object.fromEntries(streams.map((each) => [each.name, each]))).toMatchObject({
    cell: { kind: 'growing', moving: ['x'], sensitiveTo: [] },
    value: { kind: 'reads', sensitiveTo: ['order', 'duplication'] },
  });
});
