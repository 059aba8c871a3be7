/**
 * Generic join (Ngo, Ré and Rudra, "Skew strikes back", 2013): one variable after the other gets the values that all its
 * relations have, at a cost by the smallest of them. Up to a logarithm that takes no longer than the most matches that relations
 * of these sizes can have, whatever the query. Tries are sorted columns, as in leapfrog triejoin (Veldhuizen, ICDT 2014).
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

/** The rows of an atom, and those of them that agree with what is bound. */
type Relation = { readonly atom: QueryAtom; rows: Int32Array; from: number; to: number };

/** The values of one variable in a relation; ascending from `from` to `to` once the variables before it are bound. */
type Column = { readonly relation: Relation; readonly values: Int32Array };

/**
 * Adds matches with a new e-node to the table, until `matchesMax` were found. `all`: the others are found, too, and counted.
 * `new`: one join for each atom, in which it is new and those before it aren't.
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
    const relations = all.map((own, place): Relation => {
      const isWanted = (row: number): boolean => isNew(input, place, row) === (place === fresh);
      const rows = place > fresh ? own : own.filter(isWanted);
      return { atom: at(query.atoms, place), rows, from: 0, to: rows.length };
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
  /** By variable, in their order. */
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
    const order = orderOf(query.shared, relations);
    for (const variable of order.toReversed()) columnsOf(variable).forEach(sortBy);
    this.#columns = order.map(columnsOf);
  }

  /** Gives the variables from this one on all their values. */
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
      columns.forEach(({ relation, values }, place) => {
        relation.to = seek(values, relation.from, ends[place] ?? 0, value + 1);
      });
      this.bind(depth + 1);
    }
    columns.forEach(({ relation }, place) => {
      relation.from = starts[place] ?? 0;
      relation.to = ends[place] ?? 0;
    });
  }

  get #isFull(): boolean {
    return this.#table.found >= this.#matchesMax;
  }

  /** The rows that are left differ only in what no other atom has: each choice of them is a match. */
  #combine(place: number, hasNew: boolean): void {
    const relation = this.#relations[place];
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
      this.#combine(place + 1, hasNew || isNew(this.#input, place, row));
    }
  }
}

/** Any order keeps the bound. Next is the variable with the most relations that are narrowed already, or at all, or the smallest. */
function orderOf(
  variables: readonly QueryVariable[],
  relations: readonly Relation[],
): readonly QueryVariable[] {
  const order: QueryVariable[] = [];
  const having = (variable: QueryVariable): readonly Relation[] =>
    relations.filter(({ atom }) => atom.fields.has(variable));
  const isNarrowed = ({ atom }: Relation): boolean => order.some((each) => atom.fields.has(each));
  const sooner = inOrder<QueryVariable>(
    by((variable) => -having(variable).filter(isNarrowed).length),
    by((variable) => -having(variable).length),
    by((variable) => Math.min(...having(variable).map(({ rows }) => rows.length))),
  );
  while (order.length < variables.length) {
    const left = variables.filter((variable) => !order.includes(variable));
    order.push(at(sorted(left, sooner), 0));
  }
  return order;
}

/** By counting, so rows with equal values keep their order. */
function sortBy({ relation, values }: Column): void {
  const places = new Int32Array(values.reduce((most, value) => Math.max(most, value), 0) + 1);
  for (const value of values) places[value] = (places[value] ?? 0) + 1;
  for (let value = 1; value < places.length; value++) {
    places[value] = (places[value] ?? 0) + (places[value - 1] ?? 0);
  }
  const rows = new Int32Array(values.length);
  for (let from = values.length - 1; from >= 0; from--) {
    const value = values[from] ?? 0;
    const place = (places[value] ?? 0) - 1;
    places[value] = place;
    rows[place] = relation.rows[from] ?? 0;
  }
  relation.rows = rows;
}

/** Moves each `from` to the least value from `least` on that all columns have, and gives it; -1 if there is none. */
function leapfrog(columns: readonly Column[], ends: readonly number[], least: number): number {
  let value = least;
  for (let place = 0, agreed = 0; agreed < columns.length; place = (place + 1) % columns.length) {
    const { relation, values } = at(columns, place);
    relation.from = seek(values, relation.from, ends[place] ?? 0, value);
    if (relation.from === ends[place]) return -1;
    const found = values[relation.from] ?? 0;
    agreed = found === value ? agreed + 1 : 1;
    value = found;
  }
  return value;
}

/** The first place with at least the value, or `to`; it gallops, as that is mostly near. */
function seek(values: Int32Array, from: number, to: number, value: number): number {
  let before = from - 1;
  let step = 1;
  for (; before + step < to && (values[before + step] ?? 0) < value; step *= 2) before += step;
  for (step >>= 1; step > 0; step >>= 1) {
    if (before + step < to && (values[before + step] ?? 0) < value) before += step;
  }
  return before + 1;
}
