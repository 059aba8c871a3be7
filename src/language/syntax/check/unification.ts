/**
 * Type terms and first-order unification with an occurs check (Robinson, 1965).
 *
 * A lattice type is represented by the type of its elements: `max<int>` is `int`, `or` is `bool`,
 * and `lex<T, L>` is a pair.
 */

import type { Program } from '../../ir/program.ts';
import { baseRole } from '../../ir/schema.ts';
import { type Lattice, latticeType, type Type } from '../../ir/type.ts';

export type Term = Hole | Constructed;

/**
 * A unification variable. One with `isCollection`, the type of `{}`, unifies only with sets and
 * maps.
 */
export interface Hole {
  readonly kind: 'hole';
  readonly isCollection: boolean;
  bound: Term | null;
}

export interface Constructed {
  readonly kind: 'constructed';
  /** `int`, `bool`, `string`, `tuple`, `list`, `set`, `map`, `id ROLE` or `type NAME`. */
  readonly name: string;
  readonly args: readonly Term[];
  /** For a map of a declared type, how its values merge. Unification ignores it. */
  readonly values?: Lattice;
}

export const INT_TERM: Term = constructed('int');
export const BOOL_TERM: Term = constructed('bool');
export const STRING_TERM: Term = constructed('string');

export function constructed(name: string, args: readonly Term[] = []): Constructed {
  return { kind: 'constructed', name, args };
}

export function hole(isCollection: 'collection' | 'any' = 'any'): Hole {
  return { kind: 'hole', isCollection: isCollection === 'collection', bound: null };
}

/** Returns the type of a role's ids. A component has the id type of its base role. */
export function idTerm(program: Program, role: string): Term {
  return constructed(`id ${baseRole(program, role)}`);
}

/** Converts a type to a term. Names in `unknown` were already reported and become holes. */
export function termOf(type: Type, program: Program, unknown: ReadonlySet<string>): Term {
  switch (type.kind) {
    case 'int':
    case 'bool':
      return constructed(type.kind);
    case 'string':
      if (type.packs === undefined) return constructed(type.kind);
      return constructed('packed', [termOf(type.packs, program, unknown)]);
    case 'id':
      return idTerm(program, type.role);
    case 'opaque':
      return unknown.has(type.name) ? hole() : constructed(`type ${type.name}`);
    case 'tuple':
      return constructed(
        'tuple',
        type.items.map((item) => termOf(item, program, unknown)),
      );
    case 'list':
      return constructed('list', [termOf(type.item, program, unknown)]);
    case 'lattice':
      return carrier(type.lattice, program, unknown);
  }
}

function carrier(lattice: Lattice, program: Program, unknown: ReadonlySet<string>): Term {
  switch (lattice.kind) {
    case 'max':
    case 'min':
      return termOf(lattice.of, program, unknown);
    case 'or':
      return BOOL_TERM;
    case 'set':
      return constructed('set', [termOf(lattice.of, program, unknown)]);
    case 'map':
      return {
        ...constructed('map', [
          termOf(lattice.key, program, unknown),
          carrier(lattice.value, program, unknown),
        ]),
        values: lattice.value,
      };
    case 'lex':
      return constructed('tuple', [
        termOf(lattice.version, program, unknown),
        carrier(lattice.value, program, unknown),
      ]);
    case 'declared': {
      const declared = program.lattices.find((each) => each.name === lattice.name);
      // A lattice built from declared lattices may be cyclic. It is reported at its declaration.
      const isPlain = declared !== undefined && !mentionsDeclared(declared.element);
      return isPlain ? termOf(declared.element, program, unknown) : hole();
    }
  }
}

