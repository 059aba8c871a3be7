/**
 * Searches for a linearization, whatever the sequential model is.
 *
 * It uses the search of Wing and Gong ("Testing and Verifying Concurrent Objects", JPDC 1993) with
 * Lowe's memoization of visited configurations ("Testing for Linearizability", 2017).
 */

import { at, defined } from '../../../base/assert.ts';
import { sortedBy } from '../../../base/order.ts';

/** The positions of an operation's invocation and response in its history. */
export interface Interval {
  readonly invoked: number;
  /** Null if there is no response, so the operation may take effect at any later time or never. */
  readonly returned: number | null;
}

/** An operation, with what it does to the current state of a model. */
export interface Move<T> {
  readonly operation: T;
  /** True if it changes no state. */
  readonly isReadOnly: boolean;
  /** For an unanswered operation: a text that it shares only with operations of the same effect. */
  readonly effect: string;
  /** Applies it and returns true, or changes nothing if the model gives another response. */
  readonly apply: () => boolean;
  /** Undoes it. It must be the last one that was applied. */
  readonly undo: () => void;
}

/** A sequential model with a current state, and the operations to be ordered. */
export interface Replay<T> {
  /** In invocation order. An unanswered operation that nothing can observe may be left out. */
  readonly moves: readonly Move<T>[];
  /** Returns a text that two states share only if no remaining operation can tell them apart. */
  encode(): string;
  /** True while the model has yet to give the response to an operation that was applied. */
  readonly owesResponse?: boolean;
  /** The cost of `apply` so far, beyond one unit of work for each call. */
  readonly work?: number;
}

export interface Refutation<T> {
  /** The longest linearization prefix that was found. */
  readonly ordered: readonly T[];
  /** The operation that cannot be linearized after that prefix. */
  readonly stuck: T;
}

export interface SearchResult<T> {
  readonly outcome: 'linearizable' | 'unknown' | Refutation<T>;
  readonly work: number;
}

/** Searches the orders of the operations, and returns `unknown` after `workMax` units of work. */
export function linearize<T extends Interval>(replay: Replay<T>, workMax: number): SearchResult<T> {
  const search = new Search(replay);
  const outcome = search.run(workMax);
  return { outcome, work: search.work };
}

/**
 * Checks independent groups of operations separately, because linearizability is local (Herlihy and
 * Wing, TOPLAS 1990). Returns a group that is not found linearizable, or null.
 *
 * A violation in any group takes precedence over `unknown` in another. Every group therefore gets an
 * equal share of the work first, and unfinished groups then get the remainder.
 */
export function failingGroup<G, T>(
  groups: readonly G[],
  workMax: number,
  check: (group: G, workMax: number) => SearchResult<T>,
): { readonly group: G; readonly outcome: 'unknown' | Refutation<T> } | null {
  const share = Math.floor(workMax / Math.max(groups.length, 1));
  let left = workMax;
  const open: G[] = [];
  for (const group of groups) {
    const { outcome, work } = check(group, share);
    left -= work;
    if (outcome === 'unknown') open.push(group);
    else if (outcome !== 'linearizable') return { group, outcome };
  }
  for (const group of open) {
    const { outcome, work } = check(group, left);
    left -= work;
    if (outcome !== 'linearizable') return { group, outcome };
  }
  return null;
}

interface Candidate<T> extends Move<T> {
  /** The position among the answered operations, or -1 for an unanswered one. */
  readonly index: number;
  /** One bit for an unanswered operation, and 0 for an answered one. */
  readonly bit: bigint;
  /** The bit of the previous unanswered operation with the same effect, or 0. */
  readonly twin: bigint;
}

/** A linearization prefix, as its last operation and a link to the prefix before it. */
interface Prefix<T> {
  readonly last: Candidate<T> | null;
  readonly parent: Prefix<T> | null;
  /** The number of answered operations in it, and the highest index among them. */
  readonly answered: number;
  readonly high: number;
  /** The bits of the unanswered operations in it. */
  readonly used: bigint;
  /** The operations that are yet to be tried after it, or null if there are none. */
  untried: Iterator<Candidate<T>, undefined> | null;
}

/** The memo is cleared at about this size. That bounds memory, and only costs repeated work. */
const memoBytesMax = 400_000_000;
const bytesPerEntry = 150;

/**
 * Searches the orders of one group, depth first. An operation can come next if it was invoked
 * before the earliest response among the remaining operations. An unanswered one can be omitted.
 */
class Search<T extends Interval> {
  #work = 0;
  readonly #replay: Replay<T>;
  readonly #answered: Candidate<T>[] = [];
  readonly #unanswered: Candidate<T>[] = [];
  /**
   * The remaining answered operations as a circular doubly linked list in invocation order. The
   * last index is the sentinel.
   */
  readonly #next: number[];
  readonly #previous: number[];
  /** For each state and set of answered operations, the `used` sets with which it was reached. */
  readonly #memo = new Map<string, bigint[]>();
  #memoBytes = 0;

