/**
 * Compares the compositional search with an unreduced search. It must find every history and
 * terminal state, and no others.
 */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { ActionTable } from '../../../src/engine/verify/compositional/actions.ts';
import {
  FutureInputTable,
  noFutureInputs,
  unboundedInputs,
} from '../../../src/engine/verify/compositional/future-inputs.ts';
import type { Setting } from '../../../src/engine/verify/compositional/member.ts';
import {
  type Observer,
  searchProduct,
} from '../../../src/engine/verify/compositional/product-search.ts';
import { RowTable } from '../../../src/engine/verify/compositional/row-table.ts';
import { sendChoices } from '../../../src/engine/verify/model/client-interface.ts';
import { crashLossesInPlan, faultAssignments } from '../../../src/engine/verify/model/faults.ts';
import { GlobalStateTable } from '../../../src/engine/verify/model/global-state.ts';
import {
  type HistoryEvent,
  stepEvents,
  withEvent,
} from '../../../src/engine/verify/model/history-event.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { transitionsWithin } from '../../../src/engine/verify/model/transitions.ts';
import { lossesToEnd } from '../../../src/engine/verify/refinement/quiescence.ts';
import { soak } from '../../support/tiers.ts';
import { covers, type Seen, systemOf } from './all-runs.ts';
import { racingCommands, racingProgram } from './racing-programs.ts';
import { checkPlan, commandSet } from './support.ts';

/**
 * Returns one setting per fault assignment of the default scope. The first allows `losses` losses.
 */
function settingsOf(text: string, commands: readonly string[], losses = 0): readonly Setting[] {
  const system = systemOf(text);
  const choices = sendChoices(system.clients, commandSet(...commands), system.engine.receivers);
  return faultAssignments(system, { ...defaultScope, losses }).map((faults) => {
    const crashes = faults.crash === null ? [] : [faults.crash.target];
    const timers = { firings: 1, expiries: 2, firingMember: null };
    const bounds = { ...timers, ...faults, crashes: crashes.length, batch: 2 };
    const free = crashLossesInPlan(system, faults);
    return { system, environment: { bounds, crashes, choices }, free, from: system.start() };
  });
}

/** Encodes each repetition of a bag's output as a distinct output. */
function seenOf(events: readonly HistoryEvent[]): Seen {
  const emitted: number[] = [];
  const sends = new Map<number, readonly number[]>();
  for (const event of events) {
    if (event.kind === 'send') sends.set(event.send, emitted.slice());
    else emitted.push(1_000 * event.output + event.count);
  }
  return { emitted, sends };
}

interface Reached {
  readonly state: number;
  readonly events: readonly HistoryEvent[];
}

/**
 * Lists every pair of a global state and a history that reaches it. Returns null if there are too
 * many.
 */
function everything(
  { system, environment, from }: Setting,
  stateTable: GlobalStateTable,
): Reached[] | null {
  const found = new Map<string, Reached>([['', { state: stateTable.idOf(from), events: [] }]]);
  for (const before of found.values()) {
    const state = stateTable.at(before.state);
    if (found.size > 5_000 || state.flight.length + state.queued.length > 8) return null;
    if (before.events.length > 16) return null;
    for (const step of transitionsWithin(system, state, environment, state.nodes.keys()).list) {
      const events = [...before.events, ...stepEvents(state, step)];
      const next = stateTable.idOf(step.next);
      found.set(`${next} ${events.reduce(withEvent, '')}`, { state: next, events });
    }
  }
  return [...found.values()];
}

/** Returns whether the program was small enough to compare. */
function expectNothingMissed(setting: Setting, name: string): boolean {
  const { system, environment, free, from } = setting;
  const stateTable = new GlobalStateTable(from.nodes.length);
  const all = everything(setting, stateTable);
  if (all === null) return false;
  const histories = [seenOf([])];
  const terminals = new Map<number, readonly Seen[]>();
  // Runs are reconstructed from global transitions, which shows that each reported state is
  // reachable.
  const observer: Observer = {
    onHistory: (view, _, run) => {
      histories.push(seenOf(view.events));
      expect((run().at(-1)?.next ?? from).emitted, name).toEqual(view.emitted);
    },
    onTerminalStates: (view, states) => {
      for (const { state, run } of states) {
        const id = stateTable.idOf(state);
        if (!terminals.has(id))
          expect((run().at(-1)?.next ?? from).nodes, name).toEqual(state.nodes);
        terminals.set(id, [...(terminals.get(id) ?? []), seenOf(view.events)]);
      }
    },
    isOver: () => false,
  };
  expect(searchProduct(setting, observer, 200_000).complete, name).toBe(true);
  const missed = all.filter(({ state: id, events }) => {
    const state = stateTable.at(id);
    const mayEnd =
      state.used.losses + lossesToEnd(system, state, free) <= environment.bounds.losses;
    const seen = seenOf(events);
    return !(mayEnd ? terminals.get(id) : histories)?.some((more) => covers(more, seen));
  });
  expect(missed.slice(0, 1), name).toEqual([]);
  return true;
}

const seedsAtOnce = 40;

test.each([0, 40])(
  'nothing is missed in racing programs from seed %i, with and without faults',
  soak,
  (first) => {
    let compared = 0;
    for (let seed = first; seed < first + seedsAtOnce; seed++) {
      const prng = Prng.fromSeed(seed);
      const text = racingProgram(prng);
      const [loss, duplicate, ...crashes] = settingsOf(text, racingCommands, 1);
      const [none] = settingsOf(text, racingCommands);
      for (const setting of [none, prng.pick([loss, duplicate]), prng.pick(crashes)]) {
        if (setting && expectNothingMissed(setting, `seed ${seed}:\n${text}`)) compared++;
      }
    }
    expect(compared).toBeGreaterThan(2 * seedsAtOnce);
  },
);

