/**
 * Generic join (Ngo, Ré and Rudra, "Skew Strikes Back", SIGMOD Record 2013). It binds one variable
 * at a time to the values common to all its relations, in time proportional to the smallest. This
 * is worst-case optimal up to a logarithmic factor. Tries are represented as sorted columns, as in
 * leapfrog triejoin (Veldhuizen, ICDT 2014).
 */
import { at } from '../../base/assert.ts';
import { by, inOrder, sorted } from '../../base/order.ts';
import type { MatchTable } from './match-table.ts';
import {
  fieldOf,
  type QueryAtom,
  type QueryVariable,
  type RelationalQuery,
  rowsOf,
} from './relational-query.ts';
import type { SearchInput } from './search-code.ts';

/** The rows of an atom. Those in the range `from` to `to` agree with the bound variables. */
type Relation = { readonly atom: QueryAtom; rows: Int32Array; from: number; to: number };

/**
 * The values of one variable in a relation. They ascend within the relation's current range once
 * all earlier variables are bound.
 */
type Column = { readonly relation: Relation; readonly values: Int32Array };

/**
 * Adds the matches that contain a new e-node to the table, until `matchesMax` have been found. With
 * `all`, old matches are also enumerated and counted. With `new`, evaluation is semi-naive: join i
 * takes the new rows of atom i and the old rows of earlier atoms.
 */
export function genericJoin(
  query: RelationalQuery,
  input: SearchInput,
  matching: 'all' | 'new',
  table: MatchTable,
  matchesMax: number,
): void {
  const all = query.atoms.map((atom) => rowsOf(input, atom));
  for (const fresh of matching === 'all' ? [-1] : all.keys()) {
    const relations = all.map((atomRows, index): Relation => {
      const isWanted = (row: number): boolean => isNew(input, index, row) === (index === fresh);
      const rows = index > fresh ? atomRows : atomRows.filter(isWanted);
      return { atom: at(query.atoms, index), rows, from: 0, to: rows.length };
    });
    if (relations.some(({ to }) => to === 0)) continue;
    new Join(query, input, relations, table, matchesMax).bind(0);
  }
}

function isNew({ closure, since, rootSince }: SearchInput, atom: number, row: number): boolean {
  return since === 0 || (closure.store.stamps[row] ?? 0) >= (atom === 0 ? rootSince : since);
}

class Join {
  readonly #input: SearchInput;
  readonly #relations: readonly Relation[];
  readonly #table: MatchTable;
  readonly #matchesMax: number;
  /** The columns of each variable, in join order. */
  readonly #columns: readonly (readonly Column[])[];
  readonly #registers: Int32Array;

  constructor(
    query: RelationalQuery,
    input: SearchInput,
    relations: readonly Relation[],
    table: MatchTable,
    matchesMax: number,
  ) {
    this.#input = input;
    this.#relations = relations;
    this.#table = table;
    this.#matchesMax = matchesMax;
    this.#registers = new Int32Array(query.width);
    this.#registers.set(input.ground.subarray(0, query.width));
    const columnsOf = (variable: QueryVariable): readonly Column[] =>
      relations.flatMap((relation) => {
        const field = relation.atom.fields.get(variable);
        if (field === undefined) return [];
        return { relation, values: relation.rows.map((row) => fieldOf(input, row, field)) };
      });
    const order = variableOrder(query.shared, relations);
    for (const variable of order.toReversed()) columnsOf(variable).forEach(sortBy);
    this.#columns = order.map(columnsOf);
  }

  /** Enumerates all bindings of the variables from `depth` on. */
  bind(depth: number): void {
    const columns = this.#columns[depth];
    if (columns === undefined) {
      this.#combine(0, false);
      return;
    }
    const starts = columns.map(({ relation }) => relation.from);
    const ends = columns.map(({ relation }) => relation.to);
    let value = leapfrog(columns, ends, 0);
    for (; value >= 0 && !this.#isFull; value = leapfrog(columns, ends, value + 1)) {
      columns.forEach(({ relation, values }, index) => {
        relation.to = seek(values, relation.from, ends[index] ?? 0, value + 1);
      });
      this.bind(depth + 1);
    }
    columns.forEach(({ relation }, index) => {
      relation.from = starts[index] ?? 0;
      relation.to = ends[index] ?? 0;
    });
  }

