/**
 * A ring buffer for the newest facts of a log, one row per consecutive sequence number. A row has
 * only values, with no record header or links.
 */
import type { Value } from '../../value.ts';

const rowsMin = 16;

/** Generated code uses the public members by name (storage/tail-emitter.ts). */
export class Tail {
  /** The rows have the sequence numbers from `from` up to but excluding `to`. */
  from = 0;
  to = 0;
  /** No row from this sequence number on has a true flag. */
  flagged = 0;
  cells: (Value | null)[] = [];
  readonly #width: number;
  /** The capacity in rows, a power of two, minus 1. */
  #mask = -1;

  /** `width` is the number of cells per row. */
  constructor(width: number) {
    this.#width = width;
  }

  get size(): number {
    return this.to - this.from;
  }

  has(sequence: number): boolean {
    return sequence < this.to && sequence >= this.from;
  }

  /** Returns the index of a row's first cell. */
  at(sequence: number): number {
    return (sequence & this.#mask) * this.#width;
  }

  /** Appends the row numbered `to` and returns the index of its first cell. */
  push(): number {
    if (this.size > this.#mask) this.#resize(Math.max(2 * this.size, rowsMin));
    return this.at(this.to++);
  }

  /** Drops the rows before this sequence number, which must lie in `from..to`. */
  dropBefore(sequence: number): void {
    const { cells } = this;
    const rows = this.#mask + 1;
    // Use the size before the drop: a log that is emptied periodically needs its capacity again.
    const isRoomy = rows > rowsMin && 8 * this.size < rows;
    for (; this.from < sequence; this.from++) {
      const at = this.at(this.from);
      for (let cell = 0; cell < this.#width; cell++) cells[at + cell] = null;
    }
    if (isRoomy) this.#resize(rows / 2);
  }

  /** Drops all rows. The next row gets this sequence number. */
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
