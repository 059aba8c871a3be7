/** Tests single Paxos processes against delayed and missing messages. */
import { expect, test } from 'vitest';
import { shippedText } from '../../bench/shipped.ts';
import { CompiledEvaluator } from '../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../src/engine/exec/node-state.ts';
import type { Fact } from '../../src/engine/exec/value.ts';
import { codeOf, message, programOf, runnerOf } from '../engine/exec/role-runner.ts';
import { loggedPut } from './paxos-support.ts';

const program = programOf(shippedText('paxos'));

test('a proposer that restarted does not lead in its old ballot, whatever promises arrive late', () => {
  const code = codeOf(program, 'proposer');
  const used = code.durable.map(({ slot }) => (code.names[slot] === 'used' ? [[3]] : []));
  const proposer = new CompiledEvaluator(code, 0, used);
  proposer.evaluate([]);
  for (const acceptor of [0, 1]) proposer.evaluate([message('p1b', acceptor, 0, 0, 0, 3, 0, 3)]);
  const { ticks } = proposer.evaluate([message('put', 0, 1, 5, 'x')]);
  const channels = ticks.flatMap(({ outbox }) => outbox.map(({ channel }) => channel));
  expect(channels).not.toContain('p2a');
});

test('an acceptor does not send a ballot the votes that it cast in a higher ballot', () => {
  const acceptor = runnerOf(program, 'acceptor');
  acceptor.tick();
  acceptor.tick(message('p1a', 0, 1));
  // The promise is due, but another proposer has preempted the one that requested it.
  const command = loggedPut(program, 1);
  const sent = acceptor.tick(message('p1a', 1, 2), message('p2a', 1, command, 0, 2));
  expect(sent.filter((text) => text.startsWith('p1bLog@0'))).toEqual([]);
});

test('a replica requests all of its missing slots at once', () => {
  const replica = runnerOf(program, 'store');
  const learn = (...slots: readonly number[]): void => {
    let sent = replica.settle(
      ...slots.map((slot) => message('out', loggedPut(program, slot), slot)),
    );
    // The replica executes a slot that has waited when its message to itself arrives.
    for (;;) {
      const [, slot] = /resume@0\((\d+)\)/.exec(sent.join()) ?? [];
      if (slot === undefined) return;
      sent = replica.settle(message('resume', Number(slot)));
    }
  };
  learn(0, 4, 6);
  const sent = replica.tick({ kind: 'timer', timer: 'report' });
  const requested = sent.filter((text) => text.startsWith('lacks@0'));
  expect(requested).toEqual([1, 2, 3, 5].map((slot) => `lacks@0(0, ${slot})`));
  learn(1, 2, 3, 5);
  expect(replica.facts('next')).toEqual(['(7)']);
});

test('a replica that is far behind requests at most 1,000 slots and one snapshot per report', () => {
  const replica = new CompiledEvaluator(codeOf(program, 'store'), 0, null);
  const sent = (channel: string, ...inputs: readonly NodeInput[]): readonly Fact[] => {
    const { ticks, fault } = replica.evaluate(inputs);
    expect(fault).toBeNull();
    return ticks
      .flatMap(({ outbox }) => outbox)
      .flatMap((each) => (each.channel === channel && each.destination === 1 ? [each.fact] : []));
  };
  const report = { kind: 'timer', timer: 'report' } as const;
  replica.evaluate([]);
  replica.evaluate([message('out', loggedPut(program, 1), 5_000_000)]);
  // The second report finds no progress, and repeats only the first request.
  for (const length of [1000, 1]) {
    const slots = sent('lacks', report).map(([, slot]) => Number(slot));
    expect(slots.toSorted((a, b) => a - b)).toEqual(Array.from({ length }, (__, at) => at));
    // Each requested slot gets its own `gone` reply.
    expect(slots.flatMap(() => sent('want', message('gone', 4_999_000)))).toEqual([]);
  }
  for (const _ of [1, 2]) expect(sent('want', report)).toEqual([[0]]);
});

test('a new leader fills a hole with a copy of the last value', () => {
  const [first, last] = [loggedPut(program, 1), loggedPut(program, 2)];
  const proposer = new CompiledEvaluator(codeOf(program, 'proposer'), 0, null);
  const check = { kind: 'timer', timer: 'check' } as const;
  const election = [check, check, message('consent', 0), message('consent', 1)];
  proposer.evaluate([]);
  for (const input of election) proposer.evaluate([input]);
  // Acceptor 0 has voted for slots 0 and 2 in ballot 0 of the other proposer.
  const { ticks } = proposer.evaluate([
    message('p1bLog', 0, first, 0, 0, 1, 0, 1),
    message('p1bLog', 0, last, 2, 0, 1, 0, 1),
    message('p1b', 0, 2, 0, 0, 1, 0, 1),
    message('p1b', 1, 0, 0, 0, 1, 0, 1),
  ]);
  const proposed = ticks
    .flatMap(({ outbox }) => outbox)
    .filter(({ channel, destination }) => channel === 'p2a' && destination === 2);
  expect(new Map(proposed.map(({ fact: [, value, slot] }) => [slot, value]))).toEqual(
    new Map([first, last, last].entries()),
  );
});
