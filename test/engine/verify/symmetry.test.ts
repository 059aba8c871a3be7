/** Symmetry reduction: which roles are symmetric, and how states are permuted. */
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { ClientInterface, sendChoices } from '../../../src/engine/verify/model/client-interface.ts';
import { makeEngine } from '../../../src/engine/verify/model/engine.ts';
import { GlobalStateTable } from '../../../src/engine/verify/model/global-state.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { System } from '../../../src/engine/verify/model/system.ts';
import { transitionsOf } from '../../../src/engine/verify/model/transitions.ts';
import { symmetricRoles } from '../../../src/engine/verify/reduction/symmetric-roles.ts';
import { Symmetry } from '../../../src/engine/verify/reduction/symmetry.ts';
import { commandSet, load } from './support.ts';

function votes(change: (text: string) => string = (text) => text): string {
  return change(`role client external
    role front {
      relation seen(w: worker, c: client, id: int) relation tally(n: int, c: client, id: int)
      ask@w(c, id) :~ put(c, id), worker(w)
      seen(w, c, id) :- vote(w, c, id) persist seen
      tally(count<w>, c, id) :- seen(w, c, id)
      done@c(id) :~ tally(3, c, id)
    }
    role worker[3] { vote@f(me, c, id) :~ ask(c, id), front(f) }
    channel put(c: client, id: int): client -> front
    channel ask(c: client, id: int): front -> worker
    channel vote(w: worker, c: client, id: int): worker -> front
    channel done(id: int): front -> client`);
}

const asymmetric: readonly (readonly [string, (text: string) => string])[] = [
  [
    'comparing ids by order',
    (text) =>
      text
        .replace(
          'tally(count<w>, c, id)',
          'tally(count<w>, c, id) :- seen(w, c, id), w > me\n tally(count<w>, c, id)',
        )
        .replace('w > me', 'seen(v, c, id), w > v'),
  ],
  [
    'a rank',
    (text) =>
      text.replace(
        'tally(count<w>, c, id) :- seen(w, c, id)',
        'tally(index<w, c, id>, c, id) :- seen(w, c, id)',
      ),
  ],
  [
    'sending an id to a client',
    (text) =>
      text
        .replace('done@c(id) :~ tally(3, c, id)', 'done@c(id, w) :~ seen(w, c, id)')
        .replace('channel done(id: int)', 'channel done(id: int, w: worker)'),
  ],
];

test('a role whose members are only counted is symmetric', () => {
  expect(symmetricRoles(load(votes()))).toContain('worker');
});

test.each(asymmetric)('%s breaks symmetry', (_, change) => {
  const program = votes(change);
  expect(program).not.toBe(votes());
  expect(symmetricRoles(load(program))).not.toContain('worker');
});

test('permutations are invertible, and all six permutations of a state share one representative', () => {
  const clients = new ClientInterface(load(votes()));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  const system = new System(engine, clients, { ...defaultScope, reductions: 'none' });
  const bounds = {
    ...{ firings: 0, expiries: 0, firingMember: null, duplicates: 0, losses: 0, crashes: 0 },
    batch: 2,
  };
  const symmetry = new Symmetry(system, { bounds, crashes: [], enabled: true });
  expect(symmetry.order).toBe(6);
  const choices = sendChoices(clients, commandSet('put(0, 1)'), engine.receivers);
  const stateTable = new GlobalStateTable(engine.places.length);
  const least = new GlobalStateTable(engine.places.length);
  stateTable.idOf(system.start());
  for (let at = 0; at < stateTable.size; at++) {
    const state = stateTable.at(at);
    const kept = symmetry.least(state).state;
    least.idOf(kept);
    for (let by = 0; by < symmetry.order; by++) {
      const permuted = symmetry.permuted(state, by);
      expect(symmetry.permuted(permuted, symmetry.inverse(by))).toEqual(state);
      expect(symmetry.least(permuted).state).toEqual(kept);
    }
    const { list } = transitionsOf(system, state, { bounds, crashes: [], choices });
    for (const { next } of list) stateTable.idOf(next);
  }
  expect(least.size).toBeLessThan(stateTable.size / 2);
});

test('permutations fix a member that may crash', () => {
  const clients = new ClientInterface(load(votes()));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  const system = new System(engine, clients, defaultScope);
  const worker = engine.places.findIndex((place) => place.role === 'worker');
  const bounds = {
    ...{ firings: 0, expiries: 0, firingMember: null, duplicates: 0, losses: 0, crashes: 1 },
    batch: 2,
  };
  const crashes = [{ processes: [worker], how: 'restart' } as const];
  const symmetry = new Symmetry(system, { bounds, crashes, enabled: true });
  expect(symmetry.order).toBe(2);
  expect(symmetry.process(worker, 1)).toBe(worker);
  expect(defined(engine.places[symmetry.process(worker + 1, 1)], 'a worker').member).toBe(2);
});
