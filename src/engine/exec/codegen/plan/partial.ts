/**
 * Finds the expressions and variables of a clause that may be undefined.
 */

import { repeatUntilStable } from '../../../../base/collections.ts';
import { type Expression, variable, variablesOf } from '../../../../language/ir/expression.ts';
import { boundBy } from '../../../../language/ir/pattern.ts';
import type { Goal } from '../../goal.ts';
import type { IsTotal } from '../../total.ts';
import type { ClausePlan } from './clause-plan.ts';

/** Whether the clause has an expression that can fail. */
export function isPartial({ goals, head, defaultDomains }: ClausePlan, isTotal: IsTotal): boolean {
  const expressions = [
    ...head.row,
    ...head.fallbacks.flatMap(({ row }) => row),
    ...defaultDomains.flatMap(({ args }) => args),
    ...goals.flatMap((goal) => {
      if (goal.kind === 'test') return [goal.expression];
      if (goal.kind === 'bind') return [goal.value];
      return goal.kind === 'absent' ? [...goal.args, ...goal.tests] : goal.args;
    }),
  ];
  return !expressions.every(isTotal);
}

/**
 * Rewrites a body so that no join can reject a faulty valuation before it reaches the failure:
 * - A computed argument of a negation that may be undefined moves into an assignment, because
 *   generated code skips a negation whose relation is empty.
 * - A test cannot bind a variable that may be undefined. Other goals would reject that value.
 */
export function exposeFailures(goals: readonly Goal[], isTotal: IsTotal): readonly Goal[] {
  const { isDefined, undefinable } = threeValued(goals, isTotal);
  const added: Goal[] = [];
  const plain = (value: Expression): Expression => {
    if (value.kind === 'variable' || isDefined(value)) return value;
    // No identifier of a program contains a space.
    const name = `negated ${added.length}`;
    added.push({ kind: 'bind', variable: name, value });
    return variable(name);
  };
  const rewritten = goals.map((goal): Goal => {
    if (goal.kind === 'test') return { ...goal, awaited: [...undefinable] };
    return goal.kind === 'absent' ? { ...goal, args: goal.args.map(plain) } : goal;
  });
  return [...rewritten, ...added];
}

/** A body, prepared for evaluation with undefined values. */
export interface ThreeValuedBody {
  /** The goals. No equation that may be undefined binds a variable of a positive goal. */
  readonly goals: readonly Goal[];
  /** The variables that may be undefined. */
  readonly undefinable: ReadonlySet<string>;
  /** Whether the expression has a value in every valuation of the body. */
  readonly isDefined: (expression: Expression) => boolean;
}

/** Finds what may be undefined in a body. */
export function threeValued(goals: readonly Goal[], isTotal: IsTotal): ThreeValuedBody {
  const bound = new Set(
    goals.flatMap((goal) => (goal.kind === 'match' ? goal.args.flatMap(boundBy) : [])),
  );
  const definitions = new Set<Goal>();
  const undefinable = new Set<string>();
  const isDefined = (expression: Expression): boolean =>
    isTotal(expression) && !variablesOf(expression).some((name) => undefinable.has(name));
  repeatUntilStable(bound, () => {
    for (const goal of goals) {
      if (goal.kind !== 'bind' || bound.has(goal.variable)) continue;
      if (!variablesOf(goal.value).every((name) => bound.has(name))) continue;
      bound.add(goal.variable);
      definitions.add(goal);
      if (!isDefined(goal.value)) undefinable.add(goal.variable);
    }
  });
  const rewritten = goals.map((goal) => {
    if (goal.kind === 'test' && !isDefined(goal.expression)) return filter(goal.expression);
    const isEquation = goal.kind === 'bind' && !definitions.has(goal) && !isDefined(goal.value);
    return isEquation ? equation(goal.variable, goal.value) : goal;
  });
  return { goals: rewritten, undefinable, isDefined };
}

/** Returns a test of `name == value` that binds neither side. */
export function equation(name: string, value: Expression): Goal {
  return filter({ kind: 'binary', operator: '==', left: variable(name), right: value });
}

function filter(expression: Expression): Goal {
  return { kind: 'test', expression, awaited: variablesOf(expression) };
}
