/**
 * Infers column types by unification. Their addresses are integers, and ours are ids of a role. A
 * column holds ids if all its values come from the members of one role, and otherwise integers.
 * A conflict is left for the type checker, which explains it.
 */

import { at } from '../../../base/assert.ts';
import { builtins } from '../../../language/ir/builtins.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import { LIST } from '../../../language/ir/notation.ts';
import { bracketed, splitList } from './rust.ts';

/** A type, or a type variable if `name` is undefined. `tuple` and `list` have `items`. */
export interface Type {
  name: string | undefined;
  items: readonly Type[];
  /** For a `number`: the roles whose ids it holds, and `int` if it holds computed integers. */
  sources: ReadonlySet<string>;
  /** The type that this one was unified with. */
  link?: Type;
}

export function typeNamed(name?: string, items: readonly Type[] = []): Type {
  return { name, items, sources: new Set() };
}

/** A number that comes from the given roles, or from `int`. */
export function numberFrom(...sources: readonly string[]): Type {
  return { name: 'number', items: [], sources: new Set(sources) };
}

export function resolve(type: Type): Type {
  let found = type;
  while (found.link !== undefined) found = found.link;
  return found;
}

function contains(type: Type, part: Type): boolean {
  return resolve(type) === part || resolve(type).items.some((item) => contains(item, part));
}

export function unify(first: Type, second: Type): void {
  const [a, b] = [resolve(first), resolve(second)];
  if (contains(a, b) || contains(b, a)) return;
  if (a.name === undefined) a.link = b;
  else if (b.name === undefined) b.link = a;
  else if (a.name === b.name && a.items.length === b.items.length) {
    a.link = b;
    b.sources = new Set([...a.sources, ...b.sources]);
    for (const [index, item] of a.items.entries()) unify(item, at(b.items, index));
  }
}

/** Returns the role whose ids a type holds, if there is one. */
export function roleOf(type: Type): string | undefined {
  const [source, ...others] = resolve(type).sources;
  return others.length > 0 || source === 'int' ? undefined : source;
}

/** Prints a type. Nothing constrains an unknown one, so it is an integer. */
export function printType(type: Type): string {
  const { name = 'number', items } = resolve(type);
  if (name === 'number') return roleOf(type) ?? 'int';
  const list = items.map(printType).join(', ');
  if (name === 'tuple') return `(${list})`;
  return name === 'list' ? `list<${list}>` : name;
}

/** Parses a type of our language, in which `_` is unknown. In a hint, `int` may also mean an id. */
export function parseType(text: string, roles: readonly string[], mode?: 'hint'): Type {
  const items = (start: number): readonly Type[] =>
    splitList(bracketed(text, start)).map((item) => parseType(item, roles, mode));
  if (text.startsWith('(')) return typeNamed('tuple', items(0));
  if (text.startsWith('list<')) return typeNamed('list', items('list'.length));
  if (text === 'int' && mode === 'hint') return numberFrom();
  if (text === 'int' || roles.includes(text)) return numberFrom(text);
  return typeNamed(text === '_' ? undefined : text);
}

export interface Signature {
  readonly parameters: readonly string[];
  readonly result: string;
}

/** What the type of an expression depends on. */
export interface TypeScope {
  readonly role: string;
  readonly roles: readonly string[];
  readonly functions: ReadonlyMap<string, Signature>;
  readonly variable: (name: string) => Type;
}

export const arithmetic: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%']);

export function typeOf(expression: Expression, scope: TypeScope): Type {
  const parts = (): readonly Type[] =>
    subexpressions(expression).map((part) => typeOf(part, scope));
  switch (expression.kind) {
    case 'variable':
      return scope.variable(expression.name);
    case 'me':
      return numberFrom(scope.role);
    case 'int':
    case 'parameter':
      return numberFrom('int');
    case 'bool':
    case 'string':
      return typeNamed(expression.kind);
    case 'binary':
    case 'unary':
      return arithmetic.has(expression.operator) ? numberFrom('int') : typeNamed('bool');
    case 'tuple':
      return typeNamed('tuple', parts());
    case 'if':
      return typeOf(expression.then, scope);
    case 'component':
      return resolve(at(parts(), 0)).items[expression.index] ?? typeNamed();
    case 'call':
      if (expression.function === LIST) return typeNamed('list', [parts()[0] ?? typeNamed()]);
      return parseType(resultOf(expression.function, scope), scope.roles);
    case 'wildcard':
    case 'set':
    case 'map':
      return typeNamed();
  }
}

function resultOf(name: string, { functions }: TypeScope): string {
  const builtin = new Map(Object.entries(builtins)).get(name)?.signatures[0]?.result;
  const isConcrete = builtin === 'int' || builtin === 'bool' || builtin === 'string';
  return functions.get(name)?.result ?? (isConcrete ? builtin : '_');
}
