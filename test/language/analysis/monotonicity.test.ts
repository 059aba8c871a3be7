/** Tests the monotonicity of expressions, relations and components. */

import { expect, test } from 'vitest';
import { directionOf } from '../../../src/language/analysis/monotonicity/direction.ts';
import {
  logicallyPersisted,
  monotone,
} from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import { monotoneRelations } from '../../../src/language/analysis/monotonicity/relations.ts';
import { componentWithHeads, node, programOf, protocol, summarize, whole } from './support.ts';

const channels = `channel vote(a: int, x: int): client -> node
  channel q(x: int): client -> node
  channel gc(x: int): client -> node
  channel out(x: int): node -> client
  channel top(x: max<int>): node -> client`;

const count = `relation votes(a: int, x: int)
  relation n(k: int, x: int)
  votes(a, x) :- vote(a, x)
  persist votes
  n(count<a>, x) :- votes(a, x)
`;

function check(members: string): readonly string[] {
  return summarize(monotone(whole(node(members, channels))));
}

function counting(condition: string): readonly string[] {
  return check(`${count}out@c(x) :~ n(k, x), ${condition}, client(c)`);
}

test('a threshold on a count is monotonic', () => {
  for (const threshold of [
    'k >= 2',
    'k > 2',
    '2 <= k',
    '2 * k > 3',
    'k - 1 >= 2',
    'min(k, 5) >= 2',
    '!(k < 2)',
  ]) {
    expect([threshold, ...counting(threshold)]).toEqual([threshold, 'holds']);
  }
});

test('a condition that can become false again is not monotonic', () => {
  expect(counting('k == 2')).toEqual(['equality-with-aggregate: n']);
  expect(counting('k != 2')).toEqual(['equality-with-aggregate: n']);
  expect(counting('k < 2')).toEqual(['aggregate: n']);
  expect(counting('k % 2 > 0')).toEqual(['aggregate: n']);
  expect(counting('0 - k > -3')).toEqual(['aggregate: n']);
  expect(counting('vote(k, _)')).toEqual(['equality-with-aggregate: n']);
});

test('matching a count against a constant is an equality test', () => {
  expect(check(`${count}out@c(x) :~ n(2, x), client(c)`)).toEqual(['equality-with-aggregate: n']);
});

test('a count may be sent only into a max lattice column', () => {
  expect(check(`${count}out@c(k) :~ n(k, _), client(c)`)).toEqual(['aggregate: out']);
  expect(check(`${count}top@c(k) :~ n(k, _), client(c)`)).toEqual(['holds']);
});

test('a minimum moves down, and a second lexicographic column moves either way', () => {
  const least = `relation m(a: int, x: int)\nm(min<a>, x) :- vote(a, x)\n`;
  expect(check(`${least}out@c(x) :~ m(a, x), a <= 3, client(c)`)).toEqual(['holds']);
  expect(check(`${least}out@c(x) :~ m(a, x), a >= 3, client(c)`)).toEqual(['aggregate: m']);
  const pair = `relation m(a: int, x: int)\nm(max<a, x>) :- vote(a, x)\n`;
  expect(check(`${pair}out@c(1) :~ m(a, _), a > 3, client(c)`)).toEqual(['holds']);
  expect(check(`${pair}out@c(1) :~ m(_, x), x > 3, client(c)`)).toEqual(['aggregate: m']);
});

test('joining on a maximum is not monotonic', () => {
  const largest = `relation m(a: int)\nm(max<a>) :- vote(a, _)\n`;
  expect(check(`${largest}out@c(x) :~ m(a), vote(a, x), client(c)`)).toEqual([
    'equality-with-aggregate: m',
  ]);
});

test('the results of index and choose are not monotonic', () => {
  const ranked = 'relation r(x: int, n: int)\nr(x, index<x>) :- q(x)\n';
  expect(check(`${ranked}out@c(n) :~ r(_, n), client(c)`)).toEqual(['aggregate: out']);
  expect(check(`${ranked}out@c(x) :~ r(x, n), n < 3, client(c)`)).toEqual(['aggregate: r']);
  const chosen = 'relation m(a: int, x: int)\nm(choose<a>, x) :- vote(a, x)\n';
  expect(check(`${chosen}out@c(a) :~ m(a, _), client(c)`)).toEqual(['aggregate: out']);
  expect(check(`${chosen}out@c(x) :~ m(_, x), client(c)`)).toEqual(['holds']);
});

