/**
 * Copies the generic part of a template once for each of several schemas.
 *
 * A relation or channel is generic if it has a column of a row type, and a clause is generic if it
 * mentions one. In a copy, the schema's columns take the place of that column, so that the engine
 * sees ordinary flat relations. A variable of the row type becomes one variable per column. In an
 * expression it stands for the tuple of these, and `keyOf(x)` for the tuple of the key columns. A
 * column of the type `RowKey`, for a row type `Row`, likewise becomes the key columns.
 */

import { at, defined } from '../../base/assert.ts';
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
import type { Column } from '../ir/type.ts';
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
  readonly isKey: boolean;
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
      if (each.kind !== 'opaque' || !types.includes(each.name)) continue;
      places.set(name, { index, isKey: each.name !== type });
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

/** Generic declarations have no dependencies. */
function copyTable<T extends Table>(generic: T, { index: place, isKey }: Place, row: Row): T {
  const others = generic.columns.map(({ name }) => name).toSpliced(place, 1);
  const names = distinctNames(namesOf(row.columns), others);
  const spliced = row.columns.map((column, index) => ({ ...column, name: at(names, index) }));
  const columns = generic.columns.toSpliced(place, 1, ...(isKey ? keyIn(row, spliced) : spliced));
  return { ...generic, name: copyName(generic.name, row), columns };
}

function copyClause(
  clause: Clause,
  places: ReadonlyMap<string, Place>,
  row: Row,
  table: number,
): Clause {
  // A generic clause of a template has at most one variable of the row type or its key type.
  const rowArguments = atomsOf(clause).map(
    ({ relation, args }) => args[places.get(relation)?.index ?? -1],
  );
  const rowVariable = rowArguments.find((arg) => arg?.kind === 'variable')?.name;
  const isRow = (of: Expression): boolean => of.kind === 'variable' && of.name === rowVariable;
  const others = variablesOfClause(clause).filter((name) => name !== rowVariable);
  const values = distinctNames(namesOf(row.columns), others).map(variable);
  const spread = (of: Expression): readonly Expression[] => (isRow(of) ? values : [of]);

  const atom = (generic: Atom): Atom => {
    const place = places.get(generic.relation);
    if (place === undefined) return generic;
    const columns = place.isKey ? keyIn(row, values) : values;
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
  const headPlace = places.get(clause.head.relation);
  const args = headPlace?.isKey
    ? clause.head.args.toSpliced(headPlace.index, 1, ...keyIn(row, values).map(plain))
    : clause.head.args.flatMap(argument);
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

export function namesOf(declarations: readonly { readonly name: string }[]): string[] {
  return declarations.map(({ name }) => name);
}
