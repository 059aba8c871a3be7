/**
 * Tests which invariants are proved for the shipped protocols, and that no violated invariant is
 * proved.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Program } from '../../../src/language/ir/program.ts';
import { proveInvariants } from '../../../src/proof/prove/invariants/prove-invariants.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { root } from '../../support/files.ts';
import { programOf, protocolMutants, shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

async function provedIn(program: Program, names: readonly string[]): Promise<readonly string[]> {
  const invariants = program.invariants.filter(({ name }) => names.includes(name));
  const proofs = await proveInvariants({ ...program, invariants }, solver);
  return proofs.flatMap(({ invariant, outcome }) =>
    outcome.kind === 'proved' && names.includes(invariant.name) ? [invariant.name] : [],
  );
}

test.each([
  ['2pc', ['voteOnDisk', 'decisionOnDisk', 'ackOnDisk']],
  ['2pc-recovery', ['voteOnDisk', 'commitOnDisk']],
  ['abd', ['validity', 'writingOnDisk']],
  ['blob-store', ['genuine']],
  // `oneValue` follows from the other invariants and from the keys of client messages.
  ['chain', ['oneValue', 'validity', 'sentOnDisk']],
  ['kvs', ['validity']],
  ['quota', ['asked']],
  ['voting', ['asked']],
])('the invariants of %s are proved: %s', async (name, names) => {
  expect(await provedIn(shipped(name), names)).toEqual(names);
});

test('an invariant is proved with the lemmas that its program declares', async () => {
  const text = readFileSync(join(root, 'test/data/programs/flat-tickets.ir'), 'utf8');
  expect(await provedIn(programOf({ name: 'tickets.ir', text }), ['unique'])).toEqual(['unique']);
});

const violated = protocolMutants().flatMap(({ name, source, expectation }) =>
  expectation.kind === 'violates' ? [{ name, source, invariants: expectation.invariants }] : [],
);

test('there are broken programs that violate invariants', () => {
  expect(violated.length).toBeGreaterThan(15);
});

test.each(violated)(
  '$name: no violated invariant is proved',
  soak,
  async ({ source, invariants }) => {
    // Drop the lemmas, with which Paxos takes a minute.
    expect(await provedIn({ ...programOf(source), lemmas: [] }, invariants)).toEqual([]);
  },
);

/** Builds a server that answers queries from stored facts, with one invariant named `x`. */
const storeWith = (clauses: string, invariant: string): Program =>
  programOf({
    name: 'told.ir',
    text: `
role client external
role server[2] {
  relation known(k: int, v: int)
  ${clauses}
  said@c(k, v) :~ ask(c, k), known(k, v)
}
channel tell(k: int, v: int): client -> server
channel ask(c: client, k: int): client -> server
channel said(k: int, v: int): server -> client
invariant x: ${invariant}`,
  });

const keeping = 'known(k, v) :- tell(k, v) persist known';

test.each([
  ['a fact at one member is at all members', keeping, 'known(k, v), server(p) => known@p(k, v)'],
  ['swapped columns', keeping, 'said(k, v) => tell(v, k)'],
  [
    'a value computed by a count',
    'known(count<v>, k) :- tell(k, v) persist known',
    'known(k, v) => tell(v, k)',
  ],
  [
    'a property of only one of two clauses',
    `${keeping} known(k, 0) :- ask(_, k)`,
    'known(k, v) => tell(k, v)',
  ],
  ['an initial fact', `${keeping} init known(1, 2)`, 'known(k, v) => tell(k, v)'],
  ['two facts of one key', keeping, 'known(k, v), known(k, w) => v == w'],
])('not proved: %s', async (_, clauses, invariant) => {
  expect(await provedIn(storeWith(clauses, invariant), ['x'])).toEqual([]);
});

test.each([
  ['every answer was stored by a client', keeping, 'said(k, v) => tell(k, v)'],
  ['a maximum is one of its inputs', 'known(k, max<v>) :- tell(k, v)', 'known(k, v) => tell(k, v)'],
  [
    'by induction through a loop',
    `${keeping} known(k, v) :+ known(k, v), ask(_, k)`,
    'known(k, v) => tell(k, v)',
  ],
  [
    'a property that excludes the initial fact',
    `${keeping} init known(1, 2)`,
    'known(k, v), k != 1 => tell(k, v)',
  ],
])('proved: %s', async (_, clauses, invariant) => {
  expect(await provedIn(storeWith(clauses, invariant), ['x'])).toEqual(['x']);
});

