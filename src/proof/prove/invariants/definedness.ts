/**
 * The encoding of clauses takes operations to be total, but a literal with an undefined operand does not
 * hold (docs/reference/language.md#partial-operations). Explicit tests close that gap.
 */

import { call, is } from '../../../language/ir/build.ts';
import { expressionsIn, type Literal } from '../../../language/ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import { undefinedCases } from '../../../language/ir/partial-operations.ts';
import type { Invariant, Program } from '../../../language/ir/program.ts';

const comparisons: readonly string[] = ['==', '!=', '<', '<=', '>', '>='];

/**
 * The runs that a proof covers: all, those in which no arithmetic of a clause overflows, or those in
 * which no external function fails either.
 */
export type CoveredRuns = 'all' | 'without overflow' | 'without failure';

/** Returns calls of `defined` that all hold exactly if the expressions have values. */
export function definednessOf(
  program: Program,
  expressions: readonly Expression[],
  runs: CoveredRuns = 'all',
): readonly Expression[] {
  return expressions.flatMap((of) => {
    if (of.kind === 'tuple' || (of.kind === 'binary' && comparisons.includes(of.operator))) {
      return definednessOf(program, subexpressions(of), runs);
    }
    const isConstant = evaluateInteger(of, parameterValues(program)).kind === 'ok';
    const cases = [...undefinedCases(program, of, () => runs === 'without failure')];
    const isPartial = cases.some((each) => runs === 'all' || !each.endsWith('overflows'));
    return isPartial && !isConstant ? [call('defined', of)] : [];
  });
}

/**
 * Returns the same invariant, in which each part also tests that its operations are defined. A lemma is
 * never executed, so its integers are unbounded and its functions total.
 */
export function withDefinedness(program: Program, invariant: Invariant): Invariant {
  if (program.lemmas.includes(invariant)) return invariant;
  const tested = (literals: readonly Literal[]) => [
    ...literals,
    ...definednessOf(program, literals.flatMap(expressionsIn)).map(is),
  ];
  return { ...invariant, body: tested(invariant.body), conclusion: tested(invariant.conclusion) };
}
