/** All runs of a small program, with and without messages that are taken alone. */
import { expect } from 'vitest';
import { defined } from '../../src/base/assert.ts';
import { ClientInterface, sendChoices } from '../../src/verify/model/client-interface.ts';
import { makeEngine } from '../../src/verify/model/engine.ts';
import { defaultScope } from '../../src/verify/model/scope.ts';
import { System } from '../../src/verify/model/system.ts';
import { type Policy, type Transition, transitionsOf } from '../../src/verify/model/transitions.ts';
import { type WorldState, WorldStates } from '../../src/verify/model/world-state.ts';
import {
  type First,
  type FirstMessage,
  Independence,
} from '../../src/verify/reduction/independence.ts';
import {
  nobodySleeps,
  type Sleeping,
  SleepingCommands,
} from '../../src/verify/reduction/sleeping-commands.ts';
import { Symmetry } from '../../src/verify/reduction/symmetry.ts';
import { leadsOn, stepsOf } from '../../src/verify/search/steps.ts';
import { load, pool } from './judge.ts';

export const faults: Readonly<Record<string, Partial<Policy['bounds']>>> = {
  none: {},
  loss: { losses: 1 },
  duplicate: { duplicates: 1 },
  'restart of the collector': { crashes: 1 },
};

export interface Seen {
  readonly emitted: readonly number[];
  /** What was sent, each with the outputs before it. */
  readonly sends: ReadonlyMap<number, readonly number[]>;
}

export interface Runs {
  readonly states: number;
  readonly all: readonly Seen[];
  readonly complete: readonly Seen[];
  readonly firsts: readonly First[];
}

/** Inputs and outputs have the same numbers in both searches. */
export function systemOf(text: string): System {
  const clients = new ClientInterface(load(text));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  return new System(engine, clients, defaultScope);
}

export function runsOf(
  system: System,
  fault: string,
  alone: boolean,
  commands: readonly string[] = ['put(0, 1)'],
): Runs {
  const { clients, engine } = system;
  const timers = { firings: 0, expiries: 1, firingMember: null };
  const none = { losses: 0, duplicates: 0, crashes: 0, batch: 3 };
  const bounds = { ...timers, ...none, ...faults[fault] };
  const collector = engine.places.findIndex((place) => place.role === 'collector');
  const crashes = bounds.crashes > 0 ? [{ processes: [collector], how: 'restart' } as const] : [];
  const choices = sendChoices(clients, pool(...commands), engine.receivers);
  const free = (info: { readonly process: number }, world: WorldState): boolean =>
    world.used.crashes > 0 && info.process === collector;
  const independence = new Independence(system, {
    ...{ bounds, crashes, free, choices },
    symmetry: new Symmetry(system, { bounds, crashes, enabled: false }),
    enabled: alone,
  });
  const policy: Policy = { bounds, crashes, choices };
  const sleeping = new SleepingCommands(system, alone ? choices : []);
  for (;;) {
    const runs = searched({ system, policy, independence, free, sleeping });
    if (!independence.stale) return runs;
    independence.restart();
  }
}

interface Search {
  readonly system: System;
  readonly policy: Policy;
  readonly independence: Independence;
  readonly free: (info: { readonly process: number }, world: WorldState) => boolean;
  readonly sleeping: SleepingCommands;
}

interface Passed {
  readonly id: number;
  readonly asleep: Sleeping;
  readonly first: FirstMessage;
}

interface Node {
  readonly world: WorldState;
  readonly seen: Seen;
  readonly asleep: Sleeping;
  /** Messages that may go first by what was found in an earlier world, with its number. */
  readonly passed: readonly Passed[];
}

