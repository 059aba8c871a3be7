/**
 * Relations that a clause reads as a bound for others only: `floor(w), s >= w` or `!(lowest(w), s < w)`. When it moves, most facts
 * are on the same side of it as before.
 */
import { type Expression, variablesOf } from '../../../ir/expression.ts';
import type { Goal } from '../../goal.ts';
import type { Moved } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from './clause-plan.ts';

export type MatchGoal = Extract<Goal, { readonly kind: 'match' }>;

/** The tests that are all for which the clause reads the goal, as a bound: `floor(w), s >= w`. Null if it wants more of it. */
export function testsOf({ goals, head }: ClausePlan, goal: MatchGoal): readonly Goal[] | null {
  const names = new Set(goal.args.flatMap(variablesOf));
  const isAbout = (expressions: readonly Expression[]): boolean =>
    expressions.flatMap(variablesOf).some((name) => names.has(name));
  const tests = goals.filter((each) => each.kind === 'test' && isAbout([each.expression]));
  const others = goals.filter((each) => each !== goal && !tests.includes(each));
  const isElsewhere =
    isAbout(head.row) ||
    others.some((each) => {
      if (each.kind === 'match') return isAbout(each.args);
      if (each.kind === 'absent') return isAbout([...each.args, ...each.tests]);
      return each.kind === 'bind' && (names.has(each.variable) || isAbout([each.value]));
    });
  // `w == s + 1` would say what `s` is.
  const isBinding = tests.some((each) => each.kind === 'test' && isEquation(each.expression));
  const isJoined = others.some(({ kind }) => kind === 'match');
  return tests.length > 0 && isJoined && !isElsewhere && !isBinding ? tests : null;
}

function isEquation(expression: Expression): boolean {
  return expression.kind === 'binary' && expression.operator === '==';
}

/** Says which of two values is the greater one. */
export function isComparison(expression: Expression): boolean {
  return expression.kind === 'binary' && ['<', '<=', '>', '>='].includes(expression.operator);
}

interface Bound extends Moved {
  /** The column of the changed relation that says it. */
  readonly by: number;
}

/** The goal whose facts one integer of the changed relation bounds; null if there is more to it. */
export function boundOf(
  { join, plan }: ModuleContext,
  others: readonly Goal[],
  changed: MatchGoal | Extract<Goal, { readonly kind: 'absent' }>,
  tests: readonly Goal[],
): Bound | null {
  const [test] = tests;
  if (tests.length !== 1 || test?.kind !== 'test') return null;
  const { expression } = test;
  if (expression.kind !== 'binary' || !isComparison(expression)) return null;
  const { left, right } = expression;
  if (left.kind !== 'variable' || right.kind !== 'variable') return null;
  const isInteger = (slot: number, column: number): boolean =>
    join.columnTypes(slot)[column]?.kind === 'int';
  const columnOf = (args: readonly Expression[], { name }: typeof left): number =>
    args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  const by = Math.max(columnOf(changed.args, left), columnOf(changed.args, right));
  const isAlone = changed.args.every((arg, at) => at === by || arg.kind === 'wildcard');
  if (by === -1 || !isAlone || !isInteger(changed.slot, by)) return null;
  const bounded = columnOf(changed.args, left) === -1 ? left : right;
  for (const goal of others) {
    if (goal.kind !== 'match' || plan.isSmall[goal.slot] === true) continue;
    const { isEvent, groups } = join.tableOf(goal.slot).options;
    const column = columnOf(goal.args, bounded);
    if (column === -1 || isEvent || groups !== null || !isInteger(goal.slot, column)) continue;
    const bound = join.tableOf(changed.slot);
    const value = bound.column('e', by);
    const between = [
      'let low = Infinity, high = -Infinity, count = 0;',
      `${bound.eachChange('e')} { count += e.n - e.o; if (${value} < low) low = ${value}; if (${value} > high) high = ${value}; }`,
    ];
    return { between, by, args: goal.args, column };
  }
  return null;
}
