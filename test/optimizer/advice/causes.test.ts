/** The causes that are found in the source text. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { measureWorkload } from '../../../src/engine/sim/profile/measure-workload.ts';
import { load } from '../../../src/index.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import type { Cause, Subject } from '../../../src/optimizer/advice/cause.ts';
import { keyConflicts } from '../../../src/optimizer/advice/key-conflicts.ts';
import { splitCauses } from '../../../src/optimizer/advice/shared-names.ts';
import { root } from '../../support/files.ts';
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
    'next(n + 1): `next` puts all commands in one order',
  ],
  [
    'relation size(n: int)  size(count<k, x>) :- cell(k, x)',
    'size(count<k, x>): `size` aggregates the facts of all keys into one value',
  ],
  [
    'relation lower(k: int)  lower(k) :- put(_, _, k), cell(j, _), j < k',
    'cell(j, _): `put` and `cell` meet here without a common key',
  ],
  [
    'relation last(c: client)  last(c) :- put(c, _, _)  persist last',
    'last(c): other clauses partition `put` by `k`, but `put` and `last` meet here',
  ],
  [
    'relation old(k: int)  old(k) :- put(_, _, k)  persist old(k) until put(_, _, j), j > k',
    'put(_, _, j): `old` and `put` meet here without a common key',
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

test('a role with sessions is explained by its own text, not by the expansion', async () => {
  const text = readFileSync(join(root, 'test/cases/services/accounts.ir'), 'utf8');
  const { blocked } = await planOf(text, { routeClients: true });
  expect(blocked.map(({ span, reason }) => [text.slice(span.start, span.end), reason])).toEqual([
    [
      'deposit',
      '`deposit` is `once`, so only groups can partition the role; without buckets, those need a log',
    ],
  ]);
});
