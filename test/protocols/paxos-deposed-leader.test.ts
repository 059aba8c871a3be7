/**
 * Shows why the clause for `arrived` in paxos.ir needs the guard `leading()`.
 *
 * Suppose that a leader is rejected by a higher ballot, starts a new election and receives a
 * command, all in one tick. Without the guard it would carry its next slot into the new ballot and
 * lead before any acceptor has promised. Random runs almost never put these three events into one
 * batch.
 */
import { expect, test } from 'vitest';
import { defined } from '../../src/base/assert.ts';
import type { NodeInput } from '../../src/engine/exec/node-state.ts';
import type { Fact } from '../../src/engine/exec/value.ts';
import { makeEngine } from '../../src/engine/verify/model/engine.ts';
import { programOf, shippedSource } from '../support/protocols.ts';

const message = (channel: string, fact: Fact): NodeInput => ({ kind: 'message', channel, fact });
const check: NodeInput = { kind: 'timer', timer: 'check' };
const consent = (acceptor: number): NodeInput => message('consent', [acceptor]);
const put = (id: number): NodeInput => message('put', [0, id, 5, `x${id}`]);

/**
 * The inputs of proposer 0. It is elected with ballot 1, is rejected in favour of the other
 * proposer's ballot 5 just as late consents complete a pre-vote, and then receives one more command.
 */
const batches: readonly (readonly NodeInput[])[] = [
  ...[[], [check], [check], [consent(0)], [consent(1)]],
  ...[0, 1].map((acceptor) => [message('p1b', [acceptor, 0, 0, 0, 1, 0, 1])]),
  ...[[put(1)], [consent(0)]],
  [message('nack', [1, 5]), consent(1), put(2)],
  [put(3)],
];

/**
 * Replaces `from` with `to` in paxos.ir, and returns the channels on which the proposer sends in
 * response to the last batch.
 */
function lastSent(from: string, to: string): ReadonlySet<string> {
  const { name, text } = shippedSource('paxos');
  expect(text).toContain(from);
  const program = programOf({ name, text: text.replace(from, to) });
  const engine = makeEngine(program, { functions: {}, clients: 1 });
  const proposer = engine.places.findIndex(({ role }) => role === 'proposer');
  let state = engine.initial(proposer);
  let sent = new Set<string>();
  for (const batch of batches) {
    sent = new Set();
    let inbox = batch;
    do {
      const result = engine.step(proposer, state, inbox);
      if (result.kind === 'fault') throw new Error(result.fault.kind);
      state = result.state;
      for (const each of result.outbox) sent.add(each.channel);
      inbox = [];
    } while (!defined(state, 'a state').settled);
  }
  return sent;
}

const clause = 'arrived(count<x>) :- command(x), leading()';

test('a proposer that starts a new election forwards commands until it has a quorum of promises', () => {
  expect(lastSent(clause, clause)).toEqual(new Set(['relayed']));
});

test('a deposed proposer that counted commands would propose without a promise', () => {
  expect(lastSent(clause, 'arrived(count<x>) :- command(x)')).toEqual(new Set(['p2a']));
});