/** Converts a term to a type. Returns null if it has a hole, or a map whose merge is unknown. */
export function typeOfTerm(term: Term): Type | null {
  const at = resolved(term);
  if (at.kind === 'hole') return null;
  const { name, values } = at;
  if (name === 'int' || name === 'bool' || name === 'string') return { kind: name };
  if (name.startsWith('id ')) return { kind: 'id', role: name.slice(3) };
  const declared = typeNameOf(at);
  if (declared !== null) return { kind: 'opaque', name: declared };
  const items = at.args.map(typeOfTerm);
  const [first] = items;
  if (first == null || !items.every((item) => item !== null)) return null;
  if (name === 'tuple') return { kind: 'tuple', items };
  if (name === 'list') return { kind: 'list', item: first };
  if (name === 'packed') return { kind: 'string', packs: first };
  if (name === 'set') return latticeType({ kind: 'set', of: first });
  return values === undefined ? null : latticeType({ kind: 'map', key: first, value: values });
}

/** Returns the name of an opaque type, a record or an enum, or null for any other term. */
export function typeNameOf(term: Term): string | null {
  const at = resolved(term);
  return at.kind === 'constructed' && at.name.startsWith('type ') ? at.name.slice(5) : null;
}

/** Returns the argument at `index` if the term is known to have the constructor `name`. */
export function argumentOf(term: Term | undefined, name: string, index: number): Term | undefined {
  const at = term && resolved(term);
  return at?.kind === 'constructed' && at.name === name ? at.args[index] : undefined;
}

/** Returns true if the type contains a declared lattice. */
export function mentionsDeclared(type: Type): boolean {
  switch (type.kind) {
    case 'tuple':
      return type.items.some(mentionsDeclared);
    case 'list':
      return mentionsDeclared(type.item);
    case 'lattice':
      return latticeMentionsDeclared(type.lattice);
    default:
      return false;
  }
}

function latticeMentionsDeclared(lattice: Lattice): boolean {
  switch (lattice.kind) {
    case 'max':
    case 'min':
    case 'set':
      return mentionsDeclared(lattice.of);
    case 'or':
      return false;
    case 'map':
      return mentionsDeclared(lattice.key) || latticeMentionsDeclared(lattice.value);
    case 'lex':
      return mentionsDeclared(lattice.version) || latticeMentionsDeclared(lattice.value);
    case 'declared':
      return true;
  }
}

/** Follows bound holes to the term that they stand for. */
export function resolved(term: Term): Term {
  let at = term;
  while (at.kind === 'hole' && at.bound !== null) at = at.bound;
  return at;
}

/**
 * Unifies two terms by binding holes. Returns false on a mismatch, and does not undo its bindings.
 */
export function unify(a: Term, b: Term): boolean {
  const left = resolved(a);
  const right = resolved(b);
  if (left === right) return true;
  if (left.kind === 'hole') return bind(left, right);
  if (right.kind === 'hole') return bind(right, left);
  if (left.name !== right.name || left.args.length !== right.args.length) return false;
  return left.args.every((arg, index) => unify(arg, right.args[index] ?? arg));
}

function bind(from: Hole, to: Term): boolean {
  if (from.isCollection && to.kind === 'constructed' && to.name !== 'set' && to.name !== 'map') {
    return false;
  }
  if (from.isCollection && to.kind === 'hole' && !to.isCollection) {
    to.bound = from;
    return true;
  }
  if (occurs(from, to)) return false;
  from.bound = to;
  return true;
}

function occurs(needle: Hole, term: Term): boolean {
  const at = resolved(term);
  return at === needle || (at.kind === 'constructed' && at.args.some((arg) => occurs(needle, arg)));
}

/** Prints a term in the syntax of types. */
export function printTerm(term: Term): string {
  const at = resolved(term);
  if (at.kind === 'hole') return at.isCollection ? 'a set or map' : '_';
  const args = at.args.map(printTerm).join(', ');
  if (at.name === 'tuple') return `(${args})`;
  if (at.args.length > 0) return `${at.name}<${args}>`;
  return at.name.replace(/^(id|type) /, '');
}

/** Describes a term as a noun phrase for messages, such as "an `int`" or "an id of `leader`". */
export function describeTerm(term: Term): string {
  const at = resolved(term);
  if (at.kind === 'hole') return at.isCollection ? 'a set or a map' : 'a value of unknown type';
  if (at.name.startsWith('id ')) return `an id of \`${at.name.slice(3)}\``;
  const text = printTerm(at);
  return `${/^[aeio]/i.test(text) ? 'an' : 'a'} \`${text}\``;
}
