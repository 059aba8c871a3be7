/**
 * Reads the fact that a question is about, such as `vote@leader(participant:1, _, 7, _)`.
 *
 * The parser is directed by the column types. It is not that of expressions, because it must also
 * read what reports print: ids such as `participant:1`, and records as tuples.
 */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Span } from '../../base/source.ts';
import type { Program } from '../../language/ir/program.ts';
import { baseRole, roleNamed } from '../../language/ir/schema.ts';
import {
  BOOL,
  type Column,
  INT,
  type Lattice,
  latticeType,
  printType,
  type SourceTypes,
  STRING,
  type Type,
} from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import { lex, type TokenKind, type Tokens } from '../../language/syntax/parse/lexer.ts';
import type { Topology } from '../exec/topology.ts';
import { makeMap, makeSet, pack, type Value } from '../exec/value.ts';
import { queryMessages } from './messages.ts';
import { isValue, type Pattern, type Row, tupleOf } from './pattern.ts';

export interface Query {
  readonly text: string;
  /** One for each role that has a fitting relation of this name, or one for a channel. */
  readonly targets: readonly Target[];
}

interface Target {
  readonly name: string;
  readonly row: Row;
  readonly isChannel: boolean;
  /** The processes or clients that are asked about, and whether those are all of the role. */
  readonly nodes: readonly string[];
  readonly isEverywhere: boolean;
}

interface Declared {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The role that holds or receives the facts. */
  readonly role: string;
  readonly isChannel: boolean;
}

/** Parses and checks a fact. The spans of the diagnostics refer to `text`. */
export function parseQuery(
  text: string,
  topology: Topology,
  types: SourceTypes,
): Result<Query, readonly Diagnostic[]> {
  const tokens = lex(text, 0);
  if (tokens.diagnostics.length > 0) return err(tokens.diagnostics);
  const span = { start: at(tokens.starts, 0), end: at(tokens.ends, 0) };
  if (tokens.kinds[0] !== 'name') {
    const expected = 'the name of a channel or relation';
    return err([queryMessages.report('PV0001', span, { expected, form: 'name@node(..)' })]);
  }
  const declared = declarationsIn(topology.program);
  const name = text.slice(span.start, span.end);
  const targets: Target[] = [];
  const known = [...new Set(declared.map((each) => each.name))];
  const what = 'a channel or relation';
  // If no candidate fits, the error that lies furthest into the text is reported.
  let furthest = queryMessages.report('PV0002', span, { what, name, known });
  for (const candidate of declared.filter((each) => each.name === name)) {
    try {
      targets.push(new FactParser(text, tokens, { topology, types, declared: candidate }).target());
    } catch (thrown) {
      if (!(thrown instanceof Refusal)) throw thrown;
      if ((thrown.diagnostic.span?.start ?? 0) > (furthest.span?.start ?? 0))
        furthest = thrown.diagnostic;
    }
  }
  return targets.length > 0 ? ok({ text: text.trim(), targets }) : err([furthest]);
}

function declarationsIn({ channels, roles }: Program): readonly Declared[] {
  const declared: Declared[] = [];
  for (const { name, columns, to } of channels) {
    declared.push({ name, columns, role: to, isChannel: true });
  }
  for (const { name: role, relations, statics, timers } of roles) {
    for (const { name, columns } of [...relations, ...statics]) {
      declared.push({ name, columns, role, isChannel: false });
    }
    for (const { name } of timers) declared.push({ name, columns: [], role, isChannel: false });
  }
  return declared;
}

/** Unwinds the parser to `parseQuery`. */
class Refusal extends Error {
  readonly diagnostic: Diagnostic;

  constructor(diagnostic: Diagnostic) {
    super(diagnostic.message);
    this.diagnostic = diagnostic;
  }
}

interface Scope {
  readonly topology: Topology;
  readonly types: SourceTypes;
  readonly declared: Declared;
}

/** Matches every record with these fields. A tuple has at least two items, so a 0 pads it. */
function wildcardRow(fields: readonly string[]): Pattern[] {
  const row: Pattern[] = fields.map(() => null);
  while (row.length < 2) row.push(0);
  return row;
}

class FactParser {
  readonly #text: string;
  readonly #tokens: Tokens;
  readonly #scope: Scope;
  /** The index of the next token. `parseQuery` has read the first one, which is the name. */
  #next = 1;

  constructor(text: string, tokens: Tokens, scope: Scope) {
    this.#text = text;
    this.#tokens = tokens;
    this.#scope = scope;
  }

