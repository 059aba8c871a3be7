/**
 * Finite sets and how many elements they have: what a count is of. Two majorities of the members of a role have a member in common, and
 * that is all that agreement by majorities rests on.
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
import { applied } from '../encode/sorts.ts';

export function setSort(element: Sort): Sort {
  return namedSort(`set of ${sortKey(element)}`);
}

/** What is counted, as one value. */
export function elementOf(terms: readonly Term[]): Term {
  const [only, ...others] = terms;
  if (only !== undefined && others.length === 0) return only;
  return tuple(tupleSort(terms.map(({ sort }) => sort)), terms);
}

export function isIn(element: Term, set: Term): Formula {
  return applied('in', [element, set], boolSort);
}

export function sizeOf(set: Term): Term {
  return applied('size', [set], intSort);
}

/** Of sets of members of a role that has so many. */
export function overlap(member: Sort, members: Term): Formula {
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

/** A set has no fewer elements than one in it, and as many only if it is the same; of size 0 is what has no element. */
export function inclusion(element: Sort): readonly Formula[] {
  const one = variable('one', setSort(element));
  const other = variable('other', setSort(element));
  const any = variable('any', element);
  const isWithin = (inner: Term, outer: Term): Formula =>
    forall([any], implies(isIn(any, inner), isIn(any, outer)));
  return [
    forall(
      [one, other],
      implies(
        isWithin(one, other),
        or([
          less(sizeOf(one), sizeOf(other)),
          and([equal(sizeOf(one), sizeOf(other)), isWithin(other, one)]),
        ]),
      ),
    ),
    forall([any, one], implies(isIn(any, one), less(integer(0), sizeOf(one)))),
    forall([one], or([equal(sizeOf(one), integer(0)), exists([any], isIn(any, one))])),
  ];
}
