/**
 * Delay-bounded search (delays.ts) for invariant violations and quiet runs. It finds in thousands
 * of states what the full search reaches after hundreds of thousands. It tracks histories only for
 * a replicated program, whose full search rarely gets as far as a second reply.
 *
 * States are visited in order of their delay count. The set of late messages affects later costs,
 * so it is part of the state, and the search reaches every state within the bound. Invariants are
 * checked on one run to each state.
 */
import { defined } from '../../../base/assert.ts';
import { compareNumbers } from '../../../base/order.ts';
import type { ClosedLoopClients } from '../model/closed-loop-clients.ts';
import { type GlobalState, GlobalStateTable } from '../model/global-state.ts';
import { stepEvents } from '../model/history-event.ts';
import { packNumbers } from '../model/packed-numbers.ts';
import type { System } from '../model/system.ts';
import { type Trail, trailOf } from '../model/trail.ts';
import { type Environment, type Transition, transitionsOf } from '../model/transitions.ts';
import type { PermutationId, Symmetry } from '../reduction/symmetry.ts';
import type { Comparison, HistoryState } from '../refinement/comparison.ts';
import type { LossAllowance } from '../refinement/quiescence.ts';
import { Delays } from './delays.ts';
import type { Exploration } from './exploration.ts';
import { type ExposedFacts, type InvariantContext, nothingExposed } from './invariant-checker.ts';

export interface DelayBoundedOptions {
  readonly system: System;
  readonly environment: Environment;
  readonly symmetry: Symmetry;
  /** Null skips invariants. */
  readonly invariantContext: InvariantContext | null;
  /** If present, the search ends at the first history that this refutes. */
  readonly comparison?: Comparison;
  readonly clients: ClosedLoopClients;
  /** Returns whether a fair run from a state without messages in flight produces no output. */
  readonly isSilent: (state: GlobalState) => boolean;
  /** Selects the messages that a quiet run may leave undelivered. */
  readonly isLost: LossAllowance['free'];
  /**
   * The search stops once it has found a quiet run for each of these views. Null searches to the
   * bound.
   */
  readonly wanted: ReadonlySet<ViewKey> | null;
  readonly from: GlobalState;
  readonly delaysMax: number;
  readonly statesMax: number;
}

/** Identifies the commands sent and the outputs received, regardless of order. */
export type ViewKey = string;

/** The search is `complete` if it has visited all states within the delay bound. */
export interface DelayBoundedResult extends Pick<Exploration, 'states' | 'complete' | 'broken'> {
  /** Every view reached, with the first run that went quiet in it, or null if none did. */
  readonly views: ReadonlyMap<ViewKey, Trail | null>;
}

/** A state, with the cheapest run that reaches it. */
interface Reached {
  readonly key: string;
  readonly state: number;
  readonly late: readonly number[];
  readonly delays: number;
  readonly history: HistoryState | undefined;
  /**
   * The facts that the run has exposed. `back` maps the state's member names to those of the run.
   */
  readonly exposed: ExposedFacts;
  readonly back: PermutationId;
  readonly before: Reached | null;
  /** The index of the transition from `before`. */
  readonly index: number;
}

export function searchDelayBounded(options: DelayBoundedOptions): DelayBoundedResult {
  return new DelayBoundedSearch(options).run();
}

class DelayBoundedSearch {
  readonly #options: DelayBoundedOptions;
  readonly #stateTable: GlobalStateTable;
  readonly #delays: Delays;
  /** The lowest delay count of each state. */
  readonly #fewest = new Map<string, number>();
  readonly #views = new Map<ViewKey, Trail | null>();
  readonly #wanted: Set<ViewKey>;
  /** The frontier, indexed by delay count. */
  readonly #waiting: Reached[][];

  constructor(options: DelayBoundedOptions) {
    const { system, symmetry, delaysMax, wanted } = options;
    this.#options = options;
    this.#stateTable = new GlobalStateTable(system.engine.places.length);
    this.#delays = new Delays(system, symmetry);
    this.#wanted = new Set(wanted);
    this.#waiting = Array.from({ length: delaysMax + 1 }, () => []);
  }

