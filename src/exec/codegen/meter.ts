/** What each clause derived in a tick that it didn't derive in the one before: the work of an incremental engine. */
import { defined } from '../../base/assert.ts';
import { type Fact, keyOfFact } from '../value.ts';

interface Counter {
  /** Derivations of each head fact that hold. */
  times: Map<string, number>;
  /** Facts whose derivations changed in this tick, and how many there were before it. */
  readonly before: Map<string, number>;
  readonly isEvent: boolean;
}

export class Meter {
  readonly #counters: readonly Counter[];
  /** Clauses whose derivations changed in this tick: of thousands, a message concerns a few. */
  #changed: number[] = [];

  /** By clause: it holds nothing over from tick to tick. */
  constructor(isEvent: readonly boolean[]) {
    this.#counters = isEvent.map((its) => ({ times: new Map(), before: new Map(), isEvent: its }));
  }

  row(clause: number, sign: number, row: Fact): void {
    const { times } = this.#at(clause);
    const key = keyOfFact(row);
    const now = times.get(key) ?? 0;
    this.#remember(clause, key, now);
    times.set(key, now + sign);
  }

  /** A head fact, however often it is found. */
  found(clause: number, row: Fact): void {
    const { times } = this.#at(clause);
    const key = keyOfFact(row);
    this.#remember(clause, key, times.get(key) ?? 0);
    times.set(key, 1);
  }

  /** The clause will find again whatever holds. */
  redo(clause: number): void {
    const { times } = this.#at(clause);
    for (const [key, count] of times) {
      this.#remember(clause, key, count);
      times.set(key, 0);
    }
  }

  /** By clause: head facts that are new in this tick; ends the tick. */
  take(): number[] {
    const derived = new Array<number>(this.#counters.length).fill(0);
    for (const clause of this.#changed) derived[clause] = freshOf(this.#at(clause));
    this.#changed = [];
    return derived;
  }

  clear(): void {
    this.#changed = [];
    for (const { times, before } of this.#counters) {
      times.clear();
      before.clear();
    }
  }

  #remember(clause: number, key: string, count: number): void {
    const { before } = this.#at(clause);
    if (before.size === 0) this.#changed.push(clause);
    if (!before.has(key)) before.set(key, count);
  }

  #at(clause: number): Counter {
    return defined(this.#counters[clause], 'a clause of the role');
  }
}

function freshOf({ times, before, isEvent }: Counter): number {
  let fresh = 0;
  for (const [key, count] of before) {
    const now = times.get(key) ?? 0;
    if (now > 0 && count <= 0) fresh += 1;
    if (now === 0 || isEvent) times.delete(key);
  }
  before.clear();
  return fresh;
}
