/**
 * The local steps that a search has seen, independent of the global state in which they occurred.
 * The may-arrive analysis (may-arrive.ts) runs on this graph.
 */
import { at } from '../../../../base/assert.ts';
import { getOrCompute } from '../../model/caches.ts';
import { type GlobalState, stopped } from '../../model/global-state.ts';
import type { LocalRun } from '../../model/local-steps.ts';
import type { System } from '../../model/system.ts';
import type { Transition } from '../../model/transitions.ts';
import type { Multiset, Multisets } from './multisets.ts';

/** One step of one process. */
export interface Step {
  /** The resulting local state. */
  readonly next: number;
  /** The messages consumed. */
  readonly takes: readonly number[];
  readonly firings: number;
  readonly expiries: number;
  readonly crashes: boolean;
  readonly sends: Multiset;
  /** True if the step consumes exactly one eager message. */
  readonly isEager: boolean;
}

export class KnownSteps {
  /** The number of known steps. */
  version = 0;
  readonly #system: System;
  readonly #multisets: Multisets;
  readonly #known = new Set<string>();
  /** Keyed by local state. */
  readonly #steps = new Map<number, Step[]>();
  readonly #changed = new Set<number>();

  constructor(system: System, multisets: Multisets) {
    this.#system = system;
    this.#multisets = multisets;
  }

  from(local: number): readonly Step[] {
    return this.#steps.get(local) ?? [];
  }

  /** Returns the processes that have gained steps since the last call. */
  changedSince(): readonly number[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** Records the local steps of a transition, and returns whether any was new. */
  record(state: GlobalState, { move, next }: Transition): boolean {
    const before = this.version;
    if (move.kind === 'take') {
      const { process, inputs, crash } = move;
      const end = { next: at(next.nodes, process), crashes: crash !== null };
      this.#recordTo(process, at(state.nodes, process), inputs, end);
    }
    if (move.kind === 'crash') {
      for (const process of move.target.processes) this.#recordRestart(state, next, process);
    }
    return this.version > before;
  }

  /** Records a step that the search may never follow, and returns whether it was new. */
  recordStep({ process, local, batch }: LocalRun): boolean {
    const before = this.version;
    const { next } = this.#system.advance(process, local, batch);
    this.#recordTo(process, local, batch, { next, crashes: false });
    return this.version > before;
  }

  #recordTo(
    process: number,
    local: number,
    batch: readonly number[],
    { next, crashes }: Pick<Step, 'next' | 'crashes'>,
  ): void {
    const key = `${local} ${next} ${batch.join(',')}`;
    if (this.#known.has(key)) return;
    this.#known.add(key);
    const kinds = batch.map((input) => this.#system.input(input).kind);
    const { flight, queued } = this.#system.advance(process, local, batch);
    this.#add(local, {
      next,
      takes: batch.filter((_, index) => kinds[index] === 'message'),
      firings: batch.length === 0 ? 1 : kinds.filter((kind) => kind === 'timer').length,
      expiries: kinds.filter((kind) => kind === 'expiry').length,
      crashes,
      sends: this.#multisets.of([...flight, ...queued]),
    });
  }

  #recordRestart(state: GlobalState, next: GlobalState, process: number): void {
    const local = at(state.nodes, process);
    const end = at(next.nodes, process);
    const key = `${local} ${end} restart`;
    if (local === stopped || end === stopped || this.#known.has(key)) return;
    this.#known.add(key);
    const { flight, queued } = this.#system.restarted(process, local);
    const sends = this.#multisets.of([...flight, ...queued]);
    this.#add(local, { next: end, takes: [], firings: 0, expiries: 0, crashes: true, sends });
  }

  #add(local: number, observed: Omit<Step, 'isEager'>): void {
    const step = { ...observed, isEager: this.#isEager(observed) };
    this.version++;
    this.#changed.add(this.#system.processOf(local));
    getOrCompute(this.#steps, local, () => []).push(step);
  }

  #isEager({ takes, crashes }: Omit<Step, 'isEager'>): boolean {
    if (crashes || takes.length !== 1) return false;
    const info = this.#system.input(at(takes, 0));
    return info.kind === 'message' && info.eager;
  }
}
