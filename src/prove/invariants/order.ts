/** The order of values that aren't integers, for questions with quantifiers: by their places in it, which are integers. */

import { equal, forall, less, variable } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort, sortKey } from '../../smt/sort.ts';
import { isOrder } from '../encode/order-axioms.ts';
import { applied } from '../encode/sorts.ts';

/** A run has finitely many values, so each has a place, and two that differ have two. */
export function byPlaces(formulas: readonly Formula[]): {
  readonly formulas: readonly Formula[];
  readonly laws: readonly Formula[];
} {
  const sorts = new Map<string, Sort>();
  const place = (term: Term): Term => {
    sorts.set(sortKey(term.sort), term.sort);
    return applied('place', [term], intSort);
  };
  const replaced = (term: Term): Term => {
    if (term.kind !== 'compound') return term;
    const args = term.args.map(replaced);
    const [left, right] = args;
    return isOrder(term) && left !== undefined && right !== undefined
      ? less(place(left), place(right))
      : { ...term, args };
  };
  const all = formulas.map(replaced);
  const laws = [...sorts.values()].map((sort) => {
    const any = variable('any', sort);
    return forall([any], equal(applied('at place', [place(any)], sort), any));
  });
  return { formulas: all, laws };
}