  constructor(replay: Replay<T>) {
    this.#replay = replay;
    const twins = new Map<string, bigint>();
    for (const move of replay.moves) {
      if (move.operation.returned !== null) {
        this.#answered.push({ ...move, index: this.#answered.length, bit: 0n, twin: 0n });
      } else if (!move.isReadOnly) {
        const bit = 1n << BigInt(this.#unanswered.length);
        this.#unanswered.push({ ...move, index: -1, bit, twin: twins.get(move.effect) ?? 0n });
        twins.set(move.effect, bit);
      }
    }
    const length = this.#answered.length + 1;
    this.#next = Array.from({ length }, (_, index) => (index + 1) % length);
    this.#previous = Array.from({ length }, (_, index) => (index + length - 1) % length);
  }

  get work(): number {
    return this.#work + (this.#replay.work ?? 0);
  }

  run(workMax: number): SearchResult<T>['outcome'] {
    const untried = this.#successors(0n);
    let prefix: Prefix<T> = { last: null, parent: null, answered: 0, high: -1, used: 0n, untried };
    let longest = prefix;
    while (prefix.answered < this.#answered.length || this.#replay.owesResponse === true) {
      if (this.work >= workMax) return 'unknown';
      const candidate = prefix.untried?.next().value;
      if (candidate === undefined) {
        if (prefix.parent === null) return this.#refutation(longest);
        prefix = this.#retract(prefix);
        continue;
      }
      this.#work++;
      if (!candidate.apply()) continue;
      // A legal read changes nothing, so no order is lost by placing it first.
      if (candidate.isReadOnly) prefix.untried = null;
      prefix = this.#extend(prefix, candidate);
      if (!this.#isNew(prefix)) continue;
      prefix.untried = this.#successors(prefix.used);
      if (prefix.answered > longest.answered && !this.#replay.owesResponse) longest = prefix;
    }
    return 'linearizable';
  }

  /**
   * Yields the operations that can follow the current prefix: reads, then updates, then unanswered
   * operations. It is lazy, because thousands can be concurrent and the first often fits.
   */
  *#successors(used: bigint): Generator<Candidate<T>, undefined> {
    let deadline = Number.POSITIVE_INFINITY;
    const end = this.#answered.length;
    for (const wantsReads of [true, false]) {
      for (let index = at(this.#next, end); index !== end; index = at(this.#next, index)) {
        const candidate = at(this.#answered, index);
        const { invoked, returned } = candidate.operation;
        if (invoked > deadline) break;
        deadline = Math.min(deadline, returned ?? deadline);
        if (candidate.isReadOnly === wantsReads) yield candidate;
      }
    }
    for (const each of this.#unanswered) {
      if (each.operation.invoked > deadline) break;
      // Unanswered operations with the same effect are interchangeable, so they are used in order.
      const isNextOfItsKind = (used & (each.bit | each.twin)) === each.twin;
      if (isNextOfItsKind) yield each;
    }
  }

  #extend(parent: Prefix<T>, last: Candidate<T>): Prefix<T> {
    const { index, bit } = last;
    if (index >= 0) {
      this.#next[at(this.#previous, index)] = at(this.#next, index);
      this.#previous[at(this.#next, index)] = at(this.#previous, index);
    }
    const answered = parent.answered + (index >= 0 ? 1 : 0);
    const high = Math.max(parent.high, index);
    return { last, parent, answered, high, used: parent.used | bit, untried: null };
  }

  #retract({ last, parent }: Prefix<T>): Prefix<T> {
    const { index, undo } = defined(last, 'the prefix is not empty');
    if (index >= 0) {
      this.#next[at(this.#previous, index)] = index;
      this.#previous[at(this.#next, index)] = index;
    }
    undo();
    return defined(parent, 'the prefix is not empty');
  }

  /**
   * Records the current configuration. Returns false if it was reached before with a subset of the
   * unanswered operations, because that visit had all the options of this one.
   */
  #isNew({ high, used }: Prefix<T>): boolean {
    // Listing only the gaps below the highest index keeps the key short.
    const parts: (string | number)[] = [this.#replay.encode(), high];
    const end = this.#answered.length;
    for (let gap = at(this.#next, end); gap < high; gap = at(this.#next, gap)) parts.push(gap);
    const key = parts.join(' ');
    const visits = this.#memo.get(key) ?? [];
    // A subset test takes about a tenth of the time of trying an operation.
    this.#work += Math.floor(visits.length / 10);
    if (visits.some((earlier) => (earlier & used) === earlier)) return false;
    this.#memoBytes += key.length + bytesPerEntry;
    if (this.#memoBytes > memoBytesMax) {
      this.#memo.clear();
      this.#memoBytes = 0;
    }
    this.#memo.set(key, [used, ...visits.filter((earlier) => (earlier & used) !== used)]);
    return true;
  }

  /** Blames the operation with the earliest response among those that the prefix lacks. */
  #refutation(longest: Prefix<T>): Refutation<T> {
    const ordered: T[] = [];
    for (let prefix: Prefix<T> | null = longest; prefix?.last; prefix = prefix.parent) {
      ordered.push(prefix.last.operation);
    }
    const placed = new Set(ordered);
    const left = this.#answered.map((each) => each.operation).filter((each) => !placed.has(each));
    const byResponse = sortedBy(left, ({ returned }) => returned ?? 0);
    return { ordered: ordered.reverse(), stuck: at(byResponse, 0) };
  }
}
