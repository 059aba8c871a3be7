/**
 * The newest facts of a log, one for each of some consecutive sequence numbers: their values side by side in a ring, and nothing else.
 * Generated code reads and writes the cells (tail-text.ts).
 */
import type { Value } from '../../value.ts';

const rowsMin = 16;

export class Tail {
  /** The first sequence number, and the one after the last. */
  from = 0;
  to = 0;
  /** No row from this number on has a flag that is true. */
  flagged = 0;
  cells: (Value | null)[] = [];
  readonly #width: number;
  /** Rows that there is room for, a power of two, less one. */
  #mask = -1;

  /** `width`: cells of a row. */
  constructor(width: number) {
    this.#width = width;
  }

  get size(): number {
    return this.to - this.from;
  }

  has(sequence: number): boolean {
    return sequence < this.to && sequence >= this.from;
  }

  /** The first cell of a row. */
  at(sequence: number): number {
    return (sequence & this.#mask) * this.#width;
  }

  /** Adds the row `to`, and gives its first cell. */
  push(): number {
    if (this.size > this.#mask) this.#resize(Math.max(2 * this.size, rowsMin));
    return this.at(this.to++);
  }

  /** Forgets the rows before this number, which is from `from` to `to`. */
  dropBefore(sequence: number): void {
    const { cells } = this;
    const rows = this.#mask + 1;
    // By what it held, not by what is left: a log that is emptied now and then needs its room again.
    const isRoomy = rows > rowsMin && 8 * this.size < rows;
    for (; this.from < sequence; this.from++) {
      const at = this.at(this.from);
      for (let cell = 0; cell < this.#width; cell++) cells[at + cell] = null;
    }
    if (isRoomy) this.#resize(rows / 2);
  }

  /** Forgets all rows; the next one has this number. */
  restart(sequence: number): void {
    this.dropBefore(this.to);
    this.from = sequence;
    this.to = sequence;
    this.flagged = sequence;
  }

  #resize(rows: number): void {
    const cells = new Array<Value | null>(rows * this.#width).fill(null);
    for (let sequence = this.from; sequence < this.to; sequence++) {
      const [was, is] = [this.at(sequence), (sequence & (rows - 1)) * this.#width];
      for (let cell = 0; cell < this.#width; cell++)
        cells[is + cell] = this.cells[was + cell] ?? null;
    }
    this.cells = cells;
    this.#mask = rows - 1;
  }
}
