/**
 * Differential test helper: compares a compiled role with the reference evaluator, tick by tick.
 */
import { expect } from 'vitest';
import { Machine } from '../../../../src/engine/exec/machine.ts';
import type { ExecLimits } from '../../../../src/engine/exec/node-code.ts';
import type { NodeInput, NodeState } from '../../../../src/engine/exec/node-state.ts';
import { memberCount } from '../../../../src/engine/exec/topology.ts';
import { compareFacts, keyOfFact } from '../../../../src/engine/exec/value.ts';
import { codeOf, programOf } from '../role-runner.ts';
import { NaiveNode } from './naive-node.ts';
import { stateKey } from './state-key.ts';

/** A channel name and the integer columns of a message. The name `tick` stands for a timer. */
export type ChannelInput = readonly [channel: string, ...fact: readonly number[]];

/** Parses inputs written as `two 0 2, end 2`. */
export function parseInputs(text: string): readonly ChannelInput[] {
  return text.split(', ').map((message) => {
    const [channel = '', ...fact] = message.split(' ');
    return [channel, ...fact.map(Number)];
  });
}

export function messages(inputs: readonly ChannelInput[]): readonly NodeInput[] {
  return inputs.map(([channel, ...fact]) =>
    channel === 'tick' ? { kind: 'timer', timer: channel } : { kind: 'message', channel, fact },
  );
}

/**
 * Runs role `n` with one list of inputs per tick. Checks its facts and messages against the
 * reference, and that a machine loaded from the previous state reaches the same state. Both must
 * fault in the same tick, which ends the run unless faults are skipped. Returns the messages of
 * each tick, or `fault`.
 */
export function outcomesLikeReference(
  text: string,
  runs: readonly (readonly ChannelInput[])[],
  onFault: ExecLimits['onFault'] = 'stop',
): readonly string[] {
  const program = programOf(text);
  const role = program.roles.find((each) => each.name === 'n');
  if (role === undefined) throw new Error('the role is declared');
  const code = codeOf(program, 'n', { limits: { onFault } });
  const naive = new NaiveNode(program, role, 0, (name) => memberCount(program, name, 2));
  const machine = new Machine(code, 0);
  const outcomes: string[] = [];
  let wasFaulty = false;
  for (const inputs of runs) {
    const inbox = messages(inputs);
    const isQuiet = machine.settled && inbox.length === 0;
    const before: NodeState = machine.save();
    const result = machine.tick(inbox);
    const expected = naive.tick(inputs.map(([name, ...fact]) => ({ name, fact })));
    expect(result.kind === 'fault', text).toBe(expected.isFaulty && onFault === 'stop');
    if (result.kind === 'fault') return [...outcomes, 'fault'];
    // A fault that lasts need not be reported again.
    if (!wasFaulty || !expected.isFaulty) {
      expect(result.skipped.length > 0, text).toBe(expected.isFaulty);
    }
    wasFaulty = expected.isFaulty;
    const sent = result.outbox.map((m) => `${m.channel}@${m.destination} ${keyOfFact(m.fact)}`);
    expect(sent.sort()).toEqual(expected.sent);
    outcomes.push(sent.join('; '));
    if (isQuiet) expect(stateKey(machine.save())).toBe(stateKey(before));
    for (const { name } of role.relations) {
      const facts = machine.facts(code.names.indexOf(name));
      const texts = facts.toSorted(compareFacts).map(keyOfFact);
      expect([name, ...texts]).toEqual([name, ...expected.facts(name).map(keyOfFact)]);
    }
    const other = new Machine(code, 0);
    other.load(before);
    other.tick(inbox);
    expect(stateKey(other.save())).toBe(stateKey(machine.save()));
  }
  return outcomes;
}

/** Like `outcomesLikeReference`, for a run that must not fault. */
export function compareWithReference(
  text: string,
  runs: readonly (readonly ChannelInput[])[],
): void {
  expect(outcomesLikeReference(text, runs)).not.toContain('fault');
}
