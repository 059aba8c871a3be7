/** The walk member by member, beside a search that leaves nothing out: it misses no history and no ending, and makes none up. */
import { expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import type { Setting } from '../../src/verify/compositional/member.ts';
import { Post } from '../../src/verify/compositional/post.ts';
import { anything, nothingMore, Prospects } from '../../src/verify/compositional/prospects.ts';
import { Rows } from '../../src/verify/compositional/rows.ts';
import { type Observer, walk } from '../../src/verify/compositional/walk.ts';
import { sendChoices } from '../../src/verify/model/client-interface.ts';
import { faultAssignments, lostWithParts } from '../../src/verify/model/faults.ts';
import type { HistoryEvent } from '../../src/verify/model/history-event.ts';
import { defaultScope } from '../../src/verify/model/scope.ts';
import { stepEvents, withEvent } from '../../src/verify/model/step-events.ts';
import { transitionsWithin } from '../../src/verify/model/transitions.ts';
import { WorldStates } from '../../src/verify/model/world-state.ts';
import { lossesToEnd } from '../../src/verify/refinement/completeness.ts';
import { covers, type Seen, systemOf } from './independent-runs.ts';
import { judge, pool } from './judge.ts';
import { racingCommands, racingProgram } from './racing-programs.ts';

/** One for each fault of the default scope; the first has a loss. */
function settingsOf(text: string, commands: readonly string[], losses = 0): readonly Setting[] {
  const system = systemOf(text);
  const choices = sendChoices(system.clients, pool(...commands), system.engine.receivers);
  return faultAssignments(system, { ...defaultScope, losses }).map((faults) => {
    const crashes = faults.crash === null ? [] : [faults.crash.target];
    const timers = { firings: 1, expiries: 2, firingMember: null };
    const bounds = { ...timers, ...faults, crashes: crashes.length, batch: 2 };
    const free = lostWithParts(system, faults);
    return { system, policy: { bounds, crashes, choices }, free, from: system.start() };
  });
}

/** The second arrival of a bag's output is another output than the first. */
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
  readonly world: number;
  readonly events: readonly HistoryEvent[];
}

/** Every world with every history that leads to it; null when they are too many. */
function everything({ system, policy, from }: Setting, worlds: WorldStates): Reached[] | null {
  const found = new Map<string, Reached>([['', { world: worlds.idOf(from), events: [] }]]);
  for (const before of found.values()) {
    const world = worlds.at(before.world);
    if (found.size > 4_000 || world.flight.length + world.queued.length > 8) return null;
    if (before.events.length > 16) return null;
    for (const step of transitionsWithin(system, world, policy, world.nodes.keys()).list) {
      const events = [...before.events, ...stepEvents(world, step)];
      const next = worlds.idOf(step.next);
      found.set(`${next} ${events.reduce(withEvent, '')}`, { world: next, events });
    }
  }
  return [...found.values()];
}

/** Says whether the program was small enough to be compared. */
function expectNothingMissed(setting: Setting, name: string): boolean {
  const { system, policy, free, from } = setting;
  const worlds = new WorldStates(from.nodes.length);
  const all = everything(setting, worlds);
  if (all === null || system.restless.size > 0) return false;
  const histories = [seenOf([])];
  const endings = new Map<number, readonly Seen[]>();
  // A run is retraced by steps of whole worlds, so what it comes to isn't made up.
  const observer: Observer = {
    sees: (view, _, run) => {
      histories.push(seenOf(view.events));
      expect((run().at(-1)?.next ?? from).emitted, name).toEqual(view.emitted);
    },
    rests: (view, states) => {
      for (const { world, run } of states) {
        const id = worlds.idOf(world);
        if (!endings.has(id)) expect((run().at(-1)?.next ?? from).nodes, name).toEqual(world.nodes);
        endings.set(id, [...(endings.get(id) ?? []), seenOf(view.events)]);
      }
    },
    isOver: () => false,
  };
  expect(walk(setting, observer, 200_000).complete, name).toBe(true);
  const missed = all.filter(({ world: id, events }) => {
    const world = worlds.at(id);
    const mayEnd = world.used.losses + lossesToEnd(system, world, free) <= policy.bounds.losses;
    const seen = seenOf(events);
    return !(mayEnd ? endings.get(id) : histories)?.some((more) => covers(more, seen));
  });
  expect(missed.slice(0, 1), name).toEqual([]);
  return true;
}

