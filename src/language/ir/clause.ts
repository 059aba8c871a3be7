/**
 * Clauses, the Datalog rules of a program. As in Dedalus (Alvaro et al., "Dedalus: Datalog in Time
 * and Space", 2010), a clause is deductive, inductive or asynchronous. See
 * docs/explanations/correctness.md#refinement.
 */

import { type Expression, variablesOf, WILDCARD } from './expression.ts';

/**
 * When the head holds: `now` (`:-`) in the same tick, `next` (`:+`) in the next tick of the same
 * node, and `send` (`:~`) whenever the message arrives.
 */
export type ClauseKind = 'now' | 'next' | 'send';

export type AggregateName = 'count' | 'sum' | 'min' | 'max' | 'collect' | 'choose';

/** The operators that reduce or rank a group of facts: the aggregates and `index`. */
export type FoldName = AggregateName | 'index';

/**
 * An argument of a clause head.
 *
 * An aggregate groups by all plain arguments of the head. `min` and `max` over several expressions
 * compare lexicographically and fill one column per expression. Other aggregates fill one column.
 *
 * `index<e, ..>` is the 0-based rank of `(e, ..)` among the distinct values of this tick, in
 * canonical order. It fills one column, and every other head argument must be a function of its
 * expressions.
 */
export type HeadArgument =
  | { readonly kind: 'plain'; readonly value: Expression }
  | {
      readonly kind: 'aggregate';
      readonly aggregate: AggregateName;
      readonly of: readonly Expression[];
      /**
       * `default 0 over d(g)`: the facts of `over` define the groups, and an empty group gets
       * `value`.
       */
      readonly fallback: { readonly value: Expression; readonly over: Atom } | null;
    }
  | { readonly kind: 'index'; readonly of: readonly Expression[] };

export interface Head {
  readonly relation: string;
  readonly args: readonly HeadArgument[];
  /** The logical id that a `send` clause addresses (`p` in `ask@p(..)`). Null for other clauses. */
  readonly destination: Expression | null;
}

export interface Atom {
  readonly relation: string;
  readonly args: readonly Expression[];
  /**
   * The node that holds the fact (`p` in `commit@p(x, s)`). Null except in invariants and lemmas.
   */
  readonly at: Expression | null;
  /**
   * `ever p1b(a, n)`: matches any fact held or message sent so far. Only in lemmas with scope
   * `now`.
   */
  readonly ever?: true;
  /** `!stable log@a(s)`: the fact was never on disk. Only in negated atoms of lemmas. */
  readonly stable?: true;
}

/**
 * A literal in a clause body.
 *
 * - `atom` matches facts of a relation, channel, timer or role (`acceptor(a)` lists the members).
 * - `negated` holds if no fact matches, once the relation is complete for the tick.
 * - `stable` matches the facts of a durable relation that are on disk.
 * - `expired` is `after MS since r(..)`. It holds once for each fact of `r`, in an arbitrary later
 *   tick.
 * - `condition` is a boolean expression.
 * - `bind` is `x = e`, which defines a new variable.
 */
export type Literal =
  | { readonly kind: 'atom'; readonly atom: Atom }
  | { readonly kind: 'negated'; readonly atom: Atom }
  | { readonly kind: 'stable'; readonly atom: Atom }
  | { readonly kind: 'expired'; readonly delayMs: Expression; readonly atom: Atom }
  | { readonly kind: 'condition'; readonly expression: Expression }
  | { readonly kind: 'bind'; readonly variable: string; readonly value: Expression };

export interface Clause {
  /** An id such as `leader.4`. It is unique in the program and does not depend on other roles. */
  readonly id: string;
  readonly kind: ClauseKind;
  readonly head: Head;
  readonly body: readonly Literal[];
  /**
   * The surface syntax that the clause came from. `persist` is `persist r`, which keeps every fact.
   * `persist-until` is `persist r(..) until g(..)`, which declares garbage collection: deleting the
   * facts must not be observable. Everything else is `clause`.
   */
  readonly written: 'clause' | 'persist' | 'persist-until';
}

/** Returns the atom of a literal, or null for a condition or a binding. */
export function atomOf(literal: Literal): Atom | null {
  return literal.kind === 'condition' || literal.kind === 'bind' ? null : literal.atom;
}

