/** Drops the definitions that cannot matter to a query, as in cone-of-influence reduction. */

import { groupBy } from '../../../base/collections.ts';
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
  readonly defines?: Defined & { readonly signs: readonly ('+' | '-')[] };
}

/** A predicate, and the relation that it describes at some time. */
export interface Defined {
  readonly predicate: string;
  readonly relation: string;
}

/** Names the formulas, and marks them as part of a definition. */
export function defining(
  { predicate, relation }: Defined,
  signs: readonly ('+' | '-')[],
  formulas: readonly Formula[],
): readonly Axiom[] {
  return formulas.map((formula) => ({
    name: predicate,
    formula,
    defines: { predicate, relation, signs },
  }));
}

/** Returns the axioms that can matter, each with its distance from the goal and the other hypotheses. */
export function sliceFor(goal: Formula, axioms: readonly Axiom[]): readonly Axiom[] {
  const definitions = groupBy(
    axioms.flatMap((axiom) => {
      const { predicate, signs = [] } = axiom.defines ?? {};
      return signs.map((sign) => ({ use: sign + predicate, axiom }));
    }),
    ({ use }) => use,
  );
  const distances = new Map<Axiom, number>();
  const visit = (axiom: Axiom, distance: number): void => {
    if ((distances.get(axiom) ?? Infinity) <= distance) return;
    distances.set(axiom, distance);
    queue.push(axiom);
  };
  const queue: Axiom[] = [];
  visit({ name: 'the goal', formula: not(goal) }, 0);
  for (const axiom of axioms) if (axiom.defines === undefined) visit(axiom, 0);
  // The loop also takes the axioms that it adds.
  for (const user of queue) {
    const own = user.defines;
    for (const use of signedPredicates(user.formula)) {
      if (use.slice(1) === own?.predicate) continue;
      for (const { axiom } of definitions.get(use) ?? []) {
        const isFurther = own !== undefined && own.relation !== axiom.defines?.relation;
        visit(axiom, (distances.get(user) ?? 0) + (isFurther ? 1 : 0));
      }
    }
  }
  return axioms.flatMap((axiom) => {
    const distance = distances.get(axiom);
    return distance === undefined ? [] : [{ ...axiom, distance }];
  });
}

const signedPredicates = memoized((formula: Formula) => signedIn(normalForm(formula), '+'));

function signedIn(formula: Formula, sign: string): readonly string[] {
  if (isOperator(formula, 'apply')) return [sign + formula.operator.function.name];
  if (formula.kind !== 'compound') return [];
  return formula.args.flatMap((arg) => signedIn(arg, isOperator(formula, 'not') ? '-' : sign));
}
