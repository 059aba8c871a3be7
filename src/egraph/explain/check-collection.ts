/**
 * Checks steps of `collectionRule` in proofs, with terms alone: each of a step's premises, proved on its
 * own, replaces equal parts of a sum.
 */

import { childrenFirst, type PayloadKey, type Term, TermIndex } from '../term.ts';
import type { CollectionKind } from '../theories/collection.ts';
import type { Proof, RuleStep } from './proof.ts';

/** How often each term occurs in a sum that is written out, by the term's number. */
type Parts = ReadonlyMap<number, number>;

/** For `own` of `checkProof`, under the name of the operator's rule. */
export function collectionCheck<P>(
  op: string,
  kind: CollectionKind,
  payloadKey?: PayloadKey<P>,
): (step: RuleStep<P>) => boolean {
  const terms = new TermIndex<P>(payloadKey);
  const partsOf = (term: Term<P>): Parts => writeOut(terms, op, term);
  return ({ direction, before, after, premises }) => {
    const [from, to] = direction === 'forward' ? [before, after] : [after, before];
    const [first, last] = [partsOf(from), partsOf(to)];
    const equal = premises.map(
      ({ left, right }: Proof<P>) => [partsOf(left), partsOf(right)] as const,
    );
    if (kind === 'multiset') return leadsTo(first, equal, last);
    return absorbs(first, equal, last) && absorbs(last, equal, first);
  };
}

/** The parts of a sum, those of sums within it too. */
function writeOut<P>(terms: TermIndex<P>, op: string, root: Term<P>): Parts {
  const isSum = (term: Term<P>): boolean => term.op === op && term.payload === undefined;
  if (!isSum(root)) return new Map([[terms.number(root), 1]]);
  const sums = new Map<Term<P>, Parts>();
  for (const sum of childrenFirst(root, (part) => !isSum(part))) {
    const parts = new Map<number, number>();
    for (const child of sum.children) {
      const below = sums.get(child) ?? new Map([[terms.number(child), 1]]);
      for (const [part, count] of below) parts.set(part, (parts.get(part) ?? 0) + count);
    }
    sums.set(sum, parts);
  }
  return sums.get(root) ?? new Map();
}

type Equal = readonly (readonly [left: Parts, right: Parts])[];

/** Replaces the left side of each premise by its right side, in order. */
function leadsTo(first: Parts, equal: Equal, last: Parts): boolean {
  const counts = new Map(first);
  const add = (parts: Parts, sign: 1 | -1): boolean => {
    for (const [part, count] of parts) {
      const sum = (counts.get(part) ?? 0) + sign * count;
      if (sum < 0) return false;
      if (sum === 0) counts.delete(part);
      else counts.set(part, sum);
    }
    return true;
  };
  if (!equal.every(([left, right]) => add(left, -1) && add(right, 1))) return false;
  return (
    counts.size === last.size && [...last].every(([part, count]) => counts.get(part) === count)
  );
}

/** Whether a set stays equal to itself when all of `wanted` is added: what it contains adds its equal. */
function absorbs(set: Parts, equal: Equal, wanted: Parts): boolean {
  const known = new Set(set.keys());
  const has = (parts: Parts): boolean => [...parts.keys()].every((part) => known.has(part));
  for (let size = -1; size !== known.size; ) {
    size = known.size;
    for (const [left, right] of equal) {
      if (!has(left) && !has(right)) continue;
      for (const part of [...left.keys(), ...right.keys()]) known.add(part);
    }
  }
  return has(wanted);
}