const idle: Observer = { onHistory: () => {}, onTerminalStates: () => {}, isOver: () => false };

function faultless(text: string, ...commands: readonly string[]): Setting {
  return settingsOf(text, commands)[0] as Setting;
}

test('both orders of two messages in a stream are explored, although the sender ends in the same state', () => {
  const text = `role client external
    role front { go@p(c, x) :~ put(c, x), middle(p) go@p(c, x + 1) :~ put(c, x), middle(p) }
    role middle { on@p(c, x) :~ go(c, x), back(p) }
    role back { relation had() had() :+ on(_, _) persist had first@c(x) :~ on(c, x), !had() }
    channel put(c: client, x: int): client -> front reliable
    channel go(c: client, x: int): front -> middle reliable
    channel on(c: client, x: int): middle -> back reliable ordered
    channel first(x: int): back -> client`;
  expect(expectNothingMissed(faultless(text, 'put(0, 0)'), text)).toBe(true);
});

test('a member that sends indefinitely does not starve the others', () => {
  const text = `role client external
    role north {
      ask@p(c) :~ put(c), south(p)
      again@me(c) :~ put(c) again@me(c) :~ again(c) beat@c() :~ again(c)
    }
    role south { told@c() :~ ask(c) }
    channel put(c: client): client -> north reliable
    channel again(c: client): north -> north reliable
    channel ask(c: client): north -> south reliable
    channel beat(): north -> client
    channel told(): south -> client`;
  expect(expectNothingMissed(faultless(text, 'put(0)'), text)).toBe(true);
});

test('future inputs keep one list per run until a list gets too long', () => {
  const actionTable = new ActionTable(systemOf(racingProgram(Prng.fromSeed(0))));
  const futureInputs = new FutureInputTable(actionTable);
  const of = (...messages: number[]): number =>
    futureInputs.after(actionTable.deliveryOf(messages), noFutureInputs);
  const either = [of(1), of(2, 1), of(3)].reduce((one, other) => futureInputs.either(one, other));
  expect(futureInputs.lists(either)).toEqual([[1, 2], [3]]);
  expect(futureInputs.after(actionTable.deliveryOf([4]), either)).toBe(unboundedInputs);
});

test('an invariant violation is reported with the run that reaches it', () => {
  const text = `role client external
    role front { got@p(c, x) :~ put(c, x), back(p) }
    role back { done@c(x) :~ got(c, x) }
    channel put(c: client, x: int): client -> front
    channel got(c: client, x: int): front -> back
    channel done(x: int): back -> client
    invariant one: done(x) => x == 1`;
  // Skip the delay-bounded search, which would find the violation first.
  const scope = { reductions: 'members', delaysMax: -1 } as const;
  const { verdict, counterexample } = checkPlan(text, text, [commandSet('put(0, 2)')], scope);
  expect(verdict).toBe('violated');
  expect(counterexample?.claim).toContain('The invariant one is violated');
  expect(counterexample?.events).toHaveLength(2);
});

test.each([
  [0, 'refines'],
  [2, 'refines'],
  [6, 'violated'],
  [11, 'violated'],
])(
  'racing program %i with a condition removed gets the verdict %s from both searches',
  (seed, verdict) => {
    const prng = Prng.fromSeed(seed);
    const original = racingProgram(prng);
    const plan = original.replace(prng.pick(original.match(/, !?had\d\(_, _\)/g) ?? []), '');
    for (const reductions of ['none', 'members'] as const) {
      const scope = { crashes: 0, duplicates: 0, batchMax: 2, deadStatesMax: 50, reductions };
      expect(checkPlan(original, plan, [commandSet(...racingCommands)], scope).verdict).toBe(
        verdict,
      );
    }
  },
);

test('the state count is linear in the number of independent workers', () => {
  const states = (workers: number): number => {
    const text = `role client external
      role front { ask@w(c) :~ put(c), worker(w) }
      role worker[${workers}] { done@c(me) :~ ask(c) }
      channel put(c: client): client -> front
      channel ask(c: client): front -> worker
      channel done(w: worker): worker -> client`;
    return searchProduct(faultless(text, 'put(0)'), idle, 100_000).states;
  };
  expect(states(40)).toBeLessThanOrEqual(2 * states(20));
});

test.each(['north', 'south'])('unbounded counting through %s is reported as incomplete', (by) => {
  const back = 'down@p(n + 1) :~ up(n), north(p)';
  const text = `role client external
    role north { up@p(n) :~ put(n), ${by}(p) up@p(n) :~ down(n), ${by}(p) ${by === 'north' ? back : ''} }
    role south { ${by === 'south' ? back : ''} }
    channel put(n: int): client -> north
    channel up(n: int): north -> ${by}
    channel down(n: int): ${by} -> north`;
  expect(searchProduct(faultless(text, 'put(0)'), idle, 20_000).complete).toBe(false);
});

test('distinct rows get distinct ids, even if one is a prefix of another', () => {
  const prng = Prng.fromSeed(0);
  const rows = new RowTable();
  const ids = new Map<string, number>();
  for (let count = 0; count < 5_000; count++) {
    const row = Array.from({ length: prng.below(6) }, () => prng.below(6) - 2);
    ids.set(`${row}`, ids.get(`${row}`) ?? ids.size);
    expect(rows.idOf(row)).toBe(ids.get(`${row}`));
    expect(rows.at(rows.idOf(row))).toEqual(row);
  }
});
