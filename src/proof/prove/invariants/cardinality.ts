/**
 * Axioms for finite sets and their sizes, which give meaning to `count`. The central one is quorum
 * intersection: two majorities of a role's members have a member in common.
 */

import {
  add,
  and,
  equal,
  exists,
  forall,
  implies,
  integer,
  less,
  or,
  tuple,
  variable,
} from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { boolSort, intSort, namedSort, type Sort, sortKey, tupleSort } from '../../smt/sort.ts';
import { uninterpreted } from '../encode/sorts.ts';

export function setSort(element: Sort): Sort {
  return namedSort(`set of ${sortKey(element)}`);
}

/** Combines the counted terms into one value, using a tuple if there are several. */
export function elementOf(terms: readonly Term[]): Term {
  const [only, ...others] = terms;
  if (only !== undefined && others.length === 0) return only;
  return tuple(tupleSort(terms.map(({ sort }) => sort)), terms);
}

export function isIn(element: Term, set: Term): Formula {
  return uninterpreted('in', [element, set], boolSort);
}

export function sizeOf(set: Term): Term {
  return uninterpreted('size', [set], intSort);
}

/** States that two sets of members intersect if their sizes add up to more than `members`. */
export function quorumIntersection(member: Sort, members: Term): Formula {
  const one = variable('one', setSort(member));
  const other = variable('other', setSort(member));
  const common = variable('common', member);
  return forall(
    [one, other],
    implies(
      less(members, add([sizeOf(one), sizeOf(other)])),
      exists([common], and([isIn(common, one), isIn(common, other)])),
    ),
  );
}

/**
 * States that a subset is smaller than its superset or equal to it, and that exactly the empty set
 * has size 0.
 */
export function subsetAxioms(element: Sort): readonly Formula[] {
  const one = variable('one', setSort(element));
  const other = variable('other', setSort(element));
  const any = variable('any', element);
  const isWithin = (inner: Term, outer: Term): Formula =>
    forall([any], implies(isIn(any, inner), isIn(any, outer)));
  const isSmaller = less(sizeOf(one), sizeOf(other));
  const isSame = and([equal(sizeOf(one), sizeOf(other)), isWithin(other, one)]);
  return [
    forall([one, other], implies(isWithin(one, other), or([isSmaller, isSame]))),
    forall([any, one], implies(isIn(any, one), less(integer(0), sizeOf(one)))),
    forall([one], or([equal(sizeOf(one), integer(0)), exists([any], isIn(any, one))])),
  ];
}
