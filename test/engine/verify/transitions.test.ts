/** The successor function includes crashes in the middle of a batch. */
import { expect, test } from 'vitest';
import { ClientInterface, sendChoices } from '../../../src/engine/verify/model/client-interface.ts';
import { makeEngine } from '../../../src/engine/verify/model/engine.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { System } from '../../../src/engine/verify/model/system.ts';
import { type Transition, transitionsOf } from '../../../src/engine/verify/model/transitions.ts';
import { commandSet, load } from './support.ts';

/**
 * Returns the first transitions of a durable store with two puts, for which one tick and two ticks
 * have the same effect.
 */
function firstSteps(crashes: number): readonly Transition[] {
  const clients = new ClientInterface(
    load(`role client external
      role server {
        durable relation s(c: client, x: int)
        s(c, x) :- put(c, x) persist s
        done@c(x) :~ stable s(c, x)
      }
      channel put(c: client, x: int): client -> server reliable
      channel done(x: int): server -> client`),
  );
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  const system = new System(engine, clients, defaultScope);
  const timers = { firings: 0, expiries: 0, firingMember: null };
  const bounds = { ...timers, duplicates: 0, losses: 0, crashes, batch: 3 };
  const choices = sendChoices(clients, commandSet('put(0, 1)', 'put(0, 2)'), engine.receivers);
  const target = { processes: [0], how: 'restart' } as const;
  return transitionsOf(system, system.start(), { bounds, crashes: [target], choices }).list;
}

test('a process can crash during a batch of several inputs', () => {
  const crashesDuringBoth = (list: readonly Transition[]): readonly boolean[] =>
    list.flatMap(({ move }) =>
      move.kind === 'take' && move.inputs.length === 2 ? [move.crash !== null] : [],
    );
  expect(crashesDuringBoth(firstSteps(0))).toEqual([false]);
  expect(crashesDuringBoth(firstSteps(1))).toContain(true);
});
