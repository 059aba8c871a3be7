/** Tests which components are functional. */

import { expect, test } from 'vitest';
import { functional } from '../../../src/language/analysis/functional.ts';
import { componentWithHeads, node, protocol, summarize, whole } from './support.ts';

const channels = `channel in(x: int): client -> node
  channel stop(x: int): client -> node
  channel out(x: int): node -> client
  channel best(x: max<int>): client -> node`;

function check(members: string): readonly string[] {
  return summarize(functional(whole(node(members, channels))));
}

test('the broadcast and the participant of voting are functional', () => {
  const voting = protocol('voting');
  expect(summarize(functional(componentWithHeads(voting, 'leader', ['ask'])))).toEqual(['holds']);
  expect(summarize(functional(whole(voting, 'participant')))).toEqual(['holds']);
});

test('a chain of clauses is functional even if one of them is a next-tick clause', () => {
  expect(
    check(`relation a(x: int)\nrelation b(x: int)\na(x + 1) :- in(x), x > 0\nb(x) :+ a(x)
      out@c(y) :~ b(x), y = hash(x), client(c)`),
  ).toEqual(['holds']);
});

test('a negation is not functional', () => {
  expect(check('out@c(x) :~ in(x), !stop(x), client(c)')).toEqual([
    'negation: stop',
    'join: in stop',
  ]);
});

test('a join is not functional, including a self-join', () => {
  expect(check('out@c(x) :~ in(x), stop(x), client(c)')).toEqual(['join: in stop']);
  expect(check('out@c(x) :~ in(x), in(x + 1), client(c)')).toEqual(['join: in']);
});

test('aggregates and indexes are not functional', () => {
  expect(check('out@c(count<x>) :~ in(x), client(c)')).toEqual(['aggregate: out']);
  expect(check('relation r(x: int, n: int)\nr(x, index<x>) :- in(x)')).toEqual(['index: r']);
});

test('a lattice column is not functional', () => {
  expect(check('out@c(1) :~ best(x), x > 3, client(c)')).toEqual(['lattice: best']);
});

test('persisted, durable and initial facts are state', () => {
  expect(check('relation r(x: int)\nr(x) :- in(x)\npersist r')).toEqual(['state: r']);
  expect(check('durable relation r(x: int)\nr(x) :- in(x)')).toEqual(['state: r']);
  expect(check('relation r(x: int)\ninit r(1)\nr(x) :- in(x)')).toEqual(['initial-fact: r']);
});

test('recursion is not functional', () => {
  const cycle = 'relation a(x: int)\nrelation b(x: int)\na(x) :- in(x)\na(x) :- b(x)\nb(x) :- a(x)';
  expect(check(cycle)).toEqual(['recursion: a b']);
});

test('a timeout is not functional', () => {
  const program = node(
    'relation r(x: int)\nr(x) :- in(x)\npersist r\nout@c(x) :~ after 50 since r(x), client(c)',
    channels,
  );
  expect(summarize(functional(componentWithHeads(program, 'node', ['out'])))).toEqual(['timer: r']);
});
