/** Tests whether declared dependencies are classified as given, inferred, proved or monitored. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { checkDeclaredDependencies } from '../../../src/proof/prove/declared-dependencies.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { node, programOf } from '../../language/analysis/support.ts';
import { queriesOf, search } from '../../rules/support/apply-rules.ts';
import { shipped } from '../../support/protocols.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const channels = `channel put(k: int, v: int): client -> node key (k)
  channel set(k: int, v: int): client -> node
  channel out(k: int, v: int): node -> client`;

/** Returns `relation: status` for each dependency that is not given by the environment. */
async function statuses(members: string, more: string = ''): Promise<readonly string[]> {
  const all = await checkDeclaredDependencies(node(members, `${channels}\n${more}`), solver);
  return all
    .filter((each) => each.standing !== 'given')
    .map((each) => `${each.relation}: ${each.standing}`);
}

test('a key of a client channel is given, and a copy of it is inferred', async () => {
  const all = await checkDeclaredDependencies(
    node('relation r(k: int, v: int) key (k)\nr(k, v) :- put(k, v)\npersist r', channels),
    solver,
  );
  expect(all.map(({ relation, text, standing }) => `${relation} ${text}: ${standing}`)).toEqual([
    'r key (k): inferred',
    'put key (k): given',
  ]);
});

test('the key of a register is proved only if its two clauses exclude each other', async () => {
  const register = (guard: string): string =>
    `relation new(k: int, v: int)\nrelation r(k: int, v: int) key (k)
     new(k, max<v>) :- set(k, v)\nr(k, v) :+ new(k, v)\nr(k, v) :+ r(k, v)${guard}
     out@c(k, v) :~ r(k, v), client(c)`;
  expect(await statuses(register(', !new(k, _)'))).toEqual(['r: proved']);
  expect(await statuses(register(''))).toEqual(['r: monitored']);
});

test('a key is proved for disjoint ranges, but not for overlapping ones', async () => {
  const two = (second: string): string =>
    `relation r(k: int, v: int) key (k)\nr(k, 0) :- put(k, v), v < 5\nr(k, 1) :- put(k, v), ${second}`;
  expect(await statuses(two('v >= 5'))).toEqual(['r: proved']);
  expect(await statuses(two('v >= 4'))).toEqual(['r: monitored']);
});

test('initial facts are checked against each other and the first tick only', async () => {
  const clock = (start: string): string =>
    `relation n(x: int) key ()\n${start}\nn(x + 1) :+ n(x), put(_, _)\nn(x) :+ n(x), !put(_, _)`;
  expect(await statuses(clock('init n(0)'))).toEqual(['n: proved']);
  expect(await statuses(clock('init n(0)\ninit n(1)'))).toEqual(['n: monitored']);
  expect(await statuses(clock('init n(0)\nn(7) :- put(7, _)'))).toEqual(['n: monitored']);
});

test('a dependency that relies on an unproved one is also unproved', async () => {
  const members = `relation a(k: int, v: int) key (k)\nrelation b(k: int, v: int) key (k)
    a(k, v) :- set(k, v)\nb(k, v) :- a(k, v), v < 5\nb(k, 9) :- a(k, v), v >= 5`;
  expect(await statuses(members)).toEqual(['a: monitored', 'b: monitored']);
});

test('a value that depends on the sender breaks the key of a channel', async () => {
  const program = (sent: string): Promise<readonly string[]> =>
    statuses(
      `relation r(k: int) key (k)\nr(k) :- put(k, _)\nsay@n(k, ${sent}) :~ r(k), node(n)`,
      'channel say(k: int, v: int): node -> node key (k)',
    );
  expect(await program('k + 1')).toEqual(['r: inferred', 'say: inferred']);
  expect(await program('if k > 3 then 1 else 2')).toContain('say: inferred');
  expect(await program('hash(me)')).toContain('say: monitored');
});

test('a failed induction step is monitored and reports its counterexample', async () => {
  const all = await checkDeclaredDependencies(shipped('quota'), solver);
  const left = all.find((each) => each.relation === 'left');
  expect(left?.standing).toBe('monitored');
  expect(left?.reason).toMatch(/^not proved: left: .*, from a state that may be unreachable$/);
  expect(left?.counterexample.some((line) => line.includes('spent('))).toBe(true);
});

test('the cells of kvs have one value per key', async () => {
  const all = await checkDeclaredDependencies(shipped('kvs'), solver);
  expect(all.map((each) => `${each.relation} ${each.standing}`)).toContain('cell proved');
});

/**
 * A program that joins facts on `k`, so it can be partitioned by any column that `k` determines.
 */
function joinOnKey(sent: string, fd: string): Program {
  return programOf(`
role client external
role front {
  put@n(k, ${sent}, x) :~ write(_, k, s, x), node(n)
}
role node {
  relation r(k: int, s: int, x: int)
  r(k, s, x) :- put(k, s, x)
  persist r
  pair@c(k, s) :~ r(k, s, x), r(k, _, y), x < y, client(c)
}
channel write(c: client, k: int, s: int, x: int): client -> front
channel put(k: int, s: int, x: int): front -> node ${fd}
channel pair(k: int, s: int): node -> client
`);
}

/** Returns the dependencies that the co-hashing proofs for the key `s` use. */
async function restsOn(sent: string, fd: string = ''): Promise<readonly string[]> {
  const found = await search(joinOnKey(sent, fd), rules, solver);
  const partitioned = [...found.applications.values()].filter(
    ({ match: { proposal } }) =>
      proposal.kind === 'partition' &&
      Object.entries(proposal.policy).some(([name, key]) => name === 'r' && `${key}` === '1'),
  );
  const queries = await Promise.all(
    partitioned.map((each) => queriesOf(each, 'co-hashing', solver)),
  );
  return [...new Set(queries.flat(2).filter((text) => text.includes('->')))];
}

test('a proof names each dependency that it uses', async () => {
  expect(await restsOn('(k + s) % 4')).toEqual([]);
  expect(await restsOn('k % 4', '')).toEqual(['r: k -> s']);
  expect(await restsOn('s', 'fd (k -> s)')).toEqual(['r: k -> s']);
  expect(await restsOn('s')).toEqual([]);
});
