/** Tests which deletions are syntactically unobservable. */

import { expect, test } from 'vitest';
import { garbageCollections } from '../../../src/language/analysis/garbage-collection.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { componentWithHeads, node, protocol, summarize, whole } from './support.ts';

const channels = `channel put(k: int, v: int): client -> node key (k)
  channel more(k: int, v: int): client -> node
  channel q(k: int): client -> node
  channel gc(k: int): client -> node
  channel out(k: int, v: int): node -> client
  channel counted(k: int, v: int): node -> client bag`;

function check(program: Program): readonly string[] {
  return garbageCollections(whole(program)).flatMap((each) => summarize(each.finding));
}

/** Checks a role that persists `r` until `done` holds for the same key. */
function checkCompleted(members: string, from: string = 'put'): readonly string[] {
  return check(
    node(
      `relation r(k: int, v: int)\nrelation done(k: int, v: int)
       r(k, v) :- ${from}(k, v)\npersist r(k, v) until done(k, _)
       done(k, v) :- r(k, v), q(k)\n${members}`,
      channels,
    ),
  );
}

test('votes may be deleted once their only consequence holds', () => {
  expect(checkRole('voting', 'leader')).toEqual(['holds']);
  expect(checkCompleted('out@c(k, v) :~ done(k, v), client(c)')).toEqual(['holds']);
});

function checkRole(name: string, role: string): readonly string[] {
  return garbageCollections(whole(protocol(name), role)).flatMap((each) => summarize(each.finding));
}

test('a deletion stays open if the consequence could differ next time', () => {
  expect(checkCompleted('out@c(k, v) :~ done(k, v), client(c)', 'more')).toEqual(['forgetting? r']);
});

test('a deletion stays open if the relation has another reader', () => {
  expect(checkCompleted('out@c(k, v) :~ r(k, v), q(k), client(c)')).toEqual(['forgetting? r']);
  expect(checkCompleted('relation s(k: int)\ns(k) :+ r(k, _)')).toEqual(['forgetting? r']);
});

test('a deletion stays open if it is observable whether the consequence still holds', () => {
  expect(checkCompleted('out@c(k, v) :~ q(k), done(k, v), client(c)')).toEqual(['forgetting? r']);
  expect(checkCompleted('out@c(k, 0) :~ q(k), !done(k, _), client(c)')).toEqual(['forgetting? r']);
  expect(checkCompleted('counted@c(k, v) :~ done(k, v), client(c)')).toEqual(['forgetting? r']);
});

test('a persisted consequence may be read in any way', () => {
  expect(checkCompleted('persist done\nout@c(k, v) :~ q(k), done(k, v), client(c)')).toEqual([
    'holds',
  ]);
});

test('a deletion stays open if facts of one key affect another key', () => {
  const program = node(
    `relation r(k: int, v: int)\nrelation done(k: int)
     r(k, v) :- put(k, v)\npersist r(k, v) until done(k)
     done(k) :- r(k, v), r(v, _)\nout@c(k, 0) :~ done(k), client(c)`,
    channels,
  );
  expect(check(program)).toEqual(['forgetting? r']);
});

test('a deletion is not accepted if a later query could read the fact', () => {
  const program = node(
    `relation acc(k: int)\nrelation old(k: int)\nacc(k) :- put(k, _)\nold(k) :- gc(k)
     persist acc(k) until old(k)\nout@c(k, 0) :~ q(k), acc(k), client(c)\nout@c(k, 1) :~ old(k), client(c)`,
    channels,
  );
  expect(check(program)).toEqual(['forgetting? acc']);
  const split = garbageCollections(componentWithHeads(program, 'node', ['acc', 'out']));
  expect(split.flatMap((each) => summarize(each.finding))).toEqual(['forgets-elsewhere: acc old']);
});

test('values below a maximum may be deleted if only the maximum is read', () => {
  const below = (readers: string, condition: string): readonly string[] =>
    check(
      node(
        `relation low(k: int)\nrelation top(k: int)\nlow(k) :- q(k)\ntop(max<k>) :- low(k)
         persist low(k) until top(t), ${condition}\n${readers}`,
        channels,
      ),
    );
  expect(below('out@c(t, 0) :~ top(t), client(c)', 'k < t')).toEqual(['holds']);
  expect(below('out@c(t, 0) :~ top(t), client(c)', 'k > t')).toEqual(['forgetting? low']);
  expect(below('out@c(t, 0) :~ top(t), client(c)', 'k <= t')).toEqual(['forgetting? low']);
  expect(below('out@c(k, 0) :~ q(k), low(k), client(c)', 'k < t')).toEqual(['forgetting? low']);
});
