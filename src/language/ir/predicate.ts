/** Syntactic helpers for the Boolean expressions in clause bodies. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import type { Clause } from './clause.ts';
import type { Expression } from './expression.ts';

/** Flattens nested `&&` into its operands. */
export function conjuncts(expression: Expression): readonly Expression[] {
  return expression.kind === 'binary' && expression.operator === '&&'
    ? [...conjuncts(expression.left), ...conjuncts(expression.right)]
    : [expression];
}

/** Returns the conjuncts of all conditions in a clause's body. */
export function conditionsOf({ body }: Clause): readonly Expression[] {
  return body.flatMap((literal) =>
    literal.kind === 'condition' ? conjuncts(literal.expression) : [],
  );
}

export function isConstant({ kind }: Expression): boolean {
  return kind === 'int' || kind === 'bool' || kind === 'string';
}

/** Tests for syntactic equality. A variable differs from a parameter of the same name. */
export function sameExpression(one: Expression, other: Expression): boolean {
  return canonicalJson(one) === canonicalJson(other);
}

/** Removes syntactic duplicates, keeping the first of each. */
export function distinctExpressions(expressions: readonly Expression[]): readonly Expression[] {
  const groups = groupBy(expressions, (expression) => canonicalJson(expression));
  return Array.from(groups.values(), (group) => at(group, 0));
}
