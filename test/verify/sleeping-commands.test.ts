/** A command is taken alone where it could not have been taken a moment before; that no history is lost, independence.test.ts shows. */
import { expect, test } from 'vitest';
import { defined } from '../../src/base/assert.ts';
import { ClientInterface, sendChoices } from '../../src/verify/model/client-interface.ts';
import { makeEngine } from '../../src/verify/model/engine.ts';
import { defaultScope } from '../../src/verify/model/scope.ts';
import { System } from '../../src/verify/model/system.ts';
import { type Transition, transitionsOf } from '../../src/verify/model/transitions.ts';
import type { WorldState } from '../../src/verify/model/world-state.ts';
import {
  nobodySleeps,
  type Sleeping,
  SleepingCommands,
} from '../../src/verify/reduction/sleeping-commands.ts';
import { expectCovered, runsOf, type Seen, systemOf } from './independent-runs.ts';
import { load, pool } from './judge.ts';

const text = `role client external
  role front { ask@w(c, id) :~ put(c, id), worker(w) }
  role worker[2] { vote@s(me, c, id) :~ ask(c, id), chief(s) }
  role chief {
    relation votes(w: worker, c: client, id: int) relation tally(n: int, c: client, id: int)
    votes(w, c, id) :- vote(w, c, id) persist votes
    tally(count<w>, c, id) :- votes(w, c, id)
    agreed@c(id) :~ vote(_, c, id), tally(2, c, id)
  }
  channel put(c: client, id: int): client -> front
  channel ask(c: client, id: int): front -> worker reliable
  channel vote(w: worker, c: client, id: int): worker -> chief reliable
  channel agreed(id: int): chief -> client`;

test('a command sleeps while others act, until a client hears something', () => {
  const clients = new ClientInterface(load(text));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  const system = new System(engine, clients, defaultScope);
  const choices = sendChoices(clients, pool('put(0, 1)', '1: put(1, 2)'), engine.receivers);
  const none = { losses: 0, duplicates: 0, crashes: 0, firings: 0, expiries: 0 };
  const policy = { bounds: { ...none, firingMember: null, batch: 1 }, crashes: [], choices };
  const sleeping = new SleepingCommands(system, choices);
  const stepsAt = (
    world: WorldState,
    asleep: Sleeping,
  ): readonly (readonly [Transition, Sleeping | null])[] => {
    const { list } = transitionsOf(system, world, policy);
    const after = sleeping.after(asleep, world, list);
    return list.map((step, place) => [step, after[place] ?? null]);
  };
  const isCommand = ([step]: readonly [Transition, Sleeping | null]): boolean =>
    step.sends.length > 0;
  let world = defined(stepsAt(system.start(), nobodySleeps)[0], 'the first command')[0].next;
  // The workers pass it on at once; then the collector has two votes to take, and the front another command.
  while (!stepsAt(world, nobodySleeps).some(isCommand)) {
    world = defined(stepsAt(world, nobodySleeps)[0], 'a worker')[0].next;
  }
  const first = stepsAt(world, nobodySleeps);
  expect(first.filter(isCommand).map(([, asleep]) => asleep)).toEqual([nobodySleeps]);
  const [vote, asleep] = defined(
    first.find((each) => !isCommand(each)),
    'a vote',
  );
  expect(asleep).toBeGreaterThan(nobodySleeps);
  const second = stepsAt(vote.next, asleep ?? nobodySleeps);
  expect(second.filter(isCommand).map(([, after]) => after)).toEqual([null]);
  // The second vote is answered.
  expect(second.filter((each) => !isCommand(each)).map(([, after]) => after)).toEqual([
    nobodySleeps,
  ]);
});

test('nobody waits for a command that nothing can wake any more', () => {
  const system = systemOf(`role client external
    role front { note@w(c, id) :~ put(c, id), worker(w) }
    role starter { relation go(n: int) init go(0) ask@w(n) :~ go(n), worker(w) }
    role worker[6] {
      init next(0)
      relation next(n: int)
      relation had()
      had() :- ask(_)
      had() :- note(_, _)
      next(n + 1) :+ next(n), had()
      next(n) :+ next(n), !had()
    }
    channel put(c: client, id: int): client -> front
    channel note(c: client, id: int): front -> worker reliable
    channel ask(n: int): starter -> worker reliable`);
  const full = runsOf(system, 'none', false);
  const reduced = runsOf(system, 'none', true);
  expectCovered(reduced, full);
  // The command is sent at the start or never, so it needn't come at every point of what the others do.
  const isLate = (seen: Seen): boolean => seen.sends.size === 0;
  expect(reduced.all.filter(isLate).length).toBeLessThan(full.all.filter(isLate).length / 2);
});