test.each([
  ['an aggregate for the next tick', 'a(k) :+ put(k)  b(max<k>) :+ put(k)', 'now: a(k) => b(k)'],
  [
    'two delays',
    'r(k) :- put(k)  persist r  a(k) :- after 1 since r(k)  b(k) :- after 20 since r(k)',
    'now: a(k) => b(k)',
  ],
  [
    'a variable of `over`',
    'd(k, 7) :- put(k)  t(k, max<v> default 7 over d(k, v)) :- put(k), put(v)',
    ': t(_, m) => m == 7',
  ],
  [
    'two defaults',
    't(count<k> default 0 over put(_), max<k> default 0 over put(_)) :- put(k), false',
    'now: put(_) => t(0, 5)',
  ],
  [
    'merged messages',
    'm@me({k}) :~ put(k)  r(size(s)) :- m(s)',
    ': r(n) => m(s), size(s) == n  channel m(s: set<int>): server -> server',
  ],
  ['another node', 'r(k) :- put(k)  peer(p) :- server(p)', 'now: r(k), peer(p) => r@p(k)'],
  [
    'a table that is named like a relation',
    'static s(x: int) { (7) }  r(x) :- put(_), s(x)',
    ': r(x) => x == 1  role other { relation s(x: int) init s(1) persist s }',
  ],
  ['a variable `any`', 'r(k, -1) :- put(k), k >= 0  n(count<x>) :- r(x, any)', ': n(_) => false'],
  ['a variable `_1`', 'r(k, 1) :- put(k)  m(_1, max<y>) :- r(_1, y)', ': m(a, b) => a == b'],
  ['a timer', 'timer t every 5  r(1) :- t()  r(k) :- put(k)', ': r(_) => t()'],
  [
    'a lattice that forgets',
    'relation m(v: max<int>)  m(k) :- put(k)',
    'now: put(k), m(v) => v == k',
  ],
  ['the wrong extreme', 'relation m(v: min<int>)  m(k) :- put(k)', 'now: put(k), m(v) => k <= v'],
  [
    'two lattice columns',
    'relation m(v: max<int>, w: min<int>)  m(k, k) :- put(k)',
    'now: m(v, w) => v == w',
  ],
  [
    'a flushed lattice',
    'durable relation m(v: max<int>)  m(k) :- put(k)  m(0) :+ put(_)',
    ': stable m(v) => m(v)',
  ],
  [
    'a variable that is named like a function',
    'a(k) :- put(k)',
    'now: a(k), defined(k()) => k == k()  function k(): int extern',
  ],
  ['a division', 'a(k) :- put(k)', ': a(k) => 10 / k == 10 / k'],
  ['an overflow', 'a(k) :- put(k)', ': a(k) => k + 1 > k'],
])('a false invariant about %s is not proved', async (_, clauses, invariant) => {
  const text = `role client external  role server[2] { ${clauses} }
    channel put(k: int): client -> server  invariant x ${invariant}`;
  expect(await provedIn(programOf({ name: 'false.ir', text }), ['x'])).toEqual([]);
});

test.each([
  [
    'a maximum',
    'relation m(v: max<int>)  m(k) :- put(k)',
    'invariant x now: put(k), m(v) => k <= v',
  ],
  ['a minimum', 'relation m(v: min<int>)  m(k) :- put(k)', 'invariant x now: m(v) => put(v)'],
  [
    'a lattice on disk',
    'durable relation m(v: max<int>)  m(k) :- put(k)  persist m',
    'lemma x now: ever stable m@me(v) => stable m(w), v <= w',
  ],
  [
    'arithmetic in a head',
    'init n(0)  n(v + 1) :+ n(v), put(_)  n(v) :+ n(v), !put(_)',
    'lemma x now: n(v), n(w) => v == w, v >= 0',
  ],
  [
    'an assumption',
    'n(k) :- put(k)',
    'assume small now: put(k) => k < 9  invariant x now: n(k) => k < 10',
  ],
])('a statement about %s is proved', async (_, clauses, claim) => {
  const text = `role client external  role server[2] { ${clauses} }
    channel put(k: int): client -> server  ${claim}`;
  expect(await provedIn(programOf({ name: 'true.ir', text }), ['x'])).toEqual(['x']);
});

test.each([
  ['sum<k, g>', true],
  ['sum<k>', false],
])('whether `%s` of counts is taken for a count is %s', async (sum, isTrue) => {
  const text = `role client external
    role server { sizes(g, count<v>) :- put(g, v)  total(${sum}) :- sizes(g, k) }
    channel put(g: int, v: int): client -> server
    lemma x now: total(n) => n <= sent where sent = count<g, v>: put@me(g, v)`;
  const proofs = await proveInvariants(
    programOf({ name: 'sum.ir', text }),
    solver,
    undefined,
    'without overflow',
  );
  expect(proofs[0]?.outcome.kind === 'proved').toBe(isTrue);
});

