/** Steps of processes that a search knows, whatever else the world held when they were met (arrivals.ts). */
import { at } from '../../base/assert.ts';
import type { LocalRun } from '../model/local-steps.ts';
import type { System } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import { stopped, type WorldState } from '../model/world-state.ts';
import type { Multiset, Multisets } from './multisets.ts';

/** A step of one process as it was met. */
export interface Step {
  /** Local state that it leads to. */
  readonly next: number;
  /** Messages that it takes; firings of its timers, by kind; whether a crash has part in it. */
  readonly takes: readonly number[];
  readonly firings: number;
  readonly expiries: number;
  readonly crashes: boolean;
  readonly sends: Multiset;
  /** What it sends clients. */
  readonly tells: Multiset;
  /** It does nothing but take one eager message. */
  readonly isEager: boolean;
}

type Taking = Extract<Transition['move'], { readonly kind: 'take' }>;

export class KnownSteps {
  /** Rises with every step that wasn't known. */
  version = 0;
  readonly #system: System;
  readonly #multisets: Multisets;
  readonly #known = new Set<string>();
  /** By local state. */
  readonly #steps = new Map<number, Step[]>();
  readonly #changed = new Set<number>();

  constructor(system: System, multisets: Multisets) {
    this.#system = system;
    this.#multisets = multisets;
  }

  from(local: number): readonly Step[] {
    return this.#steps.get(local) ?? [];
  }

  /** Processes with steps that are new since it was last asked. */
  changedSince(): readonly number[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** Says whether it shows a step that wasn't known. */
  record(world: WorldState, { move, next }: Transition): boolean {
    const before = this.version;
    if (move.kind === 'take') this.#recordTaking(world, next, move);
    if (move.kind === 'crash') {
      for (const process of move.target.processes) this.#recordRestart(world, next, process);
    }
    return this.version > before;
  }

  #recordTaking(world: WorldState, next: WorldState, { process, inputs, crash }: Taking): void {
    this.#recordTo(process, at(world.nodes, process), inputs, {
      next: at(next.nodes, process),
      crashes: crash !== null,
    });
  }

  /** A step that the search needn't follow; says whether it wasn't known. */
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
    const { flight, queued, outputs } = this.#system.advance(process, local, batch);
    this.#add(local, {
      next,
      takes: batch.filter((_, place) => kinds[place] === 'message'),
      firings: batch.length === 0 ? 1 : kinds.filter((kind) => kind === 'timer').length,
      expiries: kinds.filter((kind) => kind === 'expiry').length,
      crashes,
      sends: this.#multisets.of([...flight, ...queued]),
      tells: this.#multisets.of(outputs),
    });
  }

  #recordRestart(world: WorldState, next: WorldState, process: number): void {
    const local = at(world.nodes, process);
    const end = at(next.nodes, process);
    const key = `${local} ${end} restart`;
    if (local === stopped || end === stopped || this.#known.has(key)) return;
    this.#known.add(key);
    const { flight, queued, outputs } = this.#system.restarted(process, local);
    const nothing = { takes: [], firings: 0, expiries: 0 };
    const sends = this.#multisets.of([...flight, ...queued]);
    const tells = this.#multisets.of(outputs);
    this.#add(local, { ...nothing, next: end, crashes: true, sends, tells });
  }

  #add(local: number, met: Omit<Step, 'isEager'>): void {
    const step = { ...met, isEager: this.#isEager(met) };
    this.version++;
    this.#changed.add(this.#system.processOf(local));
    const known = this.#steps.get(local);
    if (known === undefined) this.#steps.set(local, [step]);
    else known.push(step);
  }

  #isEager({ takes, crashes }: Omit<Step, 'isEager'>): boolean {
    const infos = takes.map((input) => this.#system.input(input));
    return (
      !crashes && infos.length === 1 && infos.every((info) => info.kind === 'message' && info.eager)
    );
  }
}
