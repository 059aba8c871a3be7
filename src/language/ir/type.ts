/**
 * Column types: integers, booleans, strings, logical ids, opaque types, tuples, lists and lattices.
 * The runtime representation of values is defined in `exec/value.ts`.
 */

import type { Method } from './method.ts';

export type Type =
  | { readonly kind: 'int' }
  | { readonly kind: 'bool' }
  /** With `packs`, it is `packed<T>`: a sequence of values as text, which only `unpack` reads. */
  | { readonly kind: 'string'; readonly packs?: Type }
  /** The logical id of a member of `role`, never a physical address. */
  | { readonly kind: 'id'; readonly role: string }
  /** A type declared by `type Name`. Its values support only equality and ordering. */
  | { readonly kind: 'opaque'; readonly name: string }
  /** `variants` affects how values are printed. Only `Program.display` has it. */
  | { readonly kind: 'tuple'; readonly items: readonly Type[]; readonly variants?: Variants }
  /** A sequence. Those that `collect` produces are sorted and have no duplicates. */
  | { readonly kind: 'list'; readonly item: Type }
  | { readonly kind: 'lattice'; readonly lattice: Lattice };

/**
 * The type of a lattice column. Facts that agree on all other columns are merged into one.
 *
 * The syntax is `max<int>`, `min<int>`, `or`, `set<T>`, `map<K, L>`, `lex<T, L>` or the name of a
 * declared lattice.
 */
export type Lattice =
  | { readonly kind: 'max'; readonly of: Type }
  | { readonly kind: 'min'; readonly of: Type }
  | { readonly kind: 'or' }
  | { readonly kind: 'set'; readonly of: Type }
  | { readonly kind: 'map'; readonly key: Type; readonly value: Lattice }
  /** A lexicographic pair. The larger version wins, and equal versions merge their values. */
  | { readonly kind: 'lex'; readonly version: Type; readonly value: Lattice }
  /** A lattice declared by `lattice Name(a: T, b: T) = expression`. */
  | { readonly kind: 'declared'; readonly name: string };

/**
 * The cases of a tagged union, whose first item is the index of the case. Each column of a case is
 * another item, or the only element of one that `isWrapped`.
 */
export type Variants = readonly {
  readonly name: string;
  readonly columns: readonly { readonly item: number; readonly isWrapped: boolean }[];
}[];

export interface Column {
  readonly name: string;
  readonly type: Type;
}

/**
 * The types of a program as its source names them, before records and enums are erased.
 * Here, a record or an enum is an opaque type.
 */
export interface SourceTypes {
  readonly channels: ReadonlyMap<string, readonly Column[]>;
  readonly records: ReadonlyMap<string, readonly Column[]>;
  readonly enums: ReadonlyMap<string, readonly string[]>;
  /** The element type of each declared lattice. */
  readonly lattices: ReadonlyMap<string, Type>;
  /** The channels that are declared with `method`. */
  readonly methods: ReadonlyMap<string, Method>;
}

export const INT: Type = { kind: 'int' };
export const BOOL: Type = { kind: 'bool' };
export const STRING: Type = { kind: 'string' };

/** Prints a type in source syntax. */
export function printType(type: Type): string {
  switch (type.kind) {
    case 'int':
    case 'bool':
      return type.kind;
    case 'string':
      return type.packs === undefined ? type.kind : `packed<${printType(type.packs)}>`;
    case 'id':
      return type.role;
    case 'opaque':
      return type.name;
    case 'tuple':
      return `(${type.items.map(printType).join(', ')})`;
    case 'list':
      return `list<${printType(type.item)}>`;
    case 'lattice':
      return printLattice(type.lattice);
  }
}

function printLattice(lattice: Lattice): string {
  switch (lattice.kind) {
    case 'max':
    case 'min':
    case 'set':
      return `${lattice.kind}<${printType(lattice.of)}>`;
    case 'or':
      return 'or';
    case 'map':
      return `map<${printType(lattice.key)}, ${printLattice(lattice.value)}>`;
    case 'lex':
      return `lex<${printType(lattice.version)}, ${printLattice(lattice.value)}>`;
    case 'declared':
      return lattice.name;
  }
}

export function latticeType(lattice: Lattice): Type {
  return { kind: 'lattice', lattice };
}

export function hasLattice(columns: readonly Column[]): boolean {
  return columns.some(({ type }) => type.kind === 'lattice');
}

/** Returns the indices of the columns without a lattice type. Facts that agree on them are merged. */
export function plainColumns(columns: readonly Column[]): readonly number[] {
  return [...columns.keys()].filter((index) => columns[index]?.type.kind !== 'lattice');
}