  /** Reads `name@node(..)` or `name(..)@node`. A part that is left out matches everything. */
  target(): Target {
    const { topology, declared } = this.#scope;
    const { name, columns, role, isChannel } = declared;
    const all = roleNamed(topology.program, role)?.external
      ? Array.from({ length: topology.members(role) }, (_, member) => ({
          name: `${role}:${member}`,
          member,
        }))
      : topology.nodes.filter((node) => node.role === role);
    const nodesBeforeRow = this.#nodes(all);
    const row = this.#accept('(')
      ? this.#items(columns.map(({ type }) => type))
      : columns.map(() => null);
    const nodes = nodesBeforeRow ?? this.#nodes(all) ?? all.map((node) => node.name);
    this.#take('end', 'the end of the fact');
    return { name, row, isChannel, nodes, isEverywhere: nodes.length === all.length };
  }

  /**
   * Reads `@node`, or returns null if no `@` follows. A node is written as a process
   * (`acceptor.2:1/0`), a member (`acceptor:1` or `1`), a role (`acceptor`), or `_` for all. A role
   * or member of the original names all processes that a plan gives it.
   */
  #nodes(all: readonly { name: string; member: number }[]): readonly string[] | null {
    if (!this.#accept('@')) return null;
    const { topology, declared } = this.#scope;
    const first = this.#next;
    let name = this.#take(this.#kind === 'int' ? 'int' : 'name', 'a node');
    for (const mark of ['.', ':', '/'] as const)
      if (this.#accept(mark)) name += mark + this.#take('int', 'a number');
    const roles = [declared.role, baseRole(topology.program, declared.role)];
    const chosen = all.filter((node) => {
      const members = roles.map((role) => `${role}:${node.member}`);
      const spellings = [node.name, ...members, `${node.member}`, ...roles, '_'];
      return spellings.includes(name);
    });
    if (chosen.length > 0) return chosen.map((node) => node.name);
    const what = `a node that ${declared.isChannel ? 'receives' : 'has'} \`${declared.name}\``;
    const known = all.map((node) => node.name);
    return this.#unknown(first, what, known);
  }

  #items(types: readonly Type[]): Row {
    const expected = counted(types.length, 'value');
    const row = types.map((type, index) => {
      if (this.#kind === ')') this.#fail(`${expected}, but found ${index}`);
      if (index > 0) this.#take(',');
      return this.#pattern(type);
    });
    this.#take(')', `\`)\` after ${expected}`);
    return row;
  }

  #pattern(type: Type): Pattern {
    if (this.#isAtName('_')) {
      this.#take('name');
      return null;
    }
    const expected = `a value of type \`${printType(type)}\``;
    switch (type.kind) {
      case 'int':
        return this.#integer(expected);
      case 'bool':
        return ['true', 'false'].includes(this.#word)
          ? this.#take('name') === 'true'
          : this.#fail(expected);
      case 'string': {
        const { packs } = type;
        if (packs === undefined || !this.#accept('['))
          return JSON.parse(this.#take('string', expected));
        return this.#list(']', () => pack(this.#value(packs))).join('');
      }
      case 'opaque':
        return this.#pattern(this.#kind === 'string' ? STRING : INT);
      case 'id':
        return this.#member(type.role);
      case 'tuple':
        return tupleOf(
          this.#accept('(') ? this.#items(type.items) : this.#record(type.items, expected),
        );
      case 'list':
        // Reports print a list as a tuple where they do not know its type.
        if (this.#accept('(')) return this.#list(')', () => this.#value(type.item));
        this.#take('[', expected);
        return this.#list(']', () => this.#value(type.item));
      case 'lattice':
        return this.#element(type.lattice, expected);
    }
  }

  #element(lattice: Lattice, expected: string): Pattern {
    if (lattice.kind === 'or') return this.#pattern(BOOL);
    if (lattice.kind !== 'set' && lattice.kind !== 'map')
      return this.#pattern(elementOf(lattice, this.#scope.topology.program));
    this.#take('{', expected);
    if (lattice.kind === 'set') return makeSet(this.#list('}', () => this.#value(lattice.of)));
    return makeMap(
      this.#list('}', () => {
        const key = this.#value(lattice.key);
        this.#take(':');
        return [key, this.#value(latticeType(lattice.value))] as const;
      }),
    );
  }

  #value(type: Type): Value {
    const first = this.#next;
    const pattern = this.#pattern(type);
    return isValue(pattern)
      ? pattern
      : this.#fail('a value without `_` inside a collection', first);
  }

  /** Reads a number, a parameter, or a variant of an enum. */
  #integer(expected: string): number {
    const { topology, types } = this.#scope;
    const first = this.#next;
    if (this.#kind !== 'name') {
      const sign = this.#accept('-') ? -1 : 1;
      // Adding 0 turns -0 into 0.
      return sign * Number(this.#take('int', expected)) + 0;
    }
    let name = this.#take('name');
    if (this.#accept('.')) name += `.${this.#take('name', 'a variant')}`;
    const meanings = new Set<number>();
    for (const parameter of topology.program.parameters) {
      if (parameter.name === name) meanings.add(parameter.value);
    }
    for (const [type, variants] of types.enums) {
      for (const [index, variant] of variants.entries()) {
        if (name === variant || name === `${type}.${variant}`) meanings.add(index);
      }
    }
    const isAmbiguous = meanings.size > 1;
    if (isAmbiguous) this.#fail(`the name of an enum before \`.${name}\``, first);
    const [value] = meanings;
    return value ?? this.#fail(expected, first);
  }

  /** Reads `role:1` or `1`. A role with one member may also be written as `role`. */
  #member(role: string): number {
    const first = this.#next;
    const count = this.#scope.topology.members(role);
    const expected = `a member such as \`${role}:0\``;
    if (this.#isAtName(role)) {
      this.#take('name');
      if (this.#kind !== ':') return count === 1 ? 0 : this.#fail(expected, first);
      this.#take(':');
    }
    const member = Number(this.#take('int', expected));
    if (member < count) return member;
    const known = Array.from({ length: count }, (_, each) => `${role}:${each}`);
    return this.#unknown(first, `a member of \`${role}\` in this run`, known);
  }

  /**
   * Reads `Name {field: value, ..}` as a tuple of `types`. Fields that are left out are wildcards.
   * The name may be left out if only one record has the width of the tuple.
   */
  #record(types: readonly Type[], expected: string): Row {
    const isNameLeftOut = this.#kind === '{';
    const candidates: (readonly string[])[] = [];
    for (const [name, columns] of this.#scope.types.records) {
      const fieldNames = columns.map((column) => column.name);
      const hasWidth = wildcardRow(fieldNames).length === types.length;
      if (hasWidth && (isNameLeftOut || name === this.#word)) candidates.push(fieldNames);
    }
    if (candidates.length > 1) this.#fail('the name of the record');
    const fields = candidates[0] ?? this.#fail(expected);
    this.#accept('name');
    this.#take('{');
    const row = wildcardRow(fields);
    this.#list('}', () => {
      const index = fields.indexOf(this.#take('name', 'a field'));
      if (index < 0) this.#unknown(this.#next - 1, 'a field of the record', fields);
      this.#take(':');
      row[index] = this.#pattern(at(types, index));
    });
    return row;
  }

  #list<T>(close: TokenKind, item: () => T): T[] {
    const items: T[] = [];
    while (!this.#accept(close)) {
      if (items.length > 0) this.#take(',', `\`,\` or \`${close}\``);
      items.push(item());
    }
    return items;
  }

  get #kind(): TokenKind | undefined {
    return this.#tokens.kinds[this.#next];
  }

  get #word(): string {
    const { start, end } = this.#spanFrom(this.#next);
    return this.#text.slice(start, end);
  }

  #isAtName(name: string): boolean {
    return this.#kind === 'name' && this.#word === name;
  }

  /** Consumes the next token if it is of this kind, and returns whether it was. */
  #accept(kind: TokenKind): boolean {
    const isNext = this.#kind === kind;
    if (isNext) this.#next++;
    return isNext;
  }

  #take(kind: TokenKind, expected = `\`${kind}\``): string {
    const word = this.#word;
    return this.#accept(kind) ? word : this.#fail(expected);
  }

  #spanFrom(first: number): Span {
    return {
      start: at(this.#tokens.starts, first),
      end: at(this.#tokens.ends, Math.max(first, this.#next - 1)),
    };
  }

  #fail(expected: string, first: number = this.#next): never {
    const { name, columns } = this.#scope.declared;
    const form = `${name}(${columns.map((each) => `${each.name}: ${printType(each.type)}`).join(', ')})`;
    throw new Refusal(queryMessages.report('PV0001', this.#spanFrom(first), { expected, form }));
  }

  #unknown(first: number, what: string, known: readonly string[]): never {
    const span = this.#spanFrom(first);
    const name = this.#text.slice(span.start, span.end);
    throw new Refusal(queryMessages.report('PV0002', span, { what, name, known }));
  }
}
