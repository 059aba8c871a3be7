/**
 * The existence dependency lemma: a relation is empty when the inputs are empty
 * (docs/correctness.md#batching).
 */

import { and, not, variable } from '../../smt/build.ts';
import { type Hypothesis, type Obligation, obligation } from '../../smt/obligation.ts';
import { boolSort } from '../../smt/sort.ts';
import { type Clause, conjoinByName, showAtoms } from '../encode/relational.ts';

export interface ExistenceLemma {
  readonly rule: string;
  readonly clause: Clause;
  /** The inputs, and the relations already known to be empty without input. */
  readonly silent: ReadonlySet<string>;
  readonly given?: readonly Hypothesis[];
}

/**
 * Builds the obligation that a clause derives nothing while the `silent` relations are empty. A
 * next-tick clause reads the previous tick, about which nothing is assumed, so it is refuted.
 */
export function existenceDependency({
  rule,
  clause,
  silent,
  given = [],
}: ExistenceLemma): Obligation {
  const present = clause.body.map((atom, index) => ({
    atom,
    holds: variable(`${atom.relation.name} (${index})`, boolSort),
  }));
  const empty = present
    .filter(
      ({ atom: { relation } }) =>
        clause.kind !== 'next' && (relation.event === true || silent.has(relation.name)),
    )
    .map(({ atom, holds }) => ({ name: `${atom.relation.name} is empty`, formula: not(holds) }));
  return obligation({
    rule,
    lemma: 'existence dependency',
    title: `${clause.name} derives nothing without input`,
    hypotheses: [...given, ...conjoinByName(empty)],
    goal: not(
      and([
        ...present.map(({ holds }) => holds),
        ...clause.negated.map((atom, index) =>
          not(variable(`!${atom.relation.name} (${index})`, boolSort)),
        ),
        ...clause.conditions.map(({ formula }) => formula),
      ]),
    ),
    show: showAtoms([...clause.body, clause.head], ''),
  });
}
