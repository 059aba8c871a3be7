/** Parses types, column lists and functional dependencies. */

import type {
  Name,
  SurfaceColumn,
  SurfaceDependency,
  SurfaceType,
  TypeConstructor,
  TypeDefinition,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import type { Cursor } from './cursor.ts';
import { close, parseList } from './expression.ts';
import { expressionWords } from './keywords.ts';

/** The generic types, by name. */
export const typeConstructors: ReadonlyMap<
  string,
  { readonly name: TypeConstructor; readonly arity: number }
> = new Map([
  ['list', { name: 'list', arity: 1 }],
  ['packed', { name: 'packed', arity: 1 }],
  ['max', { name: 'max', arity: 1 }],
  ['min', { name: 'min', arity: 1 }],
  ['set', { name: 'set', arity: 1 }],
  ['map', { name: 'map', arity: 2 }],
  ['lex', { name: 'lex', arity: 2 }],
]);

export function parseType(c: Cursor): SurfaceType | null {
  const start = c.start();
  if (c.kind() === '(') return parseTupleType(c);
  if (c.kind() === '{') return c.unexpected('a type', 'name the record: `type Name = { .. }`');
  if (c.kind() !== 'name') return c.unexpected('a type');
  const word = c.word();
  const applied = c.kind(1) === '<' ? typeConstructors.get(word) : undefined;
  c.advance();
  if (applied === undefined) return { kind: 'name', name: word, span: c.spanFrom(start) };
  const opened = c.currentSpan();
  c.advance();
  const args: SurfaceType[] = [];
  for (let position = 0; position < applied.arity; position++) {
    if (position > 0 && !c.expect(',')) return null;
    const arg = c.descend(() => parseType(c));
    if (arg === null) return null;
    args.push(arg);
  }
  if (!close(c, '>', `this \`${word}\``, opened)) return null;
  return { kind: 'apply', constructor: applied.name, args, span: c.spanFrom(start) };
}

/** Parses what follows `type Name =`. */
export function parseTypeDefinition(c: Cursor): TypeDefinition | null {
  if (c.kind() !== '{') {
    const type = parseType(c);
    return type && { kind: 'alias', type };
  }
  const opened = c.currentSpan();
  const fields = parseList(c, '}', 'this record', parseColumn);
  return fields && { kind: 'record', fields, opened };
}

/** Parses what follows `enum Name`. */
export function parseVariants(c: Cursor): TypeDefinition | null {
  const opened = c.currentSpan();
  const variants = parseList(c, '}', 'this enum', () => c.declaredName('a variant'));
  return variants && { kind: 'enum', variants, opened };
}

/** Parses a tuple type. `(T)` is the same as `T`. */
function parseTupleType(c: Cursor): SurfaceType | null {
  const start = c.start();
  const opened = c.currentSpan();
  c.advance();
  const items: SurfaceType[] = [];
  do {
    const item = c.descend(() => parseType(c));
    if (item === null) return null;
    items.push(item);
  } while (c.accept(','));
  if (!close(c, ')', 'this tuple type', opened)) return null;
  const [first] = items;
  return items.length === 1 && first !== undefined
    ? first
    : { kind: 'tuple', items, span: c.spanFrom(start) };
}

/** Parses a parenthesized, possibly empty list of `name: type`. */
export function parseColumns(c: Cursor): SurfaceColumn[] | null {
  const opened = c.currentSpan();
  if (!c.expect('(')) return null;
  const columns: SurfaceColumn[] = [];
  if (c.accept(')')) return columns;
  do {
    const column = parseColumn(c);
    if (column === null) return null;
    columns.push(column);
  } while (c.accept(','));
  return close(c, ')', 'this list of columns', opened) ? columns : null;
}

export function parseColumn(c: Cursor): SurfaceColumn | null {
  const name = c.name('the name of a column');
  if (name === null) return null;
  if (expressionWords.has(name.text)) {
    c.report(syntaxMessages.report('IR0104', name.span, { word: name.text, what: 'a column' }));
  }
  if (!c.accept(':')) {
    return c.unexpected('`:` and the type of the column', `write \`${name.text}: int\``);
  }
  const type = parseType(c);
  return type === null ? null : { name, type };
}

/** Parses any number of `key (a, b)` and `fd (a -> b)`. */
export function parseDependencies(c: Cursor): SurfaceDependency[] | null {
  const dependencies: SurfaceDependency[] = [];
  while (atDependency(c)) {
    const dependency = parseDependency(c);
    if (dependency === null) return null;
    dependencies.push(dependency);
  }
  return dependencies;
}

export function atDependency(c: Cursor): boolean {
  return (c.isWord('key') || c.isWord('fd')) && c.kind(1) === '(';
}

export function parseDependency(c: Cursor): SurfaceDependency | null {
  const start = c.start();
  const kind = c.word() === 'key' ? 'key' : 'fd';
  c.advance();
  const opened = c.currentSpan();
  c.advance();
  const from = parseNames(c);
  if (from === null) return null;
  let to: Name[] = [];
  if (kind === 'fd') {
    if (!c.expect('->')) return null;
    const names = parseNames(c);
    if (names === null) return null;
    to = names;
  }
  if (!close(c, ')', `this \`${kind}\``, opened)) return null;
  return { kind, from, to, span: c.spanFrom(start) };
}

function parseNames(c: Cursor): Name[] | null {
  const names: Name[] = [];
  // The list may be empty: `key ()` declares that there is at most one fact.
  if (c.kind() === ')' || c.kind() === '->') return names;
  do {
    const name = c.name('the name of a column');
    if (name === null) return null;
    names.push(name);
  } while (c.accept(','));
  return names;
}
