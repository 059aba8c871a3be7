/**
 * The garbage collection lemma: a deleted fact could not have taken part in any later derivation.
 * The program then derives the same facts as one that deletes nothing.
 *
 * The obligation spans two ticks. The fact is deleted in the first, and a clause reads it in a
 * later one. Inflationary facts of the first tick still hold then, with their columns moved in the
 * known direction. For example, `served(k) :- low(m), pending(k, n), n >= m` cannot read a fact
 * that was deleted for `n < m` if `low` only rises. With `n <= m` the lemma is refuted.
 *
 * Dependencies of the relation itself are not assumed, because they may fail without the deletions.
 */

import { defined } from '../../../base/assert.ts';
import { and, atLeast, atMost, equal, not, variable } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import {
  type Atom,
  absenceInstances,
  atom,
  type Clause,
  conjoinByName,
  copyClause,
  fdInstances,
  type NegatedAtom,
  showAtoms,
} from '../encode/relational.ts';

/** How a column of an inflationary fact may change. `free` means that nothing is known. */
export type Drift = 'fixed' | 'up' | 'down' | 'free';

export interface GarbageCollectionLemma {
  readonly rule: string;
  /** A clause whose body is one condition for a deletion, and whose head is the deleted fact. */
  readonly deletion: Clause;
  /** A clause that reads the relation. `at` selects the positive or negated atom. */
  readonly reader: Clause;
  readonly at: { readonly kind: 'atom' | 'negated'; readonly index: number };
  /** The drift of each column of each inflationary relation. */
  readonly inflationary: ReadonlyMap<string, readonly Drift[]>;
}

export function deletedFactIsDead(lemma: GarbageCollectionLemma): Obligation {
  const { rule, at, inflationary } = lemma;
  const { name } = lemma.deletion.head.relation;
  const deletion = withoutDependencies(copyClause(lemma.deletion, '1'), name);
  const reader = withoutDependencies(copyClause(lemma.reader, '2'), name);
  const read: NegatedAtom = defined(
    at.kind === 'atom' ? reader.body[at.index] : reader.negated[at.index],
    'an atom of the clause',
  );
  const later = deletion.body.flatMap((each, index) => laterFact(each, index, inflationary));
  const present = [...reader.body, ...later.map((each) => each.atom)];
  const isDeleted = [...deletion.conditions, ...absenceInstances(deletion.body, deletion.negated)];
  const readsDeletedFact = read.args.flatMap((arg, index) => {
    const deleted = deletion.head.args[index];
    return arg === null || deleted === undefined ? [] : [equal(arg, deleted)];
  });
  const otherNegated = reader.negated.filter(
    (_, index) => at.kind === 'atom' || index !== at.index,
  );
  const readerFires = [...reader.conditions, ...absenceInstances(present, otherNegated)];
  const isUsedLater = and([
    ...isDeleted.map(({ formula }) => formula),
    ...later.map((each) => each.drifts),
    ...readsDeletedFact,
    ...readerFires.map(({ formula }) => formula),
  ]);
  return obligation({
    rule,
    lemma: 'forgetting',
    title: `${reader.name} derives nothing from a ${name} that ${lemma.deletion.name} deleted`,
    hypotheses: conjoinByName([...fdInstances(deletion.body), ...fdInstances(present)]),
    goal: not(isUsedLater),
    show: [
      ...showAtoms(deletion.body, 'given up: '),
      ...showAtoms([deletion.head], 'given up: '),
      ...showAtoms([...reader.body, reader.head], 'later: '),
    ],
  });
}

/** Returns the later version of a static or inflationary fact, and nothing for any other fact. */
function laterFact(
  { relation, args }: Atom,
  index: number,
  inflationary: ReadonlyMap<string, readonly Drift[]>,
): readonly { readonly atom: Atom; readonly drifts: Formula }[] {
  const drifts = relation.constant
    ? relation.columns.map((): Drift => 'fixed')
    : inflationary.get(relation.name);
  if (drifts === undefined) return [];
  const bounds: Formula[] = [];
  const laterArgs = args.map((arg, column): Term => {
    const drift = drifts[column] ?? 'free';
    if (drift === 'fixed') return arg;
    const moved = variable(`${relation.name} (${index}.${column}) later`, arg.sort);
    if (drift !== 'free' && arg.sort.kind === 'int') {
      bounds.push(drift === 'up' ? atLeast(moved, arg) : atMost(moved, arg));
    }
    return moved;
  });
  return [{ atom: atom(relation, laterArgs), drifts: and(bounds) }];
}

function withoutDependencies(clause: Clause, name: string): Clause {
  const freed = <A extends NegatedAtom>(each: A): A =>
    each.relation.name === name
      ? { ...each, relation: { ...each.relation, dependencies: [] } }
      : each;
  return {
    ...clause,
    head: freed(clause.head),
    body: clause.body.map(freed),
    negated: clause.negated.map(freed),
  };
}
