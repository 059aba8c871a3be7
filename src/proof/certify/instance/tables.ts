/**
 * The meaning of a generic template. A generic relation has an implicit column for the table, and a
 * generic clause has one implicit variable for it. A copy fixes the table, and spreads each row
 * over the table's columns.
 */

import { at } from '../../../base/assert.ts';
import { plain, variables } from '../../../language/ir/build.ts';
import {
  type Atom,
  atomsOf,
  type Clause,
  type HeadArgument,
  type Literal,
} from '../../../language/ir/clause.ts';
import {
  type Expression,
  int,
  mapSubexpressions,
  substitute,
  WILDCARD,
} from '../../../language/ir/expression.ts';
import type { Relation } from '../../../language/ir/program.ts';
import { type Column, INT, plainColumns, type Type } from '../../../language/ir/type.ts';
import { demand } from '../proof.ts';
import { given } from './assembly.ts';

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The indices of the columns that `keyOf` returns. */
  readonly key: readonly number[];
  /** What `bucketOf` returns, over the names of the columns. */
  readonly bucket?: Expression;
}

/** The column of a declaration that holds a row of the type `type`, its key, or a list of rows. */
export interface GenericColumn {
  readonly type: string;
  readonly index: number;
  readonly holds: 'row' | 'key' | 'list';
}

/** What the names of a module stand for in one copy of a clause. */
export interface Scope {
  readonly generics: ReadonlyMap<string, GenericColumn>;
  /** Null if the clause is not generic. */
  readonly table: (Table & { readonly number: number }) | null;
  readonly name: (declared: string) => string;
  readonly parameter: (name: string) => Expression;
  readonly function: (name: string) => string;
}

/** Describes a relation as a table, whose key determines at most one fact. */
export function tableOf({ name, columns, dependencies }: Relation): Table {
  const declared = dependencies.find(({ to }) => to.length === columns.length);
  const key = declared?.from.map((each) => columns.findIndex((column) => column.name === each));
  return { name, columns, key: key ?? plainColumns(columns) };
}

export function keyIn<T>({ key }: Pick<Table, 'key'>, items: readonly T[]): readonly T[] {
  return key.map((index) => at(items, index));
}

/** The language has no tuples of fewer than two items, so those are plain values. */
export function tupleOf(items: readonly Expression[]): Expression {
  return items.length >= 2 ? { kind: 'tuple', items } : (items[0] ?? int(0));
}

export function argumentsFor(columns: readonly Column[]): readonly Expression[] {
  return variables(columns.map(({ name }) => name));
}

export function genericColumn(
  columns: readonly Column[],
  rowTypes: readonly string[],
): GenericColumn | null {
  for (const [index, { type: whole }] of columns.entries()) {
    const item = whole.kind === 'list' ? whole.item : whole;
    const name = item.kind === 'opaque' ? item.name : null;
    const type = rowTypes.find((each) => name === each || name === `${each}Key`);
    if (type === undefined) continue;
    if (item !== whole) return { type, index, holds: 'list' };
    return { type, index, holds: name === type ? 'row' : 'key' };
  }
  return null;
}

export function copyColumns(
  columns: readonly Column[],
  { index, holds }: GenericColumn,
  table: Table,
): readonly Column[] {
  const { name } = at(columns, index);
  if (holds === 'list') {
    const items = table.columns.map(({ type }) => type);
    const item: Type = items.length >= 2 ? { kind: 'tuple', items } : (items[0] ?? INT);
    return columns.with(index, { name, type: { kind: 'list', item } });
  }
  const spread = table.columns.map(({ type }, place) => ({ name: `${name}_${place}`, type }));
  return columns.toSpliced(index, 1, ...(holds === 'key' ? keyIn(table, spread) : spread));
}

/**
 * Translates an expression of a module. The variables `rows` stand for rows of the scope's table.
 */
