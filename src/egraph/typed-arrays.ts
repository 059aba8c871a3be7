/** Allocation, growth and unchecked reads of typed arrays. */

/**
 * Reads an index that must be in bounds. It compiles to a plain load; checking every read would
 * cost a third of the e-matching speed.
 *
 * Code that runs once per e-node writes `array[index] ?? 0` directly, because inlining this
 * function into every caller takes V8 a tenth of a short run.
 */
export function at(array: Int32Array, index: number): number {
  return array[index] ?? 0;
}

/**
 * A shared placeholder for arrays that may never be needed. Allocating more than 16 elements is
 * expensive for a small e-graph.
 */
export const noInts: Int32Array = new Int32Array(0);

/** V8 allocates arrays of up to this many elements cheaply, on its own heap. */
const inHeapMax = 16;

const slabBytes = 1 << 16;
let slab = new ArrayBuffer(0);
let slabUsed = 0;

/**
 * Allocates a zeroed array. Short arrays are carved from a shared slab, because a separate buffer
 * for each is expensive for small e-graphs. A slab is freed once all its arrays are unreachable.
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

/** Returns a copy with at least `length` elements and at least twice the old capacity. */
export function grown(array: Int32Array, length: number): Int32Array {
  const larger = ints(Math.max(length, array.length * 2, 16));
  larger.set(array);
  return larger;
}

/** A growable list of 32-bit integers. Growth replaces `data`, so callers must not cache it. */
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

  /** Removes and returns the last element. The list must not be empty. */
  pop(): number {
    this.length--;
    return this.data[this.length] ?? 0;
  }
}
