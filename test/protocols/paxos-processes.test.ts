/** Single processes of Paxos, given what a network may bring them late. */
import { expect, test } from 'vitest';
import { shippedText } from '../../bench/whole-run.ts';
import type { NodeInput } from '../../src/exec/node-state.ts';
import type { Fact } from '../../src/exec/value.ts';
import { Machine } from '../../src/runtime/machine.ts';
import { codeOf, message, programOf, runnerOf } from '../exec/role-runner.ts';

const program = programOf(shippedText('paxos'));

test('a proposer that restarted does not lead in its old ballot, whatever promises arrive late', () => {
  const code = codeOf(program, 'proposer');
  const used = code.durable.map(({ slot }) => (code.names[slot] === 'used' ? [[3]] : []));
  const proposer = new Machine(code, 0, used);
  proposer.react([]);
  for (const acceptor of [0, 1]) proposer.react([message('p1b', acceptor, 0, 0, 0, 3, 0, 3)]);
  const { ticks } = proposer.react([message('put', 0, 1, 5, 'x')]);
  const channels = ticks.flatMap(({ outbox }) => outbox.map(({ channel }) => channel));
  expect(channels).not.toContain('p2a');
});

test('an acceptor tells no ballot of what it voted for in a higher one', () => {
  const acceptor = runnerOf(program, 'acceptor');
  acceptor.tick();
  acceptor.tick(message('p1a', 0, 1));
  // The answer is due, but another proposer has outbid the one that asked.
  const command: Fact = [0, 1, 5, 'x'];
  const told = acceptor.tick(message('p1a', 1, 2), message('p2a', 1, command, 0, 2));
  expect(told.filter((text) => text.startsWith('p1bLog@0'))).toEqual([]);
});

test('a replica asks for all slots that it lacks at once, however many got lost', () => {
  const replica = runnerOf(program, 'replica');
  const command = (id: number): Fact => [0, id, 5, 'x'];
  const learn = (...slots: readonly number[]): void => {
    replica.settle(...slots.map((slot) => message('out', command(slot), slot)));
  };
  learn(0, 4, 6);
  const told = replica.tick({ kind: 'timer', timer: 'report' });
  const asked = told.filter((text) => text.startsWith('missing@0'));
  expect(asked).toEqual([1, 2, 3, 5].map((slot) => `missing@0(0, ${slot})`));
  learn(1, 2, 3, 5);
  expect(replica.facts('next')).toEqual(['(7)']);
});

test('a replica that is far behind asks for a thousand slots, and for one state a report', () => {
  const replica = new Machine(codeOf(program, 'replica'), 0, null);
  const told = (channel: string, ...inputs: readonly NodeInput[]): readonly Fact[] => {
    const { ticks, fault } = replica.react(inputs);
    expect(fault).toBeNull();
    return ticks
      .flatMap(({ outbox }) => outbox)
      .flatMap((each) => (each.channel === channel && each.destination === 1 ? [each.fact] : []));
  };
  const report = { kind: 'timer', timer: 'report' } as const;
  replica.react([]);
  replica.react([message('out', [0, 1, 5, 'x'], 5_000_000)]);
  for (const _ of [1, 2]) {
    const slots = told('missing', report).map(([, slot]) => Number(slot));
    expect(slots.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 1000 }, (__, at) => at));
    // Each slot that was asked for is answered by itself.
    expect(slots.flatMap(() => told('fetch', message('gone', 4_999_000)))).toEqual([[0, 0]]);
  }
});
