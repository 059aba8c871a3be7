/** How the facts came about that a node held at some time: out of other facts and messages of that time or before. */

import { atomOf } from '../../ir/clause.ts';
import { and, equal, forall, implies, or, variable } from '../../smt/build.ts';
import { type Formula, type Term, termKey } from '../../smt/formula.ts';
import { substitute } from '../../smt/substitute.ts';
import { encodeClauses } from '../encode/clause.ts';
import type { Atom, Clause, Relation } from '../encode/relational.ts';
import { applied } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { Fitting, pickedBy } from './claim.ts';
import type { History } from './history.ts';
import { encodedRelation } from './role-clauses.ts';
import { anyFact, type Said, someOf } from './tick.ts';

/** Names of the history, and how what nodes held of them came about. */
export class Origins {
  readonly names: ReadonlySet<string>;
  readonly #history: History;

  /** Of the relations given, and of the messages that they came from; the less is said, the sooner the solver is through. */
  constructor(history: History, relations: Iterable<string>) {
    const all = new Set(relations);
    for (const name of [...all]) {
      if (history.messages.has(name)) continue;
      for (const each of readBy(history, name)) if (history.messages.has(each)) all.add(each);
    }
    this.names = all;
    this.#history = history;
  }

  said(holds: (atom: Atom) => Formula): readonly Said[] {
    const { scope, clauses, messages } = this.#history;
    return scope.role.relations
      .filter(({ name }) => this.names.has(name) && clauses.has(name) && !messages.has(name))
      .filter(({ name }) => !this.#restsOnItself(name))
      .flatMap((each) => this.#origin(encodedRelation(each), holds));
  }

  /** By relations alone: a message is a reason of its own, and a chain of reasons must end. */
  #restsOnItself(name: string): boolean {
    const history = this.#history;
    const reasons = (of: string): readonly string[] =>
      readBy(history, of).filter((each) => this.names.has(each) && !history.messages.has(each));
    const seen = new Set(reasons(name));
    for (const each of seen) {
      if (each === name) return true;
      for (const next of reasons(each)) seen.add(next);
    }
    return false;
  }

  #origin(relation: Relation, holds: (atom: Atom) => Formula): readonly Said[] {
    const history = this.#history;
    const clauses = (history.clauses.get(relation.name) ?? []).flatMap((clause) =>
      encodeClauses(history.scope, clause, () => []),
    );
    const args = anyFact(relation);
    const body = ({ body: atoms, conditions }: Clause): Formula =>
      and([
        ...atoms.filter((atom) => this.names.has(atom.relation.name)).map(holds),
        ...conditions.map(({ formula }) => formula),
      ]);
    const derivation = (
      clause: Clause,
      patterns: readonly Term[],
      terms: readonly Term[],
    ): Formula => {
      const fitting = new Fitting(clause.variables);
      fitting.add(patterns, terms);
      return someOf(
        clause,
        and([...fitting.equations, body(clause)].map((each) => fitting.of(each))),
      );
    };
    const laws: Formula[] = [];
    const ways = clauses.map((clause) => {
      const picked = pickedBy(clause.aggregates);
      const way = derivation(
        clause,
        clause.head.args.map((arg) => substitute(arg, picked)),
        args,
      );
      const [only, ...others] = clause.aggregates;
      if (only?.operator !== 'count' || others.length > 0) return way;
      // What was counted: of several moments at which the fact held, the first. Nothing, if it came about in another way.
      const element = elementOf(only.of);
      const counted = applied(`counted for ${clause.name}`, args, setSort(element.sort));
      const isCount = new Set(only.results.map(termKey));
      const at = clause.head.args.findIndex((arg) => isCount.has(termKey(arg)));
      const any = variable('any', element.sort);
      const group = clause.head.args.filter((_, index) => index !== at);
      const groupOfAny = args.filter((_, index) => index !== at);
      laws.push(
        forall(
          [any, ...args],
          implies(
            and([holds({ relation, args }), isIn(any, counted)]),
            derivation(clause, [...group, element], [...groupOfAny, any]),
          ),
        ),
      );
      const count = args[at];
      return count === undefined ? way : and([way, equal(count, sizeOf(counted))]);
    });
    const from = forall(args, implies(holds({ relation, args }), or(ways)));
    return [from, ...laws].map((formula, at) => ({
      name: `origin of ${relation.name}, ${at}`,
      formula,
    }));
  }
}

function readBy({ clauses }: History, head: string): readonly string[] {
  return (clauses.get(head) ?? []).flatMap(({ body }) =>
    body.flatMap((literal) => atomOf(literal)?.relation ?? []),
  );
}
