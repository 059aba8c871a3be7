/** Tests which components can restart alone. */

import { expect, test } from 'vitest';
import { recoverable } from '../../../src/language/analysis/recoverability.ts';
import { componentWithHeads, node, protocol, summarize, whole } from './support.ts';

const channels = `channel in(x: int): client -> node
  channel get(x: int): client -> node
  channel out(x: int): node -> client`;

function check(members: string): readonly string[] {
  return summarize(recoverable(whole(node(members, channels))));
}

test('a store is recoverable only if it is durable', () => {
  const store = 'relation a(x: int)\na(x) :- in(x)\npersist a\nout@c(x) :~ get(x), a(x), client(c)';
  expect(check(store)).toEqual(['not-durable: a']);
  expect(check(`durable ${store}`)).toEqual(['holds']);
});

test('a stateless component is recoverable', () => {
  expect(check('out@c(x) :~ in(x), client(c)')).toEqual(['holds']);
  expect(summarize(recoverable(componentWithHeads(protocol('voting'), 'leader', ['ask'])))).toEqual(
    ['holds'],
  );
});

test('a relation derived only from durable relations is recoverable', () => {
  const disk =
    'durable relation d(x: int)\nrelation r(x: int)\nd(x) :- in(x)\npersist d\npersist r\n';
  expect(check(`${disk}r(x) :- d(x)`)).toEqual(['holds']);
  expect(check(`${disk}r(x) :+ stable d(x)`)).toEqual(['holds']);
  expect(check(`${disk}r(x) :- d(x), get(x)`)).toEqual(['not-durable: r']);
});

test('an ephemeral relation does not prevent recovery', () => {
  expect(check('relation l(x: int)\nl(x) :+ in(x)\nout@c(x) :~ l(x), client(c)')).toEqual([
    'holds',
  ]);
});

test('pending timeouts are state of the component that waits for them', () => {
  const program = node(
    'relation r(x: int)\nr(x) :- in(x)\npersist r\nout@c(x) :~ after 50 since r(x), client(c)',
    channels,
  );
  expect(summarize(recoverable(componentWithHeads(program, 'node', ['out'])))).toEqual([
    'not-durable: r',
  ]);
});

test('in two-phase commit, the participant is recoverable and the coordinator is not', () => {
  const program = protocol('2pc');
  expect(summarize(recoverable(whole(program, 'participant')))).toEqual(['holds']);
  expect(summarize(recoverable(whole(program, 'coordinator')))).toEqual([
    'not-durable: votes',
    'not-durable: acks',
  ]);
});
