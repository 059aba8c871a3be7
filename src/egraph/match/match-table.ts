/** The matches of one search: rows of registers in one reused array. */
import { grown, noInts } from '../ints.ts';

/** Integers that a table has room for at first: enough for most searches of small e-graphs. */
const firstRoom = 2048;

/** First rooms that no table uses at the moment: making one takes longer than most searches. */
const spare: Int32Array[] = [];

export class MatchTable {
  readonly width: number;
  data: Int32Array = noInts;
  /** Rows. */
  count = 0;
  /** Matches that were found, also those that aren't kept because nothing about them is new. */
  found = 0;

  constructor(width: number) {
    this.width = width;
  }

  /** Makes room for one more row and returns `data`; called by generated code. */
  grow(): Int32Array {
    // Room that is never written to takes no memory, and copying does take time.
    const isFirst = this.data.length === 0 && this.width <= firstRoom;
    this.data = isFirst
      ? (spare.pop() ?? new Int32Array(firstRoom))
      : grown(this.data, Math.max(4 * this.data.length, this.width));
    return this.data;
  }

  /** Adds a row that begins with these registers. */
  push(registers: Int32Array): void {
    const offset = this.count++ * this.width;
    if (offset + this.width > this.data.length) this.grow();
    this.data.set(registers, offset);
  }

  /** Forgets the matches, and nobody may read them any more. */
  clear(): void {
    this.count = 0;
    this.found = 0;
    if (this.data.length !== firstRoom) return;
    spare.push(this.data);
    this.data = noInts;
  }

  /** Keeps the rows for which `accept`, given the row's offset, is true. */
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
