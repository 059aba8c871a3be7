/** The causes that are found in the source text. */

import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { measureWorkload } from '../../../src/engine/sim/profile/measure-workload.ts';
import { load } from '../../../src/index.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import type { Cause, Subject } from '../../../src/optimizer/advice/cause.ts';
import { keyConflicts } from '../../../src/optimizer/advice/key-conflicts.ts';
import { splitCauses } from '../../../src/optimizer/advice/shared-names.ts';
import { store, twoServices } from './programs.ts';
import { planOf } from './support.ts';

/** Returns each cause in `server` as the marked text and the reason. */
async function causesIn(
  text: string,
  find: (subject: Subject) => readonly Cause[],
): Promise<readonly string[]> {
  const checked = load({ name: 'small.ir', text });
  if (checked.kind === 'err') throw new Error(checked.error[0]?.message);
  const { program } = checked.value;
  const profile = await measureWorkload(program, { seed: 0, functions: { work: (x) => x } });
  if (profile.kind === 'err') throw new Error(profile.error[0]?.message);
  const component = componentOfRole(program, 'server');
  return find({ checked: checked.value, profile: profile.value, component }).map(
    ({ span, reason }) => `${text.slice(span.start, span.end)}: ${reason}`,
  );
}

const conflicts = (clauses: string, scope: 'busy' | 'all' = 'busy') =>
  causesIn(store({ clauses }), (subject) => keyConflicts(subject, scope));

test.for([
  [
    'relation rank(id: int, n: int)  rank(id, index<id>) :- put(_, id, _)',
    'rank(id, index<id>): `rank` numbers its facts in one sequence, across all keys',
  ],
  [
    'relation next(n: int)  init next(0)  next(n + 1) :+ next(n), put(_, _, _)  next(n) :+ next(n), !put(_, _, _)',
    'next(n + 1): could not show that commands are independent: each fact of `next` follows',
  ],
  [
    'relation size(n: int)  size(count<k, x>) :- cell(k, x)',
    'size(count<k, x>): `size` aggregates the facts of all keys into one value',
  ],
  [
    'relation lower(k: int)  lower(k) :- put(_, _, k), cell(j, _), j < k',
    'cell(j, _): could not show that `put` and `cell` have a common key here',
  ],
  [
    'relation last(c: client)  last(c) :- put(c, _, _)  persist last',
    'last(c): could not show that `put` and `last` share a key here; other clauses partition `put` by `k`',
  ],
  [
    'relation old(k: int)  old(k) :- put(_, _, k)  persist old(k) until put(_, _, j), j > k',
    'put(_, _, j): could not show that `old` and `put` have a common key here',
  ],
] as const)('the cause in `%s`', async ([clauses, expected]) => {
  const [first] = await conflicts(clauses);
  expect(first?.slice(0, expected.length)).toBe(expected);
});

test('a column that the workload does not vary is no key', async () => {
  const text = store({}).replace('keys 1000', 'keys 1').replace('cell(k, work(id))', 'cell(k, 0)');
  expect(await causesIn(text, (subject) => keyConflicts(subject, 'busy'))).toEqual([
    expect.stringContaining('share only `k`, which has one value in the workload'),
  ]);
});

test('clauses with a common key, or a function as their key, have no conflict', async () => {
  expect(await conflicts('', 'all')).toEqual([]);
  const hashed = store({}).replace('cell(k, work(id))', 'cell(hash(k), 0)');
  expect(await causesIn(hashed, (subject) => keyConflicts(subject, 'all'))).toEqual([]);
});

test('a clause that commands do not trigger is a lesser cause', async () => {
  const rare = 'done@c(id) :~ put(c, id, k), cell(j, _), j < k, k < 0';
  expect(await conflicts(rare)).toEqual([]);
  expect(await conflicts(rare, 'all')).toHaveLength(1);
});

test('a test that a relation is empty is a cause, although no two facts meet', async () => {
  expect(await conflicts('done@c(0) :~ !cell(_, _), client(c)', 'all')).toEqual([
    'done@c(0): `done` tests that `cell` is empty, across all keys',
  ]);
});

