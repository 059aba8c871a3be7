/**
 * Evaluates one tick on symbolic facts, as on the canonical database of a query (Chandra and Merlin,
 * 1977). It derives only facts that are certain, whatever else the node holds or receives.
 */

import { atom, call } from '../../ir/build.ts';
import {
  type Atom,
  type Clause,
  defaultAtoms,
  expressionsIn,
  headColumns,
  type Literal,
} from '../../ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import { type Expression, int, variable, variablesOf } from '../../ir/expression.ts';
import { conjuncts, isConstant } from '../../ir/predicate.ts';
import { printAtom } from '../../ir/print/clause.ts';
import type { Role } from '../../ir/program.ts';
import { isExternal } from '../../ir/schema.ts';
import { membersOf } from '../../ir/size.ts';
import { persistenceOf } from '../clause-shape.ts';
import { type Dataflow, isLatticeColumn, type Stream } from './dataflow.ts';
import { mergeGrowth } from './growth.ts';
import { collectedBy, elementwiseClauses, leastSize } from './lists.ts';
import { COLLECTED, covers, type Premises, replaced, sameTerm, signed, termKey } from './terms.ts';

/**
 * How the members of a role are modeled. A `generic` role has at most three, which stand for any
 * three and have no ordinals. A `concrete` role has all of its members.
 */
export type Membership = 'generic' | 'concrete';

export interface Tick extends Premises {
  readonly role: Role;
  readonly me: Expression;
  /** Distinguishes the unknown values of this tick from those of other ticks. */
  readonly id: Expression;
  readonly membership: Membership;
}

export interface Message {
  readonly to: Expression;
  readonly fact: Atom;
  readonly clause: Clause;
}

export interface TickResult {
  readonly facts: readonly Atom[];
  /** The facts that `:+` clauses add for the next tick. */
  readonly next: readonly Atom[];
  readonly sent: readonly Message[];
  /** The negated atoms and the conditions that could be neither confirmed nor refuted. */
  readonly undecided: readonly { readonly clause: Clause; readonly question: Atom | Expression }[];
}

/** Recursion may build ever larger terms. Stopping early only loses conclusions. */
const roundsMax = 8;
const factsMax = 200;

export function memberTerms(
  flow: Dataflow,
  role: string,
  membership: Membership,
): readonly Expression[] {
  const members = isExternal(flow.program, role) ? 1 : membersOf(flow.program, role);
  const length = membership === 'generic' ? Math.min(3, members) : members;
  return Array.from({ length }, (_, index) => call('#member', int(index)));
}

/** Returns a term below which the value of a lattice column cannot be. */
export function lowerBound(stream: Stream, column: number, value: Expression): Expression {
  if (value.kind !== 'call' || value.function !== mergeName(stream, column)) return value;
  return value.args[0] ?? value;
}

function mergeName({ columns }: Stream, column: number): string {
  return `#merged ${mergeGrowth(columns[column]?.type)}`;
}

/** Returns a fact as a tick sees it: each lattice value is merged with unknown others. */
export function merged(stream: Stream, args: readonly Expression[], tick: Expression): Atom {
  const key = call(stream.name, tick, ...args.filter((_, at) => !isLatticeColumn(stream, at)));
  const seen = args.map((arg, at) =>
    isLatticeColumn(stream, at)
      ? call(mergeName(stream, at), lowerBound(stream, at, arg), int(at), key)
      : arg,
  );
  return atom(stream.name, seen);
}

export function evaluateTick(flow: Dataflow, tick: Tick): TickResult {
  return new Evaluator(flow, tick).run();
}

type Valuation = ReadonlyMap<string, Expression>;

class Evaluator {
  readonly #flow: Dataflow;
  readonly #tick: Tick;
  readonly #facts = new Map<string, Atom>();
  #undecided: TickResult['undecided'][number][] = [];

