/**
 * Recognizes relations that a clause reads only as a bound on other facts, such as a watermark:
 * `floor(w), s >= w` or `!(lowest(w), s < w)`. When a bound moves, most facts stay on the same side
 * of it.
 */

import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { type Goal, type MatchGoal, namesIn } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';

/**
 * Returns the tests that use the goal as a bound, as in `floor(w), s >= w`. Null if the clause uses
 * the goal's variables in any other way.
 */
export function boundTestsOf({ goals, head }: ClausePlan, goal: MatchGoal): readonly Goal[] | null {
  const names = new Set(namesIn(goal));
  const isOfGoal = (name: string): boolean => names.has(name);
  if (head.row.flatMap(variablesOf).some(isOfGoal)) return null;
  const others = goals.filter((other) => other !== goal);
  if (!others.some(({ kind }) => kind === 'match')) return null;
  const uses = others.filter((other) => namesIn(other).some(isOfGoal));
  // An equation such as `w == s + 1` determines `s` instead of bounding it.
  const areBounding = uses.every((use) => use.kind === 'test' && !isEquation(use.expression));
  return uses.length > 0 && areBounding ? uses : null;
}

function isEquation(expression: Expression): boolean {
  return expression.kind === 'binary' && expression.operator === '==';
}

/** Whether the expression is an order comparison. */
export function isComparison(expression: Expression): boolean {
  return expression.kind === 'binary' && ['<', '<=', '>', '>='].includes(expression.operator);
}
