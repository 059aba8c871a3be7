/**
 * Checks the proof steps of `collectionRule` on terms alone. Each premise of a step is proved
 * separately, and replaces some summands by equal ones.
 */

import { childrenFirst, type PayloadKey, type Term, TermIndex } from '../term.ts';
import type { CollectionKind } from '../theories/collection.ts';
import type { Proof, RuleStep } from './proof.ts';

/** The summands of a flattened sum: a map from term number to multiplicity. */
type Summands = ReadonlyMap<number, number>;

/**
 * Creates the step checker for `collectionRule(op, kind)`. Pass it in `ProofChecks.custom` under
 * that rule's name.
 */
export function collectionCheck<P>(
  op: string,
  kind: CollectionKind,
  payloadKey?: PayloadKey<P>,
): (step: RuleStep<P>) => boolean {
  const terms = new TermIndex<P>(payloadKey);
  const summandsOf = (term: Term<P>): Summands => flatten(terms, op, term);
  return ({ direction, before, after, premises }) => {
    const [from, to] = direction === 'forward' ? [before, after] : [after, before];
    const [first, last] = [summandsOf(from), summandsOf(to)];
    const equations = premises.map(
      ({ left, right }: Proof<P>) => [summandsOf(left), summandsOf(right)] as const,
    );
    if (kind === 'multiset') return rewritesTo(first, equations, last);
    return absorbs(first, equations, last) && absorbs(last, equations, first);
  };
}

/** Flattens nested sums into their summands. */
function flatten<P>(terms: TermIndex<P>, op: string, root: Term<P>): Summands {
  const isSum = (term: Term<P>): boolean => term.op === op && term.payload === undefined;
  if (!isSum(root)) return new Map([[terms.number(root), 1]]);
  const sums = new Map<Term<P>, Summands>();
  for (const sum of childrenFirst(root, (summand) => !isSum(summand))) {
    const summands = new Map<number, number>();
    for (const child of sum.children) {
      const below = sums.get(child) ?? new Map([[terms.number(child), 1]]);
      for (const [summand, count] of below)
        summands.set(summand, (summands.get(summand) ?? 0) + count);
    }
    sums.set(sum, summands);
  }
  return sums.get(root) ?? new Map();
}

type Equations = readonly (readonly [left: Summands, right: Summands])[];

/** Tests whether applying the premises in order, left to right, turns `first` into `last`. */
function rewritesTo(first: Summands, equations: Equations, last: Summands): boolean {
  const counts = new Map(first);
  const add = (summands: Summands, sign: 1 | -1): boolean => {
    for (const [summand, count] of summands) {
      const sum = (counts.get(summand) ?? 0) + sign * count;
      if (sum < 0) return false;
      if (sum === 0) counts.delete(summand);
      else counts.set(summand, sum);
    }
    return true;
  };
  if (!equations.every(([left, right]) => add(left, -1) && add(right, 1))) return false;
  return (
    counts.size === last.size &&
    [...last].every(([summand, count]) => counts.get(summand) === count)
  );
}

/**
 * Tests whether `set` absorbs `wanted`, that is, whether its closure under the premises contains
 * `wanted`.
 */
function absorbs(set: Summands, equations: Equations, wanted: Summands): boolean {
  const known = new Set(set.keys());
  const has = (summands: Summands): boolean =>
    [...summands.keys()].every((summand) => known.has(summand));
  for (let size = -1; size !== known.size; ) {
    size = known.size;
    for (const [left, right] of equations) {
      if (!has(left) && !has(right)) continue;
      for (const summand of [...left.keys(), ...right.keys()]) known.add(summand);
    }
  }
  return has(wanted);
}
