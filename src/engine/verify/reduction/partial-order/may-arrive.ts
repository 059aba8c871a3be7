/**
 * The may-arrive analysis of partial-order reduction: an over-approximation of the inputs that can
 * still reach each process from a global state.
 *
 * A message may arrive if it is in flight, if a client may still send it, or if a known step
 * (known-steps.ts) sends it. That step must be reachable from its process's local state by known
 * steps that consume only messages that may arrive. Processes are followed independently, so the
 * result covers everything that the known steps can do. It does not cover unknown steps, so
 * decisions based on it must be revalidated (ample-sets.ts).
 *
 * The *precise* analysis counts how often each message may arrive. The much faster *coarse* one
 * assumes any number of copies.
 */
import { at } from '../../../../base/assert.ts';
import { groupBy } from '../../../../base/collections.ts';
import { getOrCompute } from '../../model/caches.ts';
import type { SendChoice } from '../../model/client-interface.ts';
import { type GlobalState, stopped } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import { type Bounds, canDuplicate } from '../../model/transitions.ts';
import type { KnownSteps, Step } from './known-steps.ts';
import { emptySet, type Multiset, type Multisets, saturatedCount, setsMax } from './multisets.ts';
import { type Edge, SendBounds } from './send-bounds.ts';

/** The timer firings and crashes that the bounds still allow one process. */
export interface Budget {
  readonly firings: number;
  readonly expiries: number;
  readonly crashes: boolean;
}

export interface MayArriveOptions {
  /** The highest bounds of the search. */
  readonly bounds: Bounds;
  /** The commands that clients may send. */
  readonly choices: readonly SendChoice[];
  readonly multisets: Multisets;
  readonly steps: KnownSteps;
}

const noProcesses: ReadonlySet<number> = new Set();

/** The result of the analysis for one process. */
export interface Arriving {
  readonly inputs: Multiset;
  /** The processes that may still send to it. */
  readonly senders: ReadonlySet<number>;
  /** True if clients may still send to it. */
  readonly hasUnsent: boolean;
}

/** Messages grouped by receiving process. */
type Sends = readonly (readonly [number, Multiset])[];

/** A node of the analysis: a local state, with the inputs and budget that remain. */
interface AnalysisNode {
  readonly local: number;
  readonly left: Multiset;
  readonly budget: Budget;
}

export class MayArriveAnalysis {
  readonly #system: System;
  readonly #options: MayArriveOptions;
  readonly #steps: KnownSteps;
  /**
   * The precise send bounds of each process. Steps recorded since the last `refresh` may be
   * missing.
   */
  readonly #sends: readonly SendBounds<AnalysisNode, number>[];
  /** The coarse send bounds of each process. */
  readonly #coarseSends: readonly Map<number, Multiset>[];
  readonly #byReceiver = new Map<Multiset, Sends>();
  readonly #duplicable = new Map<Multiset, Multiset>();
  /** Keyed by the sent commands. */
  readonly #unsentAfter = new Map<number, readonly number[]>();

  constructor(system: System, options: MayArriveOptions) {
    this.#system = system;
    this.#options = options;
    this.#steps = options.steps;
    const graph = {
      keyOf: (from: AnalysisNode) => this.#keyOf(from),
      edges: (from: AnalysisNode) => this.#edges(from),
    };
    this.#sends = system.engine.places.map(() => new SendBounds(options.multisets, graph));
    this.#coarseSends = system.engine.places.map(() => new Map());
  }

