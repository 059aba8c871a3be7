/** Ground axioms for the total order on values that are not integers. */

import * as smt from '../../smt/build.ts';
import { type Formula, type Term, termKey, visit } from '../../smt/formula.ts';
import type { Hypothesis } from '../../smt/obligation.ts';
import { sameSort } from '../../smt/sort.ts';
import { less, ORDER } from './sorts.ts';

/**
 * Instantiates asymmetry, totality and transitivity of `<` for the terms that the formulas compare.
 */
export function orderAxioms(formulas: readonly Formula[]): readonly Hypothesis[] {
  const terms = comparedTerms(formulas);
  const laws: Formula[] = [];
  for (const one of terms) {
    const ofSameSort = terms.filter(({ sort }) => sameSort(sort, one.sort));
    for (const other of ofSameSort) {
      const isAsymmetric = smt.not(smt.and([less(one, other), less(other, one)]));
      const isTotal = smt.or([smt.equal(one, other), less(one, other), less(other, one)]);
      const isTransitive = (third: Term): Formula =>
        smt.implies(smt.and([less(one, other), less(other, third)]), less(one, third));
      laws.push(isAsymmetric, isTotal, ...ofSameSort.map(isTransitive));
    }
  }
  if (laws.length === 0) return [];
  return [{ name: 'order', formula: smt.and(laws), text: 'values are ordered one after another' }];
}

/** Returns the distinct operands of `<`. A conditional operand stands for both of its branches. */
function comparedTerms(formulas: readonly Formula[]): readonly Term[] {
  const operands = new Map<string, Term>();
  const add = (term: Term): void => {
    if (term.kind === 'compound' && term.operator.kind === 'ite') term.args.slice(1).forEach(add);
    else operands.set(termKey(term), term);
  };
  for (const formula of formulas) {
    visit(formula, (term) => {
      if (isOrder(term) && term.kind === 'compound') term.args.forEach(add);
    });
  }
  return [...operands.values()];
}

/** Checks whether a term applies the uninterpreted order `less`. */
export function isOrder(term: Term): boolean {
  return (
    term.kind === 'compound' &&
    term.operator.kind === 'apply' &&
    term.operator.function.name === ORDER
  );
}