export function copyExpression(
  of: Expression,
  scope: Scope,
  rows: readonly string[] = [],
): Expression {
  const { table } = scope;
  if (table !== null) {
    if (isAmong(of, rows)) return tupleOf(fieldsOf(of, table));
    if (of.kind === 'parameter' && of.name === 'table') return int(table.number);
    if (of.kind === 'call' && isKeyFunction(of.function))
      return tupleOf(keyIn(table, fieldsOf(of, table)));
    if (of.kind === 'call' && of.function === 'bucketOf') {
      const fields = fieldsOf(at(of.args, 0), table);
      const values = new Map(table.columns.map(({ name }, index) => [name, at(fields, index)]));
      return substitute(given(table.bucket, `the bucket of \`${table.name}\``), values);
    }
  }
  if (of.kind === 'parameter') return scope.parameter(of.name);
  const copy = mapSubexpressions(of, (each) => copyExpression(each, scope, rows));
  if (copy.kind === 'call') return { ...copy, function: scope.function(copy.function) };
  const isSum = copy.kind === 'binary' && copy.operator === '+';
  return isSum && copy.right.kind === 'int' && copy.right.value === 0 ? copy.left : copy;
}

export function copyClause(clause: Clause, scope: Scope): Clause {
  const { generics, table } = scope;
  const rows = atomsOf(clause).flatMap(({ relation, args }) => {
    const generic = generics.get(relation);
    const arg = generic?.holds === 'row' ? args[generic.index] : undefined;
    return arg?.kind === 'variable' ? [arg.name] : [];
  });
  const value = (of: Expression): Expression => copyExpression(of, scope, rows);
  const valuesAt = (relation: string, index: number, of: Expression): readonly Expression[] => {
    const generic = generics.get(relation);
    if (table === null || generic?.index !== index || generic.holds === 'list') return [value(of)];
    if (generic.holds === 'key') return keyIn(table, fieldsOf(of, table));
    if (of.kind === 'wildcard' || isAmong(of, rows)) return fieldsOf(of, table);
    if (table.columns.length === 1) return [value(of)];
    return table.columns.map((_, item) => ({ kind: 'component', of: value(of), index: item }));
  };
  const atom = ({ relation, args }: Atom): Atom => ({
    relation: scope.name(relation),
    args: args.flatMap((arg, index) => valuesAt(relation, index, arg)),
    at: null,
  });
  const literal = (each: Literal): Literal => {
    if (each.kind === 'condition') return { ...each, expression: value(each.expression) };
    if (each.kind === 'bind') return { ...each, value: value(each.value) };
    if (each.kind !== 'expired') return { ...each, atom: atom(each.atom) };
    return { ...each, delayMs: value(each.delayMs), atom: atom(each.atom) };
  };
  const { relation, args, destination } = clause.head;
  const argument = (arg: HeadArgument, index: number): readonly HeadArgument[] => {
    if (arg.kind === 'plain') return valuesAt(relation, index, arg.value).map(plain);
    const of = arg.of.flatMap((each) =>
      table !== null && isAmong(each, rows) ? fieldsOf(each, table) : [value(each)],
    );
    if (arg.kind === 'index' || arg.fallback === null) return [{ ...arg, of }];
    const fallback = { value: value(arg.fallback.value), over: atom(arg.fallback.over) };
    return [{ ...arg, of, fallback }];
  };
  const head = {
    relation: scope.name(relation),
    args: args.flatMap(argument),
    destination: destination && value(destination),
  };
  return { ...clause, head, body: clause.body.map(literal) };
}

function isAmong(of: Expression, names: readonly string[]): boolean {
  return of.kind === 'variable' && names.includes(of.name);
}

/** A template with several row types declares one such function for each. */
export function isKeyFunction(name: string): boolean {
  return name.startsWith('keyOf');
}

/** Returns one argument for each column of the row behind `_`, `x` or `keyOf(x)`. */
function fieldsOf(of: Expression, table: Table): readonly Expression[] {
  if (of.kind === 'call' && isKeyFunction(of.function)) return fieldsOf(at(of.args, 0), table);
  if (of.kind === 'wildcard') return table.columns.map(() => WILDCARD);
  demand(of.kind === 'variable', 'a template uses a row that is no variable');
  // No variable of a program has this character in its name.
  return variables(table.columns.map((_, index) => `${of.name}'${index}`));
}
