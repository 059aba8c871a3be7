/** Tests component interfaces, independence and the dependency graph. */

import { expect, test } from 'vitest';
import { interfaceOf } from '../../../src/language/analysis/component.ts';
import { independent, mutuallyIndependent } from '../../../src/language/analysis/independence.ts';
import { componentWithHeads, node, protocol } from './support.ts';

const voting = protocol('voting');
const requesting = componentWithHeads(voting, 'leader', ['ask']);
const counting = componentWithHeads(voting, 'leader', ['votes', 'tally', 'done', 'reply']);

test('the interface of a component lists its inputs and outputs', () => {
  expect(interfaceOf(counting)).toEqual({
    references: ['done', 'tally', 'vote', 'votes'],
    heads: ['done', 'reply', 'tally', 'votes'],
    inputs: ['vote'],
    outputs: ['reply'],
    hidden: ['done', 'tally', 'votes'],
  });
  expect(interfaceOf(componentWithHeads(voting, 'leader', ['tally'])).inputs).toEqual(['votes']);
  expect(interfaceOf(componentWithHeads(voting, 'leader', ['tally'])).outputs).toEqual(['tally']);
});

test('static tables and role members are not references', () => {
  expect(interfaceOf(requesting).references).toEqual(['req']);
});

test('requesting votes and counting them are mutually independent', () => {
  expect(mutuallyIndependent(requesting, counting)).toEqual({ kind: 'independent' });
});

test('independence is not symmetric', () => {
  const tally = componentWithHeads(voting, 'leader', ['tally']);
  const answer = componentWithHeads(voting, 'leader', ['reply']);
  const done = componentWithHeads(voting, 'leader', ['done']);
  expect(independent(done, answer)).toEqual({ kind: 'independent' });
  expect(independent(answer, done)).toEqual({ kind: 'dependent', shared: [], consumed: ['done'] });
  expect(mutuallyIndependent(tally, done)).toEqual({
    kind: 'dependent',
    shared: ['votes'],
    consumed: ['tally'],
  });
});

const shared = node(
  `relation s(x: int)
   timer t every 10
   persist s
   s(x) :+ in(x)
   o@c(x) :~ in(x), client(c)
   neg@c(x) :~ q(x), !s(x), client(c)
   left@c() :~ t(), client(c)
   right@c(x) :~ t(), s(x), client(c)`,
  `channel in(x: int): client -> node
   channel q(x: int): client -> node
   channel o(x: int): node -> client
   channel neg(x: int): node -> client
   channel left(): node -> client
   channel right(x: int): node -> client`,
);

test('a shared input makes two components dependent', () => {
  const echo = componentWithHeads(shared, 'node', ['o']);
  const state = componentWithHeads(shared, 'node', ['s', 'neg']);
  expect(mutuallyIndependent(echo, state)).toEqual({
    kind: 'dependent',
    shared: ['in'],
    consumed: [],
  });
});

test('a timer is a reference', () => {
  const verdict = mutuallyIndependent(
    componentWithHeads(shared, 'node', ['left']),
    componentWithHeads(shared, 'node', ['right']),
  );
  expect(verdict).toEqual({ kind: 'dependent', shared: ['t'], consumed: [] });
});
