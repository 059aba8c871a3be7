/**
 * A member as the others see it: the set of all states that it may be in after what it was sent and has sent (the subset
 * construction, with silent steps). In which order it takes its messages, and all that its parts tell each other, is
 * searched here once, not once for every state of the others.
 */
import { isWithin } from '../model/sorted-lists.ts';
import type { Member } from './member.ts';
import { noParcel, type Parcel, type SendingId, silent } from './post.ts';
import { Rows, remembered, withRoom } from './rows.ts';

/** With a state it has all that silent steps lead to. */
export type StateSet = number;

export const noStates: StateSet = 0;

export class StateSets {
  readonly member: Member;
  readonly #isSpent: () => boolean;
  readonly #sets = new Rows();
  readonly #sendings = new Map<StateSet, ReadonlyMap<SendingId, StateSet>>();
  readonly #resting = new Map<StateSet, readonly number[]>();
  /** For one state after the other: where its steps end, then for each a sending and a state. */
  #steps: Int32Array = new Int32Array(256);
  #stepsEnd = 1;
  /** By state: its place in that; 0 if it has none yet. */
  #places: Int32Array = new Int32Array(64);

  /** Once `isSpent` says so sets lack states: silent steps need have no end. */
  constructor(member: Member, isSpent: () => boolean) {
    this.member = member;
    this.#isSpent = isSpent;
    this.of([]);
  }

  of(states: Iterable<number>): StateSet {
    const all = new Set(states);
    for (const state of all) {
      this.forEachStep(state, (sending, next) => {
        if (sending === silent) all.add(next);
      });
    }
    return this.#sets.idOf(Int32Array.from(all).sort());
  }

  /** Ascending. */
  states(set: StateSet): readonly number[] {
    return this.#sets.at(set);
  }

  includes(all: StateSet, some: StateSet): boolean {
    return all === some || (all !== noStates && isWithin(this.states(some), this.states(all)));
  }

  union(one: StateSet, other: StateSet): StateSet {
    if (one === noStates || other === noStates) return one === noStates ? other : one;
    return this.of([...this.states(one), ...this.states(other)]);
  }

  received(set: StateSet, parcel: Parcel): StateSet {
    return parcel === noParcel ? set : this.#received(set, parcel);
  }

  readonly #received = remembered((set, parcel) =>
    this.of(this.states(set).map((state) => this.member.received(state, parcel))),
  );

  /** All that the member may send next, each with the states that it may then be in. */
  sendings(set: StateSet): ReadonlyMap<SendingId, StateSet> {
    const known = this.#sendings.get(set);
    if (known !== undefined) return known;
    const after = new Map<SendingId, Set<number>>();
    for (const state of this.states(set)) {
      this.forEachStep(state, (sending, next) => {
        if (sending !== silent) after.set(sending, (after.get(sending) ?? new Set()).add(next));
      });
    }
    const made = new Map([...after].map(([sending, states]) => [sending, this.of(states)]));
    this.#sendings.set(set, made);
    return made;
  }

  /** Those of its states in which a run may end, ascending. */
  resting(set: StateSet): readonly number[] {
    const known = this.#resting.get(set);
    if (known !== undefined) return known;
    const made = this.states(set).filter((state) => this.member.mayRest(state));
    this.#resting.set(set, made);
    return made;
  }

  /** The member's `steps`, kept. */
  forEachStep(state: number, visit: (sending: SendingId, next: number) => void): void {
    const place = this.#places[state] || this.#keepSteps(state);
    const steps = this.#steps;
    for (let at = place + 1; at < (steps[place] as number); at += 2) {
      visit(steps[at] as number, steps[at + 1] as number);
    }
  }

  #keepSteps(state: number): number {
    if (this.#isSpent()) return 0;
    const steps = this.member.steps(state);
    const place = this.#stepsEnd++;
    this.#steps = withRoom(this.#steps, this.#stepsEnd + 2 * steps.length);
    for (const { sending, next } of steps) {
      this.#steps[this.#stepsEnd++] = sending;
      this.#steps[this.#stepsEnd++] = next;
    }
    this.#steps[place] = this.#stepsEnd;
    this.#places = withRoom(this.#places, state + 1);
    this.#places[state] = place;
    return place;
  }
}