test('negation is not monotonic', () => {
  expect(
    check('relation s(x: int)\ns(x) :- gc(x)\npersist s\nout@c(x) :~ q(x), !s(x), client(c)'),
  ).toEqual(['negation: s']);
});

test('a lattice column moves in the direction of its lattice', () => {
  const largest = 'relation m(x: int, a: max<int>)\nm(x, a) :- vote(a, x)\npersist m\n';
  expect(check(`${largest}out@c(x) :~ m(x, a), a > 3, client(c)`)).toEqual(['holds']);
  expect(check(`${largest}out@c(a) :~ m(_, a), client(c)`)).toEqual(['aggregate: out']);
});

test('a relation inherits the non-monotonicity of what it reads', () => {
  const program = node(
    `relation a(x: int)\nrelation b(x: int)\na(x) :- q(x), !gc(x)\nb(x) :- a(x)`,
    channels,
  );
  const found = monotoneRelations(whole(program));
  expect(summarize(found.get('b')?.finding ?? { kind: 'holds' })).toEqual(['negation: gc']);
});

test('a deletion is ignored for monotonicity and checked separately', () => {
  const acc = 'relation acc(x: int)\nacc(x) :- vote(_, x)\npersist acc(x) until gone(x)\n';
  const out = 'out@c(x) :~ q(x), acc(x), client(c)\nrelation gone(x: int)\n';
  expect(check(`${acc}${out}gone(x) :- acc(x), x > 5`)).toEqual(['forgetting? acc']);
  expect(check(`${acc.replace('gone', 'gc')}${out}gone(x) :- q(x)`)).toEqual([
    'forgets-elsewhere: acc gc',
  ]);
});

test('persistent inputs may be joined, but transient and shared inputs may not', () => {
  const program = node(
    `relation acks(x: int)\nrelation fresh(x: int)\ntimer t every 10
     acks(x) :- vote(_, x)\npersist acks\nfresh(x) :- vote(_, x), x > 1
     out@c(x) :~ acks(x), acks(y), x != y, client(c)
     out@c(x) :~ fresh(x), client(c)
     out@c(x) :~ acks(x), fresh(x), client(c)
     out@c(x) :~ t(), acks(x), client(c)
     out@c(x) :~ q(x), acks(x), client(c)
     out@c(x) :~ q(x), fresh(x), client(c)`,
    channels,
  );
  const ids = whole(program).clauses.map((clause) => clause.id);
  const only = (...at: readonly number[]): ReturnType<typeof monotone> => {
    const clauses = whole(program).clauses.filter((_, index) => at.includes(index));
    return monotone({ ...whole(program), clauses });
  };
  expect(ids).toHaveLength(9);
  expect(only(3)).toEqual({ kind: 'holds' });
  expect(only(4)).toEqual({ kind: 'holds' });
  expect(summarize(only(5))).toEqual(['input-not-persisted: fresh']);
  expect(summarize(only(6))).toEqual(['timer: t']);
  expect(summarize(only(7))).toEqual(['input-read-elsewhere: q']);
});

test('in verified-kvs, detecting inconsistency is monotonic and building certificates is not', () => {
  const program = protocol('verified-kvs');
  expect(summarize(monotone(componentWithHeads(program, 'leader', ['inconsistent'])))).toEqual([
    'holds',
  ]);
  expect(
    summarize(monotone(componentWithHeads(program, 'leader', ['certified', 'certs', 'tally'])))[0],
  ).toBe('equality-with-aggregate: tally');
});

test('only relations that never shrink are logically persisted', () => {
  const found = logicallyPersisted(whole(protocol('2pc'), 'coordinator'));
  expect([...found].sort()).toEqual(['decided', 'ended']);
});

test('a function has the direction of its body', () => {
  const program = programOf(
    `function above(n: int, m: int): bool = n > m
     role client external
     role node { out@c(k) :~ in(k), client(c) }
     channel in(k: int): client -> node
     channel out(k: int): node -> client`,
  );
  const k = { kind: 'variable', name: 'k' } as const;
  const two = { kind: 'int', value: 2 } as const;
  const up = new Map([['k', 'up' as const]]);
  const call = (args: readonly (typeof k | typeof two)[]): string =>
    directionOf(program, { kind: 'call', function: 'above', args }, up);
  expect([call([k, two]), call([two, k]), call([k, k]), call([two, two])]).toEqual([
    'up',
    'down',
    'mixed',
    'fixed',
  ]);
});
