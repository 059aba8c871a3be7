/**
 * Over-approximates all runs of a program by one Datalog program. Its facts are every fact
 * that a node ever held and every message ever sent, with the node as an extra first column. In
 * this folder, "history" means that set of facts.
 *
 * Negated atoms are dropped, because absence in one tick implies nothing about a whole run. This
 * admits histories that no run has, so a property of all histories holds for every run.
 */

import { assertNever } from '../../../base/assert.ts';
import { now, plain } from '../../../language/ir/build.ts';
import type { Atom, Clause, Head, HeadArgument, Literal } from '../../../language/ir/clause.ts';
import {
  type Expression,
  mapSubexpressions,
  variable,
  WILDCARD,
} from '../../../language/ir/expression.ts';
import { expandBody } from '../../../language/ir/pattern.ts';
import type { Invariant, Program, Relation, Role } from '../../../language/ir/program.ts';
import { baseRole, type Visible, visibleIn } from '../../../language/ir/schema.ts';
import { type Column, hasLattice, printType } from '../../../language/ir/type.ts';
import { type Scope, syntheticRole } from '../encode/clause.ts';

export interface History {
  /** A synthetic role with all relations and channels of the program, used to encode clauses. */
  readonly scope: Scope;
  /** The clauses that derive each name. A name without an entry may hold any fact. */
  readonly clauses: ReadonlyMap<string, readonly Clause[]>;
  /** The column indexes of the declared keys of each client channel. */
  readonly clientKeys: ReadonlyMap<string, readonly (readonly number[])[]>;
  /** The names of the channels. */
  readonly messages: ReadonlySet<string>;
  /** Returns the name that a role's relation has in the history. */
  readonly nameOf: (role: Role, name: string) => string;
}

/** These cannot clash with names of the program. */
const node = '@';
export const emptyHead = '=>';

const stablePrefix = 'stable ';

/** Returns the history's name for the flushed facts of a durable relation. */
export function stableName(relation: string): string {
  return stablePrefix + relation;
}

/** The inverse of `stableName`. Returns null for any other name. */
export function unstableName(name: string): string | null {
  return name.startsWith(stablePrefix) ? name.slice(stablePrefix.length) : null;
}

/** The messages of a tick merge, so a reader may see a value that nobody has sent. */
function mergedName(channel: string): string {
  return `merged ${channel}`;
}

export function historyOf(program: Program): History {
  const nameOf = namesByRole(program);
  const relations = new Map<string, Relation>();
  const clauses = new Map<string, Clause[]>();
  const declare = (name: string, columns: readonly Column[], role: string): void => {
    const at: Column = { name: node, type: { kind: 'id', role: baseRole(program, role) } };
    // If several roles share the name, any node type will do, because no invariant may locate its
    // facts.
    const first = relations.get(name)?.columns[0] ?? at;
    relations.set(name, { name, columns: [first, ...columns], dependencies: [], durable: false });
  };
  const add = (clause: Clause): void => {
    const name = clause.head.relation;
    // A merged lattice value need not be any derived value, so the relation stays unconstrained.
    if (relations.get(name)?.columns.some(({ type }) => type.kind === 'lattice') === true) return;
    clauses.set(name, [...(clauses.get(name) ?? []), clause]);
  };
  for (const { name, columns, to } of program.channels) {
    declare(name, columns, to);
    if (hasLattice(columns)) declare(mergedName(name), columns, to);
  }
  for (const role of program.roles) {
    for (const { name, columns } of role.statics) declare(nameOf(role, name), columns, role.name);
    for (const { name, columns, durable } of role.relations) {
      const held = nameOf(role, name);
      declare(held, columns, role.name);
      if (durable) declare(stableName(held), columns, role.name);
    }
  }
  for (const [name, { columns }] of relations) {
    if (relations.has(stableName(name))) add(flushClause(name, columns.length));
  }
  for (const role of program.roles) {
    const translator = new HistoryTranslator(program, role, (name) => nameOf(role, name));
    for (const clause of role.clauses)
      if (clause.written === 'clause') add(translator.clause(clause));
    for (const { relation, args } of role.initial) {
      add(translator.clause(now(relation, args, [], `init ${relation}`)));
    }
  }
  relations.set(emptyHead, { name: emptyHead, columns: [], dependencies: [], durable: false });
  const role = syntheticRole('history', [...relations.values()]);
  const scope = { program: { ...program, channels: [] }, role };
  const messages = new Set(program.channels.map(({ name }) => name));
  return { scope, clauses, clientKeys: clientKeysOf(program), messages, nameOf };
}

/**
 * Qualifies a name with its role if two roles use it with different columns, or one for a table and
 * one for a relation.
 */
function namesByRole({ roles }: Program): (role: Role, name: string) => string {
  const columns = new Map<string, Set<string>>();
  for (const role of roles) {
    for (const each of [...role.relations, ...role.statics]) {
      const types = ['facts' in each, ...each.columns.map(({ type }) => printType(type))].join();
      columns.set(each.name, (columns.get(each.name) ?? new Set()).add(types));
    }
  }
  return (role, name) => ((columns.get(name)?.size ?? 0) > 1 ? `${role.name}.${name}` : name);
}

/**
 * Collects the keys of client channels. A key is a dependency that determines all other columns.
 */