/** Returns the expressions that a literal evaluates or matches. */
export function expressionsIn(literal: Literal): readonly Expression[] {
  if (literal.kind === 'condition') return [literal.expression];
  return literal.kind === 'bind' ? [literal.value] : literal.atom.args;
}

/** Returns the call of a condition `f(..)` or `f(..) == false`, or nothing for another literal. */
export function testsIn(literal: Literal): readonly Extract<Expression, { kind: 'call' }>[] {
  if (literal.kind !== 'condition') return [];
  const { expression } = literal;
  const test =
    expression.kind === 'binary' && expression.right.kind === 'bool' ? expression.left : expression;
  return test.kind === 'call' ? [test] : [];
}

/** Returns the plain positive atoms of `relation` in the body: not negated, `stable` or `after`. */
export function presentAtoms({ body }: Clause, relation: string): readonly Atom[] {
  return body.flatMap((literal) =>
    literal.kind === 'atom' && literal.atom.relation === relation ? [literal.atom] : [],
  );
}

/** Returns the arguments of a head that are neither aggregates nor ranks. */
export function plainArguments({ args }: Head): readonly Expression[] {
  return args.filter((arg) => arg.kind === 'plain').map(({ value }) => value);
}

/**
 * Returns the variables in the head's arguments, aggregates and destination, possibly with repeats.
 */
export function headVariables({ head: { args, destination } }: Clause): readonly string[] {
  const values = args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  return [...values, ...(destination === null ? [] : [destination])].flatMap(variablesOf);
}

/** Returns the distinct variables of the literals, in order of first occurrence. */
export function variablesIn(literals: readonly Literal[]): readonly string[] {
  const all = literals.flatMap((literal) => {
    if (literal.kind === 'condition') return variablesOf(literal.expression);
    if (literal.kind === 'bind') return [literal.variable, ...variablesOf(literal.value)];
    return literal.atom.args.flatMap(variablesOf);
  });
  return [...new Set(all)];
}

/** Returns the positive, negated, stable and expiring atoms of a clause's body. */
export function atomsOf(clause: Clause): readonly Atom[] {
  return clause.body.map(atomOf).filter((atom) => atom !== null);
}

/** Returns the names that a clause's body reads, once per atom. */
export function readsOf(clause: Clause): readonly string[] {
  return atomsOf(clause).map((atom) => atom.relation);
}

/** Returns the atoms after `default .. over`, which list the groups of an aggregate. */
export function defaultAtoms({ head }: Pick<Clause, 'head'>): readonly Atom[] {
  return head.args.flatMap((arg) =>
    arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback.over] : [],
  );
}

/** Returns the names in a clause's body and in the defaults of its aggregates. */
export function namesReadBy(clause: Clause): readonly string[] {
  return [...atomsOf(clause), ...defaultAtoms(clause)].map(({ relation }) => relation);
}

/** Returns the heads of the clauses that read a name. */
export function derivedFrom(clauses: readonly Clause[], name: string): readonly string[] {
  return clauses
    .filter((each) => namesReadBy(each).includes(name))
    .map(({ head }) => head.relation);
}

/** Returns true for `min` and `max`, which compare their expressions lexicographically. */
export function isMinOrMax(argument: HeadArgument): boolean {
  return argument.kind === 'aggregate' && ['min', 'max'].includes(argument.aggregate);
}

/** Returns the number of columns that a head argument fills. */
export function widthOf(argument: HeadArgument): number {
  return argument.kind === 'aggregate' && isMinOrMax(argument) ? argument.of.length : 1;
}

/** Returns one expression per column of the head, with `_` for the result of an aggregate. */
export function headColumns({ head }: Pick<Clause, 'head'>): readonly Expression[] {
  return head.args.flatMap((arg) =>
    arg.kind === 'plain' ? [arg.value] : Array<Expression>(widthOf(arg)).fill(WILDCARD),
  );
}

/** Checks whether a clause is `r(x, ..) :+ r(x, ..)`, which keeps every fact. */
export function isPersist({ kind, head, body: [only, ...others] }: Clause): boolean {
  if (kind !== 'next' || only?.kind !== 'atom' || others.length > 0) return false;
  const names = only.atom.args.map((arg) => (arg.kind === 'variable' ? arg.name : null));
  return (
    only.atom.relation === head.relation &&
    new Set(names).size === names.length &&
    head.args.every(
      (arg, index) =>
        arg.kind === 'plain' && arg.value.kind === 'variable' && arg.value.name === names[index],
    )
  );
}