  constructor(flow: Dataflow, tick: Tick) {
    this.#flow = flow;
    this.#tick = tick;
  }

  run(): TickResult {
    const { role, present, id } = this.#tick;
    const add = ({ relation, args }: Atom): void => {
      const fact = merged(this.#flow.at(role, relation), args, id);
      if (this.#facts.size < factsMax) this.#facts.set(printAtom(fact), fact);
    };
    const derive = (kind: Clause['kind']): readonly Message[] =>
      [...elementwiseClauses(role).values()].flatMap((each) =>
        each.kind === kind && persistenceOf(each) === null ? this.#heads(each) : [],
      );
    for (const fact of present) this.#facts.set(printAtom(fact), fact);
    for (const { relation, args } of role.initial) {
      if (!this.#flow.at(role, relation).isPersisted) continue;
      const terms = args.map((arg) => this.#term(arg));
      add(atom(relation, terms));
    }
    for (let round = 0; round < roundsMax; round++) {
      const factsBefore = this.#facts.size;
      this.#undecided = [];
      for (const { fact } of derive('now')) add(fact);
      if (this.#facts.size === factsBefore) break;
    }
    const next = derive('next').map(({ fact }) => fact);
    const sent = derive('send');
    return { facts: [...this.#facts.values()], next, sent, undecided: this.#undecided };
  }

  #term(expression: Expression, values: Valuation = new Map()): Expression {
    return replaced(expression, (sub) => {
      if (sub.kind === 'me') return this.#tick.me;
      return sub.kind === 'variable' ? values.get(sub.name) : undefined;
    });
  }

  #heads(clause: Clause): readonly Message[] {
    const heads = (body: readonly Literal[], element: Expression | null): readonly Message[] =>
      this.#solve(clause, body, new Map()).map((values) => this.#head(clause, values, element));
    const groups = defaultAtoms(clause).map((each): Literal => ({ kind: 'atom', atom: each }));
    const element = collectedBy(clause);
    if (groups.length === 0) return heads(clause.body, element);
    // With a default, each group has a result, even if the body has no valuation.
    const defaults = heads(groups, null);
    if (element === null) return defaults;
    return [...defaults, ...heads([...groups, ...clause.body], element)];
  }

  /** Returns the head for one valuation. `element` is what the valuation adds to a `collect`. */
  #head(clause: Clause, values: Valuation, element: Expression | null): Message {
    const to = this.#term(clause.head.destination ?? this.#tick.me, values);
    const columns = headColumns(clause).map((column) => this.#term(column, values));
    const args = columns.map((term, column) => {
      if (term.kind !== 'wildcard') return term;
      // The result of an aggregate is an unknown that is named after its tick and its group.
      const group = [this.#tick.id, to, ...columns].map(termKey);
      const result = variable(`#${clause.id} ${column} ${group}`);
      return element === null ? result : call(COLLECTED, this.#term(element, values), result);
    });
    return { to, clause, fact: atom(clause.head.relation, args) };
  }

  /** Matches atoms before it tests anything, so that only tests that matter remain undecided. */
  #solve(clause: Clause, body: readonly Literal[], values: Valuation): readonly Valuation[] {
    if (body.length === 0) return [values];
    const isBound = (each: Expression): boolean =>
      variablesOf(each).every((name) => values.has(name));
    const ready = body.filter((literal) => {
      // An atom binds the variables that are its arguments, so they need no value yet.
      const isBinding = ({ kind }: Expression) => literal.kind === 'atom' && kind === 'variable';
      return expressionsIn(literal).every((each) => isBinding(each) || isBound(each));
    });
    const literal = ready.find(({ kind }) => kind === 'atom' || kind === 'bind') ?? ready[0];
    if (literal === undefined) return [];
    const rest = body.filter((each) => each !== literal);
    return this.#extend(clause, literal, values).flatMap((each) => this.#solve(clause, rest, each));
  }

  #extend(clause: Clause, literal: Literal, values: Valuation): readonly Valuation[] {
    if (literal.kind === 'bind')
      return [new Map(values).set(literal.variable, this.#term(literal.value, values))];
    if (literal.kind === 'condition') {
      return this.#decide(clause, this.#term(literal.expression, values)) ? [values] : [];
    }
    const { relation, args } = literal.atom;
    const facts = this.#factsOf(relation);
    if (literal.kind === 'atom') return facts.flatMap((fact) => this.#match(args, fact, values));
    if (literal.kind !== 'negated') return [];
    const question = atom(
      relation,
      args.map((arg) => this.#term(arg, values)),
    );
    if (this.#tick.absent.some((each) => covers(each, question))) return [values];
    if (!facts.some((fact) => covers(question, fact))) this.#undecided.push({ clause, question });
    return [];
  }

  #factsOf(name: string): readonly Atom[] {
    const { role, membership } = this.#tick;
    const rows =
      this.#flow.at(role, name).kind === 'members'
        ? memberTerms(this.#flow, name, membership).map((member) => [member])
        : (role.statics.find((each) => each.name === name)?.facts ?? []);
    const known = [...this.#facts.values()].filter(({ relation }) => relation === name);
    return [...known, ...rows.slice(0, factsMax).map((row) => atom(name, row))];
  }

  #match(args: readonly Expression[], fact: Atom, before: Valuation): readonly Valuation[] {
    const values = new Map(before);
    for (const [column, value] of fact.args.entries()) {
      const arg = args[column];
      if (arg === undefined || arg.kind === 'wildcard') continue;
      if (arg.kind === 'variable' && !values.has(arg.name)) values.set(arg.name, value);
      if (!sameTerm(this.#folded(this.#term(arg, values)), this.#folded(value))) return [];
    }
    return [values];
  }

  /** Evaluates a term if it is a known integer. */
  #folded(term: Expression): Expression {
    const ordinals = replaced(term, (sub) => {
      if (this.#tick.membership === 'generic') return undefined;
      const member = sub.kind === 'call' && sub.function === 'ordinal' ? sub.args[0] : undefined;
      return member?.kind === 'call' && isMember(member) ? member.args[0] : undefined;
    });
    const value = evaluateInteger(ordinals, parameterValues(this.#flow.program));
    return value.kind === 'ok' ? int(value.value) : term;
  }

  /** Returns the value of a condition, or null if it is unknown. */
  #decide(clause: Clause, condition: Expression): boolean | null {
    const { test, holds } = signed(condition);
    const assumed = this.#tick.conditions.flatMap(conjuncts).map((each) => signed(each));
    const value =
      assumed.find((each) => sameTerm(each.test, test))?.holds ?? this.#evaluate(clause, test);
    return value === null ? null : value === holds;
  }

  #evaluate(clause: Clause, test: Expression): boolean | null {
    if (test.kind === 'bool') return test.value;
    if (test.kind === 'binary' && (test.operator === '&&' || test.operator === '||')) {
      const decisive = test.operator === '||';
      const sides = [test.left, test.right].map((side) => this.#decide(clause, side));
      if (sides.includes(decisive)) return decisive;
      return sides.includes(null) ? null : !decisive;
    }
    if (test.kind === 'binary') {
      const [a, b] = [this.#folded(test.left), this.#folded(test.right)];
      if (sameTerm(a, b)) return test.operator === '==';
      if (test.operator === '==' && [a, b].every((each) => isConstant(each) || isMember(each)))
        return false;
      if (test.operator === '<' && a.kind === 'int' && a.value < leastSize(b)) return true;
      if (a.kind === 'int' && b.kind === 'int') return a.value < b.value;
    }
    this.#undecided.push({ clause, question: test });
    return null;
  }
}

function isMember(term: Expression): boolean {
  return term.kind === 'call' && term.function === '#member';
}
