/**
 * Emits accesses to the tail of a log (runtime/log-tail.ts).
 *
 * A row of the tail stands for an untouched record that holds in the old and the new state and is
 * carried only by the log's own clause. No record has the sequence number of a row. A probe by
 * sequence number gets a copy of the row. Any other access, and any insertion of a record, first
 * unpacks rows into records, oldest first. A row is unpacked at most once.
 */
import { defined } from '../../../../base/assert.ts';
import { block, type Lines, list, range } from '../js-source.ts';
import type { Field, TableOptions } from './table-options.ts';

/** The members of `Table` that a tail needs. */
interface LogTable {
  readonly id: string;
  readonly arity: number;
  readonly options: TableOptions;
  isFlattened(column: number): boolean;
  fields(column: number, value: string): readonly Field[];
}

/** The code fragments that access the tail of one table. */
export class TailEmitter {
  readonly #table: LogTable;
  /** The column of the sequence number. */
  readonly column: number;
  /** The variable that holds the `Tail`. */
  readonly name: string;

  constructor(table: LogTable, column: number) {
    this.#table = table;
    this.column = column;
    this.name = `tail_${table.id}`;
  }

  /** Emits a call that unpacks the rows before this sequence number, by default all. */
  unpack(before = `${this.name}.to`): string {
    return `unpack_${this.#table.id}(${before})`;
  }

  /**
   * Emits the first record of a probe for these values. `record` is that expression without a tail.
   */
  first(record: string, columns: readonly number[], values: readonly string[]): string {
    const sequence = values[columns.indexOf(this.column)];
    if (sequence !== undefined) {
      return `(${this.name}.has(${sequence}) ? copy_${this.#table.id}(${sequence}) : ${record})`;
    }
    const isFlagged = this.flags.some((flag) => values[columns.indexOf(flag)] === 'true');
    return `(${isFlagged ? this.unpack(`${this.name}.flagged`) : this.unpack()}, ${record})`;
  }

  /**
   * The boolean columns. A row is appended with all of them false, so a probe for `true` must
   * unpack only the rows that a sweep has visited.
   */
  get flags(): readonly number[] {
    const { arity, options } = this.#table;
    return range(arity).filter((column) => options.types[column]?.kind === 'bool');
  }

  /** Emits the declaration of `c0, c1, ..` as the columns of a row. */
  read(sequence: string): Lines {
    const columns = range(this.#table.arity).map((column) => {
      const cells = this.#table.fields(column, '').map(({ name }) => this.#cell(name));
      const value = this.#table.isFlattened(column) ? list(cells) : defined(cells[0], 'a field');
      return `c${column} = ${column === this.column ? sequence : value}`;
    });
    return [this.#open(`at(${sequence})`), `const ${columns.join(', ')};`];
  }

  /** Statements that append `c0, c1, ..` as a row. */
  get push(): Lines {
    const values = this.#kept.map((column) => [column, `c${column}`] as const);
    return [this.#open('push()'), ...this.#write(new Map(values))];
  }

  /** Emits a loop that writes these values, by column, to all rows. */
  sweep(values: ReadonlyMap<number, string>): Lines {
    const { name } = this;
    return [
      ...block(`for (let s = ${name}.from; s < ${name}.to; s++)`, [
        this.#open('at(s)'),
        ...this.#write(values),
        `F_${this.#table.id} = T;`,
      ]),
      `${name}.flagged = ${name}.to;`,
    ];
  }

  /** The number of cells per row. */
  get width(): number {
    return this.#fields.length;
  }

  get #kept(): readonly number[] {
    return range(this.#table.arity).filter((column) => column !== this.column);
  }

  /** The record field that each cell of a row stands for. */
  get #fields(): readonly string[] {
    return this.#kept.flatMap((column) => this.#table.fields(column, '').map(({ name }) => name));
  }

  #open(call: string): string {
    return `const row = ${this.name}.${call}, cells = ${this.name}.cells;`;
  }

  #cell(field: string): string {
    return `cells[row + ${this.#fields.indexOf(field)}]`;
  }

  #write(values: ReadonlyMap<number, string>): Lines {
    return Array.from(values)
      .flatMap(([column, value]) => this.#table.fields(column, value))
      .map(({ name, value }) => `${this.#cell(name)} = ${value};`);
  }
}
