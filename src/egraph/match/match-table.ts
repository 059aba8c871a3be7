/**
 * Stores the matches of one search as rows of registers in a reusable array. Generated search code
 * refers to `width`, `data`, `count`, `found` and `grow` by name.
 */
import { grown, noInts } from '../typed-arrays.ts';

/** The initial capacity in integers, which suffices for most searches of small e-graphs. */
const initialCapacity = 2048;

/** A pool of unused initial buffers. Allocating one takes longer than most searches. */
const bufferPool: Int32Array[] = [];

export class MatchTable {
  readonly width: number;
  data: Int32Array = noInts;
  /** The number of rows. */
  count = 0;
  /** The number of matches found, including old ones that were not stored. */
  found = 0;

  constructor(width: number) {
    this.width = width;
  }

  /** Grows `data` by at least one row and returns it. */
  grow(): Int32Array {
    // Grow fourfold: untouched pages use no memory, whereas copying takes time.
    const isFirst = this.data.length === 0 && this.width <= initialCapacity;
    this.data = isFirst
      ? (bufferPool.pop() ?? new Int32Array(initialCapacity))
      : grown(this.data, Math.max(4 * this.data.length, this.width));
    return this.data;
  }

  /** Appends a row that starts with these registers. */
  push(registers: Int32Array): void {
    const offset = this.count++ * this.width;
    if (offset + this.width > this.data.length) this.grow();
    this.data.set(registers, offset);
  }

  /** Discards the matches. The buffer may be reused, so callers must not keep reading it. */
  clear(): void {
    this.count = 0;
    this.found = 0;
    if (this.data.length !== initialCapacity) return;
    bufferPool.push(this.data);
    this.data = noInts;
  }

  /** Keeps the rows whose offset satisfies `accept`. */
  filter(accept: (offset: number) => boolean): void {
    let kept = 0;
    for (let row = 0; row < this.count; row++) {
      const offset = row * this.width;
      if (!accept(offset)) continue;
      this.data.copyWithin(kept * this.width, offset, offset + this.width);
      kept++;
    }
    this.count = kept;
  }
}
