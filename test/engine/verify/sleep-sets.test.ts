/**
 * Sleep sets prune redundant interleavings of commands. ample-sets.test.ts checks that they lose no
 * history.
 */
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { ClientInterface, sendChoices } from '../../../src/engine/verify/model/client-interface.ts';
import { makeEngine } from '../../../src/engine/verify/model/engine.ts';
import type { GlobalState } from '../../../src/engine/verify/model/global-state.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { System } from '../../../src/engine/verify/model/system.ts';
import { type Transition, transitionsOf } from '../../../src/engine/verify/model/transitions.ts';
import {
  emptySleepSet,
  type SleepSet,
  SleepSets,
} from '../../../src/engine/verify/reduction/partial-order/sleep-sets.ts';
import { expectCovered, runsOf, type Seen, systemOf } from './all-runs.ts';
import { commandSet, load } from './support.ts';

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

test('a command sleeps while other processes act, until an output is sent', () => {
  const clients = new ClientInterface(load(text));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  const system = new System(engine, clients, defaultScope);
  const choices = sendChoices(clients, commandSet('put(0, 1)', '1: put(1, 2)'), engine.receivers);
  const none = { losses: 0, duplicates: 0, crashes: 0, firings: 0, expiries: 0 };
  const environment = { bounds: { ...none, firingMember: null, batch: 1 }, crashes: [], choices };
  const sleepSets = new SleepSets(system, choices);
  const stepsAt = (
    state: GlobalState,
    asleep: SleepSet,
  ): readonly (readonly [Transition, SleepSet | null])[] => {
    const { list } = transitionsOf(system, state, environment);
    const after = sleepSets.after(asleep, state, list);
    return list.map((step, index) => [step, after[index] ?? null]);
  };
  const isCommand = ([step]: readonly [Transition, SleepSet | null]): boolean =>
    step.sends.length > 0;
  let state = defined(stepsAt(system.start(), emptySleepSet)[0], 'the first command')[0].next;
  // The workers' messages are eager. After them, two votes and the second command are pending.
  while (!stepsAt(state, emptySleepSet).some(isCommand)) {
    state = defined(stepsAt(state, emptySleepSet)[0], 'a worker')[0].next;
  }
  const first = stepsAt(state, emptySleepSet);
  expect(first.filter(isCommand).map(([, asleep]) => asleep)).toEqual([emptySleepSet]);
  const [vote, asleep] = defined(
    first.find((each) => !isCommand(each)),
    'a vote',
  );
  expect(asleep).toBeGreaterThan(emptySleepSet);
  const second = stepsAt(vote.next, asleep ?? emptySleepSet);
  expect(second.filter(isCommand).map(([, after]) => after)).toEqual([null]);
  // The second vote produces an output, which wakes the command.
  expect(second.filter((each) => !isCommand(each)).map(([, after]) => after)).toEqual([
    emptySleepSet,
  ]);
});

test('the may-arrive analysis ignores a command that can no longer wake', () => {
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
  // The command is sent at the start or never, so the workers' steps need not interleave in the
  // runs without it.
  const isLate = (seen: Seen): boolean => seen.sends.size === 0;
  expect(reduced.all.filter(isLate).length).toBeLessThan(full.all.filter(isLate).length / 2);
});
