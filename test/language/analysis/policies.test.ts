/** Tests the search for partitioning policies. */

import { expect, test } from 'vitest';
import { inferDependencies } from '../../../src/language/analysis/dependencies/inference.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import { componentWithHeads, node, protocol, whole } from './support.ts';

const channels = `channel put(k: int, v: int): client -> node
  channel q(k: int): client -> node
  channel out(k: int, v: int): node -> client`;

function search(members: string): ReturnType<typeof partitioningPolicies> {
  return partitioningPolicies(whole(node(members, channels)));
}

function kinds(members: string): readonly string[] {
  return search(members).reasons.map((each) => `${each.kind}: ${each.relations.join(' ')}`);
}

test('the vote collector can be partitioned by client, by command, or by both', () => {
  const collector = componentWithHeads(protocol('voting'), 'leader', [
    'votes',
    'tally',
    'done',
    'reply',
  ]);
  expect(partitioningPolicies(collector)).toEqual({
    policies: [
      { vote: [1], votes: [1], tally: [1], done: [0] },
      { vote: [2], votes: [2], tally: [2], done: [1] },
      { vote: [1, 2], votes: [1, 2], tally: [1, 2], done: [0, 1] },
    ],
    reasons: [],
  });
});

test('an unconstrained relation can be partitioned by any column', () => {
  const { policies } = partitioningPolicies(
    componentWithHeads(protocol('voting'), 'leader', ['ask']),
  );
  expect(policies.slice(0, 3)).toEqual([{ req: [0] }, { req: [1] }, { req: [2] }]);
});

test('the key-value store can be partitioned only by key', () => {
  const { policies } = partitioningPolicies(whole(protocol('kvs'), 'server'));
  expect(policies).toHaveLength(1);
  expect(policies[0]).toMatchObject({ put: [2], get: [2], cell: [0] });
});

test('joins, antijoins and groups all impose co-location constraints', () => {
  const state = 'relation s(k: int, v: int)\ns(k, v) :- put(k, v)\npersist s\n';
  expect(search(`${state}out@c(k, v) :~ q(k), s(k, v), client(c)`).policies).toEqual([
    { put: [0], q: [0], s: [0] },
  ]);
  expect(search(`${state}out@c(k, 0) :~ q(k), !s(k, _), client(c)`).policies).toEqual([
    { put: [0], q: [0], s: [0] },
  ]);
  expect(kinds(`${state}out@c(k, 0) :~ q(k), !s(_, _), client(c)`)).toEqual(['no-common-key: q s']);
  expect(search(`${state}out@c(k, count<v>) :~ s(k, v), client(c)`).policies).toEqual([
    { put: [0], s: [0] },
  ]);
});

test('storage that compares hashes of values has no key among its columns', () => {
  const { policies, reasons } = partitioningPolicies(whole(protocol('verified-kvs'), 'storage'));
  expect(policies).toEqual([]);
  expect(reasons.map((each) => each.kind)).toEqual(['no-common-key']);
});

test('a timer has no key and blocks partitioning', () => {
  expect(
    kinds(`relation s(k: int)\ntimer t every 10\ns(k) :- put(k, _)\ns(k) :+ s(k), !t()
      out@c(k, 0) :~ t(), s(k), client(c)`),
  ).toEqual(['keyless: t']);
});

test('initial facts, indexes, global aggregates, static bodies and nullary relations have no key', () => {
  expect(kinds('relation r(k: int)\ninit r(0)\nr(k) :+ r(k)')).toEqual(['keyless: r']);
  expect(kinds('relation r(k: int, n: int)\nr(k, index<k>) :- put(k, _)')).toEqual(['keyless: r']);
  expect(kinds('relation n(k: int)\nn(count<k>) :- put(k, _)')).toEqual(['keyless: n']);
  expect(kinds('out@c(1, 1) :~ client(c)')).toEqual(['keyless: out']);
  expect(kinds('relation b()\nb() :- put(_, _)\nout@c(1, 1) :~ b(), client(c)')).toEqual([
    'keyless: b',
  ]);
});

test('an aggregate with a default can be co-located with its over atom', () => {
  const counted = (over: string): readonly string[] =>
    kinds(`relation s(k: int, v: int)\nrelation n(c: int, k: int)\ns(k, v) :- put(k, v)\npersist s
      n(count<v> default 0 over ${over}, k) :- ${over}, s(k, v)`);
  expect(counted('q(k)')).toEqual([]);
});

test('equal columns are interchangeable as keys, but a column and its hash are not', () => {
  const of = node(
    `relation s(k: int, h: int)\ns(k, hash(k)) :- put(k, _)\npersist s
     out@c(h, k) :~ q(h), s(k, h), client(c)`,
    channels,
  );
  expect(partitioningPolicies(whole(of)).policies).toEqual([]);
  const copied = node(
    `relation s(k: int, h: int)\ns(k, k) :- put(k, _)\npersist s
     out@c(h, k) :~ q(h), s(k, h), client(c)`,
    channels,
  );
  expect(partitioningPolicies(whole(copied)).policies).toContainEqual({ put: [0], q: [0], s: [0] });
});

test('there is no policy if two clauses need different keys for one relation', () => {
  expect(
    kinds(`relation s(k: int, v: int)\ns(k, v) :- put(k, v)\npersist s
      out@c(k, v) :~ q(k), s(k, v), client(c)\nout@c(k, v) :~ q(v), s(k, v), client(c)`),
  ).toEqual(['no-common-key: s']);
});

test('the search reports when it reaches its step limit', () => {
  const component = whole(protocol('kvs'), 'server');
  const limits = { policiesMax: 16, stepsMax: 2 };
  const found = partitioningPolicies(component, inferDependencies(component.program), limits);
  expect(found.reasons.map((each) => each.kind)).toEqual(['search-limit']);
});