test('a proof uses the inferred provenance of a stored fact', async () => {
  const text = `role client external
    role server[2] { known(k) :+ tell(k)  persist known  odd(k) :- known(k), !valid(k)  valid(k) :- known(k), k > 0 }
    channel tell(k: int): client -> server
    assume positive: tell(k) => k > 0
    invariant x now: odd(_) => false`;
  const [proof] = await proveInvariants(programOf({ name: 'known.ir', text }), solver);
  expect(proof?.outcome).toMatchObject({
    kind: 'proved',
    restsOn: ['positive'],
    inferred: ['known(v1) => ever tell@me(v1)'],
  });
});

const oneInput = 'invariant x now: put(a), put(b) => a == b';
const oneHolder = 'lemma x now: n(_), ever n@p(_) => p == me';

test.each([
  ['server sequential', oneInput, true],
  ['server', oneInput, false],
  ['server sequential', 'invariant x: put(a), put(b) => a == b', false],
  ['server sequential', oneHolder, true],
  ['server[2] sequential', oneHolder, false],
  ['server of other sequential', oneHolder, false],
])('for `role %s`, whether `%s` is proved is %s', async (role, claim, isTrue) => {
  const text = `role client external  role other[2] {}
    role ${role} { n(k) :- put(k) }
    channel put(k: int): client -> server
    ${claim}`;
  expect(await provedIn(programOf({ name: 'one.ir', text }), ['x'])).toEqual(isTrue ? ['x'] : []);
});

async function isProved(clauses: string, lemmas: string): Promise<boolean> {
  const text = `role client external  role server[2] { ${clauses} }
    channel put(k: int): client -> server  ${lemmas}`;
  return (await provedIn(programOf({ name: 'lemmas.ir', text }), ['x'])).length > 0;
}

test.each([
  ['lemma x now: r(i) => put(k), k <= i', true],
  ['lemma x now: r(i) => put(k), k < i', false],
  ['lemma x now: r(i) => put(i)', false],
  ['lemma x now: r(i), r(j), j < i => false', false],
  ['lemma x now: r(_) => false', false],
])('by induction within a tick, whether `%s` is proved is %s', async (lemma, isTrue) => {
  expect(await isProved('r(k) :- put(k)  r(i + 1) :- r(i), i < 9', lemma)).toBe(isTrue);
});

test.each([
  ['lemma x now: r(_, i), i > 0 => r(_, i - 1)', true],
  ['lemma x now: r(_, i) => r(_, i - 1)', false],
  ['lemma x now: r(_, i) => r(_, i + 1)', false],
  ['lemma x now: put(a), put(b), (a, b) < (b, a) => a < b', true],
  ['lemma x now: put(a), put(b), (a, a) < (b, a) => b < a', false],
  ['lemma x now: s(e), !put(1) => size(e) == 0', true],
  ['lemma x now: s(e) => size(e) == 0', false],
])('of ranks, tuples and lists, whether `%s` is proved is %s', async (lemma, isTrue) => {
  const clauses = `relation s(e: list<int>)
    r(k, index<k>) :- put(k)  s([]) :- put(_)  s([1]) :- put(1)`;
  expect(await isProved(clauses, lemma)).toBe(isTrue);
});

const ghosts = `ghost fresh(k: int) of server: put(k), !ever r(k)
  ghost pair(a: int, b: int) of server: fresh(a), r(b)
  ghost pair(a: int, b: int) of server: put(a), b = 0`;

test.each([
  ['lemma x: r(k) => fresh(k)', true],
  ['lemma x: r@s(k) => fresh@s(k)', false],
  ['lemma x now: put(k) => fresh(k)', false],
  ['lemma x: pair(_, b), b != 0 => r(b)', true],
  ['lemma x: pair(_, b) => r(b)', false],
  ['lemma x: pair(_, _) => false', false],
])('with ghosts, whether `%s` is proved is %s', async (lemma, isTrue) => {
  expect(await isProved('r(k) :- put(k)', `${ghosts} ${lemma}`)).toBe(isTrue);
});

test.each([
  ['by (y)', true],
  ['by ()', false],
])('a lemma uses only those that it names: %s', async (uses, isTrue) => {
  const clauses = 'r(k) :- put(k), k > 0  persist r  s(k) :+ r(k)';
  const lemmas = `lemma y now: r(k) => k > 0  lemma x now: s(k) => k > 0 ${uses}`;
  expect(await isProved(clauses, lemmas)).toBe(isTrue);
});
