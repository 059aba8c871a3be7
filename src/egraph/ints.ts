/** Growing arrays of 32-bit integers, and how they are read. */
import type { Restore } from './scope.ts';

/**
 * The element at an index that the caller knows to be inside: compiles to a plain load, where a
 * check of every read would cost a third of the matching speed. What runs for each e-node writes
 * `array[index] ?? 0` itself: V8 would put this function into the code of each caller anew, and a tenth of a
 * short run goes into that.
 */
export function at(array: Int32Array, index: number): number {
  return array[index] ?? 0;
}

/** Where there may never be any. Arrays of more than 16 elements cost a small e-graph dearly. */
export const noInts: Int32Array = new Int32Array(0);

/** Up to this length V8 keeps an array in its own heap, at little cost. */
const inHeapMax = 16;

const slabBytes = 1 << 16;
let slab = new ArrayBuffer(0);
let slabUsed = 0;

/**
 * So many zeros. Short arrays are cut from a common buffer, which goes when they all have: asking the system for each is
 * dear for small e-graphs.
 */
export function ints(length: number): Int32Array {
  const bytes = length * Int32Array.BYTES_PER_ELEMENT;
  if (length <= inHeapMax || bytes > slabBytes / 8) return new Int32Array(length);
  if (slabUsed + bytes > slab.byteLength) {
    slab = new ArrayBuffer(slabBytes);
    slabUsed = 0;
  }
  slabUsed += bytes;
  return new Int32Array(slab, slabUsed - bytes, length);
}

/** A copy with room for `length` elements and at least twice the room it had. */
export function grown(array: Int32Array, length: number): Int32Array {
  const larger = ints(Math.max(length, array.length * 2, 16));
  larger.set(array);
  return larger;
}

/** An append-only list. `data` is replaced when it grows, so no caller keeps it. */
export class IntVector {
  data: Int32Array;
  length = 0;

  constructor(capacity: number = 16) {
    this.data = new Int32Array(capacity);
  }

  get(index: number): number {
    return this.data[index] ?? 0;
  }

  push(value: number): void {
    if (this.length === this.data.length) this.data = grown(this.data, this.length + 1);
    this.data[this.length++] = value;
  }

  /** Makes room for `count` more elements, which the caller writes into `data` itself. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed > this.data.length) this.data = grown(this.data, needed);
  }

  /** Removes and returns the last element of a list that isn't empty. */
  pop(): number {
    this.length--;
    return this.data[this.length] ?? 0;
  }

  truncate(length: number): void {
    this.length = length;
  }

  /** Gives back the spare room. */
  trim(): void {
    this.data = this.data.slice(0, this.length);
  }

  /** For lists that are only appended to. */
  save(): Restore {
    const { length } = this;
    return () => this.truncate(length);
  }
}