function clientKeysOf({ channels, roles }: Program): History['clientKeys'] {
  const clients = new Set(roles.filter((role) => role.external).map((role) => role.name));
  const sent = channels.filter(({ from }) => clients.has(from));
  return new Map(
    sent.map(({ name, columns, dependencies }) => {
      const names = columns.map((column) => column.name);
      const keys = dependencies.filter(
        ({ from, to }) => new Set([...from, ...to]).size === names.length,
      );
      // Column 0 of a history fact is the node.
      return [name, keys.map(({ from }) => from.map((column) => names.indexOf(column) + 1))];
    }),
  );
}

/** Builds the clause that derives a `stable` fact from the fact itself. */
function flushClause(relation: string, width: number): Clause {
  const args = Array.from({ length: width }, (_, at) => variable(`x${at}`));
  const held: Literal = { kind: 'atom', atom: { relation, args, at: null } };
  return now(stableName(relation), args, [held], `flush of ${relation}`);
}

/** Translates the clauses of a role to history clauses, in which the first column is the node. */
class HistoryTranslator {
  readonly #role: Role;
  /** States that `me` is a member of the role. */
  readonly #me: Atom;
  readonly #kinds: (name: string) => Visible['kind'];
  readonly #nameOf: (relation: string) => string;

  constructor(program: Program, role: Role, nameOf: (relation: string) => string) {
    const visible = visibleIn(program, role);
    this.#role = role;
    this.#me = { relation: baseRole(program, role.name), args: [variable('me')], at: null };
    this.#kinds = (name) => visible.get(name)?.kind ?? 'relation';
    this.#nameOf = (name) => {
      const found = visible.get(name);
      if (found?.kind !== 'channel') return nameOf(name);
      return hasLattice(found.columns) ? mergedName(name) : name;
    };
  }

  clause(clause: Clause): Clause {
    const { destination, relation, args } = clause.head;
    const at = destination === null ? variable('me') : meAsVariable(destination);
    const name = clause.kind === 'send' ? relation : this.#nameOf(relation);
    const head: Head = {
      relation: name,
      args: [plain(at), ...args.map((arg) => this.#argument(arg))],
      destination: null,
    };
    const body = clause.body.flatMap((literal) => this.#literal(literal));
    const id = clause.id.includes('.') ? clause.id : `${this.#role.name}: ${clause.id}`;
    return { ...clause, id, kind: 'now', head, body: [{ kind: 'atom', atom: this.#me }, ...body] };
  }

  #literal(literal: Literal): readonly Literal[] {
    switch (literal.kind) {
      case 'condition':
        return [{ ...literal, expression: meAsVariable(literal.expression) }];
      case 'bind':
        return [{ ...literal, value: meAsVariable(literal.value) }];
      case 'negated':
        return [];
      case 'stable':
        return [stableLiteral(this.#located(literal.atom))];
      case 'atom':
      case 'expired':
        return this.#kinds(literal.atom.relation) === 'timer'
          ? []
          : [{ kind: 'atom', atom: this.#located(literal.atom) }];
      default:
        return assertNever(literal);
    }
  }

  #argument(arg: HeadArgument): HeadArgument {
    if (arg.kind === 'plain') return plain(meAsVariable(arg.value));
    const of = arg.of.map(meAsVariable);
    if (arg.kind === 'index' || arg.fallback === null) return { ...arg, of };
    // The history has no timers, so one may have fired at any member.
    const isTimer = this.#kinds(arg.fallback.over.relation) === 'timer';
    const over = isTimer ? this.#me : this.#located(arg.fallback.over);
    return { ...arg, of, fallback: { value: meAsVariable(arg.fallback.value), over } };
  }

  #located(atom: Atom): Atom {
    const args = atom.args.map(meAsVariable);
    const kind = this.#kinds(atom.relation);
    if (kind === 'members') return { ...atom, args };
    const relation = this.#nameOf(atom.relation);
    return { ...atom, relation, args: [variable('me'), ...args] };
  }
}

function stableLiteral(atom: Atom): Literal {
  return { kind: 'atom', atom: { ...atom, relation: stableName(atom.relation) } };
}

function meAsVariable(expression: Expression): Expression {
  return expression.kind === 'me' ? variable('me') : mapSubexpressions(expression, meAsVariable);
}

/**
 * Translates an invariant to two clauses with an empty head: its premise, and its premise with its
 * conclusion.
 */
export function asClauses(
  scope: Scope,
  { name, body, conclusion }: Invariant,
): { readonly premise: Clause; readonly whole: Clause } {
  const located = (literal: Literal): Literal => {
    if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
    const { relation, args, at } = literal.atom;
    const isRole = scope.program.roles.some((each) => each.name === relation);
    const atom: Atom = { relation, args: isRole ? args : [at ?? WILDCARD, ...args], at: null };
    return literal.kind === 'stable' ? stableLiteral(atom) : { kind: 'atom', atom };
  };
  const clause = (literals: readonly Literal[]) => headlessClause(scope, name, literals);
  // Expand the premise first, so that its variables do not depend on the conclusion.
  const premise = clause(body.map(located));
  return { premise, whole: clause([...premise.body, ...conclusion.map(located)]) };
}

/** Returns a clause with an empty head, whose body is the literals with their patterns expanded. */
export function headlessClause(
  { program, role }: Scope,
  id: string,
  literals: readonly Literal[],
): Clause {
  const visible = visibleIn(program, role);
  const columns = (relation: string) =>
    visible.get(relation)?.columns.map(({ name }) => name) ?? [];
  const parameters = new Set(program.parameters.map(({ name }) => name));
  const clause = now(emptyHead, [], literals, id);
  return { ...clause, body: expandBody(clause, columns, parameters) };
}
