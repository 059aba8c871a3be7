/** A move must not revive a client that its source has forgotten. */

import { expect, test } from 'vitest';
import { invariant } from '../../../src/base/assert.ts';
import { initialState } from '../../../src/engine/exec/node.ts';
import type { Fact, Value } from '../../../src/engine/exec/value.ts';
import { codeOf, message } from '../../engine/exec/role-runner.ts';
import { settle } from '../../engine/exec/settle.ts';
import { programOf } from '../../support/protocols.ts';
import { moveModel } from './support/move-model.ts';

const program = programOf({ name: 'transfer.ir', text: moveModel() }, { set: { sessionsMax: 1 } });
const code = codeOf(program, 'group');
const [copying, released, dropped, receiving, adopted] = [1, 2, 3, 4, 5];

/** Gives a group one message, and returns its answers. */
type Group = (channel: string, ...fact: readonly Value[]) => readonly Fact[];

function startGroup(member: number): Group {
  let state = initialState(code, member);
  const run = (...inputs: Parameters<typeof settle>[2]): readonly Fact[] => {
    const result = settle(code, state, inputs);
    invariant(result.kind === 'settled', 'the group settles');
    state = result.state;
    return result.ticks.flatMap(({ outbox }) => outbox.map(({ fact }) => fact));
  };
  run();
  return (channel, ...fact) => run(message(channel, ...fact));
}

function move(epoch: number, source: Group, target: Group): void {
  const order = (group: Group, phase: number) => group('order', 0, 0, phase, epoch, 0, 1, []);
  order(target, receiving);
  order(source, copying);
  order(source, released);
  for (const rows of source('read', 0, 3 * epoch)) target('page', 0, epoch, ...rows);
  order(target, adopted);
  order(source, dropped);
}

test('a request does not run again at a group that remembers an earlier one', () => {
  const [first, second] = [startGroup(0), startGroup(1)];
  expect(first('take', 0, 5)).toEqual([[5, 0]]);
  move(1, first, second);
  expect(second('take', 0, 6)).toEqual([[6, 1]]);
  for (const client of [1, 2, 3]) second('take', client, 10 * client);
  expect(second('take', 0, 6)).toEqual([[6, 'expired']]);
  move(2, second, first);
  expect(first('take', 0, 6)).toEqual([[6, 'expired']]);
});
