/**
 * Encodes aggregates with a default. `size(count<s> default 0 over d(g), g) :- ..` has one result
 * for each group in `d`. It becomes two clauses: one for the groups that have rows, and one for the
 * empty groups. Both read `d`, so that a partitioning key must also fit `d`.
 */

import { freeVariables, type Term, termKey } from '../../smt/formula.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import type { Aggregate, Atom, Clause, NegatedAtom } from './relational.ts';
import { coerce } from './sorts.ts';

/**
 * Splits a clause with aggregates into the non-empty and the empty case. `values` are the
 * defaults.
 */
export function splitDefault(
  clause: Clause,
  over: Atom,
  values: readonly Term[],
): readonly [Clause, Clause] {
  const results = clause.aggregates.flatMap((aggregate) => aggregate.results);
  const known = new Set(over.args.flatMap(freeVariables).map(termKey));
  const instead = substitution(
    results.flatMap((result, index) => {
      const value = values[index];
      return value === undefined ? [] : [[result, coerce(value, result.sort)] as const];
    }),
  );
  const changing = clause.body.filter(({ relation }) => !relation.constant);
  // A body often repeats `over`. Negating that atom would contradict the empty case itself.
  const others = changing.filter(({ relation }) => relation.name !== over.relation.name);
  const rows = others.length > 0 ? others : changing;
  return [
    { ...clause, body: [...clause.body, over] },
    {
      ...clause,
      name: `${clause.name}, empty group`,
      head: { ...clause.head, args: clause.head.args.map((arg) => substitute(arg, instead)) },
      body: [over],
      negated: isLeast(clause.aggregates, values) ? [] : rows.map((row) => absent(row, known)),
      conditions: [],
      aggregates: [],
    },
  ];
}

/**
 * Checks for a count with a default of at most 1. It can only grow when rows appear, so the empty
 * case needs no negation. Any other default may exceed a later result, and the negated atoms then
 * make the clause non-monotonic.
 */
function isLeast(aggregates: readonly Aggregate[], values: readonly Term[]): boolean {
  return (
    aggregates.every(({ operator }) => operator === 'count') &&
    values.every((value) => value.kind === 'integer' && value.value < 2)
  );
}

/** Negates a row. Arguments that the group does not determine become wildcards. */
function absent({ relation, args }: Atom, known: ReadonlySet<string>): NegatedAtom {
  return {
    relation,
    args: args.map((arg) =>
      freeVariables(arg).every((inside) => known.has(termKey(inside))) ? arg : null,
    ),
  };
}
