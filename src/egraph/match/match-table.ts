/**
 * Stores the matches of one search as rows of registers in a reusable array. Generated search code
 * refers to `width`, `data`, `count` and `grow` by name.
 */
import { grown, noInts } from '../typed-arrays.ts';

export class MatchTable {
  readonly width: number;
  data: Int32Array = noInts;
  /** The number of rows. */
  count = 0;

  constructor(width: number) {
    this.width = width;
  }

  /** Grows `data` by at least one row and returns it. */
  grow(): Int32Array {
    // Grow fourfold: untouched pages use no memory, whereas copying takes time.
    this.data = grown(this.data, Math.max(4 * this.data.length, this.width));
    return this.data;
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
