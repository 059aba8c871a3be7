/**
 * A table with a tail (tail.ts), as its readers see it. A row stands for a record that holds, held, is carried by the log's own clause
 * alone, and isn't touched; no record has the sequence number of a row. Who asks by that number is shown a copy of the row; for anybody
 * else, and before a record is added, rows are unpacked: they get records, oldest first. That happens to a row once at most.
 */
import { defined } from '../../../base/assert.ts';
import { block, type Lines, list, range } from '../text.ts';
import { copied, linked, made } from './record-text.ts';
import type { Table } from './table.ts';

export class TailText {
  readonly #table: Table;
  /** Of the sequence number. */
  readonly column: number;
  /** Of the `Tail`. */
  readonly name: string;

  constructor(table: Table, column: number) {
    this.#table = table;
    this.column = column;
    this.name = `tail_${table.id}`;
  }

  /** A call that gives records to the rows before this number; to all, if none is said. */
  unpack(before = `${this.name}.to`): string {
    return `unpack_${this.#table.id}(${before})`;
  }

  /** What a probe for these values begins with, where `record` is what it would without a tail. */
  first(record: string, columns: readonly number[], values: readonly string[]): string {
    const sequence = values[columns.indexOf(this.column)];
    if (sequence !== undefined) {
      return `(${this.name}.has(${sequence}) ? copy_${this.#table.id}(${sequence}) : ${record})`;
    }
    const isFlagged = this.flags.some((flag) => values[columns.indexOf(flag)] === 'true');
    return `(${isFlagged ? this.unpack(`${this.name}.flagged`) : this.unpack()}, ${record})`;
  }

  /** Columns of booleans. A row comes with none of them true, so who asks for a true one needs only those that a sweep has met. */
  get flags(): readonly number[] {
    const { arity, options } = this.#table;
    return range(arity).filter((column) => options.types[column]?.kind === 'bool');
  }

  /** Declares `c0, c1, ..` as the columns of a row. */
  read(sequence: string): Lines {
    const columns = range(this.#table.arity).map((column) => {
      const cells = this.#table.fields(column, '').map(({ name }) => this.#cell(name));
      const value = this.#table.isSpread(column) ? list(cells) : defined(cells[0], 'a field');
      return `c${column} = ${column === this.column ? sequence : value}`;
    });
    return [this.#open(`at(${sequence})`), `const ${columns.join(', ')};`];
  }

  /** Adds `c0, c1, ..` as a row. */
  get push(): Lines {
    const values = this.#kept.map((column) => [column, `c${column}`] as const);
    return [this.#open('push()'), ...this.#write(new Map(values))];
  }

  /** Gives these values, by column, to all rows. */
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

  /** Asked once all that reads the table is written. */
  text(): Lines {
    const table = this.#table;
    const { name } = this;
    const row = [...this.read('s'), `const h = hash_${table.id}(${table.keyParameters});`];
    return [
      `let ${name} = newTail(${this.#fields.length});`,
      ...block(`function copy_${table.id}(s)`, [
        ...row,
        ...copied(table),
        'r.o = 1; r.n = 1;',
        'return r;',
      ]),
      ...block(`function unpack_${table.id}(before)`, [
        `const end = Math.min(before, ${name}.to);`,
        `if (end <= ${name}.from) return;`,
        ...block(`for (let s = ${name}.from; s < end; s++)`, [
          ...row,
          ...made(table),
          ...linked(table),
          'r.o = 1; r.n = 1; r.q = 1; r.k = 1;',
        ]),
        `${name}.dropBefore(end);`,
      ]),
    ];
  }

  get #kept(): readonly number[] {
    return range(this.#table.arity).filter((column) => column !== this.column);
  }

  /** By cell of a row: the field of a record that it stands for. */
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
