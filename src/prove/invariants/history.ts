/**
 * The history of a run as a Datalog program: every fact that any node ever held, and every message that was ever sent, with
 * the node in front, comes about by one of the clauses given here. What a clause lacks (`!`) is left out, since it says
 * nothing of a whole history; so there are histories here that no run has, and what holds of all of them holds of every run.
 */

import { assertNever } from '../../base/assert.ts';
import type { Atom, Clause, Head, HeadArgument, Literal } from '../../ir/clause.ts';
import { type Expression, mapSubexpressions, variable, WILDCARD } from '../../ir/expression.ts';
import { expandBody } from '../../ir/pattern.ts';
import type { Invariant, Program, Relation, Role } from '../../ir/program.ts';
import { baseRole, type Visible, visibleIn } from '../../ir/schema.ts';
import { type Column, printType } from '../../ir/type.ts';
import type { Scope } from '../encode/clause.ts';

export interface History {
  /** A role that has all relations and channels of the program, for the encoding of clauses. */
  readonly scope: Scope;
  /** How facts come about, by name; a name that isn't here stands for facts that may come from anywhere. */
  readonly clauses: ReadonlyMap<string, readonly Clause[]>;
  /** Of channels that clients send: the columns of declared keys. */
  readonly promised: ReadonlyMap<string, readonly (readonly number[])[]>;
  /** Names that are messages, and not what a node holds. */
  readonly messages: ReadonlySet<string>;
  /** What a relation of the role is called here. */
  readonly nameOf: (role: Role, name: string) => string;
}

/** Names of the program can't be these. */
const node = '@';
const nothing = '=>';

const onDisk = 'stable ';

export function stableName(relation: string): string {
  return onDisk + relation;
}

/** Of what is on disk, the name under which it is held; null of everything else. */
export function heldName(name: string): string | null {
  return name.startsWith(onDisk) ? name.slice(onDisk.length) : null;
}

export function historyOf(program: Program): History {
  const nameOf = namesByRole(program);
  const relations = new Map<string, Relation>();
  const clauses = new Map<string, Clause[]>();
  const declare = (name: string, columns: readonly Column[], role: string): void => {
    const at: Column = { name: node, type: { kind: 'id', role: baseRole(program, role) } };
    // Of a name that several roles have no invariant asks where its facts are.
    const first = relations.get(name)?.columns[0] ?? at;
    relations.set(name, { name, columns: [first, ...columns], dependencies: [], durable: false });
  };
  const add = (clause: Clause): void => {
    const name = clause.head.relation;
    // What a lattice merges is none of the values that were derived.
    if (relations.get(name)?.columns.some(({ type }) => type.kind === 'lattice') === true) return;
    clauses.set(name, [...(clauses.get(name) ?? []), clause]);
  };
  for (const { name, columns, to } of program.channels) declare(name, columns, to);
  for (const role of program.roles) {
    for (const { name, columns } of role.statics) declare(nameOf(role, name), columns, role.name);
    for (const { name, columns, durable } of role.relations) {
      const held = nameOf(role, name);
      declare(held, columns, role.name);
      if (durable) declare(stableName(held), columns, role.name);
    }
  }
  for (const [name, { columns }] of relations) {
    const held = relations.get(stableName(name));
    if (held !== undefined) add(flushed(name, columns.length));
  }
  for (const role of program.roles) {
    const past = new Past(program, role, (name) => nameOf(role, name));
    for (const clause of role.clauses) if (clause.written === 'clause') add(past.clause(clause));
    for (const { relation, args } of role.initial) {
      const head = { relation, args: args.map(plain), destination: null };
      const id = `init ${relation}`;
      add(past.clause({ id, kind: 'now', head, body: [], written: 'clause' }));
    }
  }
  relations.set(nothing, { name: nothing, columns: [], dependencies: [], durable: false });
  const role: Role = {
    name: 'history',
    external: false,
    size: null,
    of: null,
    parts: null,
    relations: [...relations.values()],
    statics: [],
    timers: [],
    initial: [],
    clauses: [],
  };
  const scope = { program: { ...program, channels: [] }, role };
  const messages = new Set(program.channels.map(({ name }) => name));
  return { scope, clauses, promised: promisedIn(program), messages, nameOf };
}

/** Two roles may give one name to relations of different columns; no invariant speaks of these. */
function namesByRole({ roles }: Program): (role: Role, name: string) => string {
  const columns = new Map<string, Set<string>>();
  for (const role of roles) {
    for (const each of [...role.relations, ...role.statics]) {
      const types = each.columns.map(({ type }) => printType(type)).join();
      columns.set(each.name, (columns.get(each.name) ?? new Set()).add(types));
    }
  }
  return (role, name) => ((columns.get(name)?.size ?? 0) > 1 ? `${role.name}.${name}` : name);
}

