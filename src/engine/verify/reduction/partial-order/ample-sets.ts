/**
 * Partial-order reduction with ample sets (Peled, "All from One, One for All", CAV 1993; Godefroid,
 * "Partial-Order Methods for the Verification of Concurrent Systems", 1996). An ample set here is
 * either the delivery of one message, or all steps of a closed set of processes.
 *
 * **One message.** Delivering message m to process p is ample if m commutes with all that p can do
 * first (commutativity.ts). In every local state that p can reach without m, and for every batch B
 * there, `m; B`, `B; m` and `B + m` must give the same state and the same messages. Every run then
 * has a counterpart that begins with m:
 *
 * - Steps of other processes only add to p's pending messages and never consume m, so they commute
 *   with it.
 * - Steps of p commute by the check. `m; B` sends all that `B; m` sends, so no other process lacks
 *   an input. A run that never consumes m leaves m's consequences in flight.
 * - Losing m, duplicating it, and dropping it after a crash are further transitions of the ample
 *   set. If a run uses up the fault budget before m, its counterpart simply delivers m.
 * - A crash of p does not commute, so a process that may still crash is not eligible
 *   (eligibility.ts).
 * - In a FIFO stream, m must be the head. Batches with a later message of the stream but without m
 *   are impossible and are not checked.
 *
 * Outputs need not be invisible. Delivering m first makes no output later, so the new history has
 * all outputs and all output-before-send pairs of the old one. Histories are closed under dropping
 * both (explicit-state.ts), so the reduced runs suffice for the plan and for the original. A
 * command that a client is about to send is never ample, because its send would move earlier.
 *
 * The inputs of p come from the may-arrive analysis (may-arrive.ts), the coarse one first. The
 * precise one depends on what p sends in the meantime, which the commutativity check computes, so
 * the two are iterated to a fixed point.
 *
 * **A closed set** (closed-sets.ts) receives nothing new while its processes wait. Its first step
 * in any run is therefore enabled now, and no step of another process affects it.
 *
 * **Revalidation.** The may-arrive analysis uses only *known* local steps: those that the search
 * has followed or the commutativity check has examined. Decisions are rechecked when more steps
 * become known. After an invalid decision, its node is expanded again or the search restarts
 * (`stale`). At the end, every local step of every run from a visited state is known, so all
 * decisions are valid. Suppose otherwise, and take a shortest run that ends in an unknown step,
 * from a state of maximal age:
 *
 * - If the state was fully expanded, the first step is known, and the rest is a shorter such run.
 * - If m was ample, known steps sent all that p receives before m, so the check examined p's steps
 *   up to m. The unknown step then also occurs in the counterpart that begins with m, which gives a
 *   run of at most the same length from a state of higher age.
 * - If a closed set was ample, moving or adding one of its steps to the front does the same.
 *
 * **Cycle proviso.** The caller gives each state an age, and accepts an ample set only if it leads
 * to states of higher age (steps.ts). Every chain of ample sets therefore ends in a fully expanded
 * state.
 */
import { at, defined } from '../../../../base/assert.ts';
import { groupBy } from '../../../../base/collections.ts';
import { sortedBy } from '../../../../base/order.ts';
import { getOrCompute } from '../../model/caches.ts';
import type { SendChoice } from '../../model/client-interface.ts';
import type { GlobalState, GlobalStateTable } from '../../model/global-state.ts';
import type { LocalRun } from '../../model/local-steps.ts';
import { heads, type System } from '../../model/system.ts';
import type { Transition } from '../../model/transitions.ts';
import type { Symmetry } from '../symmetry.ts';
import { ClosedSets } from './closed-sets.ts';
import { CommutativityChecker, type CommutativityQuery } from './commutativity.ts';
import { Eligibility, type EligibilityOptions } from './eligibility.ts';
import { KnownSteps } from './known-steps.ts';
import { type Arriving, budgetOf, MayArriveAnalysis } from './may-arrive.ts';
import { type Multiset, Multisets } from './multisets.ts';
import { PreciseAnalysisBudget } from './precise-analysis-budget.ts';

