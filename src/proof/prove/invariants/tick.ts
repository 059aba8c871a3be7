/**
 * Encodes one tick of a node in first-order logic: the facts that hold, the messages that it sends,
 * and the facts that it leaves for the next tick. Each relation is a predicate defined by the
 * completion of its clauses (Clark, "Negation as Failure", 1978). Omitting an axiom only leaves a
 * predicate less constrained, which is sound.
 */

import { defined } from '../../../base/assert.ts';
import type { Relation as Declared } from '../../../language/ir/program.ts';
import { hasLattice } from '../../../language/ir/type.ts';
import { and, equalAll, falsity, forall, implies, not, or, truth } from '../../smt/build.ts';
import { type Formula, freeVariables, type Term, termKey } from '../../smt/formula.ts';
import type { Atom, Clause, NegatedAtom } from '../encode/relational.ts';
import { aggregateAxioms, mergeAxioms } from './aggregates.ts';
import {
  columnVariables,
  derivationFormula,
  existsOf,
  type Facts,
  forAllOf,
  predicate,
} from './formulas.ts';
import { encodedRelation, type RoleClause, type RoleClauses } from './role-clauses.ts';
import { type Axiom, defining } from './slice.ts';

/**
 * Translates a body. `holds` translates the positive atoms, and negated atoms are read in `tick`.
 */
export function bodyFormula(
  { body, negated, conditions }: Pick<Clause, 'body' | 'negated' | 'conditions'>,
  holds: (atom: Atom, at: number) => Formula,
  tick: Tick | null,
): Formula {
  return and([
    ...body.map(holds),
    ...negated.map((atom) => tick?.absent(atom) ?? falsity),
    ...conditions.map(({ formula }) => formula),
  ]);
}

/** The predicates and axioms of one tick. `label` prefixes its symbols. */
export class Tick {
  readonly #role: RoleClauses;
  readonly #label: string;

  constructor(role: RoleClauses, label: string) {
    this.#role = role;
    this.#label = label;
  }

  /** States that the fact holds in this tick. For a channel, the message arrives or is sent. */
  holds(name: string, args: readonly Term[]): Formula {
    return predicate(this.symbolOf(name), args);
  }

  /** Returns the name of the predicate for `holds`. */
  symbolOf(name: string): string {
    return `${this.#label} ${name}`;
  }

