import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Keys } from '../../../src/language/ir/partition-key.ts';
import { loadProgram, withDesign } from '../../../src/language/syntax/load.ts';
import { root } from '../../support/files.ts';
import { readImport } from '../../support/protocols.ts';

const transfer = readFileSync(join(root, 'test/cases/trust/stray-reply.ir'), 'utf8');

const byAccount = { put: [2], credit: [2], debited: [0], credited: [0] };
const byId = { put: [1], credit: [1], debited: [2], credited: [2] };
const joined = transfer.replace('!credited(k, c, id)', '$&, debited(k, c, id)');

function partitioned(text: string, keys: Keys) {
  const loaded = loadProgram({ name: 'transfer.ir', text }, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  return withDesign(loaded.value, { bank: { isBatched: true, hasGroups: true, keys } });
}

test('a design keeps the reply to a `once` request in the group of its session', () => {
  const error = expect.stringContaining('`done` may leave from another group');
  expect(partitioned(transfer, byAccount)).toMatchObject({ error });
  expect(partitioned(joined, byAccount).kind).toBe('ok');
  expect(partitioned(transfer, byId).kind).toBe('ok');
});

test('a design has no key for a generated name', () => {
  const error = '`bank` does not read `session`';
  expect(partitioned(transfer, { ...byId, session: [0] })).toMatchObject({ error });
});

test('a `now` invariant is kept only if its facts share a group', () => {
  const text = `${joined} invariant paid now: credited(_, c, id) => debited(_, c, id)`;
  const isKept = [byId, byAccount]
    .map((keys) => partitioned(text, keys))
    .map((each) =>
      each.kind === 'ok'
        ? each.value.program.invariants.some(({ name }) => name === 'paid')
        : each.error,
    );
  expect(isKept).toEqual([true, false]);
});

/** A role that answers `ask` by the given clauses. */
const desk = (clauses: string, issue = ''): string => `role client external
role bank sequential replicated by paxos {
  waits(k, c, id) :- ask(c, id, k, _)
  persist waits
  ${clauses}
}
channel ask(c: client, id: int, k: int, n: int): client -> bank once
channel poke(c: client, id: int, k: int): client -> bank
channel done(id: int): bank -> client
workload {
  issue ask(me, id, key, 0) to bank until done(id)
  ${issue}
}`;

const byKey = { ask: [2], poke: [2], waits: [0] };
const strays = { error: expect.stringContaining('`done` may leave from another group') };
const echo = 'done@c(id) :~ poke(c, id, _)';
const answer = 'done@c(id) :~ first(k, c, id), poke(_, _, k)';

test.each([
  ['a column that is only named like an id', echo],
  ['another column of the request', 'done@c(n) :~ ask(c, _, _, n)'],
  ['a computed id', 'done@c(id - 1) :~ ask(c, id, _, _)'],
  ['a computed binding', 'done@c(n) :~ ask(c, id, _, _), n = id / 2'],
  ['a constant', 'done@c(7) :~ ask(c, _, _, _)'],
  ['another client', 'done@c(id) :~ poke(c, _, k), waits(k, _, id)'],
  ['two requests', 'done@c(id) :~ ask(c, _, k, _), waits(k, _, id)'],
  ['a negation', 'done@c(id) :~ poke(c, id, k), !waits(k, c, id)'],
  ['a disjunction', 'done@c(n) :~ ask(c, id, k, n), n == id || k == 0'],
  ['a count', `first(k, c, count<id>) :- waits(k, c, id)  ${answer}`],
  ['two aggregates', `first(k, min<c>, min<id>) :- waits(k, c, id)  ${answer}`],
  [
    'one bad derivation in a cycle',
    `first(k, c, id) :- waits(k, c, id)  waits(k, c, id + 1) :+ first(k, c, id), poke(_, _, k)  ${answer}`,
  ],
  ['the wrong component', 'kept(c, (id, n)) :- ask(c, id, _, n)  done@c(p.1) :~ kept(c, p)'],
])('a reply may stray if it takes its request from %s', (_, clauses) => {
  expect(partitioned(desk(clauses), byKey)).toMatchObject(strays);
});

test.each([
  ['a stored fact', 'done@c(id) :~ poke(_, _, k), waits(k, c, id)'],
  ['a join', 'done@c(id) :~ poke(c, id, k), waits(k, c, id)'],
  ['comparisons', 'done@w(n) :~ poke(w, n, k), waits(k, c, id), w == c && id == n'],
  ['one aggregate', `first(k, min<c, id>) :- waits(k, c, id)  ${answer}`],
  ['a tuple', 'kept((n, (c, id))) :- ask(c, id, _, n)  done@c(p.1) :~ kept((_, p)), c = p.0'],
])('a reply stays if it takes its request from %s', (_, clauses) => {
  expect(partitioned(desk(clauses), byKey).kind).toBe('ok');
});

test('a request without a session shares the reply channel only under an id of its own', () => {
  const own = 'issue poke(me, id, key) to bank until done(id)';
  const chosen = 'issue poke(me, key, id) to bank until done(id)';
  expect(partitioned(desk(echo, own), byKey).kind).toBe('ok');
  expect(partitioned(desk(echo, chosen), byKey)).toMatchObject(strays);
  expect(partitioned(desk(echo, `${own}  ${chosen}`), byKey)).toMatchObject(strays);
});

test('the sender and the id of such a request may be inside a tuple', () => {
  const withTag = (tag: string): string => `${desk(
    'done@c(id) :~ tagged((c, id, _), _)',
    `issue tagged(${tag}, key) to bank until done(id)`,
  )}
channel tagged(tag: (client, int, int), k: int): client -> bank`;
  const keys = { ...byKey, tagged: [1] };
  expect(partitioned(withTag('(me, id, 0)'), keys).kind).toBe('ok');
  expect(partitioned(withTag('(me, 0, id)'), keys)).toMatchObject(strays);
  expect(partitioned(withTag('(me, id, id)'), keys)).toMatchObject(strays);
});

test('groups by client have all sessions of the client that an input is routed by', () => {
  expect(partitioned(desk(echo), { ask: [0], poke: [0], waits: [1] }).kind).toBe('ok');
  expect(partitioned(desk(echo), { ask: [1], poke: [2], waits: [2] })).toMatchObject(strays);
});