export interface AmpleSetOptions extends EligibilityOptions {
  /** The commands that clients may send. */
  readonly choices: readonly SendChoice[];
  readonly symmetry: Symmetry;
  /** False disables ample sets. In a small search, the checks cost more than they save. */
  readonly enabled: boolean;
}

/** The delivery of one message, or all steps of a closed set of processes. */
export type AmpleSet =
  | AmpleMessage
  | { readonly kind: 'processes'; readonly processes: readonly number[] };

export interface AmpleMessage {
  readonly kind: 'message';
  readonly message: number;
  /**
   * True if more inputs may be pending than fit into a batch, so that the batch bound limited the
   * check.
   */
  readonly isCrowded: boolean;
  readonly query: CommutativityQuery;
}

/** The choice of an ample set in a state, recorded for revalidation. */
export interface Decision {
  /** The search's state table. `id` is the state in which the ample set was found. */
  readonly stateTable: GlobalStateTable;
  readonly id: number;
  /** The search node that uses the ample set. */
  readonly node: number;
  readonly ample: AmpleSet;
}

/**
 * After this many invalid decisions, a process or set gets no more ample sets, because each one
 * expands a node twice.
 */
const refutedMax = 24;

/** Finds the ample sets of one search, and revalidates those that the search has committed to. */
export class AmpleSets {
  readonly #system: System;
  readonly #options: AmpleSetOptions;
  readonly #multisets = new Multisets();
  readonly #steps: KnownSteps;
  readonly #mayArrive: MayArriveAnalysis;
  readonly #commutativity: CommutativityChecker;
  /** The number of invalid decisions, by process or set of processes. */
  readonly #refuted = new Map<string, number>();
  /** The coarse analysis of the most recently queried state. */
  #last: { readonly state: GlobalState; readonly coarse: readonly Arriving[] } | null = null;
  /** The pairs of a local state and a message that were not ample at their last check. */
  readonly #rejected = new Set<string>();
  readonly #preciseBudget: PreciseAnalysisBudget;
  readonly #eligibility: Eligibility;
  readonly #closedSets: ClosedSets;
  #decisions: Decision[] = [];
  /** The version of the known steps at the last revalidation. Null forces another one. */
  #checked: number | null = 0;
  #stale = false;

