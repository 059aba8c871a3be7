/** Tests stutter insensitivity. */

import { expect, test } from 'vitest';
import { ephemeralRelations, stutterInsensitive } from '../../src/analysis/stutter.ts';
import { node, protocol, summarize, whole } from './support.ts';

const channels = `channel put(x: int): client -> node
  channel q(x: int): client -> node
  channel out(x: int, n: int): node -> client
  channel hit(x: int): node -> client`;

function check(members: string): readonly string[] {
  return summarize(stutterInsensitive(whole(node(members, channels))));
}

test('a relation that counts ticks is sensitive to stuttering', () => {
  expect(
    check(`relation s(k: int, n: int)\ns(k, 0) :- put(k)\ns(k, n + 1) :+ s(k, n)
      out@c(k, n) :~ q(k), s(k, n), client(c)`),
  ).toEqual(['counts-ticks: s']);
});

test('two relations that pass a fact back and forth count ticks', () => {
  expect(
    check('relation a(x: int)\nrelation b(x: int)\na(x) :- put(x)\nb(x) :+ a(x)\na(x) :+ b(x)'),
  ).toEqual(['counts-ticks: a b']);
});

test('an ephemeral fact must not be joined with an input', () => {
  const l = 'relation l(x: int)\nl(x) :+ put(x)\n';
  expect(check(`${l}hit@c(x) :~ l(x), q(x), client(c)`)).toEqual(['ephemeral: l']);
  expect(check(`${l}hit@c(x) :~ l(x), client(c)`)).toEqual(['holds']);
});

test('a relation derived from an ephemeral one is also ephemeral', () => {
  const members = `relation l(x: int)\nrelation m(x: int)\nl(x) :+ put(x)\nm(x) :- l(x)
    hit@c(x) :~ m(x), q(x), client(c)`;
  expect(check(members)).toEqual(['ephemeral: m']);
  expect([...ephemeralRelations(whole(node(members, channels)))]).toEqual(['l', 'm']);
});

test('a persisted relation settles, with or without a guard', () => {
  const kept = 'relation r(x: int)\nr(x) :+ put(x)\n';
  expect(check(`${kept}persist r\nhit@c(x) :~ r(x), q(x), client(c)`)).toEqual(['holds']);
  expect(check(`${kept}persist r(x) until q(x)\nhit@c(x) :~ r(x), q(x), client(c)`)).toEqual([
    'holds',
  ]);
});

test('a relation may be persisted through a subset of itself', () => {
  expect(
    check(`relation r(x: int)\nrelation live(x: int)\nr(x) :+ put(x)\nlive(x) :- r(x), !q(x)
      r(x) :+ live(x)\nhit@c(x) :~ r(x), q(x), client(c)`),
  ).toEqual(['holds']);
});

test('a relation that is copied from state in every tick is not ephemeral', () => {
  expect(
    check(`relation r(x: int)\nrelation copy(x: int)\nr(x) :- put(x)\npersist r\ncopy(x) :+ r(x)
      hit@c(x) :~ copy(x), q(x), client(c)`),
  ).toEqual(['holds']);
});

test('a conditional cycle leaves an open question', () => {
  expect(check('relation s(n: int)\ns(x) :- put(x)\ns(n + 1) :+ s(n), n < 10')).toEqual([
    'settles? s',
  ]);
});

test('the roles that the optimizer splits are stutter-insensitive', () => {
  for (const [name, role] of [
    ['voting', 'leader'],
    ['2pc', 'coordinator'],
    ['2pc', 'participant'],
    ['kvs', 'server'],
    ['paxos', 'acceptor'],
    ['verified-kvs', 'storage'],
  ] as const) {
    expect([name, role, ...summarize(stutterInsensitive(whole(protocol(name), role)))]).toEqual([
      name,
      role,
      'holds',
    ]);
  }
});
