/** Tests the existence, no-change and state machine analyses. */

import { expect, test } from 'vitest';
import {
  eventClause,
  existence,
  noChange,
  roleEvents,
  stateMachine,
} from '../../../src/language/analysis/events.ts';
import { componentWithHeads, node, protocol, summarize, whole } from './support.ts';

const channels = `channel in(x: int): client -> node
  channel out(x: int): node -> client
  channel other(x: int): node -> client`;

const program = node(
  `relation now(x: int)
   relation twice(x: int)
   relation kept(x: int)
   relation later(x: int)
   relation default0(n: int, x: int)
   relation anyway(n: int, x: int)
   relation absent(x: int)
   timer t every 10

   now(x) :- in(x)
   twice(x) :- now(x)
   twice(x) :- twice(x), kept(x)
   kept(x) :- in(x)
   persist kept
   later(x) :+ in(x)
   default0(count<y> default 0 over kept(x), x) :- in(x), now(y)
   anyway(count<y> default 0 over now(x), x) :- kept(x), kept(y)
   absent(1) :- !kept(1)
   out@c(x) :~ twice(x), client(c)
   out@c(x) :~ after 50 since kept(x), client(c)
   other@c(x) :~ kept(x), client(c)
   other@c(x) :~ t(), kept(x), client(c)`,
  channels,
);

test('events are the relations that hold only in ticks with input', () => {
  expect([...roleEvents(whole(program))].sort()).toEqual([
    'anyway',
    'in',
    'now',
    'out',
    't',
    'twice',
  ]);
});

test('a relation that is not an event has a reason', () => {
  const found = existence(whole(program));
  const kinds = ['kept', 'later', 'default0', 'absent', 'other'].map((name) =>
    summarize(found.get(name) ?? { kind: 'holds' }).join(),
  );
  expect(kinds).toEqual([
    'next-tick: kept',
    'next-tick: later',
    'no-event: default0 in kept now',
    'no-event: absent kept',
    'no-event: kept other',
  ]);
});

test('a sending clause is an event clause only if its body has an event', () => {
  const sends = whole(program).clauses.filter((clause) => clause.kind === 'send');
  expect(sends.map((clause) => eventClause(whole(program), clause))).toEqual([
    true,
    true,
    false,
    true,
  ]);
});

test('an input of a component is an event for that component, but does not change when it sends', () => {
  const reader = componentWithHeads(program, 'node', ['other']);
  expect(existence(reader).get('other')?.kind).toBe('holds');
  expect(reader.clauses.map((clause) => eventClause(reader, clause))).toEqual([false, true]);
});

test('a relation with an initial fact is not an event', () => {
  const started = node('relation r(x: int)\ninit r(1)\nr(x) :- in(x)', channels);
  expect(summarize(existence(whole(started)).get('r') ?? { kind: 'holds' })).toEqual([
    'initial-fact: r',
  ]);
});

const machine = (members: string): ReturnType<typeof stateMachine> =>
  stateMachine(whole(node(members, channels)));

test('a counter of messages is a state machine, a counter of ticks is not', () => {
  const count = `relation n(k: int)\nrelation got(k: int)\ngot(count<x>) :- in(x)
    n(k + j) :+ n(k), got(j)\nn(k) :+ n(k), !got(_)\nout@c(k) :~ in(_), n(k), client(c)`;
  expect(summarize(machine(count))).toEqual(['holds']);
  const ticks = `relation n(k: int)\nn(k + 1) :+ n(k)\nout@c(k) :~ in(_), n(k), client(c)`;
  expect(summarize(machine(ticks))).toEqual(['next-tick: n']);
});

test('an ephemeral relation changes in a tick without input', () => {
  const short = 'relation l(x: int)\nl(x) :+ in(x)\nout@c(x) :~ in(x), l(x), client(c)';
  expect(summarize(machine(short))).toEqual(['ephemeral: l']);
});

test('a component that sends without input is not a state machine', () => {
  const alarm =
    'relation seen(x: int)\npersist seen\nseen(x) :- in(x)\nout@c(1) :~ !seen(_), client(c)';
  expect(summarize(machine(alarm))).toEqual(['no-event: out']);
});

test('an event guard leaves the state unchanged, while a state guard may not', () => {
  const guard = (condition: string): string => `relation r(x: int)\nrelation g(x: int)
    r(x) :- in(x)\npersist r(x) until g(x)\ng(x) :- ${condition}\nout@c(x) :~ in(x), r(x), client(c)`;
  expect(summarize(machine(guard('in(x), x > 3')))).toEqual(['holds']);
  expect(summarize(machine(guard('r(x), x > 3')))).toEqual(['forgets: r', 'forgets: r']);
});

test('the no-change analysis covers only relations that are not events', () => {
  const found = noChange(whole(protocol('kvs'), 'server'));
  expect([...found].map(([name, finding]) => `${name} ${finding.kind}`)).toEqual([
    'cell holds',
    'seen holds',
  ]);
});