/** Every world with every history that leads to it. */
function searched({ system, policy, independence, free, sleeping }: Search): Runs {
  const worlds = new WorldStates(system.engine.places.length);
  const nodes: Node[] = [];
  const firsts: First[] = [];
  const ids = new Map<string, number>();
  const add = (node: Node): number => {
    const { world, seen, asleep } = node;
    const sends = [...seen.sends].sort(([a], [b]) => a - b).map(([s, before]) => `${s}:${before}`);
    const key = `${worlds.idOf(world)} ${asleep} ${sends.join(' ')}`;
    const known = ids.get(key);
    if (known !== undefined) return known;
    ids.set(key, nodes.length);
    return nodes.push(node) - 1;
  };
  const follow = (
    { world, seen, asleep }: Node,
    steps: readonly Transition[],
    passed: Node['passed'],
  ): readonly number[] => {
    const after = sleeping.after(asleep, world, steps);
    return steps.flatMap((step, place) => {
      const still = after[place] ?? null;
      if (still === null) return [];
      independence.note(world, step);
      const { next, sends } = step;
      const all = new Map(seen.sends);
      for (const send of sends) all.set(send, seen.emitted);
      const known = { emitted: next.emitted, sends: all };
      return [add({ world: next, seen: known, asleep: still, passed })];
    });
  };
  const firstsOf = (at: Node): readonly (Omit<Passed, 'first'> & { readonly first: First })[] => {
    const id = worlds.idOf(at.world);
    const { asleep } = at;
    const found = [...independence.firsts({ ...at.world, asleep })];
    return [...at.passed, ...found.map((first) => ({ id, asleep, first }))];
  };
  const expand = (node: number): void => {
    const at = defined(nodes[node], 'a node of the search');
    for (const { id, asleep, first } of firstsOf(at)) {
      const passed = at.passed.filter((each) => each.first !== first);
      const beside =
        first.kind !== 'message' || passed.length < at.passed.length
          ? passed
          : independence
              .beside({ ...at.world, asleep: at.asleep }, first)
              .map((each) => ({ id, asleep, first: each }));
      const { list } = stepsOf({ system, policy, free }, at.world, first);
      const children = follow(at, list, first.kind === 'message' ? beside : []);
      if (!leadsOn(node, first, children)) continue;
      independence.rely({ worlds, id, asleep, node, first });
      firsts.push(first);
      return;
    }
    follow(at, transitionsOf(system, at.world, policy).list, []);
  };
  const nothing = { emitted: [], sends: new Map() };
  add({ world: system.start(), seen: nothing, asleep: nobodySleeps, passed: [] });
  for (let node = 0; node < nodes.length; node++) expand(node);
  const isEnd = (world: WorldState): boolean => {
    const left = [...world.flight, ...world.queued].filter(
      (input) => !free(system.input(input), world),
    );
    return world.used.losses + left.length <= policy.bounds.losses && left.every(isLossy);
  };
  const isLossy = (input: number): boolean => {
    const info = system.input(input);
    return info.kind === 'message' && info.channel.flags.lossy;
  };
  const ended = nodes.filter(({ world }) => isEnd(world));
  return {
    states: nodes.length,
    all: nodes.map((each) => each.seen),
    complete: ended.map((each) => each.seen),
    firsts,
  };
}

/** All that was sent at least as late, and all that came out. */
export function covers(more: Seen, less: Seen): boolean {
  return (
    more.sends.size === less.sends.size &&
    less.emitted.every((output) => more.emitted.includes(output)) &&
    [...less.sends].every(([send, before]) => {
      const later = more.sends.get(send);
      return later !== undefined && before.every((output) => later.includes(output));
    })
  );
}

export function expectCovered(reduced: Runs, full: Runs): void {
  const unique = (list: readonly Seen[]): readonly Seen[] => [
    ...new Map(
      list.map((seen) => [JSON.stringify([seen.emitted, [...seen.sends]]), seen]),
    ).values(),
  ];
  const some = unique(reduced.all);
  for (const seen of unique(full.all)) expect(some.some((more) => covers(more, seen))).toBe(true);
  const ends = unique(reduced.complete);
  for (const seen of unique(full.complete)) {
    const same = ends.filter((end) => end.emitted.join() === seen.emitted.join());
    expect(same.some((more) => covers(more, seen))).toBe(true);
  }
}
