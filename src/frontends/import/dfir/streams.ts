/** Streams as unions of conjunctive queries, and the relations that store them. */

import { camelCase } from '../../../base/unused-name.ts';
import type { Origin } from '../importer.ts';
import { refuse } from './messages.ts';
import {
  type Atom,
  apply,
  atom,
  type Column,
  constant,
  constantOf,
  type Literal,
  mapLiteral,
  packed,
  type Relation,
  substituted,
  type Term,
  type Variable,
  variablesFor,
} from './terms.ts';
import { columnTypes, mapFields, STRING, shapeOf, type Type, widened } from './types.ts';
import { assemble, fresh, leaves, termsIn, typeOf, type Value } from './values.ts';

/** Tells equal items of one tick apart, which makes a set of facts a bag. */
export interface Identity {
  readonly terms: readonly Term[];
  /** True if it also differs from that of every item of another tick. */
  readonly lasting: boolean;
}

/** One way for items to arise: each valuation of `body` yields the item `value`. */
export interface Branch {
  readonly body: readonly Literal[];
  readonly value: Value;
  /** Present only on the way to an operator that counts, and only if it is known. */
  readonly identity?: Identity | undefined;
  /** True if the branch can have items in a tick without input. */
  readonly replays: boolean;
  /** The shapes of the messages whose duplicates would be duplicates here. */
  readonly messages: readonly string[];
  /** The last statement that the items passed. */
  readonly at: Origin;
}

export type Stream = readonly Branch[];

export function plain(branch: Branch): Branch {
  return { ...branch, identity: undefined };
}

/** The name of the column that holds an identity. */
const ITEM = 'item';

/** Encodes an identity as one string. `source` separates the branches of a union. */
export function identityTerm({ terms }: Identity, source: readonly number[]): Term {
  const parts = [...source.map(constant), ...terms];
  if (parts.every(({ kind }) => kind === 'constant')) return constant(parts.map(constantOf).join());
  const [only, another] = parts;
  const isEncoded = only?.kind === 'variable' && only.type.kind === 'string' && !another;
  return isEncoded ? only : apply('str', packed(parts));
}

/** Returns a copy of a branch with variables of its own, so that it can join with the original. */
export function renamed(branch: Branch): Branch {
  const copies = new Map<Variable, Variable>();
  const rename = (term: Term): Term =>
    substituted(term, (old) => {
      const copy = copies.get(old) ?? { ...old };
      copies.set(old, copy);
      return copy;
    });
  const renameValue = (value: Value): Value => {
    if (value.kind === 'product') return { ...value, fields: mapFields(value.fields, renameValue) };
    if (value.kind === 'sequence') return { ...value, items: value.items.map(renameValue) };
    return value.kind === 'scalar' ? { ...value, term: rename(value.term) } : value;
  };
  const { body, value, identity } = branch;
  return {
    ...branch,
    body: body.map((literal) => mapLiteral(literal, rename)),
    value: renameValue(value),
    identity: identity && { ...identity, terms: identity.terms.map(rename) },
  };
}

/** Suggests a name for each column of a value: that of its field, or else of its variable. */
export function columnsOf(value: Value, at: Origin): Column[] {
  const fields = termsIn(fresh(typeOf(value, at)), at);
  const nameOf = (term: Term | undefined): string => (term?.kind === 'variable' ? term.name : '');
  return leaves(value, at).map(({ term, type }, i) => ({
    name: nameOf(fields[i]) || nameOf(term),
    type,
  }));
}

/** Returns the variants and roles that make up the shape of a type. */
export function qualifiersOf(type: Type): readonly string[] {
  if (type.kind === 'address') return [camelCase('', type.role)];
  if (type.kind !== 'product') return [];
  const own = type.variant === '' ? [] : [type.variant];
  return [...own, ...[...type.fields.values()].flatMap(qualifiersOf)];
}

/** The relation that holds the items of one shape. */
export interface Entry {
  readonly relation: Relation;
  readonly hasIdentity: boolean;
  type: Type;
  lasting: boolean;
  replays: boolean;
  messages: readonly string[];
}

/**
 * Stores a stream in one relation per shape. A table outlives the rounds of a translation and only
 * grows, so that a cycle can read in one round what was written in the round before.
 */
export class Table {
  readonly entries: Map<string, Entry> = new Map();
  readonly #describe: (type: Type) => Omit<Relation, 'columns'>;
  readonly #changed: () => void;

  constructor(describe: (type: Type) => Omit<Relation, 'columns'>, changed: () => void) {
    this.#describe = describe;
    this.#changed = changed;
  }

  /** Returns the head of the clause that stores a branch. `source` is as for `identityTerm`. */
  headFor(branch: Branch, source: readonly number[]): Atom {
    const { value, identity, at } = branch;
    const type = typeOf(value, at);
    const hasIdentity = identity !== undefined;
    const key = `${shapeOf(type)} ${hasIdentity}`;
    const before = summary(this.entries.get(key));
    const columns = columnsOf(value, at);
    const entry = this.entries.get(key) ?? {
      relation: {
        ...this.#describe(type),
        columns: hasIdentity ? [...columns, { name: ITEM, type: STRING }] : columns,
      },
      type,
      hasIdentity,
      lasting: true,
      replays: false,
      messages: [],
    };
    entry.type =
      widened(entry.type, type) ??
      refuse(at, 'this stream', 'its collections differ in type', 'keep one stream for each type');
    entry.lasting &&= identity?.lasting === true;
    entry.replays ||= branch.replays;
    entry.messages = [...new Set([...entry.messages, ...branch.messages])];
    const types = columnTypes(entry.type);
    for (const [index, column] of entry.relation.columns.entries()) {
      column.type = types[index] ?? column.type;
      column.name ||= columns[index]?.name ?? '';
    }
    this.entries.set(key, entry);
    if (summary(entry) !== before) this.#changed();
    const extra = identity === undefined ? [] : [identityTerm(identity, source)];
    return atom(entry.relation, [...termsIn(value, at), ...extra]);
  }

  read(at: Origin): Stream {
    return [...this.entries.values()].map((entry) => readEntry(entry, at));
  }
}

export function readEntry(entry: Entry, at: Origin): Branch {
  const { relation, type, hasIdentity, lasting, replays, messages } = entry;
  const args = variablesFor(relation);
  const identity = hasIdentity ? { terms: args.slice(-1), lasting } : undefined;
  const body = [atom(relation, args)];
  return { body, value: assemble(type, args), identity, replays, messages, at };
}

/** Serializes an entry, which is changed in place, so that it can be compared with its past. */
function summary(entry: Entry | undefined): string {
  return JSON.stringify(entry ?? null, (_, value) => (value instanceof Map ? [...value] : value));
}
