/**
 * Guesses which columns grow or shrink as the state grows. These are the columns that every clause
 * fills with a count, sum, minimum or maximum, or with such a column of another relation. With
 * these labels, an aggregating clause and a threshold such as `count >= q` are both monotonic.
 *
 * Soundness does not depend on the guess. If the monotonicity lemma is proved under a labelling for
 * every clause that derives a labelled relation, then each fact has a larger one in the larger
 * state, by induction over stages. Channels and relations derived elsewhere keep their declared
 * labels.
 */

import { folds } from '../../ir/operator.ts';
import { type Term, termKey } from '../../smt/formula.ts';
import type { Aggregate, Atom, Clause, Column, NegatedAtom, Relation } from './relational.ts';

type Growth = Column['growth'];

/** The label of each column, by relation. Null means that there is no constraint yet. */
type Labels = ReadonlyMap<string, readonly (Growth | null)[]>;

/** Returns the clauses of a component with growth labels on the relations that they derive. */
export function inferGrowth(clauses: readonly Clause[]): readonly Clause[] {
  const local = clauses.filter(({ kind }) => kind !== 'send');
  let labels: Labels = new Map(
    local.map(({ head }) => [head.relation.name, head.relation.columns.map(() => null)]),
  );
  // This terminates, because a label only moves from null to a direction and then to `fixed`.
  for (let changed = true; changed; ) {
    const next = relabel(local, labels);
    changed = JSON.stringify([...next]) !== JSON.stringify([...labels]);
    labels = next;
  }
  return clauses.map((clause) => withLabels(clause, labels));
}

/** Runs one round, which labels each head from the labels of its body. */
function relabel(clauses: readonly Clause[], labels: Labels): Labels {
  const next = new Map(labels);
  for (const clause of clauses) {
    const { relation, args } = clause.head;
    const known = next.get(relation.name) ?? [];
    const merged = args.map((arg, index) =>
      join(known[index] ?? null, growthOf(arg, clause, labels)),
    );
    next.set(relation.name, merged);
  }
  return next;
}

function growthOf(arg: Term, clause: Clause, labels: Labels): Growth | null {
  // A constant is compatible with either direction.
  if (arg.kind === 'integer' || arg.kind === 'boolean') return null;
  if (arg.kind !== 'variable') return 'fixed';
  const key = termKey(arg);
  const aggregate = clause.aggregates.find(
    ({ results: [first] }) => first && termKey(first) === key,
  );
  if (aggregate !== undefined) return growthOfAggregate(aggregate);
  const read = clause.body.flatMap(({ relation, args }) =>
    args.flatMap((each, index) =>
      each.kind === 'variable' && termKey(each) === key ? [labelOf(relation, index, labels)] : [],
    ),
  );
  return read.length === 0 ? 'fixed' : read.reduce(join);
}

function growthOfAggregate({ operator }: Aggregate): Growth {
  const { grows } = folds[operator];
  return grows === 'mixed' ? 'fixed' : grows;
}

function labelOf(relation: Relation, index: number, labels: Labels): Growth | null {
  const declared = relation.columns[index]?.growth ?? 'fixed';
  const inferred = labels.get(relation.name);
  return declared !== 'fixed' || inferred === undefined ? declared : (inferred[index] ?? null);
}

/** Joins two labels. Conflicting directions give `fixed`. */
function join(one: Growth | null, other: Growth | null): Growth | null {
  if (one === null) return other;
  return other === null || one === other ? one : 'fixed';
}

function withLabels(clause: Clause, labels: Labels): Clause {
  const relabelled = (relation: Relation): Relation => ({
    ...relation,
    columns: relation.columns.map((column, index) => ({
      ...column,
      growth: labelOf(relation, index, labels) ?? 'fixed',
    })),
  });
  const inAtom = ({ relation, args }: Atom): Atom => ({ relation: relabelled(relation), args });
  return {
    ...clause,
    head: clause.kind === 'send' ? clause.head : inAtom(clause.head),
    body: clause.body.map(inAtom),
    negated: clause.negated.map(
      ({ relation, args }): NegatedAtom => ({ relation: relabelled(relation), args }),
    ),
  };
}
