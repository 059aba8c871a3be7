/**
 * Recognizes relations that a clause reads only as a bound on other facts, such as a watermark:
 * `floor(w), s >= w` or `!(lowest(w), s < w)`. When a bound moves, most facts stay on the same side
 * of it.
 */

import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import type { Goal, MatchGoal } from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';

/**
 * Returns the tests that use the goal as a bound, as in `floor(w), s >= w`. Null if the clause uses
 * the goal's variables in any other way.
 */
export function boundTestsOf({ goals, head }: ClausePlan, goal: MatchGoal): readonly Goal[] | null {
  const names = new Set(goal.args.flatMap(variablesOf));
  const mentionsGoal = (expressions: readonly Expression[]): boolean =>
    expressions.flatMap(variablesOf).some((name) => names.has(name));
  const tests = goals.filter((each) => each.kind === 'test' && mentionsGoal([each.expression]));
  const others = goals.filter((each) => each !== goal && !tests.includes(each));
  const isElsewhere =
    mentionsGoal(head.row) ||
    others.some((each) => {
      if (each.kind === 'match') return mentionsGoal(each.args);
      if (each.kind === 'absent') return mentionsGoal([...each.args, ...each.tests]);
      return each.kind === 'bind' && (names.has(each.variable) || mentionsGoal([each.value]));
    });
  // An equation such as `w == s + 1` determines `s` instead of bounding it.
  const isBinding = tests.some((each) => each.kind === 'test' && isEquation(each.expression));
  const isJoined = others.some(({ kind }) => kind === 'match');
  return tests.length > 0 && isJoined && !isElsewhere && !isBinding ? tests : null;
}

function isEquation(expression: Expression): boolean {
  return expression.kind === 'binary' && expression.operator === '==';
}

/** Whether the expression is an order comparison. */
export function isComparison(expression: Expression): boolean {
  return expression.kind === 'binary' && ['<', '<=', '>', '>='].includes(expression.operator);
}
