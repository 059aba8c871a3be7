/** Tests delivery guarantees, duplicate insensitivity, and whether a head determines its fact. */

import { expect, test } from 'vitest';
import {
  deliveries,
  duplicateInsensitive,
  headDeterminesFact,
} from '../../../src/language/analysis/delivery.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { node, protocol, summarize, whole } from './support.ts';

const channels = `channel v(x: int): client -> node
  channel q(x: int): client -> node
  channel out(x: int): node -> client
  channel counted(x: int): node -> client reliable bag`;

function insensitive(program: Program, name: string): readonly string[] {
  const channel = program.channels.find((each) => each.name === name);
  return channel === undefined
    ? ['no such channel']
    : summarize(duplicateInsensitive(program, channel));
}

function check(members: string): readonly string[] {
  return insensitive(node(members, channels), 'v');
}

test('a counter is sensitive to duplicates', () => {
  expect(check('relation n(k: int)\nn(k + 1) :+ n(k), v(_)\nn(k) :+ n(k), !v(_)')).toEqual([
    'not-idempotent: v',
    'not-idempotent: v',
  ]);
});

test('a persisted relation absorbs duplicates if it is read from disk', () => {
  const kept = (relation: string, read = 'r(x)'): string =>
    `${relation}\nr(x) :- v(x)\npersist r\nrelation n(k: int)\nn(count<x>) :- ${read}`;
  const onDisk = (read: string): readonly string[] =>
    check(`${kept('durable relation r(x: int)', read)}\nout@c(k) :~ n(k), client(c)`);
  expect(onDisk('stable r(x)')).toEqual(['holds']);
  // A crash may lose the flush of a fact that has already been counted.
  expect(onDisk('r(x)')).toEqual(['forgets: r']);
  // A restart loses the fact and the duplicate is counted again. The original counts it once.
  expect(check(`${kept('relation r(x: int)')}\nout@c(k) :~ n(k), client(c)`)).toEqual([
    'forgets: r',
  ]);
  // A duplicate output is unobservable for clients.
  const echoed = 'relation r(x: int)\nr(x) :- v(x)\npersist r\nout@c(x) :~ r(x), client(c)';
  expect(check(echoed)).toEqual(['holds']);
});

test('a duplicate of a deleted fact is observable', () => {
  expect(check('relation r(x: int)\nr(x) :- v(x)\npersist r(x) until q(x)')).toEqual([
    'forgets: r',
  ]);
});

test('a duplicate of a deleted fact is observable after a restart, even if the deletion is not', () => {
  // After a restart the duplicate is a new fact, and the tally counts it.
  expect(insensitive(protocol('voting'), 'vote')).toEqual(['forgets: votes']);
});

test('a duplicate input produces a duplicate output, which a bag channel exposes', () => {
  expect(check('out@c(x) :~ v(x), client(c)')).toEqual(['holds']);
  expect(check('counted@c(x) :~ v(x), client(c)')).toEqual(['duplicate-visible: counted']);
  expect(check('out@c(x) :~ v(x), !q(x), client(c)')).toEqual(['not-idempotent: v']);
});

test('duplicates propagate through intermediate relations', () => {
  expect(check('relation a(x: int)\na(x) :+ v(x)\ncounted@c(x) :~ a(x), client(c)')).toEqual([
    'duplicate-visible: counted',
  ]);
});

test('the delivery report reflects the flags and endpoints of each channel', () => {
  const [first, , , last] = deliveries(
    node(
      'out@c(x) :~ v(x), client(c)',
      `channel v(x: int): client -> node reliable ordered
       channel q(x: int): client -> node lossy
       channel counted(x: int): client -> node
       channel out(x: int): node -> client`,
    ),
  );
  expect(first).toMatchObject({
    order: 'per-sender',
    mayBeLost: false,
    mayBeRepeated: false,
    clientSent: true,
  });
  expect(last).toMatchObject({
    order: 'none',
    mayBeLost: true,
    mayBeRepeated: true,
    clientVisible: true,
  });
});

function repeats(members: string): readonly string[] {
  const component = whole(
    node(members, `${channels}\nchannel pair(k: int, x: int): client -> node key (k)`),
  );
  const sends = component.clauses.filter((clause) => clause.kind === 'send');
  return sends.flatMap((clause) => summarize(headDeterminesFact(component, clause)));
}

test('the head must determine the fact that the clause reads', () => {
  expect(
    repeats('relation r(x: int, y: int)\nr(x, y) :- pair(x, y)\nout@c(y) :~ r(_, y), client(c)'),
  ).toEqual(['repeats: r']);
  expect(repeats('out@c(k) :~ pair(k, _), client(c)')).toEqual(['holds']);
  expect(repeats('out@c(x + 1) :~ pair(_, x), client(c)')).toEqual(['repeats: pair']);
  expect(repeats('out@c(k + x) :~ pair(k, x), client(c)')).toEqual(['repeats: pair']);
  expect(repeats('out@c(k + 1) :~ pair(k, x), client(c)')).toEqual(['holds']);
});

test('a per-tick key does not determine facts that are carried over', () => {
  const kept = 'relation n(k: int, x: int)\nn(x, count<k>) :- pair(k, x)\n';
  expect(repeats(`${kept}out@c(x) :~ n(x, _), client(c)`)).toEqual(['holds']);
  const later = 'relation m(k: int, x: int)\nm(x, k) :+ n(x, k)\n';
  expect(repeats(`${kept}${later}out@c(x) :~ m(x, _), client(c)`)).toEqual(['repeats: m']);
});