  constructor(system: System, options: AmpleSetOptions) {
    this.#system = system;
    this.#options = options;
    const multisets = this.#multisets;
    this.#steps = new KnownSteps(system, multisets);
    this.#mayArrive = new MayArriveAnalysis(system, { ...options, multisets, steps: this.#steps });
    this.#commutativity = new CommutativityChecker(system, this.#multisets, options.bounds.batch);
    this.#preciseBudget = new PreciseAnalysisBudget(system.engine.places.length);
    this.#eligibility = new Eligibility(system, options);
    this.#closedSets = new ClosedSets(system, {
      bounds: options.bounds,
      mayArrive: this.#mayArrive,
      eligibility: this.#eligibility,
      preciseBudget: this.#preciseBudget,
    });
  }

  /** Revalidates all decisions. True if one was invalid, so that the search must restart. */
  get stale(): boolean {
    this.#stale ||= this.revalidateFully().length > 0;
    return this.#stale;
  }

  /**
   * Revalidates until a decision is invalid or no new steps appear. Each invalid decision is
   * returned once.
   */
  revalidateFully(): readonly Decision[] {
    for (;;) {
      const invalid = this.revalidateOnce();
      if (invalid.length > 0 || this.#checked === this.#steps.version) return invalid;
    }
  }

  /** Makes one pass over all decisions if new steps are known, and returns the invalid ones. */
  revalidateOnce(): readonly Decision[] {
    if (this.#checked === this.#steps.version) return [];
    this.#checked = this.#steps.version;
    this.#mayArrive.refresh();
    this.#last = null;
    const invalid = this.#invalidAmong(this.#decisions);
    if (invalid.length === 0) return invalid;
    const all = new Set(invalid);
    this.#decisions = this.#decisions.filter((each) => !all.has(each));
    for (const key of new Set(invalid.map(({ ample }) => this.#ownerOf(ample)))) {
      this.#refuted.set(key, (this.#refuted.get(key) ?? 0) + 1);
    }
    return invalid;
  }

  /** Groups the decisions by state, so that those of one state share its analysis. */
  #invalidAmong(decisions: readonly Decision[]): readonly Decision[] {
    const invalid: Decision[] = [];
    for (const group of groupBy(decisions, ({ id }) => id).values()) {
      const { stateTable, id } = at(group, 0);
      const state = stateTable.at(id);
      const answers = new Map<AmpleSet, boolean>();
      for (const decision of group) {
        const { ample } = decision;
        const isAmple = getOrCompute(answers, ample, () => this.#isAmple(state, ample));
        if (!isAmple) invalid.push(decision);
      }
    }
    return invalid;
  }

  /** Discards the decisions but keeps the known steps. */
  restart(): void {
    this.#stale = false;
    this.#decisions = [];
    this.#checked = 0;
    this.#last = null;
  }

  /** Records that the search follows only this ample set from a node. */
  commit(decision: Decision): void {
    if (decision.ample.kind === 'message') this.#recordBefore(decision.ample.query);
    this.#decisions.push(decision);
    this.#checked = null;
  }

  /**
   * Records the steps that the process could take before the message, which the search now skips.
   */
  #recordBefore(query: CommutativityQuery): void {
    for (const { local, inputs } of this.#commutativity.batchesBefore(query)) {
      this.#recordStep({ process: query.process, local, batch: inputs, ticks: null });
    }
  }

  #recordStep(run: LocalRun): void {
    const { symmetry } = this.#options;
    if (!this.#steps.recordStep(run)) return;
    for (let by = 1; by < symmetry.order; by++) {
      this.#steps.recordStep(symmetry.permutedRun(run, by));
    }
  }

  /** Returns the key under which `#refuted` counts an invalid decision. */
  #ownerOf(ample: AmpleSet): string {
    if (ample.kind === 'processes') return keyOfSet(ample.processes);
    return keyOfReceiver(this.#system.input(ample.message).process);
  }

  #isRefuted(owner: string): boolean {
    return (this.#refuted.get(owner) ?? 0) > refutedMax;
  }

  /** Records a transition that the search follows, and all its permutations. */
  recordTransition(state: GlobalState, transition: Transition): void {
    const { enabled, symmetry } = this.#options;
    if (!enabled || !this.#steps.record(state, transition)) return;
    for (let by = 1; by < symmetry.order; by++) {
      this.#steps.record(symmetry.permuted(state, by), symmetry.permutedTransition(transition, by));
    }
  }

  /**
   * Yields the ample sets of a state, single messages first. The caller must `commit` the one that
   * it uses.
   */
  *candidates(state: GlobalState): Generator<AmpleSet> {
    if (!this.#options.enabled || state.flight.length + state.queued.length === 0) return;
    this.#commutativity.allowMore();
    const coarse = this.#coarseIn(state);
    for (const message of this.#likelyFirst(state)) {
      const { process } = this.#system.input(message);
      if (this.#isRefuted(keyOfReceiver(process))) continue;
      const query =
        this.#coarseQuery(state, message, coarse) ??
        this.#preciseBudget.at(process, () => this.#preciseQuery(state, message));
      const key = this.#keyAt(state, message);
      if (query === null) {
        this.#rejected.add(key);
        continue;
      }
      this.#rejected.delete(key);
      yield this.#ampleMessage(query);
    }
    for (const processes of this.#closedSets.of(state, coarse)) {
      if (!this.#isRefuted(keyOfSet(processes))) yield { kind: 'processes', processes };
    }
  }

  #ampleMessage(query: CommutativityQuery): AmpleMessage {
    const others = this.#multisets.distinct(query.others);
    const { sequential } = this.#system.place(query.process);
    const isCrowded = !sequential && others.length >= this.#options.bounds.batch;
    return { kind: 'message', message: query.message, isCrowded, query };
  }

  #coarseIn(state: GlobalState): readonly Arriving[] {
    if (this.#last?.state === state) return this.#last.coarse;
    const coarse = this.#mayArrive.coarse(state);
    this.#last = { state, coarse };
    return coarse;
  }

  /**
   * Lists the deliverable messages. Those that were not ample at their last check in the same local
   * state come last.
   */
  #likelyFirst({ nodes, flight, queued }: GlobalState): readonly number[] {
    const messages = flight.filter((message, index) => message !== flight[index - 1]);
    return sortedBy([...messages, ...heads(this.#system, queued)], (message) =>
      this.#rejected.has(this.#keyAt({ nodes }, message)) ? 1 : 0,
    );
  }

  #keyAt({ nodes }: Pick<GlobalState, 'nodes'>, message: number): string {
    return `${nodes[this.#system.input(message).process]} ${message}`;
  }

  #isAmple(state: GlobalState, ample: AmpleSet): boolean {
    if (ample.kind === 'processes') return this.#closedSets.isClosed(state, ample.processes);
    const query =
      this.#coarseQuery(state, ample.message, this.#coarseIn(state)) ??
      this.#preciseQuery(state, ample.message);
    if (query !== null) this.#recordBefore(query);
    return query !== null;
  }

  /**
   * Returns the successful query under the coarse analysis, or null if that does not show the
   * message to be ample.
   */
  #coarseQuery(
    state: GlobalState,
    message: number,
    coarse: readonly Arriving[],
  ): CommutativityQuery | null {
    if (!this.#eligibility.mayTake(state, message)) return null;
    const { process } = this.#system.input(message);
    const query = this.#query(state, message, at(coarse, process).inputs);
    return this.#commutativity.commutes(query) ? query : null;
  }

  #query(state: GlobalState, message: number, inputs: Multiset): CommutativityQuery {
    const { process } = this.#system.input(message);
    const local = defined(state.nodes[process], 'a process of the global state');
    const { firings, expiries } = budgetOf(this.#system, this.#options.bounds, state, process);
    const others = defined(this.#multisets.without(inputs, [message]), 'the message is in flight');
    return { process, local, message, others, firings, expiries };
  }

  /**
   * Returns the successful query under the precise analysis, or null if the message is not ample.
   */
  #preciseQuery(state: GlobalState, message: number): CommutativityQuery | null {
    if (!this.#eligibility.mayTake(state, message)) return null;
    const { process } = this.#system.input(message);
    const queryWith = (inputs: Multiset): CommutativityQuery => this.#query(state, message, inputs);
    // Most messages already fail against the other pending messages.
    const waiting = this.#eligibility.waiting(state).get(process) ?? [];
    let sends = this.#commutativity.sendsBefore(queryWith(this.#multisets.of(waiting)));
    while (sends !== null) {
      // What the process sends in the meantime may cause more inputs.
      const arriving = this.#mayArrive.of(state, { held: new Map([[process, sends]]) });
      const query = queryWith(defined(arriving[process], 'a process of the global state').inputs);
      const more = this.#commutativity.sendsBefore(query);
      if (more === null) return null;
      const all = this.#multisets.union(sends, more);
      if (all === sends) return query;
      sends = all;
    }
    return null;
  }
}

function keyOfReceiver(process: number): string {
  return `receiver ${process}`;
}

function keyOfSet(processes: readonly number[]): string {
  return `set ${processes.join(' ')}`;
}