const seedsAtOnce = 40;

test.each([0, 40])('racing programs from seed %i on, with and without faults', (first) => {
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
});

const idle: Observer = { sees: () => {}, rests: () => {}, isOver: () => false };

function faultless(text: string, ...commands: readonly string[]): Setting {
  return settingsOf(text, commands)[0] as Setting;
}

test('either of two messages may be first in a stream, though the sender is the same after both', () => {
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

test('a member that talks for ever keeps no other from its turn', () => {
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

test('a prospect has what either of two runs brings, apart, until that is too much to list', () => {
  const post = new Post(systemOf(racingProgram(Prng.fromSeed(0))));
  const prospects = new Prospects(post);
  const of = (...messages: number[]): number =>
    prospects.after(post.parcelOf(messages), nothingMore);
  const either = [of(1), of(2, 1), of(3)].reduce((one, other) => prospects.either(one, other));
  expect(prospects.lists(either)).toEqual([[1, 2], [3]]);
  expect(prospects.after(post.parcelOf([4]), either)).toBe(anything);
});

test('an invariant that a run to rest breaks is told with that run', () => {
  const text = `role client external
    role front { got@p(c, x) :~ put(c, x), back(p) }
    role back { done@c(x) :~ got(c, x) }
    channel put(c: client, x: int): client -> front
    channel got(c: client, x: int): front -> back
    channel done(x: int): back -> client
    invariant one: done(x) => x == 1`;
  // Without the runs near a fair one, which would find it first.
  const scope = { reductions: 'members', delaysMax: -1 } as const;
  const { verdict, counterexample } = judge(text, text, [pool('put(0, 2)')], scope);
  expect(verdict).toBe('violated');
  expect(counterexample?.claim).toContain('The invariant one is violated');
  expect(counterexample?.events).toHaveLength(2);
});

test.each([
  [0, 'refines'],
  [2, 'refines'],
  [6, 'violated'],
  [11, 'violated'],
])('racing program %i without one of its conditions: %s, by either search', (seed, verdict) => {
  const prng = Prng.fromSeed(seed);
  const original = racingProgram(prng);
  const plan = original.replace(prng.pick(original.match(/, !?had\d\(_, _\)/g) ?? []), '');
  for (const reductions of ['none', 'members'] as const) {
    const scope = { crashes: 0, duplicates: 0, batchMax: 2, deadStatesMax: 50, reductions };
    expect(judge(original, plan, [pool(...racingCommands)], scope).verdict).toBe(verdict);
  }
});

test('workers that answer by themselves cost states in proportion to their number', () => {
  const states = (workers: number): number => {
    const text = `role client external
      role front { ask@w(c) :~ put(c), worker(w) }
      role worker[${workers}] { done@c(me) :~ ask(c) }
      channel put(c: client): client -> front
      channel ask(c: client): front -> worker
      channel done(w: worker): worker -> client`;
    return walk(faultless(text, 'put(0)'), idle, 100_000).states;
  };
  expect(states(40)).toBeLessThanOrEqual(2 * states(20));
});

test.each(['north', 'south'])(
  'counting without end, by way of %s, is cut off and says so',
  (by) => {
    const back = 'down@p(n + 1) :~ up(n), north(p)';
    const text = `role client external
    role north { up@p(n) :~ put(n), ${by}(p) up@p(n) :~ down(n), ${by}(p) ${by === 'north' ? back : ''} }
    role south { ${by === 'south' ? back : ''} }
    channel put(n: int): client -> north
    channel up(n: int): north -> ${by}
    channel down(n: int): ${by} -> north`;
    expect(walk(faultless(text, 'put(0)'), idle, 20_000).complete).toBe(false);
  },
);

test('rows have one number each, also where one begins another', () => {
  const prng = Prng.fromSeed(0);
  const rows = new Rows();
  const ids = new Map<string, number>();
  for (let count = 0; count < 5_000; count++) {
    const row = Array.from({ length: prng.below(6) }, () => prng.below(6) - 2);
    ids.set(`${row}`, ids.get(`${row}`) ?? ids.size);
    expect(rows.idOf(row)).toBe(ids.get(`${row}`));
    expect(rows.at(rows.idOf(row))).toEqual(row);
  }
});