test('the link between two halves is named, and so is the lack of a second half', async () => {
  const unlinked = twoServices.replace('noted@c(n) :~ beat(), ', 'noted@c(n) :~ ');
  const joined = unlinked.replace('noted@c(n) :~ ', 'noted@c(n) :~ ask(c, _), asks(c, _), ');
  expect(await causesIn(twoServices, splitCauses)).toEqual([
    'beat(): the clauses that send `done` and those that send `noted` share the timer `beat`',
  ]);
  expect(await causesIn(unlinked, splitCauses)).toEqual([]);
  expect(await causesIn(joined, splitCauses)).toEqual([
    'noted@c(n): `noted` depends on both `ask` and `note`, so one process must receive both',
  ]);
  expect(await causesIn(store({}), splitCauses)).toEqual([
    expect.stringContaining('no independent work runs beside the handling of `put`'),
  ]);
});

test('a clause that only keeps a fact is no chain of commands', async () => {
  const kept = 'relation open(t: int)  open(k + 1) :- put(_, _, k)  open(t) :+ open(t), cell(_, _)';
  expect((await conflicts(kept)).join()).not.toContain('follows from');
});

test('a resend timer is no obstacle, and all real ones are listed at once', async () => {
  const text = store({
    put: 'ordered',
    clauses: `timer resend every 5  timer sweep every 9
      relation size(n: int)
      size(count<k>) :- cell(k, _)
      done@c(n) :~ put(c, _, _), size(n), n < 0
      held@f(k) :~ resend(), cell(k, _), k < 0, front(f)
      cell(k, 0) :+ sweep(), cell(k, _)`,
    rest: 'channel held(k: int): server -> front',
  });
  const { reason, further = [] } = at((await planOf(text)).blocked, 0);
  expect([reason, ...further.map((each) => each.reason)]).toEqual([
    expect.stringContaining('`size` aggregates'),
    expect.stringContaining('the timer `sweep` changes `cell`'),
    expect.stringContaining('`put` must keep its order'),
  ]);
});

const ordering = (use: string): string => `
role client external
role leader {
  relation next(s: int)
  init next(0)
  ranked(c, id, x, index<c, id, x>) :- order(c, id, x)${use}
  taken(count<c, id, x>) :- order(c, id, x)
  next(s + n) :+ next(s), taken(n)
  next(s) :+ next(s), !taken(_)
  durable relation slot(s: int, c: client, id: int, x: string)
  slot(s + i, c, id, x) :+ ranked(c, id, x, i), next(s)
  slot(s, c, id, x) :+ slot(s, c, id, x), !stored(s)
  store@f(s, x) :~ stable slot(s, _, _, x), follower(f)
  done@c(id) :~ stored(s), slot(s, c, id, _)
}
role follower[3] {
  stored@l(s) :~ store(s, _), leader(l)
}
channel order(c: client, id: int, x: string): client -> leader
channel store(s: int, x: string): leader -> follower
channel stored(s: int): follower -> leader
channel done(id: int): leader -> client
workload {
  issue order(me, id, bytes(16)) to leader until done(id)
  clients 8
}
`;

test('a role that only orders opaque commands is told how to become a log', async () => {
  const { suggestion, reason } = at((await planOf(ordering(''))).blocked, 0);
  expect(suggestion).toContain('Declare its protocol as a `log`');
  expect(reason).toBe(
    'could not show that the work behind the counter can move: `slot` is on disk',
  );
  expect(at((await planOf(ordering(', size(x) > 0'))).blocked, 0).suggestion).toBeUndefined();
});

test('a retry that reads the work behind a counter is named, at its clause', async () => {
  const retry = 'done@c(id) :~ order(c, id, _), !slot(_, c, id, _)';
  const text = ordering('')
    .replace('durable relation', `${retry}\n  relation`)
    .replace('stable ', '');
  const { reason, span } = at((await planOf(text)).blocked, 0);
  expect(reason).toContain(
    '`done` needs `order` from before the counter, and `slot` from behind it',
  );
  expect(span.start).toBe(text.indexOf(retry));
});
