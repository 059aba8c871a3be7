/**
 * The encoding of clauses takes operations to be total, but a literal with an undefined operand does not
 * hold (docs/reference/language.md#partial-operations). Explicit tests close that gap.
 */

import { call, is } from '../../../language/ir/build.ts';
import { expressionsIn, type Literal } from '../../../language/ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import { undefinedCase } from '../../../language/ir/partial-operations.ts';
import type { Invariant, Program } from '../../../language/ir/program.ts';

const comparisons: readonly string[] = ['==', '!=', '<', '<=', '>', '>='];

/** The runs that a proof covers: all, or those in which no `+` or `-` of a clause overflows. */
export type CoveredRuns = 'all' | 'without overflow';

/** Returns calls of `defined` that all hold exactly if the expressions have values. */
export function definednessOf(
  program: Program,
  expressions: readonly Expression[],
  runs: CoveredRuns = 'all',
): readonly Expression[] {
  const total = runs === 'all' ? comparisons : [...comparisons, '+', '-'];
  return expressions.flatMap((of) => {
    if (of.kind === 'tuple' || (of.kind === 'binary' && total.includes(of.operator))) {
      return definednessOf(program, subexpressions(of), runs);
    }
    const isConstant = evaluateInteger(of, parameterValues(program)).kind === 'ok';
    return isConstant || undefinedCase(program, of) === null ? [] : [call('defined', of)];
  });
}

/** Returns the same invariant, in which each part also tests that its operations are defined. */
export function withDefinedness(program: Program, invariant: Invariant): Invariant {
  const { body, conclusion, counted } = invariant;
  const tested = (literals: readonly Literal[], values: readonly Expression[] = []) => [
    ...literals,
    ...definednessOf(program, [...literals.flatMap(expressionsIn), ...values]).map(is),
  ];
  return {
    ...invariant,
    body: tested(body),
    conclusion: tested(conclusion),
    ...(counted && { counted: { ...counted, body: tested(counted.body, counted.of) } }),
  };
}
