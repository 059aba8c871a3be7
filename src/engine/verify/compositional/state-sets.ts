/**
 * Determinizes one member with the subset construction (Rabin and Scott, "Finite Automata and Their
 * Decision Problems", 1959), treating its internal steps as silent. A set holds every state that
 * the member can be in after a sequence of deliveries and actions. The order in which it consumes
 * messages, and the traffic between its processes, are thus explored once and not once per state of
 * the other members.
 */
import { invariant } from '../../../base/assert.ts';
import { getOrCompute } from '../model/caches.ts';
import { isWithin } from '../model/sorted-lists.ts';
import { type ActionId, type Delivery, noDelivery, silent } from './actions.ts';
import type { Member } from './member.ts';
import { ensureCapacity, memoizePair, RowTable } from './row-table.ts';

/** The id of a set of member states that is closed under silent steps. */
export type StateSet = number;

export const noStates: StateSet = 0;

/** The offset of a state whose steps are not cached. New elements of a typed array hold it. */
const notCached = 0;

export class StateSets {
  readonly member: Member;
  readonly #isOverBudget: () => boolean;
  readonly #sets = new RowTable();
  readonly #actions = new Map<StateSet, ReadonlyMap<ActionId, StateSet>>();
  readonly #terminalStates = new Map<StateSet, readonly number[]>();
  /**
   * The steps of all states. Each state has its end offset, followed by pairs of an action and a
   * successor.
   */
  #steps: Int32Array = new Int32Array(256);
  #stepsEnd = notCached + 1;
  /** Each state's offset in `#steps`. */
  #offsets: Int32Array = new Int32Array(64);

  /**
   * Silent steps may be unbounded. Once `isOverBudget` returns true, expansion stops and sets are
   * incomplete.
   */
  constructor(member: Member, isOverBudget: () => boolean) {
    this.member = member;
    this.#isOverBudget = isOverBudget;
    invariant(this.of([]) === noStates, 'the empty set has the first id');
  }

  /** Returns the closure of the states under silent steps. */
  of(states: Iterable<number>): StateSet {
    const all = new Set(states);
    for (const state of all) {
      this.forEachStep(state, (action, next) => {
        if (action === silent) all.add(next);
      });
    }
    return this.#sets.idOf(Int32Array.from(all).sort());
  }

  /** Returns the states of a set, ascending. */
  states(set: StateSet): readonly number[] {
    return this.#sets.at(set);
  }

  includes(all: StateSet, some: StateSet): boolean {
    return all === some || (all !== noStates && isWithin(this.states(some), this.states(all)));
  }

  union(one: StateSet, other: StateSet): StateSet {
    if (one === noStates) return other;
    if (other === noStates) return one;
    return this.of([...this.states(one), ...this.states(other)]);
  }

  received(set: StateSet, delivery: Delivery): StateSet {
    return delivery === noDelivery ? set : this.#received(set, delivery);
  }

  readonly #received = memoizePair((set, delivery) =>
    this.of(this.states(set).map((state) => this.member.received(state, delivery))),
  );

  /** Maps each action that the member can perform next to the resulting set. */
  actions(set: StateSet): ReadonlyMap<ActionId, StateSet> {
    return getOrCompute(this.#actions, set, () => this.#computeActions(set));
  }

  #computeActions(set: StateSet): ReadonlyMap<ActionId, StateSet> {
    const after = new Map<ActionId, Set<number>>();
    for (const state of this.states(set)) {
      this.forEachStep(state, (action, next) => {
        if (action !== silent) getOrCompute(after, action, () => new Set()).add(next);
      });
    }
    return new Map([...after].map(([action, states]) => [action, this.of(states)]));
  }

  /** Returns the states of the set in which a run can end, ascending. */
  terminalStates(set: StateSet): readonly number[] {
    return getOrCompute(this.#terminalStates, set, () =>
      this.states(set).filter((state) => this.member.mayEnd(state)),
    );
  }

  /** Visits the member's steps from a state. Over budget, it visits only cached steps. */
  forEachStep(state: number, visit: (action: ActionId, next: number) => void): void {
    let offset = this.#offsets[state] ?? notCached;
    if (offset === notCached) {
      if (this.#isOverBudget()) return;
      offset = this.#cacheSteps(state);
    }
    const steps = this.#steps;
    const end = steps[offset] as number;
    for (let at = offset + 1; at < end; at += 2) {
      visit(steps[at] as number, steps[at + 1] as number);
    }
  }

  #cacheSteps(state: number): number {
    const steps = this.member.steps(state);
    const offset = this.#stepsEnd++;
    this.#steps = ensureCapacity(this.#steps, this.#stepsEnd + 2 * steps.length);
    for (const { action, next } of steps) {
      this.#steps[this.#stepsEnd++] = action;
      this.#steps[this.#stepsEnd++] = next;
    }
    this.#steps[offset] = this.#stepsEnd;
    this.#offsets = ensureCapacity(this.#offsets, state + 1);
    this.#offsets[state] = offset;
    return offset;
  }
}
