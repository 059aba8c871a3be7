/** Ground axioms for the total order on values that are not integers. */

import * as smt from '../../smt/build.ts';
import { type Formula, type Term, termKey, visit } from '../../smt/formula.ts';
import type { Hypothesis } from '../../smt/obligation.ts';
import { sortKey } from '../../smt/sort.ts';
import { less, ORDER } from './sorts.ts';

/**
 * Instantiates asymmetry, totality and transitivity of `<` for the terms that the formulas compare.
 */
export function orderAxioms(formulas: readonly Formula[]): readonly Hypothesis[] {
  const compared = new Map<string, Term>();
  const note = (term: Term): void => {
    if (term.kind === 'compound' && term.operator.kind === 'ite') term.args.slice(1).forEach(note);
    else compared.set(termKey(term), term);
  };
  for (const formula of formulas) {
    visit(formula, (term) => {
      if (isOrder(term) && term.kind === 'compound') term.args.forEach(note);
    });
  }
  const terms = [...compared.values()];
  const laws = terms.flatMap((one) =>
    terms
      .filter((other) => sortKey(other.sort) === sortKey(one.sort))
      .flatMap((other) => [
        smt.not(smt.and([less(one, other), less(other, one)])),
        smt.or([smt.equal(one, other), less(one, other), less(other, one)]),
        ...terms
          .filter((third) => sortKey(third.sort) === sortKey(one.sort))
          .map((third) =>
            smt.implies(smt.and([less(one, other), less(other, third)]), less(one, third)),
          ),
      ]),
  );
  if (laws.length === 0) return [];
  return [{ name: 'order', formula: smt.and(laws), text: 'values are ordered one after another' }];
}

/** Checks whether a term applies the uninterpreted order `less`. */
export function isOrder(term: Term): boolean {
  return (
    term.kind === 'compound' &&
    term.operator.kind === 'apply' &&
    term.operator.function.name === ORDER
  );
}