  run(): DelayBoundedResult {
    const { from, invariantContext, comparison, wanted, statesMax } = this.#options;
    const exposed = invariantContext?.from ?? nothingExposed;
    const start = { late: [], delays: 0, exposed, back: 0, before: null, index: 0 };
    this.#add(from, { ...start, history: comparison?.start(from) });
    for (const layer of this.#waiting) {
      for (const reached of layer) {
        if (this.#fewest.get(reached.key) !== reached.delays) continue;
        this.#recordView(reached);
        if (wanted !== null && this.#wanted.size === 0) return this.#result(null, false);
        const broken = this.#follow(reached);
        if (broken !== null) return this.#result(broken, false);
        if (this.#fewest.size > statesMax || comparison?.isOver) return this.#result(null, false);
      }
      layer.length = 0;
    }
    return this.#result(null, true);
  }

  #result(broken: DelayBoundedResult['broken'], complete: boolean): DelayBoundedResult {
    return { states: this.#fewest.size, complete, broken, views: this.#views };
  }

  /** Records the state's view, and whether the run goes quiet in it. */
  #recordView(reached: Reached): void {
    const { system, isSilent, isLost } = this.#options;
    const state = this.#stateTable.at(reached.state);
    const view = `${state.sent} ${state.emitted.join(',')}`;
    const hasQuietRun = (this.#views.get(view) ?? null) !== null;
    if (hasQuietRun) return;
    this.#views.set(view, null);
    const pending = [...state.flight, ...state.queued];
    const areAllLost = pending.every((id) => isLost(system.input(id), state));
    if (!areAllLost || system.hasPendingCrash(state)) return;
    if (!isSilent({ ...state, flight: [], queued: [] })) return;
    this.#views.set(view, this.#trail(reached, null));
    this.#wanted.delete(view);
  }

  #follow(reached: Reached): DelayBoundedResult['broken'] {
    const { symmetry, invariantContext, comparison, clients, delaysMax } = this.#options;
    const state = this.#stateTable.at(reached.state);
    for (const [index, transition] of this.#steps(state, reached.delays).entries()) {
      if (!clients.allowsStep(state, transition.next)) continue;
      const delayed = this.#delays.of(state, reached.late, transition);
      const delays = reached.delays + delayed.delays;
      if (delays > delaysMax) continue;
      const { exposed, violation } =
        invariantContext === null
          ? { exposed: nothingExposed, violation: null }
          : invariantContext.checker.afterStep(reached, state, transition, symmetry);
      if (violation !== null) return { trail: this.#trail(reached, transition), violation };
      const trail = (): Trail => this.#trail(reached, transition);
      const history =
        reached.history && comparison?.after(reached.history, stepEvents(state, transition), trail);
      if (history === null) continue;
      const { back } = reached;
      this.#add(transition.next, {
        history,
        late: delayed.late,
        delays,
        exposed,
        back,
        before: reached,
        index,
      });
    }
    return null;
  }

  /** Returns the transitions, with batches limited to what the remaining delays allow. */
  #steps(state: GlobalState, delays: number): readonly Transition[] {
    const { system, environment, delaysMax } = this.#options;
    const batch = Math.min(environment.bounds.batch, 1 + delaysMax - delays);
    const bounds = { ...environment.bounds, batch };
    return transitionsOf(system, state, { ...environment, bounds }).list;
  }

  /** Adds a state to the frontier. `reached.back` is still the predecessor's permutation. */
  #add(next: GlobalState, reached: Omit<Reached, 'key' | 'state'>): void {
    const { symmetry } = this.#options;
    const representative = symmetry.least(next);
    const { by } = representative;
    const state = this.#stateTable.idOf(representative.state);
    const late = reached.late.map((message) => symmetry.input(message, by)).sort(compareNumbers);
    const key = packNumbers([state, reached.history?.history ?? 0, ...late]);
    const known = this.#fewest.get(key);
    if (known !== undefined && known <= reached.delays) return;
    this.#fewest.set(key, reached.delays);
    const back = symmetry.composed(symmetry.inverse(by), reached.back);
    const layer = defined(this.#waiting[reached.delays], 'the delay count is within the bound');
    layer.push({ ...reached, key, state, late, back });
  }

  #trail(last: Reached, step: Transition | null): Trail {
    const { symmetry, from } = this.#options;
    const transitions = step === null ? [] : [symmetry.permutedTransition(step, last.back)];
    for (let on = last; on.before !== null; on = on.before) {
      const { before, index } = on;
      const steps = this.#steps(this.#stateTable.at(before.state), before.delays);
      const taken = defined(steps[index], 'steps keep their order');
      transitions.push(symmetry.permutedTransition(taken, before.back));
    }
    return trailOf(from, transitions.reverse(), { marksCrashes: false });
  }
}
