/**
 * A minimal search that lists all histories of a small program, with or without partial-order
 * reduction.
 */
import { expect } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { ClientInterface, sendChoices } from '../../../src/engine/verify/model/client-interface.ts';
import { makeEngine } from '../../../src/engine/verify/model/engine.ts';
import {
  type GlobalState,
  GlobalStateTable,
} from '../../../src/engine/verify/model/global-state.ts';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { System } from '../../../src/engine/verify/model/system.ts';
import {
  type Environment,
  type Transition,
  transitionsOf,
} from '../../../src/engine/verify/model/transitions.ts';
import {
  type AmpleSet,
  AmpleSets,
} from '../../../src/engine/verify/reduction/partial-order/ample-sets.ts';
import {
  satisfiesCycleProviso,
  stepsOf,
} from '../../../src/engine/verify/reduction/partial-order/steps.ts';
import { Symmetry } from '../../../src/engine/verify/reduction/symmetry.ts';
import { commandSet, load } from './support.ts';

export const faults: Readonly<Record<string, Partial<Environment['bounds']>>> = {
  none: {},
  loss: { losses: 1 },
  duplicate: { duplicates: 1 },
  'restart of the collector': { crashes: 1 },
};

export interface Seen {
  readonly emitted: readonly number[];
  /** Each send, with the outputs that precede it. */
  readonly sends: ReadonlyMap<number, readonly number[]>;
}

export interface Runs {
  readonly states: number;
  readonly all: readonly Seen[];
  readonly complete: readonly Seen[];
  readonly committed: readonly AmpleSet[];
}

/** Builds one system for both searches, so that their input and output ids agree. */
export function systemOf(text: string): System {
  const clients = new ClientInterface(load(text));
  const engine = makeEngine(clients.program, { functions: {}, clients: 2 });
  return new System(engine, clients, defaultScope);
}

export function runsOf(
  system: System,
  fault: string,
  isReduced: boolean,
  commands: readonly string[] = ['put(0, 1)'],
): Runs {
  const { clients, engine } = system;
  const timers = { firings: 0, expiries: 1, firingMember: null };
  const none = { losses: 0, duplicates: 0, crashes: 0, batch: 3 };
  const bounds = { ...timers, ...none, ...faults[fault] };
  const collector = engine.places.findIndex((index) => index.role === 'collector');
  const crashes = bounds.crashes > 0 ? [{ processes: [collector], how: 'restart' } as const] : [];
  const choices = sendChoices(clients, commandSet(...commands), engine.receivers);
  const free = (info: { readonly process: number }, state: GlobalState): boolean =>
    state.used.crashes > 0 && info.process === collector;
  const ampleSets = new AmpleSets(system, {
    ...{ bounds, crashes, free, choices },
    symmetry: new Symmetry(system, { bounds, crashes, enabled: false }),
    enabled: isReduced,
  });
  const environment: Environment = { bounds, crashes, choices };
  for (;;) {
    const runs = searched({ system, environment, ampleSets, free });
    if (!ampleSets.stale) return runs;
    ampleSets.restart();
  }
}

interface Search {
  readonly system: System;
  readonly environment: Environment;
  readonly ampleSets: AmpleSets;
  readonly free: (info: { readonly process: number }, state: GlobalState) => boolean;
}

interface Node {
  readonly state: GlobalState;
  readonly seen: Seen;
}

/** Visits every pair of a global state and a history that reaches it. */
function searched({ system, environment, ampleSets, free }: Search): Runs {
  const stateTable = new GlobalStateTable(system.engine.places.length);
  const nodes: Node[] = [];
  const committed: AmpleSet[] = [];
  const ids = new Map<string, number>();
  const add = (node: Node): number => {
    const { state, seen } = node;
    const sends = [...seen.sends].sort(([a], [b]) => a - b).map(([s, before]) => `${s}:${before}`);
    const key = `${stateTable.idOf(state)} ${sends.join(' ')}`;
    const known = ids.get(key);
    if (known !== undefined) return known;
    ids.set(key, nodes.length);
    return nodes.push(node) - 1;
  };
  const follow = ({ state, seen }: Node, steps: readonly Transition[]): readonly number[] =>
    steps.map((step) => {
      ampleSets.recordTransition(state, step);
      const { next, sends } = step;
      const all = new Map(seen.sends);
      for (const send of sends) all.set(send, seen.emitted);
      return add({ state: next, seen: { emitted: next.emitted, sends: all } });
    });
  const expand = (node: number): void => {
    const at = defined(nodes[node], 'a node of the search');
    const id = stateTable.idOf(at.state);
    for (const ample of [...ampleSets.candidates(at.state)]) {
      const { list } = stepsOf({ system, environment, free }, at.state, ample);
      const children = follow(at, list);
      if (!satisfiesCycleProviso(node, ample, children)) continue;
      ampleSets.commit({ stateTable, id, node, ample });
      committed.push(ample);
      return;
    }
    follow(at, transitionsOf(system, at.state, environment).list);
  };
  const nothing = { emitted: [], sends: new Map() };
  add({ state: system.start(), seen: nothing });
  for (let node = 0; node < nodes.length; node++) expand(node);
  const isEnd = (state: GlobalState): boolean => {
    const left = [...state.flight, ...state.queued].filter(
      (input) => !free(system.input(input), state),
    );
    return state.used.losses + left.length <= environment.bounds.losses && left.every(isLossy);
  };
  const isLossy = (input: number): boolean => {
    const info = system.input(input);
    return info.kind === 'message' && info.channel.flags.lossy;
  };
  const ended = nodes.filter(({ state }) => isEnd(state));
  return {
    states: nodes.length,
    all: nodes.map((each) => each.seen),
    complete: ended.map((each) => each.seen),
    committed,
  };
}

/**
 * Returns whether `more` subsumes `less`: the same sends, at least its outputs, and at least its
 * outputs before each send.
 */
function covers(more: Seen, less: Seen): boolean {
  return (
    more.sends.size === less.sends.size &&
    less.emitted.every((output) => more.emitted.includes(output)) &&
    [...less.sends].every(([send, before]) => {
      const later = more.sends.get(send);
      return later !== undefined && before.every((output) => later.includes(output));
    })
  );
}

/**
 * Asserts that every history and every complete history of `full` is subsumed by one of `reduced`.
 */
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
