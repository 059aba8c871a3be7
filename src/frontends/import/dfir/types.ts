/** The types of the values in a flow, and the inference of those that the source leaves open. */

/** A tuple (whose `name` is empty), a struct (whose `variant` is empty), or an enum's variant. */
export interface ProductType {
  readonly kind: 'product';
  readonly name: string;
  readonly variant: string;
  readonly fields: ReadonlyMap<string, Type>;
  /** True if its `Default` is written by hand. */
  readonly hasOwnDefault?: boolean;
}

/** A type that rustc would infer. It is filled in when a use reveals it. */
export interface Hole {
  readonly kind: 'hole';
  type?: Type;
}

export type Type =
  /** A `natural` integer is never negative. A narrow one has at most 32 bits in Rust. */
  | { readonly kind: 'int'; readonly natural: boolean; readonly isNarrow?: boolean }
  /** `among` lists all possible values, if they are known. */
  | { readonly kind: 'string'; readonly among?: readonly string[] }
  | { readonly kind: 'bool' }
  | { readonly kind: 'opaque'; readonly name: string }
  /** The role is empty in a declaration, which does not say whose address it is. */
  | { readonly kind: 'address'; readonly role: string }
  /** The items of an empty collection, or `_`. */
  | { readonly kind: 'any' }
  /** The items of a map are pairs. */
  | { readonly kind: 'list' | 'set' | 'map'; readonly item: Type }
  /** `Max`, `Min` and `DomPair`. The item of the last is a pair. */
  | { readonly kind: 'max' | 'min' | 'lex'; readonly item: Type }
  | { readonly kind: 'enum'; readonly variants: readonly ProductType[] }
  | ProductType
  | Hole;

/** The one external role. */
export const CLIENT = 'client';

export const INT: Type = { kind: 'int', natural: false };
export const NATURAL: Type = { kind: 'int', natural: true };
export const BOOL: Type = { kind: 'bool' };
export const STRING: Type = { kind: 'string' };
export const ANY: Type = { kind: 'any' };

export function numbered<T>(items: readonly T[]): ReadonlyMap<string, T> {
  return new Map(items.map((item, index) => [String(index), item]));
}

export function mapFields<T, U>(
  fields: ReadonlyMap<string, T>,
  transform: (value: T, name: string) => U,
): ReadonlyMap<string, U> {
  return new Map([...fields].map(([name, value]) => [name, transform(value, name)]));
}

export function tupleType(items: readonly Type[], name = '', variant = ''): ProductType {
  return { kind: 'product', name, variant, fields: numbered(items) };
}

/** Returns the name of a struct or an enum. It is empty for all other types. */
export function typeName(type: Type): string {
  if (type.kind === 'enum') return type.variants[0]?.name ?? '';
  return type.kind === 'product' ? type.name : '';
}

/** Returns the key and value types of a map, or the version and value types of a `DomPair`. */
export function halves(pair: Type): readonly [Type, Type] {
  const fields = pair.kind === 'product' ? pair.fields : undefined;
  return [fields?.get('0') ?? ANY, fields?.get('1') ?? ANY];
}

/** Replaces the holes that are filled by their types. */
export function filled(type: Type): Type {
  if (type.kind === 'hole') return type.type === undefined ? type : filled(type.type);
  if (type.kind === 'product') return { ...type, fields: mapFields(type.fields, filled) };
  return 'item' in type ? { ...type, item: filled(type.item) } : type;
}

/** Thrown when something was learned about the program that makes the translation so far obsolete. */
export class Restart extends Error {}

/** Fills the first hole of either type that the other determines, and then throws `Restart`. */
export function unify(left: Type, right: Type): void {
  const [a, b] = [filled(left), filled(right)];
  if (a === b || a.kind === 'any' || b.kind === 'any') return;
  if (a.kind === 'hole') {
    if (holesOf(b).includes(a)) return;
    a.type = generalized(b);
    throw new Restart();
  }
  if (b.kind === 'hole') unify(b, a);
  else if ('item' in a && 'item' in b && a.kind === b.kind) unify(a.item, b.item);
  else if (a.kind === 'product' && b.kind === 'product' && a.name === b.name) {
    for (const [name, field] of a.fields) unify(field, b.fields.get(name) ?? ANY);
  }
}

/** Forgets what holds of one value only, and turns each unknown part into a hole. */
export function generalized(type: Type): Type {
  if (type.kind === 'any') return { kind: 'hole' };
  if (type.kind === 'string') return STRING;
  if (type.kind === 'enum') {
    const variants = type.variants.map((each) => ({
      ...each,
      fields: mapFields(each.fields, generalized),
    }));
    return { ...type, variants };
  }
  if (type.kind === 'product') return { ...type, fields: mapFields(type.fields, generalized) };
  return 'item' in type ? { ...type, item: generalized(type.item) } : type;
}

export function holesOf(type: Type): readonly Hole[] {
  if (type.kind === 'hole') return type.type === undefined ? [type] : holesOf(type.type);
  if (type.kind === 'enum') return type.variants.flatMap(holesOf);
  if (type.kind === 'product') return [...type.fields.values()].flatMap(holesOf);
  return 'item' in type ? holesOf(type.item) : [];
}

