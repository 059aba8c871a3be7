/**
 * Refinement checking on top of the compositional search (product-search.ts). Every history and
 * every terminal state of the plan is compared with the original.
 */

import { type Trail, trailOf } from '../model/trail.ts';
import type { Transition } from '../model/transitions.ts';
import { Comparison, type HistoryState } from '../refinement/comparison.ts';
import { lossesToEnd } from '../refinement/quiescence.ts';
import type { TerminalCondition } from '../refinement/specification.ts';
import type { ExploreOptions } from '../search/explicit-state.ts';
import type { Exploration } from '../search/exploration.ts';
import type { Setting } from './member.ts';
import {
  type ClientView,
  type LazyRun,
  type Observer,
  searchProduct,
  type TerminalState,
} from './product-search.ts';
import { SpecificationTraces } from './specification-traces.ts';

/**
 * Checks one configuration compositionally. Returns null if the search must be repeated, because an
 * ample set of the original turned out to be invalid.
 */
export function exploreCompositionally(
  options: ExploreOptions,
  original: Setting,
): Exploration | null {
  const { plan, environment, planFree, from, limits } = options;
  const observer = new RefinementObserver(
    options,
    new SpecificationTraces(original, options.specification, limits.statesMax),
  );
  const searchResult = searchProduct(
    { system: plan, environment, free: planFree, from },
    observer,
    limits.statesMax,
  );
  const { comparison, broken } = observer;
  if (comparison.isStale) return null;
  return { ...comparison.result, ...searchResult, broken };
}

function silenceKey(view: ClientView, losses: number): string {
  return `${view.id} ${losses}`;
}

class RefinementObserver implements Observer {
  readonly comparison: Comparison;
  broken: Exploration['broken'] = null;
  readonly #options: ExploreOptions;
  readonly #traces: SpecificationTraces;
  /** Indexed by view id. Null if the original is not known to have the view's history. */
  readonly #historyStates: (HistoryState | null)[];
  /**
   * Pairs of a view and a loss count for which the original can stay silent. That satisfies every
   * terminal condition, so other terminal states with the same pair are skipped.
   */
  readonly #silence = new Set<string>();

  constructor(options: ExploreOptions, traces: SpecificationTraces) {
    this.#traces = traces;
    this.#options = options;
    this.comparison = new Comparison(options);
    this.#historyStates = [this.comparison.start(options.from)];
  }

  isOver(): boolean {
    return this.broken !== null || this.comparison.isOver;
  }

  onHistory(view: ClientView, before: ClientView, run: LazyRun): void {
    const historyState = this.#historyStates[before.id] ?? null;
    const events = view.events.slice(before.events.length);
    if (historyState === null) {
      this.#historyStates[view.id] = null;
    } else if (this.#traces.has(view)) {
      this.#historyStates[view.id] = this.comparison.afterKnown(historyState, events);
    } else {
      const trail = (): Trail => this.#trail(view, run);
      this.#historyStates[view.id] = this.comparison.after(historyState, events, trail);
    }
  }

  onTerminalStates(view: ClientView, states: Iterable<TerminalState>): void {
    const historyState = this.#historyStates[view.id] ?? null;
    let isFirst = true;
    for (const terminalState of states) {
      if (isFirst) this.#checkInvariants(terminalState.run);
      isFirst = false;
      if (historyState === null || this.isOver()) return;
      // Silence that needs no loss covers every terminal state of the view.
      if (this.#silence.has(silenceKey(view, 0))) return;
      this.#checkTerminal(view, historyState, terminalState);
    }
  }

  #checkTerminal(
    view: ClientView,
    historyState: HistoryState,
    { state, run }: TerminalState,
  ): void {
    const { plan, planFree, originalFree } = this.#options;
    const lossesMax = state.used.losses + lossesToEnd(plan, state, planFree);
    const key = silenceKey(view, lossesMax);
    if (this.#silence.has(key)) return;
    const trail = (): Trail => this.#trail(view, run);
    const isCached = (terminal: TerminalCondition): boolean => this.#traces.ends(view, terminal);
    if (!this.comparison.checkTerminal({ ...historyState, isCached }, state, trail)) return;
    const allowance = { lossesMax, free: originalFree };
    if (isCached({ emitted: view.emitted, allowance, quiet: 'staying' })) this.#silence.add(key);
  }

  /** Checks the declared invariants along this run, for as long as its clients are closed-loop. */
  #checkInvariants(run: LazyRun): void {
    const { invariantContext, clients, symmetry, from } = this.#options;
    if (invariantContext === null) return;
    const taken: Transition[] = [];
    let exposed = invariantContext.from;
    for (const step of run()) {
      const state = taken.at(-1)?.next ?? from;
      if (!clients.allowsStep(state, step.next)) return;
      const checked = invariantContext.checker.afterStep(
        { exposed, back: 0 },
        state,
        step,
        symmetry,
      );
      taken.push(step);
      exposed = checked.exposed;
      if (checked.violation === null) continue;
      this.broken = { trail: trailOf(from, taken, this.#options), violation: checked.violation };
      return;
    }
  }

  /**
   * The trail carries the view's history, which all runs of the view share, and not the history of
   * this particular run.
   */
  #trail({ events }: ClientView, run: LazyRun): Trail {
    return { transitions: run(), events, marked: events };
  }
}
