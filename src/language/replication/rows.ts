/**
 * Copies the generic part of a template once for each of several schemas.
 *
 * A relation or channel is generic if it has a column of a row type, and a clause is generic if it
 * mentions one. In a copy, the schema's columns take the place of that column, so that the engine
 * sees ordinary flat relations. A variable of the row type becomes one variable per column. In an
 * expression it stands for the tuple of these, and `keyOf(x)` for the tuple of the key columns. A
 * column of the type `RowKey`, for a row type `Row`, likewise becomes the key columns. A column of
 * the type `list<Row>` stays one column, of tuples. A head takes such a tuple apart again.
 */

import { at, defined } from '../../base/assert.ts';
import { unusedName } from '../../base/unused-name.ts';
import { plain } from '../ir/build.ts';
import {
  type Atom,
  atomsOf,
  type Clause,
  type HeadArgument,
  type Literal,
  namesReadBy,
} from '../ir/clause.ts';
import {
  type Expression,
  int,
  mapSubexpressions,
  substitute,
  variable,
  WILDCARD,
} from '../ir/expression.ts';
import { distinctNames, variablesOfClause } from '../ir/names.ts';
import type { Program, Relation } from '../ir/program.ts';
import { type Column, INT, type Type } from '../ir/type.ts';
import { mapClause } from './rewrite.ts';

/** One schema for a row type. */
export interface Row {
  /** The name of the relation or channel that has this schema. Copies are named after it. */
  readonly name: string;
  readonly columns: readonly Column[];
  /** The indices of the columns that `keyOf` returns. */
  readonly key: readonly number[];
  /** What `bucketOf` returns, over the names of the columns. */
  readonly bucket?: Expression;
  /** The value of `table`, if it is not the position among the schemas. */
  readonly table?: number;
}

/** The generic column of a declaration. */
interface Place {
  readonly index: number;
  readonly holds: 'row' | 'key' | 'list';
}

/** Returns the name of a generic declaration's copy. No program can declare this name. */
export function copyName(generic: string, row: Pick<Row, 'name'>): string {
  return `${generic}/${row.name}`;
}

/** Replaces the generic parts for `type` by copies. The parameter `table` numbers the copies. */
export function withRows(template: Program, type: string, rows: readonly Row[]): Program {
  const declarations = [...template.channels, ...template.roles.flatMap((role) => role.relations)];
  const types = [type, `${type}Key`];
  const places = new Map<string, Place>();
  for (const { name, columns } of declarations) {
    for (const [index, { type: each }] of columns.entries()) {
      const item = each.kind === 'list' ? each.item : each;
      if (item.kind !== 'opaque' || !types.includes(item.name)) continue;
      if (item !== each) places.set(name, { index, holds: 'list' });
      else places.set(name, { index, holds: item.name === type ? 'row' : 'key' });
    }
  }
  const tables = <T extends Table>(declared: T): readonly T[] => {
    const place = places.get(declared.name);
    return place === undefined ? [declared] : rows.map((row) => copyTable(declared, place, row));
  };
  const clauses = (clause: Clause): readonly Clause[] => {
    const isGeneric = [clause.head.relation, ...namesReadBy(clause)].some((name) =>
      places.has(name),
    );
    return isGeneric ? rows.map((row, table) => copyClause(clause, places, row, table)) : [clause];
  };
  return {
    ...template,
    opaqueTypes: template.opaqueTypes.filter((name) => !types.includes(name)),
    parameters: template.parameters.filter(({ name }) => name !== 'table'),
    functions: template.functions.filter(({ name }) => !isKeyFunction(name) && name !== 'bucketOf'),
    channels: template.channels.flatMap(tables),
    roles: template.roles.map((role) => ({
      ...role,
      relations: role.relations.flatMap(tables),
      clauses: role.clauses.flatMap(clauses),
    })),
  };
}

/** A template with several row types declares one such function for each. */
const isKeyFunction = (name: string): boolean => name.startsWith('keyOf');

type Table = Pick<Relation, 'name' | 'columns'>;

/** Only a declaration with a list may have dependencies, because the others get new columns. */
function copyTable<T extends Table>(generic: T, { index: place, holds }: Place, row: Row): T {
  if (holds === 'list') {
    const items = row.columns.map(({ type }) => type);
    const item: Type = items.length >= 2 ? { kind: 'tuple', items } : (items[0] ?? INT);
    const list: Column = { ...at(generic.columns, place), type: { kind: 'list', item } };
    return {
      ...generic,
      name: copyName(generic.name, row),
      columns: generic.columns.with(place, list),
    };
  }
  const others = generic.columns.map(({ name }) => name).toSpliced(place, 1);
  const names = distinctNames(namesOf(row.columns), others);
  const spliced = row.columns.map((column, index) => ({ ...column, name: at(names, index) }));
  const columns = generic.columns.toSpliced(
    place,
    1,
    ...(holds === 'key' ? keyIn(row, spliced) : spliced),
  );
  return { ...generic, name: copyName(generic.name, row), columns };
}

