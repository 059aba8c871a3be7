/**
 * A search of the runs that are nearest to a fair one (delays.ts), for declared invariants and for runs that fall silent: it
 * follows no histories, and so sees in thousands of states what the search of all runs comes to after hundreds of thousands.
 *
 * States are met in the order of their delays. What may follow depends on which messages are late, so these are part of a
 * state: all states are met that runs with so many delays lead to. As in every search, each is watched on one run.
 */
import { defined } from '../../base/assert.ts';
import { compareNumbers } from '../../base/order.ts';
import type { Violation } from '../../sim/invariants.ts';
import { packNumbers } from '../model/packed-numbers.ts';
import type { System } from '../model/system.ts';
import { type Trail, trailOf } from '../model/trail.ts';
import { type Policy, type Transition, transitionsOf } from '../model/transitions.ts';
import type { WaitingClients } from '../model/waiting-clients.ts';
import { type WorldState, WorldStates } from '../model/world-state.ts';
import type { RenamingId, Symmetry } from '../reduction/symmetry.ts';
import type { Losing } from '../refinement/completeness.ts';
import { Delays } from './delays.ts';
import type { EverId, Watching } from './invariant-watch.ts';

export interface NearOptions {
  readonly system: System;
  readonly policy: Policy;
  readonly symmetry: Symmetry;
  /** Null: no invariants are looked at. */
  readonly watching: Watching | null;
  readonly clients: WaitingClients;
  /** Nothing is on its way in the world; says whether timers, round after round, bring clients nothing new. */
  readonly isSilent: (world: WorldState) => boolean;
  /** Messages that needn't arrive for that. */
  readonly isLost: Losing['free'];
  /** The search ends when it has seen runs fall silent with all of these; null: it goes on. */
  readonly wanted: ReadonlySet<ViewKey> | null;
  readonly from: WorldState;
  readonly delaysMax: number;
  readonly statesMax: number;
}

/** What clients have sent and what they were sent, whatever came first. */
export type ViewKey = string;

export interface NearRuns {
  readonly states: number;
  /** All states with so many delays were met. */
  readonly complete: boolean;
  readonly broken: { readonly trail: Trail; readonly violation: Violation } | null;
  /** All views that were met, each with the first run that fell silent with it, if there was any. */
  readonly views: ReadonlyMap<ViewKey, Trail | null>;
}

/** A state, and the run that led there with the fewest delays. */
interface Reached {
  readonly key: string;
  readonly world: number;
  readonly late: readonly number[];
  readonly delays: number;
  /** What the run has shown, and the renaming back to its names. */
  readonly ever: EverId;
  readonly back: RenamingId;
  readonly before: Reached | null;
  /** Which of the steps there led on. */
  readonly place: number;
}

export function searchNear(options: NearOptions): NearRuns {
  return new NearSearch(options).run();
}

class NearSearch {
  readonly #options: NearOptions;
  readonly #worlds: WorldStates;
  readonly #delays: Delays;
  /** The fewest delays with which each state was met. */
  readonly #fewest = new Map<string, number>();
  readonly #views = new Map<ViewKey, Trail | null>();
  readonly #wanted: Set<ViewKey>;
  /** By delays: states to go on from. */
  readonly #waiting: Reached[][];

  constructor(options: NearOptions) {
    const { system, symmetry, delaysMax, wanted } = options;
    this.#options = options;
    this.#worlds = new WorldStates(system.engine.places.length);
    this.#delays = new Delays(system, symmetry);
    this.#wanted = new Set(wanted);
    this.#waiting = Array.from({ length: delaysMax + 1 }, () => []);
  }