/** Returns a type that covers two types of the same shape, or null if there is none. */
export function widened(a: Type, b: Type): Type | null {
  unify(a, b);
  if (a.kind === 'any' || b.kind === 'any') return a.kind === 'any' ? b : a;
  if (a.kind === 'address' && b.kind === 'address' && (a.role === '' || b.role === '')) {
    return a.role === '' ? b : a;
  }
  if (a.kind === 'product' && b.kind === 'product') return widenedProduct(a, b);
  if (shapeOf(a) !== shapeOf(b)) return null;
  if (a.kind === 'int' && b.kind === 'int') {
    // Each property changes in one direction only, so that the rounds of a translation end.
    const isNarrow = a.isNarrow === true || b.isNarrow === true;
    return { kind: 'int', natural: a.natural && b.natural, isNarrow };
  }
  if (a.kind === 'string' && b.kind === 'string') {
    if (a.among === undefined || b.among === undefined) return STRING;
    return { kind: 'string', among: [...new Set([...a.among, ...b.among])] };
  }
  if ('item' in a && 'item' in b) {
    const item = widened(a.item, b.item);
    return item && { ...a, item };
  }
  return a;
}

function widenedProduct(a: ProductType, b: ProductType): Type | null {
  if (a.name !== b.name || a.variant !== b.variant || a.fields.size !== b.fields.size) return null;
  const fields = new Map<string, Type>();
  for (const [name, field] of a.fields) {
    const both = widened(field, b.fields.get(name) ?? ANY);
    if (both === null) return null;
    fields.set(name, both);
  }
  return { ...a, fields };
}

/** Returns a text that two types share if one relation can hold the values of both. */
export function shapeOf(type: Type): string {
  if (type.kind === 'address') return `@${type.role}`;
  if (type.kind === 'opaque') return type.name;
  if (type.kind !== 'product') return type.kind;
  return `${type.name}:${type.variant}(${[...type.fields.values()].map(shapeOf).join()})`;
}

/** Returns the types of the columns that hold a value: the leaves of its products. */
export function columnTypes(type: Type): readonly Type[] {
  return type.kind === 'product' ? [...type.fields.values()].flatMap(columnTypes) : [type];
}

/** Lists the enum-free types whose union is `type`. Enums inside collections stay. */
export function alternatives(type: Type): readonly Type[] {
  if (type.kind === 'enum') return type.variants.flatMap(alternatives);
  if (type.kind !== 'product') return [filled(type)];
  let rows: [string, Type][][] = [[]];
  for (const [name, field] of type.fields) {
    const choices = alternatives(filled(field));
    rows = rows.flatMap((row) => choices.map((each): [string, Type][] => [...row, [name, each]]));
    if (rows.length > alternativesMax) break;
  }
  return rows.map((row) => ({ ...type, fields: new Map(row) }));
}

/** `alternatives` gives up, with an incomplete result, once it has more than this many. */
export const alternativesMax = 64;

/** Prints a type in our language. A product is the flat tuple of its columns. */
export function printType(type: Type): string {
  switch (type.kind) {
    case 'int':
    case 'any':
    case 'hole':
    case 'enum':
      return 'int';
    case 'string':
    case 'bool':
      return type.kind;
    case 'opaque':
      return type.name;
    case 'address':
      return type.role || CLIENT;
    case 'list':
    case 'set':
      return `${type.kind}<${printType(type.item)}>`;
    case 'max':
    case 'min':
      return printType(type.item);
    case 'lex':
      return `(${halves(type.item).map(printType).join(', ')})`;
    case 'map': {
      // The values of our maps are lattices. Other values get one that is never used to merge.
      const [key, value] = halves(type.item);
      return `map<${printType(key)}, ${printLattice(value) ?? `max<${printType(value)}>`}>`;
    }
    case 'product': {
      const columns = columnTypes(type).map(printType);
      return columns.length > 1 ? `(${columns.join(', ')})` : (columns[0] ?? 'int');
    }
  }
}

/** Prints the lattice that merges the values of a type, or returns null if we have none. */
export function printLattice(type: Type): string | null {
  if (type.kind === 'max' || type.kind === 'min') return `${type.kind}<${printType(type.item)}>`;
  if (type.kind === 'set') return printType(type);
  if (type.kind === 'any') return 'max<int>';
  if (type.kind === 'product') {
    const [only, ...others] = columnTypes(type);
    return only !== undefined && others.length === 0 ? printLattice(only) : null;
  }
  if (type.kind !== 'map' && type.kind !== 'lex') return null;
  const [key, value] = halves(type.item);
  const inner = printLattice(value);
  // Our `lex` needs totally ordered versions, which rules out vector clocks.
  if (inner === null || (type.kind === 'lex' && !printLattice(key)?.startsWith('max<')))
    return null;
  return `${type.kind}<${printType(key)}, ${inner}>`;
}