/** A key is a dependency that gives all other columns. */
function promisedIn({ channels, roles }: Program): History['promised'] {
  const clients = new Set(roles.filter((role) => role.external).map((role) => role.name));
  const sent = channels.filter(({ from }) => clients.has(from));
  return new Map(
    sent.map(({ name, columns, dependencies }) => {
      const names = columns.map((column) => column.name);
      const keys = dependencies.filter(
        ({ from, to }) => new Set([...from, ...to]).size === names.length,
      );
      return [name, keys.map(({ from }) => from.map((column) => names.indexOf(column) + 1))];
    }),
  );
}

/** What is on disk was held before. */
function flushed(relation: string, width: number): Clause {
  const args = Array.from({ length: width }, (_, at) => variable(`x${at}`));
  return {
    id: `flush of ${relation}`,
    kind: 'now',
    head: { relation: stableName(relation), args: args.map(plain), destination: null },
    body: [{ kind: 'atom', atom: { relation, args, at: null } }],
    written: 'clause',
  };
}

/** The clauses of a role as clauses about histories: at what node a fact is stands in its first column. */
class Past {
  readonly #role: Role;
  readonly #base: string;
  readonly #kinds: (name: string) => Visible['kind'];
  readonly #nameOf: (relation: string) => string;

  constructor(program: Program, role: Role, nameOf: (relation: string) => string) {
    const visible = visibleIn(program, role);
    this.#role = role;
    this.#base = baseRole(program, role.name);
    this.#kinds = (name) => visible.get(name)?.kind ?? 'relation';
    this.#nameOf = nameOf;
  }

  clause(clause: Clause): Clause {
    const { destination, relation, args } = clause.head;
    const at = destination === null ? variable('me') : fromMe(destination);
    const name = clause.kind === 'send' ? relation : this.#nameOf(relation);
    const head: Head = {
      relation: name,
      args: [plain(at), ...args.map((arg) => this.#argument(arg))],
      destination: null,
    };
    const me: Atom = { relation: this.#base, args: [variable('me')], at: null };
    const body = clause.body.flatMap((literal) => this.#literal(literal));
    const id = clause.id.includes('.') ? clause.id : `${this.#role.name}: ${clause.id}`;
    return { ...clause, id, kind: 'now', head, body: [{ kind: 'atom', atom: me }, ...body] };
  }

  #literal(literal: Literal): readonly Literal[] {
    switch (literal.kind) {
      case 'condition':
        return [{ ...literal, expression: fromMe(literal.expression) }];
      case 'bind':
        return [{ ...literal, value: fromMe(literal.value) }];
      case 'negated':
        return [];
      case 'stable':
        return [stably(this.#placed(literal.atom))];
      case 'atom':
      case 'expired':
        return this.#kinds(literal.atom.relation) === 'timer'
          ? []
          : [{ kind: 'atom', atom: this.#placed(literal.atom) }];
      default:
        return assertNever(literal);
    }
  }

  #argument(arg: HeadArgument): HeadArgument {
    if (arg.kind === 'plain') return plain(fromMe(arg.value));
    const of = arg.of.map(fromMe);
    if (arg.kind === 'index' || arg.fallback === null) return { ...arg, of };
    const over = this.#placed(arg.fallback.over);
    return { ...arg, of, fallback: { value: fromMe(arg.fallback.value), over } };
  }

  #placed(atom: Atom): Atom {
    const args = atom.args.map(fromMe);
    const kind = this.#kinds(atom.relation);
    if (kind === 'members') return { ...atom, args };
    const relation = kind === 'channel' ? atom.relation : this.#nameOf(atom.relation);
    return { ...atom, relation, args: [variable('me'), ...args] };
  }
}

function stably(atom: Atom): Literal {
  return { kind: 'atom', atom: { ...atom, relation: stableName(atom.relation) } };
}

function plain(value: Expression): HeadArgument {
  return { kind: 'plain', value };
}

function fromMe(expression: Expression): Expression {
  return expression.kind === 'me' ? variable('me') : mapSubexpressions(expression, fromMe);
}

/** An invariant as two clauses without a head: its premise, and its premise with its conclusion. */
export function asClauses(
  { program, role }: Scope,
  { name, body, conclusion }: Invariant,
): { readonly premise: Clause; readonly whole: Clause } {
  const columns = (relation: string): readonly string[] =>
    visibleIn(program, role)
      .get(relation)
      ?.columns.map((column) => column.name) ?? [];
  const parameters = new Set(program.parameters.map((parameter) => parameter.name));
  const placed = (literal: Literal): Literal => {
    if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
    const { relation, args, at } = literal.atom;
    const isRole = program.roles.some((each) => each.name === relation);
    const atom: Atom = { relation, args: isRole ? args : [at ?? WILDCARD, ...args], at: null };
    return literal.kind === 'stable' ? stably(atom) : { kind: 'atom', atom };
  };
  const head: Head = { relation: nothing, args: [], destination: null };
  const clause = (literals: readonly Literal[]): Clause => {
    const written: Clause = { id: name, kind: 'now', head, body: literals, written: 'clause' };
    return { ...written, body: expandBody(written, columns, parameters) };
  };
  // The premise first: what it takes apart doesn't depend on the conclusion.
  const premise = clause(body.map(placed));
  return { premise, whole: clause([...premise.body, ...conclusion.map(placed)]) };
}