  /** Invalidates cached results, so that later queries include all steps known now. */
  refresh(): void {
    for (const process of this.#steps.changedSince()) {
      at(this.#sends, process).clear();
      at(this.#coarseSends, process).clear();
    }
  }

  /**
   * Runs the precise analysis, and returns a result for each process. A process in `held` is
   * assumed to send at most the given messages, and a process in `silent` to do nothing.
   */
  of(
    state: GlobalState,
    {
      held,
      silent = noProcesses,
    }: { readonly held?: ReadonlyMap<number, Multiset>; readonly silent?: ReadonlySet<number> },
  ): readonly Arriving[] {
    return this.#propagate(
      state,
      silent,
      (from, process) => held?.get(process) ?? this.#sentBy(from, process),
    );
  }

  /**
   * Runs the coarse analysis, in which any message that can be sent can be sent any number of
   * times.
   */
  coarse(state: GlobalState, silent: ReadonlySet<number> = noProcesses): readonly Arriving[] {
    return this.#propagate(state, silent, (from, process) => this.#coarseSentBy(from, process));
  }

  /**
   * Propagates messages to a fixed point. `sentBy` bounds what a process sends, given its state and
   * inputs.
   */
  #propagate(
    state: GlobalState,
    silent: ReadonlySet<number>,
    sentBy: (from: AnalysisNode, process: number) => Multiset,
  ): readonly Arriving[] {
    const { multisets } = this.#options;
    const unsent = getOrCompute(this.#unsentAfter, state.sent, () => this.#unsent(state.sent));
    const copies = Math.max(this.#options.bounds.duplicates - state.used.duplicates, 0);
    // Indexed by receiver: what is in flight or unsent, what each sender adds, and the total.
    const given = state.nodes.map(() => emptySet);
    const bySender = state.nodes.map(() => new Map<number, Multiset>());
    const inputs = given.slice();
    const budgetAt = budgetsOf(this.#system, this.#options.bounds, state);
    const nodeOf = (process: number): AnalysisNode => ({
      local: at(state.nodes, process),
      left: at(inputs, process),
      budget: budgetAt(process),
    });
    const changed = new Set(state.nodes.keys());
    const updateInputs = (process: number): void => {
      let all = at(given, process);
      for (const each of at(bySender, process).values()) all = multisets.sum(all, each);
      inputs[process] = this.#withDuplicates(all, copies);
      changed.add(process);
    };
    for (const [process, set] of this.#split([...state.flight, ...state.queued, ...unsent])) {
      given[process] = set;
      updateInputs(process);
    }
    // The set is a worklist: a process that is added again is visited again.
    for (const process of changed) {
      changed.delete(process);
      if (at(state.nodes, process) === stopped || silent.has(process)) continue;
      const sent = sentBy(nodeOf(process), process);
      for (const [receiver, messages] of this.#receiversOf(sent)) {
        const senders = at(bySender, receiver);
        const before = senders.get(process) ?? emptySet;
        const set = multisets.union(before, messages);
        if (set === before) continue;
        senders.set(process, set);
        updateInputs(receiver);
      }
    }
    const awaited = new Set(unsent.map((input) => this.#system.input(input).process));
    return inputs.map((set, process) => ({
      inputs: set,
      senders: new Set(at(bySender, process).keys()),
      hasUnsent: awaited.has(process),
    }));
  }

  /** Adds `copies` copies of each message that can be duplicated. */
  #withDuplicates(set: Multiset, copies: number): Multiset {
    if (copies === 0 || set === emptySet) return set;
    const { multisets } = this.#options;
    const again = getOrCompute(this.#duplicable, set, () => {
      const inputs = multisets.distinct(set);
      return multisets.of(inputs.filter((input) => canDuplicate(this.#system.input(input))));
    });
    let all = set;
    for (let copy = 0; copy < Math.min(copies, saturatedCount); copy++)
      all = multisets.sum(all, again);
    return all;
  }

  #receiversOf(sent: Multiset): Sends {
    const known = this.#byReceiver.get(sent);
    if (known !== undefined) return known;
    const result = this.#split(this.#options.multisets.items(sent));
    this.#byReceiver.set(sent, result);
    return result;
  }

  #split(messages: readonly number[]): Sends {
    const lists = groupBy(messages, (input) => this.#system.input(input).process);
    return [...lists].map(([process, list]) => [process, this.#options.multisets.of(list)]);
  }

  /** Lists each command as often as it may still be sent. */
  #unsent(sent: number): readonly number[] {
    const unsent: number[] = [];
    for (const choice of this.#options.choices) {
      const input = this.#system.inputOfSend(choice.send);
      if (input === null) continue;
      for (const bit of [choice.bit, choice.retryBit]) {
        if (bit !== 0 && (sent & bit) === 0) unsent.push(input);
      }
    }
    return unsent;
  }

  #sentBy(from: AnalysisNode, process: number): Multiset {
    return at(this.#sends, process).from(from, () => this.#coarseSentBy(from, process));
  }

  /**
   * Computes the coarse send bound. With unlimited copies of each input, only local states need to
   * be tracked.
   */
  #coarseSentBy(from: AnalysisNode, process: number): Multiset {
    const saturated = { ...from, left: this.#options.multisets.repeated(from.left) };
    const key = this.#keyOf(saturated);
    const memo = at(this.#coarseSends, process);
    return getOrCompute(memo, key, () => this.#coarseSendsFrom(saturated));
  }

  #coarseSendsFrom({
    local,
    left,
    budget: { firings, expiries, crashes },
  }: AnalysisNode): Multiset {
    const { multisets } = this.#options;
    const arriving = new Set(multisets.items(left));
    const reached = new Set([local]);
    const sent = new Set<number>();
    for (const from of reached) {
      for (const step of this.#steps.from(from)) {
        const fits = step.firings <= firings && step.expiries <= expiries;
        if (!fits || (step.crashes && !crashes)) continue;
        const hasInputs = step.takes.every((input) => arriving.has(input));
        if (hasInputs) {
          for (const message of multisets.items(step.sends)) sent.add(message);
        }
        if (hasInputs || step.isEager) reached.add(step.next);
      }
    }
    return multisets.anyNumberOf(sent);
  }

  /**
   * Returns the known steps that the remaining inputs enable. The search delivers eager messages at
   * once, so it may know a process's other steps only from after such a delivery. An eager step is
   * therefore followed even without its input, and then sends nothing.
   */
  #edges(from: AnalysisNode): readonly Edge<AnalysisNode>[] {
    const steps = this.#steps.from(from.local);
    return steps.flatMap((step) => {
      const to = this.#after(from, step);
      if (to !== null) return [{ to, sends: step.sends }];
      return step.isEager ? [{ to: { ...from, local: step.next }, sends: emptySet }] : [];
    });
  }

  #after(from: AnalysisNode, step: Step): AnalysisNode | null {
    const firings = from.budget.firings - step.firings;
    const expiries = from.budget.expiries - step.expiries;
    if (firings < 0 || expiries < 0 || (step.crashes && !from.budget.crashes)) return null;
    const left = this.#options.multisets.without(from.left, step.takes);
    if (left === null) return null;
    const isLastCrashComplete =
      step.crashes && this.#options.bounds.crashes <= 1 && !this.#isCrashing(step.next);
    const budget = { firings, expiries, crashes: from.budget.crashes && !isLastCrashComplete };
    return { local: step.next, left, budget };
  }

  /** Packs a node into one number, with a mixed radix. */
  #keyOf({ local, left, budget: { firings, expiries, crashes } }: AnalysisNode): number {
    const { bounds } = this.#options;
    const budgetCount = 2 * (bounds.firings + 1) * (bounds.expiries + 1);
    const budget = 2 * (firings * (bounds.expiries + 1) + expiries) + Number(crashes);
    return (local * budgetCount + budget) * setsMax + left;
  }

  #isCrashing(local: number): boolean {
    return local !== stopped && this.#system.isCrashing(local);
  }
}

export function budgetOf(
  system: System,
  bounds: Bounds,
  state: GlobalState,
  process: number,
): Budget {
  return budgetsOf(system, bounds, state)(process);
}

/** Returns a function from a process to its remaining budget. */
function budgetsOf(
  system: System,
  bounds: Bounds,
  state: GlobalState,
): (process: number) => Budget {
  const { firingMember } = bounds;
  const { used } = state;
  const others: Budget = {
    firings: 0,
    expiries: Math.max(bounds.expiries - used.expiries, 0),
    crashes: used.crashes < bounds.crashes || system.hasPendingCrash(state),
  };
  const firing: Budget = { ...others, firings: Math.max(bounds.firings - used.firings, 0) };
  return (process) =>
    firingMember === null || system.place(process).origin === firingMember ? firing : others;
}
