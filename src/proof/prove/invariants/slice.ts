/** Drops the definitions that cannot matter to a query, as in cone-of-influence reduction. */

import { repeatUntilStable } from '../../../base/collections.ts';
import { memoized } from '../../../base/memoized.ts';
import { not } from '../../smt/build.ts';
import { type Formula, isOperator } from '../../smt/formula.ts';
import { normalForm } from '../../smt/instantiate/normal-form.ts';
import type { Hypothesis } from '../../smt/instantiate/refute.ts';

/** A hypothesis, which may be part of the definition of a predicate. */
export interface Axiom extends Hypothesis {
  /**
   * It matters only if another formula asserts a fact of the predicate (`+`), or relies on the absence of
   * one (`-`). It then justifies or derives such facts.
   */
  readonly defines?: { readonly predicate: string; readonly signs: readonly ('+' | '-')[] };
}

/** Names the formulas, and marks them as part of a definition. */
export function defining(
  predicate: string,
  signs: readonly ('+' | '-')[],
  formulas: readonly Formula[],
): readonly Axiom[] {
  return formulas.map((formula) => ({ name: predicate, formula, defines: { predicate, signs } }));
}

export function sliceFor(goal: Formula, axioms: readonly Axiom[]): readonly Axiom[] {
  const used = new Set(signedPredicates(not(goal)));
  const kept = new Set<Axiom>();
  repeatUntilStable(kept, () => {
    for (const axiom of axioms) {
      const { predicate, signs } = axiom.defines ?? {};
      if (kept.has(axiom) || signs?.some((sign) => used.has(sign + predicate)) === false) continue;
      kept.add(axiom);
      for (const each of signedPredicates(axiom.formula)) {
        if (each.slice(1) !== predicate) used.add(each);
      }
    }
  });
  return axioms.filter((each) => kept.has(each));
}

const signedPredicates = memoized((formula: Formula) => signedIn(normalForm(formula), '+'));

function signedIn(formula: Formula, sign: string): readonly string[] {
  if (isOperator(formula, 'apply')) return [sign + formula.operator.function.name];
  if (formula.kind !== 'compound') return [];
  return formula.args.flatMap((arg) => signedIn(arg, isOperator(formula, 'not') ? '-' : sign));
}
