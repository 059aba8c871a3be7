/**
 * Constructors for the clauses, literals and expressions that rewrites generate. Load profiles are
 * keyed by clause id, so the ids chosen here matter to the cost model.
 */

import type { Atom, Clause, ClauseKind, HeadArgument, Literal } from './clause.ts';
import { type BinaryOperator, type Expression, int, ME, variable, WILDCARD } from './expression.ts';
import type { Channel, Relation, Role } from './program.ts';
import type { Column } from './type.ts';

type Args = readonly (Expression | HeadArgument)[];

/** Builds `relation(args) :- body`. Pass an `id` if the relation has several clauses. */
export function now(
  relation: string,
  args: Args,
  body: readonly Literal[],
  id: string = relation,
): Clause {
  return clause('now', id, relation, args, body);
}

/** Builds `relation(args) :+ body`. */
export function next(
  relation: string,
  args: Args,
  body: readonly Literal[],
  id: string = relation,
): Clause {
  return clause('next', id, relation, args, body);
}

/** Builds `channel@destination(args) :~ body`. */
export function send(
  channel: string,
  destination: Expression,
  args: Args,
  body: readonly Literal[],
): Clause {
  const local = sendToSelf(channel, args, body);
  return { ...local, head: { ...local.head, destination } };
}

/** Builds `role name of member { clauses }`, a component without declarations. */
export function componentRole(member: string, name: string, clauses: readonly Clause[]): Role {
  const noDeclarations = { relations: [], statics: [], timers: [], initial: [] };
  return { name, external: false, size: null, of: member, parts: null, ...noDeclarations, clauses };
}

/** Builds a non-durable relation without functional dependencies. */
export function volatile(name: string, columns: readonly Column[]): Relation {
  return { name, columns, dependencies: [], durable: false };
}

/** Builds a channel with the default flags: it may lose, duplicate and reorder messages. */
export function unreliable(
  name: string,
  columns: readonly Column[],
  ends: Pick<Channel, 'from' | 'to'>,
): Channel {
  const flags = { lossy: true, duplicating: true, ordered: false, bag: false };
  return { name, columns, dependencies: [], ...ends, flags, route: [] };
}

/** Builds `channel@me(args) :~ body`, a message to another component of the same member. */
export function sendToSelf(channel: string, args: Args, body: readonly Literal[]): Clause {
  return clause('send', channel, channel, args, body);
}

/** Builds `relation(args) :+ relation(args), guard`: facts persist as long as `guard` holds. */
export function persistWhile(
  relation: string,
  args: readonly Expression[],
  guard: Literal,
): Clause {
  return next(relation, args, [holds(relation, args), guard], `${relation}Stays`);
}

function clause(
  kind: ClauseKind,
  id: string,
  relation: string,
  args: Args,
  body: readonly Literal[],
): Clause {
  const head = {
    relation,
    args: args.map((arg) => (isHeadArgument(arg) ? arg : plain(arg))),
    destination: kind === 'send' ? ME : null,
  };
  return { id, kind, head, body, written: 'clause' };
}

function isHeadArgument(arg: Expression | HeadArgument): arg is HeadArgument {
  return arg.kind === 'plain' || arg.kind === 'aggregate' || arg.kind === 'index';
}

export function plain(value: Expression): HeadArgument {
  return { kind: 'plain', value };
}

export function variables(names: readonly string[]): readonly Expression[] {
  return names.map(variable);
}

/** Builds one wildcard per column. */
export function wildcardsFor(columns: readonly unknown[]): readonly Expression[] {
  return columns.map(() => WILDCARD);
}

export function atom(relation: string, args: readonly Expression[]): Atom {
  return { relation, args, at: null };
}

/** Builds the literal `relation(args)`. */
export function holds(relation: string, args: readonly Expression[]): Literal {
  return { kind: 'atom', atom: atom(relation, args) };
}

/** Builds the literal `!relation(args)`. */
export function lacks(relation: string, args: readonly Expression[]): Literal {
  return { kind: 'negated', atom: atom(relation, args) };
}

/** Builds a condition literal. */
export function is(expression: Expression): Literal {
  return { kind: 'condition', expression };
}

export function binary(left: Expression, operator: BinaryOperator, right: Expression): Expression {
  return { kind: 'binary', operator, left, right };
}

export function call(name: string, ...args: readonly Expression[]): Expression {
  return { kind: 'call', function: name, args };
}

/**
 * Builds `count<columns>`, or `count<1>` if there are no columns. If `over` is not null, the
 * aggregate gets `default 0 over` that atom.
 */
export function count(columns: readonly Expression[], over: Atom | null): HeadArgument {
  const of = columns.length === 0 ? [int(1)] : columns;
  const fallback = over === null ? null : { value: int(0), over };
  return { kind: 'aggregate', aggregate: 'count', of, fallback };
}

/** Builds the aggregate `min<of>`. */
export function minAggregate(of: readonly Expression[]): HeadArgument {
  return { kind: 'aggregate', aggregate: 'min', of, fallback: null };
}

/** Builds the aggregate `max<of>`. */
export function maxAggregate(of: readonly Expression[]): HeadArgument {
  return { kind: 'aggregate', aggregate: 'max', of, fallback: null };
}
