/**
 * Provenance axioms for proofs by ticks: every fact in the history was derived by one of its
 * clauses from facts and messages that are also in the history.
 */

import { reachable } from '../../../base/graph.ts';
import { atomOf } from '../../../language/ir/clause.ts';
import { and, equal, forall, implies, or, truth, variable } from '../../smt/build.ts';
import { type Formula, type Term, termKey, type Variable } from '../../smt/formula.ts';
import { substitute } from '../../smt/substitute.ts';
import { encodeClauses } from '../encode/clause.ts';
import type { Atom, Clause, Relation } from '../encode/relational.ts';
import { uninterpreted } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { extremumSubstitution } from './claim.ts';
import { columnVariables, derivationFormula } from './formulas.ts';
import type { History } from './history.ts';
import { type Horizon, historyFact } from './induction-step.ts';
import { encodedRelation } from './role-clauses.ts';
import { type Axiom, defining } from './slice.ts';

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

  axioms(until: Horizon): readonly Axiom[] {
    const holds = (atom: Atom): Formula => historyFact(until, atom);
    const { scope, clauses, messages } = this.#history;
    return scope.role.relations
      .filter(({ name }) => this.names.has(name) && clauses.has(name) && !messages.has(name))
      .filter(({ name }) => !this.#isRecursive(name))
      .flatMap((each) =>
        defining(
          { predicate: `${until} ${each.name}`, relation: each.name },
          ['+'],
          this.#origin(encodedRelation(each), holds),
        ),
      );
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

  #origin(relation: Relation, holds: (atom: Atom) => Formula): readonly Formula[] {
    const history = this.#history;
    const clauses = (history.clauses.get(relation.name) ?? []).flatMap((clause) =>
      encodeClauses(history.scope, clause, () => []),
    );
    const args = columnVariables(relation);
    const fact = holds({ relation, args });
    const alternatives: Formula[] = [];
    const laws: Formula[] = [];
    for (const clause of clauses) {
      const covered = clause.body.filter((atom) => this.names.has(atom.relation.name));
      const body = and([...covered.map(holds), ...clause.conditions.map(({ formula }) => formula)]);
      const picked = extremumSubstitution(clause.aggregates);
      const head = clause.head.args.map((arg) => substitute(arg, picked));
      const derived = derivationFormula(clause, body, head, args);
      const count = countOrigin(clause, body, fact, args);
      alternatives.push(count === null ? derived : and([derived, count.isSize]));
      if (count !== null) laws.push(count.elementsAreDerived);
    }
    const hasOrigin = forall(args, implies(fact, or(alternatives)));
    return [hasOrigin, ...laws];
  }
}

/**
 * Describes the set that a clause counted when `fact`, whose columns are `args`, first held. It is
 * empty if another clause derived the fact. Returns null unless the only aggregate is a `count`.
 */
function countOrigin(clause: Clause, body: Formula, fact: Formula, args: readonly Variable[]) {
  const [only, ...others] = clause.aggregates;
  if (only?.operator !== 'count' || others.length > 0) return null;
  const element = elementOf(only.of);
  const counted = uninterpreted(`counted for ${clause.name}`, args, setSort(element.sort));
  const results = new Set(only.results.map(termKey));
  const countColumn = clause.head.args.findIndex((arg) => results.has(termKey(arg)));
  const groupOf = (terms: readonly Term[]) => terms.filter((_, column) => column !== countColumn);
  const any = variable('any value', element.sort);
  const isCounted = and([fact, isIn(any, counted)]);
  const patterns = [...groupOf(clause.head.args), element];
  const isDerived = derivationFormula(clause, body, patterns, [...groupOf(args), any]);
  const count = args[countColumn];
  return {
    isSize: count === undefined ? truth : equal(count, sizeOf(counted)),
    elementsAreDerived: forall([any, ...args], implies(isCounted, isDerived)),
  };
}

function readBy({ clauses }: History, head: string): readonly string[] {
  return (clauses.get(head) ?? []).flatMap(({ body }) =>
    body.flatMap((literal) => atomOf(literal)?.relation ?? []),
  );
}
