/** A temporal table: every fact that a relation ever held, with the ticks in which it did. */

import { at } from '../../base/assert.ts';
import { type Fact, keyOfFact, keyOfValue, type Value } from '../exec/value.ts';
import { isValue, matches, type Row } from './pattern.ts';

/** A range of ticks, with both ends included. */
export interface Interval {
  readonly from: number;
  to: number;
}

/** Disjoint intervals in ascending order. */
export type Ticks = readonly Interval[];

export function only(tick: number): Ticks {
  return [{ from: tick, to: tick }];
}

/** Returns the intervals of `ticks` that overlap the given one. */
export function overlapping(ticks: Ticks, { from, to }: Interval): Ticks {
  let [low, high] = [0, ticks.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (at(ticks, middle).to < from) low = middle + 1;
    else high = middle;
  }
  while (high < ticks.length && at(ticks, high).from <= to) high++;
  return ticks.slice(low, high);
}

export function intersection(a: Ticks, b: Ticks): Ticks {
  if (a.length > b.length) return intersection(b, a);
  return a.flatMap((one) =>
    overlapping(b, one).map(({ from, to }) => ({
      from: Math.max(from, one.from),
      to: Math.min(to, one.to),
    })),
  );
}

export function difference(a: Ticks, b: Ticks): Ticks {
  const gaps: Interval[] = [];
  let start = 0;
  for (const { from, to } of b) {
    if (start < from) gaps.push({ from: start, to: from - 1 });
    start = to + 1;
  }
  return intersection(a, [...gaps, { from: start, to: Infinity }]);
}

export interface Entry {
  readonly fact: Fact;
  readonly ticks: Interval[];
}

/** The number of consecutive ticks that share an entry of the index by time. */
const blockTicks = 128;

export class Timeline {
  readonly #entries = new Map<string, Entry>();
  readonly #byColumn = new Map<number, Map<string, Entry[]>>();
  readonly #byBlock = new Map<number, readonly Entry[]>();

  /** Adds an interval that is later than all others of the fact. */
  add(fact: Fact, interval: Interval): void {
    const key = keyOfFact(fact);
    const known = this.#entries.get(key);
    const entry = known ?? { fact, ticks: [] };
    entry.ticks.push(interval);
    if (this.#byBlock.size > 0) this.#byBlock.clear();
    if (known !== undefined) return;
    this.#entries.set(key, entry);
    for (const [column, index] of this.#byColumn) insert(index, column, entry);
  }

  ticksOf(fact: Fact): Ticks {
    return this.#entries.get(keyOfFact(fact))?.ticks ?? [];
  }

  /** Returns the matching facts that held in one of the ticks, in order of first appearance. */
  find(row: Row, ticks: Ticks): readonly Entry[] {
    // Each index gives a superset of the result, and the shortest one is scanned.
    const lists = row.flatMap((value, column) =>
      isValue(value) ? [this.#having(column, value)] : [],
    );
    if (lists.every(({ length }) => length > blockTicks)) lists.push(this.#during(ticks));
    const shortest = lists.reduce((a, b) => (a.length <= b.length ? a : b));
    return shortest.filter(
      (entry) => matches(row, entry.fact) && intersection(ticks, entry.ticks).length > 0,
    );
  }

  #having(column: number, value: Value): readonly Entry[] {
    let index = this.#byColumn.get(column);
    if (index === undefined) {
      index = new Map();
      for (const entry of this.#entries.values()) insert(index, column, entry);
      this.#byColumn.set(column, index);
    }
    return index.get(keyOfValue(value)) ?? [];
  }

  /** Returns the entries of the block that contains the ticks, or all if no one block does. */
  #during(ticks: Ticks): readonly Entry[] {
    const from = Math.floor((ticks[0]?.from ?? 0) / blockTicks) * blockTicks;
    const block = { from, to: from + blockTicks - 1 };
    if ((ticks.at(-1)?.to ?? 0) > block.to) return [...this.#entries.values()];
    const found =
      this.#byBlock.get(from) ??
      [...this.#entries.values()].filter((entry) => overlapping(entry.ticks, block).length > 0);
    this.#byBlock.set(from, found);
    return found;
  }
}

function insert(index: Map<string, Entry[]>, column: number, entry: Entry): void {
  const key = keyOfValue(at(entry.fact, column));
  const list = index.get(key) ?? [];
  list.push(entry);
  index.set(key, list);
}
