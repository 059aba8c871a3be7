/**
 * The general incremental aggregate, used when no specialized code is emitted for a head.
 *
 * Rows are inserted and deleted one by one, and a flush visits only the changed groups. A sum is
 * kept as a running total. Minima and maxima use a heap, so that they survive deletions.
 */

import { assertNever, defined } from '../../../../base/assert.ts';
import type { AggregateName } from '../../../../language/ir/clause.ts';
import { addend, type HeadPart, tupleToValue } from '../../aggregate.ts';
import { addToSum, exact, type Sum } from '../../arithmetic.ts';
import type { FaultHandler } from '../../fault.ts';
import { compareFacts, distinctSorted, type Fact, type Value } from '../../value.ts';
import { hashOfTuple, type TupleEntry, TupleMap } from './tuple-map.ts';
import { TupleMultiset } from './tuple-multiset.ts';

/** Receives a head fact that is deleted (-1) or inserted (1). */
export type Emit = (sign: -1 | 1, head: Fact) => void;

interface Column {
  /** The distinct tuples of the aggregate's expressions, with their multiplicities. */
  readonly tuples: TupleMultiset;
  sum: Sum;
}

/** Its `tuple` has the plain columns of the head. */
interface Group extends TupleEntry<Group> {
  readonly columns: readonly Column[];
  rows: number;
  head: Fact | null;
  isDirty: boolean;
}

type AggregatePart = Extract<HeadPart, { readonly kind: 'aggregate' }>;

const firstOf: Partial<Record<AggregateName, 'least' | 'greatest'>> = {
  max: 'greatest',
  min: 'least',
  choose: 'least',
};

/** The groups of one aggregate clause on one machine. */
export class GroupTable {
  readonly #parts: readonly HeadPart[];
  readonly #aggregates: readonly AggregatePart[];
  readonly #plain: readonly number[];
  readonly #onFault: FaultHandler;
  readonly #groups = new TupleMap<Group>();
  #dirty: Group[] = [];

  constructor(parts: readonly HeadPart[], onFault: FaultHandler) {
    this.#parts = parts;
    this.#onFault = onFault;
    this.#aggregates = parts.filter((part) => part.kind === 'aggregate');
    this.#plain = parts.flatMap((part) => (part.kind === 'plain' ? [part.at] : []));
  }

  /** The number of stored entries: one per aggregate of each group, plus its distinct tuples. */
  get size(): number {
    let size = 0;
    for (const { columns } of this.#groups.entries()) {
      for (const { tuples } of columns) size += 1 + tuples.size;
    }
    return size;
  }

  get isDirty(): boolean {
    return this.#dirty.length > 0;
  }

  /** Inserts (`sign` 1) or deletes (-1) a raw row. */
  change(sign: number, row: Fact): void {
    const tuple = this.#plain.map((column) => row[column] as Value);
    const hash = hashOfTuple(tuple);
    const group = this.#groups.find(tuple, hash) ?? this.#addGroup(tuple, hash);
    if (!group.isDirty) {
      group.isDirty = true;
      this.#dirty.push(group);
    }
    group.rows += sign;
    for (const [at, part] of this.#aggregates.entries()) {
      count(defined(group.columns[at], 'a column for each aggregate'), part, sign, row);
    }
  }

  /** Reports the head facts that changed since the last flush. */
  flush(emit: Emit): void {
    const dirty = this.#dirty;
    this.#dirty = [];
    for (const group of dirty) {
      group.isDirty = false;
      const old = group.head;
      const head = group.rows === 0 ? null : this.#headOf(group);
      if (group.rows === 0) this.#groups.remove(group);
      if (old !== null && head !== null && compareFacts(old, head) === 0) continue;
      group.head = head;
      if (old !== null) emit(-1, old);
      if (head !== null) emit(1, head);
    }
  }

  clear(): void {
    this.#groups.clear();
    this.#dirty = [];
  }

  #addGroup(tuple: Fact, hash: number): Group {
    const columns = this.#aggregates.map(({ aggregate }): Column => {
      return { tuples: new TupleMultiset(firstOf[aggregate] ?? null), sum: 0 };
    });
    const group = { tuple, hash, next: undefined, columns, rows: 0, head: null, isDirty: false };
    this.#groups.add(group);
    return group;
  }

  /** Returns the head fact of a group, or null if its fault is skipped. */
  #headOf(group: Group): Fact | null {
    const head: Value[] = [];
    let next = 0;
    let nextPlain = 0;
    try {
      for (const part of this.#parts) {
        if (part.kind !== 'aggregate') head.push(group.tuple[nextPlain++] as Value);
        else head.push(...valuesOf(defined(group.columns[next++], 'a column'), part.aggregate));
      }
    } catch (thrown) {
      this.#onFault(thrown);
      return null;
    }
    return head;
  }
}

function count(column: Column, part: AggregatePart, sign: number, row: Fact): void {
  const { at, width, aggregate } = part;
  const tuple = row.slice(at, at + width);
  const added = column.tuples.change(sign, tuple);
  if (aggregate !== 'sum' || added === 0) return;
  column.sum = addToSum(column.sum, added === 1 ? addend(tuple) : -addend(tuple));
}

function valuesOf(column: Column, aggregate: AggregateName): readonly Value[] {
  switch (aggregate) {
    case 'count':
      return [column.tuples.size];
    case 'sum':
      return [exact(Number(column.sum))];
    case 'min':
    case 'max':
      return topOf(column);
    case 'collect':
      return [distinctSorted(column.tuples.all().map(tupleToValue))];
    case 'choose':
      return [tupleToValue(topOf(column))];
    default:
      return assertNever(aggregate);
  }
}

function topOf({ tuples }: Column): Fact {
  return defined(tuples.first(), 'a group has a tuple');
}
