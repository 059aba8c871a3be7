/**
 * Provenance axioms for proofs by ticks: every fact in the history was derived by one of its
 * clauses from facts and messages that are also in the history.
 */

import { reachable } from '../../../base/graph.ts';
import { atomOf } from '../../../language/ir/clause.ts';
import { and, equal, forall, implies, or, variable } from '../../smt/build.ts';
import { type Formula, termKey } from '../../smt/formula.ts';
import { substitute } from '../../smt/substitute.ts';
import { encodeClauses } from '../encode/clause.ts';
import type { Atom, Clause, NamedFormula, Relation } from '../encode/relational.ts';
import { uninterpreted } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { extremumSubstitution } from './claim.ts';
import type { History } from './history.ts';
import { encodedRelation } from './role-clauses.ts';
import { columnVariables, derivationFormula } from './tick.ts';

/** A set of history relations, and the provenance axioms for them. */
export class Origins {
  readonly names: ReadonlySet<string>;
  readonly #history: History;

  /**
   * Covers the given relations and the channels that they read. Fewer axioms make the solver
   * faster.
   */
  constructor(history: History, relations: Iterable<string>) {
    const all = new Set(relations);
    for (const name of [...all]) {
      if (history.messages.has(name)) continue;
      for (const each of readBy(history, name)) if (history.messages.has(each)) all.add(each);
    }
    this.names = all;
    this.#history = history;
  }

  /** Returns the axioms. `holds` states that an atom is in the history. */
  axioms(holds: (atom: Atom) => Formula): readonly NamedFormula[] {
    const { scope, clauses, messages } = this.#history;
    return scope.role.relations
      .filter(({ name }) => this.names.has(name) && clauses.has(name) && !messages.has(name))
      .filter(({ name }) => !this.#isRecursive(name))
      .flatMap((each) => this.#origin(encodedRelation(each), holds));
  }

  /**
   * Checks for recursion through relations, for which instantiating the axioms would not terminate.
   * Messages have no provenance axiom, so they end a chain.
   */
  #isRecursive(name: string): boolean {
    const history = this.#history;
    const sources = (of: string): readonly string[] =>
      readBy(history, of).filter((each) => this.names.has(each) && !history.messages.has(each));
    return reachable(sources(name), sources).has(name);
  }

  #origin(relation: Relation, holds: (atom: Atom) => Formula): readonly NamedFormula[] {
    const history = this.#history;
    const clauses = (history.clauses.get(relation.name) ?? []).flatMap((clause) =>
      encodeClauses(history.scope, clause, () => []),
    );
    const args = columnVariables(relation);
    const body = ({ body: atoms, conditions }: Clause): Formula =>
      and([
        ...atoms.filter((atom) => this.names.has(atom.relation.name)).map(holds),
        ...conditions.map(({ formula }) => formula),
      ]);
    const laws: Formula[] = [];
    const alternatives = clauses.map((clause) => {
      const picked = extremumSubstitution(clause.aggregates);
      const derived = derivationFormula(
        clause,
        body(clause),
        clause.head.args.map((arg) => substitute(arg, picked)),
        args,
      );
      const [only, ...others] = clause.aggregates;
      if (only?.operator !== 'count' || others.length > 0) return derived;
      // The set that was counted when the fact first held. It is empty if another clause derived
      // the fact.
      const element = elementOf(only.of);
      const counted = uninterpreted(`counted for ${clause.name}`, args, setSort(element.sort));
      const isCount = new Set(only.results.map(termKey));
      const at = clause.head.args.findIndex((arg) => isCount.has(termKey(arg)));
      const any = variable('any', element.sort);
      const group = clause.head.args.filter((_, index) => index !== at);
      const groupOfAny = args.filter((_, index) => index !== at);
      const isCounted = and([holds({ relation, args }), isIn(any, counted)]);
      const isDerived = derivationFormula(
        clause,
        body(clause),
        [...group, element],
        [...groupOfAny, any],
      );
      laws.push(forall([any, ...args], implies(isCounted, isDerived)));
      const count = args[at];
      return count === undefined ? derived : and([derived, equal(count, sizeOf(counted))]);
    });
    const from = forall(args, implies(holds({ relation, args }), or(alternatives)));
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