function copyClause(
  clause: Clause,
  places: ReadonlyMap<string, Place>,
  row: Row,
  table: number,
): Clause {
  const placeIn = (name: string) =>
    places.get(name)?.holds === 'list' ? undefined : places.get(name);
  // A generic clause of a template has at most one variable of the row type or its key type.
  const rowArguments = atomsOf(clause).map(
    ({ relation, args }) => args[placeIn(relation)?.index ?? -1],
  );
  const rowVariable = rowArguments.find((arg) => arg?.kind === 'variable')?.name;
  const isRow = (of: Expression): boolean => of.kind === 'variable' && of.name === rowVariable;
  const others = variablesOfClause(clause).filter((name) => name !== rowVariable);
  const values = distinctNames(namesOf(row.columns), others).map(variable);
  const spread = (of: Expression): readonly Expression[] => (isRow(of) ? values : [of]);

  const atom = (generic: Atom): Atom => {
    const place = placeIn(generic.relation);
    if (place === undefined) return generic;
    const columns = place.holds === 'key' ? keyIn(row, values) : values;
    const isIgnored = at(generic.args, place.index).kind === 'wildcard';
    const spliced = isIgnored ? columns.map(() => WILDCARD) : columns;
    return { ...generic, args: generic.args.toSpliced(place.index, 1, ...spliced) };
  };
  const literal = (each: Literal): Literal =>
    'atom' in each ? { ...each, atom: atom(each.atom) } : each;
  const argument = (arg: HeadArgument): readonly HeadArgument[] =>
    arg.kind === 'plain' ? spread(arg.value).map(plain) : [{ ...arg, of: arg.of.flatMap(spread) }];
  // The spliced variables are in place by now, and one of them may have the row's name.
  const placed = new Set<Expression>(values);
  const expression = (of: Expression): Expression => {
    if (placed.has(of)) return of;
    if (isRow(of)) return tupleOf(values);
    if (of.kind === 'parameter' && of.name === 'table') return int(row.table ?? table);
    if (of.kind === 'call' && of.function === 'bucketOf') {
      const columns = new Map(row.columns.map(({ name }, index) => [name, at(values, index)]));
      return substitute(defined(row.bucket, 'the schema has buckets'), columns);
    }
    const isKey = of.kind === 'call' && isKeyFunction(of.function);
    return isKey ? tupleOf(keyIn(row, values)) : mapSubexpressions(of, expression);
  };
  const headPlace = placeIn(clause.head.relation);
  const args = clause.head.args.flatMap((arg, index) => {
    if (index !== headPlace?.index || arg.kind !== 'plain') return argument(arg);
    if (headPlace.holds === 'key') return keyIn(row, values).map(plain);
    return (isRow(arg.value) ? values : itemsOf(arg.value, values.length)).map(plain);
  });
  const head = { ...clause.head, args };
  const relation = (name: string): string => (places.has(name) ? copyName(name, row) : name);
  return mapClause({ ...clause, head, body: clause.body.map(literal) }, { expression, relation });
}

/** Selects the key from a list with one item for each column. */
export function keyIn<T>({ key }: Row, items: readonly T[]): readonly T[] {
  return key.map((index) => at(items, index));
}

/** Builds a tuple. The language has no tuples of fewer than two items, so those are plain values. */
export function tupleOf(items: readonly Expression[]): Expression {
  return items.length >= 2 ? { kind: 'tuple', items } : (items[0] ?? int(0));
}

/** The inverse of `tupleOf`. */
function itemsOf(of: Expression, length: number): readonly Expression[] {
  return length === 1
    ? [of]
    : Array.from({ length }, (_, index) => ({ kind: 'component', of, index }));
}

export function namesOf(declarations: readonly { readonly name: string }[]): string[] {
  return declarations.map(({ name }) => name);
}

/** Returns the columns of a message, after one for its receiver, a member of `role`. */
export function addressedColumns({ columns }: Pick<Row, 'columns'>, role: string): Column[] {
  const name = unusedName('to', new Set(namesOf(columns)));
  return [{ name, type: { kind: 'id', role } }, ...columns];
}