  run(): NearRuns {
    const { from, watching, wanted, statesMax } = this.#options;
    const ever = watching?.from ?? 0;
    const start = { late: [], delays: 0, ever, back: 0, before: null, place: 0 };
    this.#add(from, start);
    for (const layer of this.#waiting) {
      for (const reached of layer) {
        if (this.#fewest.get(reached.key) !== reached.delays) continue;
        this.#listen(reached);
        if (wanted !== null && this.#wanted.size === 0) return this.#result(null, false);
        const broken = this.#follow(reached);
        if (broken !== null) return this.#result(broken, false);
        if (this.#fewest.size > statesMax) return this.#result(null, false);
      }
      layer.length = 0;
    }
    return this.#result(null, true);
  }

  #result(broken: NearRuns['broken'], complete: boolean): NearRuns {
    return { states: this.#fewest.size, complete, broken, views: this.#views };
  }

  /** Notes the view, and whether the run falls silent with it. */
  #listen(reached: Reached): void {
    const { system, isSilent, isLost } = this.#options;
    const world = this.#worlds.at(reached.world);
    const view = `${world.sent} ${world.emitted.join(',')}`;
    const known = this.#views.get(view);
    if (known === undefined) this.#views.set(view, null);
    else if (known !== null) return;
    const pending = [...world.flight, ...world.queued];
    if (pending.some((id) => !isLost(system.input(id), world)) || system.hangs(world)) return;
    if (!isSilent({ ...world, flight: [], queued: [] })) return;
    this.#views.set(view, this.#trail(reached, null));
    this.#wanted.delete(view);
  }

  #follow(reached: Reached): NearRuns['broken'] {
    const { symmetry, watching, clients, delaysMax } = this.#options;
    const world = this.#worlds.at(reached.world);
    for (const [place, transition] of this.#steps(world, reached.delays).entries()) {
      if (!clients.haveWaited(world, transition.next)) continue;
      const delayed = this.#delays.of(world, reached.late, transition);
      const delays = reached.delays + delayed.delays;
      if (delays > delaysMax) continue;
      const { ever, violation } =
        watching === null
          ? { ever: 0, violation: null }
          : watching.watch.afterStep(reached, world, transition, symmetry);
      if (violation !== null) return { trail: this.#trail(reached, transition), violation };
      const { back } = reached;
      this.#add(transition.next, {
        late: delayed.late,
        delays,
        ever,
        back,
        before: reached,
        place,
      });
    }
    return null;
  }

  /** With no larger batches than the delays that are left allow. */
  #steps(world: WorldState, delays: number): readonly Transition[] {
    const { system, policy, delaysMax } = this.#options;
    const batch = Math.min(policy.bounds.batch, 1 + delaysMax - delays);
    const bounds = { ...policy.bounds, batch };
    return transitionsOf(system, world, { ...policy, bounds }).list;
  }

  /** `reached.back` is that of the state before it. */
  #add(next: WorldState, reached: Omit<Reached, 'key' | 'world'>): void {
    const { symmetry } = this.#options;
    const representative = symmetry.least(next);
    const { by } = representative;
    const world = this.#worlds.idOf(representative.world);
    const late = reached.late.map((message) => symmetry.input(message, by)).sort(compareNumbers);
    const key = packNumbers([world, ...late]);
    const known = this.#fewest.get(key);
    if (known !== undefined && known <= reached.delays) return;
    this.#fewest.set(key, reached.delays);
    const back = symmetry.composed(symmetry.inverse(by), reached.back);
    const layer = defined(this.#waiting[reached.delays], 'no more delays than are allowed');
    layer.push({ ...reached, key, world, late, back });
  }

  #trail(last: Reached, step: Transition | null): Trail {
    const { symmetry, from } = this.#options;
    const transitions = step === null ? [] : [symmetry.renamedTransition(step, last.back)];
    for (let on = last; on.before !== null; on = on.before) {
      const { before, place } = on;
      const steps = this.#steps(this.#worlds.at(before.world), before.delays);
      const taken = defined(steps[place], 'steps keep their order');
      transitions.push(symmetry.renamedTransition(taken, before.back));
    }
    return trailOf(from, transitions.reverse(), { marksCrashes: false });
  }
}