  get #isFull(): boolean {
    return this.#table.found >= this.#matchesMax;
  }

  /** Emits the Cartesian product of the remaining rows, which agree on all shared variables. */
  #combine(index: number, hasNew: boolean): void {
    const relation = this.#relations[index];
    if (relation === undefined) {
      this.#table.found++;
      if (hasNew) this.#table.push(this.#registers);
      return;
    }
    const { atom, rows, from, to } = relation;
    for (let next = from; next < to && !this.#isFull; next++) {
      const row = rows[next] ?? 0;
      this.#registers[atom.node.slot] = row;
      for (const [variable, field] of atom.fields) {
        if (variable >= 0) this.#registers[variable] = fieldOf(this.#input, row, field);
      }
      this.#combine(index + 1, hasNew || isNew(this.#input, index, row));
    }
  }
}

/**
 * Chooses the variable order; every order is worst-case optimal. It prefers the variable in the
 * most relations with a bound variable, then in the most relations, then in the smallest relation.
 */
function variableOrder(
  variables: readonly QueryVariable[],
  relations: readonly Relation[],
): readonly QueryVariable[] {
  const order: QueryVariable[] = [];
  const having = (variable: QueryVariable): readonly Relation[] =>
    relations.filter(({ atom }) => atom.fields.has(variable));
  const isNarrowed = ({ atom }: Relation): boolean => order.some((each) => atom.fields.has(each));
  const byPriority = inOrder<QueryVariable>(
    by((variable) => -having(variable).filter(isNarrowed).length),
    by((variable) => -having(variable).length),
    by((variable) => Math.min(...having(variable).map(({ rows }) => rows.length))),
  );
  while (order.length < variables.length) {
    const unbound = variables.filter((variable) => !order.includes(variable));
    order.push(at(sorted(unbound, byPriority), 0));
  }
  return order;
}

/** Sorts a relation by one column, with a stable counting sort. */
function sortBy({ relation, values }: Column): void {
  const offsets = new Int32Array(values.reduce((most, value) => Math.max(most, value), 0) + 1);
  for (const value of values) offsets[value] = (offsets[value] ?? 0) + 1;
  for (let value = 1; value < offsets.length; value++) {
    offsets[value] = (offsets[value] ?? 0) + (offsets[value - 1] ?? 0);
  }
  const rows = new Int32Array(values.length);
  for (let from = values.length - 1; from >= 0; from--) {
    const value = values[from] ?? 0;
    const index = (offsets[value] ?? 0) - 1;
    offsets[value] = index;
    rows[index] = relation.rows[from] ?? 0;
  }
  relation.rows = rows;
}

/**
 * Finds the smallest value >= `least` that occurs in all columns, and advances each relation's
 * `from` to it. Returns -1 if there is none.
 */
function leapfrog(columns: readonly Column[], ends: readonly number[], least: number): number {
  let value = least;
  for (let index = 0, agreed = 0; agreed < columns.length; index = (index + 1) % columns.length) {
    const { relation, values } = at(columns, index);
    relation.from = seek(values, relation.from, ends[index] ?? 0, value);
    if (relation.from === ends[index]) return -1;
    const found = values[relation.from] ?? 0;
    agreed = found === value ? agreed + 1 : 1;
    value = found;
  }
  return value;
}

/**
 * Galloping search for the first index whose value is >= `value`. Returns `to` if there is none.
 */
function seek(values: Int32Array, from: number, to: number, value: number): number {
  let before = from - 1;
  let step = 1;
  for (; before + step < to && (values[before + step] ?? 0) < value; step *= 2) before += step;
  for (step >>= 1; step > 0; step >>= 1) {
    if (before + step < to && (values[before + step] ?? 0) < value) before += step;
  }
  return before + 1;
}