  /** States that the tick starts with the fact, from the previous tick or from disk. */
  kept(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} kept ${name}`, args);
  }

  /** States that the tick derives the fact for the next tick. */
  leaves(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} leaves ${name}`, args);
  }

  /** States that this is the node's first tick. */
  get isFirst(): Formula {
    return predicate(`${this.#label} is first`, []);
  }

  /** States that this is the first tick after a restart. */
  get isRestart(): Formula {
    return predicate(`${this.#label} is a restart`, []);
  }

  atom({ relation, args }: Atom): Formula {
    const { name } = relation;
    const kind = this.#role.kindOf(name);
    // Every value of a role's sort is a member.
    if (kind === 'members') return truth;
    if (kind === 'static') return predicate(`static ${name}`, args);
    if (relation.delay !== undefined) {
      return predicate(`${this.#label} after ${relation.delay} since ${name}`, args);
    }
    return relation.earlier === true ? this.kept(name, args) : this.holds(name, args);
  }

  body(clause: RoleClause): Formula {
    const body = bodyFormula(clause, (atom) => this.atom(atom), this);
    const { unless } = clause;
    if (unless === undefined) return body;
    const group = new Set(freeVariables(body).map(termKey));
    const others = unless.variables.filter((each) => !group.has(termKey(each)));
    return and([body, not(existsOf({ variables: others }, this.body(unless)))]);
  }

  absent({ relation, args }: NegatedAtom): Formula {
    const any = columnVariables(relation);
    const all = args.map((arg, at) => arg ?? defined(any[at], 'there is one variable per column'));
    return forall(
      any.filter((_, at) => args[at] === null),
      not(this.atom({ relation, args: all })),
    );
  }

  /** Returns the axioms that define a relation or an outbound channel in this tick. */
  definition(declared: Declared): readonly Axiom[] {
    const { name } = declared;
    const args = columnVariables(encodedRelation(declared));
    const starts = declared.durable ? this.isFirst : or([this.isFirst, this.isRestart]);
    const initial = this.#role.initial.filter((each) => each.relation.name === name);
    const given = or([
      this.#role.next.has(name) ? this.kept(name, args) : falsity,
      ...initial.map((each) => and([starts, equalAll(args, each.args)])),
    ]);
    return this.#define(declared, this.symbolOf(name), this.#role.now.get(name) ?? [], {
      given,
      laws: (derived) => [
        forall(
          args,
          implies(this.#role.next.has(name) ? this.kept(name, args) : falsity, derived(args)),
        ),
        ...initial.map((each) => implies(starts, derived(each.args))),
      ],
    });
  }

  /** Returns the axioms that define the facts which this tick leaves for the next one. */
  nextTickDefinition(declared: Declared): readonly Axiom[] {
    const clauses = this.#role.next.get(declared.name) ?? [];
    const symbol = `${this.#label} leaves ${declared.name}`;
    return this.#define(declared, symbol, clauses, { given: falsity, laws: () => [] });
  }

  /** States that the clause derives a fact in this tick. */
  derives(clause: RoleClause, args: readonly Term[]): Formula {
    return clause.aggregates.length === 0
      ? derivationFormula(clause, this.body(clause), clause.head.args, args)
      : this.#result(clause, args);
  }

  /** Defines a predicate as the facts that are `given` or that the clauses derive, merged by lattices. */
  #define(
    declared: Declared,
    symbol: string,
    clauses: readonly RoleClause[],
    { given, laws }: { given: Formula; laws: (derived: Facts) => readonly Formula[] },
  ): readonly Axiom[] {
    const merges = hasLattice(declared.columns);
    if (merges && !this.#role.hasExtremes(declared)) return [];
    const facts: Facts = (args) => predicate(symbol, args);
    const unmerged = merges ? `${symbol} unmerged` : symbol;
    const derived: Facts = (args) => predicate(unmerged, args);
    const args = columnVariables(encodedRelation(declared));
    const origins = or([given, ...clauses.map((clause) => this.derives(clause, args))]);
    const derives = (clause: RoleClause): Formula =>
      clause.aggregates.length === 0
        ? forAllOf(clause, implies(this.body(clause), derived(clause.head.args)))
        : forall(args, implies(this.#result(clause, args), derived(args)));
    return [
      ...defining(
        { predicate: unmerged, relation: declared.name },
        ['+'],
        [forall(args, implies(derived(args), origins))],
      ),
      ...defining(
        { predicate: unmerged, relation: declared.name },
        ['-'],
        [...laws(derived), ...clauses.map(derives)],
      ),
      ...defining(
        { predicate: symbol, relation: declared.name },
        ['+', '-'],
        [
          ...clauses.flatMap((clause) => this.#aggregateAxioms(clause)),
          ...(merges ? mergeAxioms(declared, symbol, derived, facts) : []),
        ],
      ),
    ];
  }

  /**
   * States that `args` is a result of this clause's aggregate. Other clauses may have the same
   * head.
   */
  #result(clause: RoleClause, args: readonly Term[]): Formula {
    return predicate(`${this.#label} result of ${clause.name}`, args);
  }

  #aggregateAxioms(clause: RoleClause): readonly Formula[] {
    if (clause.aggregates.length === 0) return [];
    const result: Facts = (values) => this.#result(clause, values);
    const { mayOverflow } = this.#role;
    return aggregateAxioms({
      clause,
      body: this.body(clause),
      result,
      label: this.#label,
      mayOverflow,
    });
  }
}
