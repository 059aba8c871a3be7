/**
 * Recognizes relations that a clause reads only as a bound on other facts, such as a watermark:
 * `floor(w), s >= w` or `!(lowest(k, w), s < w)`. When a bound moves, only the facts between its
 * old and its new value change sides.
 */

import { type Expression, isInequality, variablesOf } from '../../../../language/ir/expression.ts';
import type { Type } from '../../../../language/ir/type.ts';
import {
  type AbsentGoal,
  boundBy,
  type Goal,
  isKnown,
  type MatchGoal,
  namesIn,
  testsOf,
} from '../../goal.ts';
import type { ClausePlan } from './clause-plan.ts';
import type { RolePlan } from './role-plan.ts';
import { hasDistinctVariables } from './solutions.ts';

/** A goal that is read as a bound. */
export interface Bound {
  readonly goal: MatchGoal | AbsentGoal;
  /** The tests that compare it with other facts. */
  readonly tests: readonly Goal[];
  /** The columns that select among several bounds, such as `k` in `low(k, n)`. */
  readonly keyColumns: readonly number[];
}

/** A term of a sum. */
export interface Term {
  readonly sign: '+' | '-';
  readonly value: Expression;
}

/** A goal whose facts can change sides only between the old and the new value of a bound. */
export interface BoundedGoal {
  readonly bound: Bound;
  /** The column of the bound's relation that holds its value. */
  readonly by: number;
  /** The bounded goal, which its arguments identify, and the column that is compared. */
  readonly slot: number;
  readonly args: readonly Expression[];
  readonly column: number;
  /** For each test, the terms to add to the bound to get the value at which the test flips. */
  readonly offsets: readonly (readonly Term[])[];
}

/** Returns the goal as a bound, or null if it has no variable that is only compared. */
export function positiveBound({ goals, head }: ClausePlan, goal: MatchGoal): Bound | null {
  const others = goals.filter((other) => other !== goal);
  if (!others.some(({ kind }) => kind === 'match')) return null;
  // An equation such as `w == s + 1` determines `s` instead of bounding it.
  const isBounding = (use: Goal): boolean => use.kind === 'test' && !isEquation(use.expression);
  const shared = new Set([
    ...head.row.flatMap(variablesOf),
    ...others.filter((other) => !isBounding(other)).flatMap(namesIn),
  ]);
  const own = namesIn(goal).filter((name) => !shared.has(name));
  const tests = others.filter((other) => namesIn(other).some((name) => own.includes(name)));
  const keyColumns = goal.args.flatMap((arg, column) =>
    variablesOf(arg).some((name) => shared.has(name)) ? [column] : [],
  );
  const hasPlainKey = keyColumns.every((column) => goal.args[column]?.kind === 'variable');
  return tests.length > 0 && hasPlainKey ? { goal, tests, keyColumns } : null;
}

/** Returns a negation with tests as a bound. Its key joins the rest of the clause. */
export function negatedBound({ goals }: ClausePlan, goal: AbsentGoal): Bound {
  const others = boundBy(goals);
  const keyColumns = goal.args.flatMap((arg, column) =>
    arg.kind === 'variable' && others.has(arg.name) ? [column] : [],
  );
  return { goal, tests: testsOf(goal), keyColumns };
}

/**
 * Finds the first of the `others` with an integer column that all tests compare with the same
 * column of the bound. Returns null if there is none.
 */
export function boundedGoalOf(
  role: RolePlan,
  others: readonly Goal[],
  bound: Bound,
  canScanRange: (bounded: BoundedGoal) => boolean,
): BoundedGoal | null {
  const { goal: changed, tests, keyColumns } = bound;
  const keys = changed.args.filter((_, column) => keyColumns.includes(column));
  const keyNames = new Set(keys.flatMap(variablesOf));
  // Every fact with the key must count as a bound, and the tests must read only one of its columns.
  if (!hasDistinctVariables(changed.args.filter(({ kind }) => kind !== 'wildcard'))) return null;
  const tested = tests.flatMap(namesIn).filter((name) => !keyNames.has(name));
  const isTested = (arg: Expression): boolean => variablesOf(arg).some((x) => tested.includes(x));
  const by = changed.args.findIndex(isTested);
  const [limit, ...more] = changed.args.filter(isTested).flatMap(variablesOf);
  if (limit === undefined || more.length > 0) return null;
  if (!isInteger(role.columnTypes[changed.slot]?.[by])) return null;
  for (const goal of others) {
    if (goal.kind !== 'match' || role.isSmall[goal.slot] === true) continue;
    const { slot, args } = goal;
    const isGiven = (column: number): boolean =>
      args[column] !== undefined && isKnown(args[column], keyNames);
    // A lookup by key finds one fact, and needs no range.
    if (role.keyColumns[slot]?.every(isGiven)) continue;
    for (const [column, arg] of args.entries()) {
      if (arg.kind !== 'variable' || !isInteger(role.columnTypes[slot]?.[column])) continue;
      const offsets = tests.map((test) => offsetIn(test, arg.name, limit));
      if (isGiven(column) || !offsets.every((offset) => offset !== null)) continue;
      const bounded = { bound, by, slot, args, column, offsets };
      if (canScanRange(bounded)) return bounded;
    }
  }
  return null;
}

/**
 * Solves a comparison such as `s + 1 <= n - w` for `s`, and returns the terms beside `n`. The two
 * must be on different sides: `n - s` could overflow for a fact that is far from the bound.
 */
function offsetIn(test: Goal, bounded: string, limit: string): readonly Term[] | null {
  if (test.kind !== 'test' || test.expression.kind !== 'binary') return null;
  if (!isInequality(test.expression)) return null;
  const { left, right } = test.expression;
  const [near, far] = variablesOf(left).includes(bounded) ? [left, right] : [right, left];
  const beside = (side: Expression, name: string): readonly Term[] | null => {
    const terms = termsOf(side);
    const isAdded = ({ sign, value }: Term): boolean =>
      sign === '+' && value.kind === 'variable' && value.name === name;
    const at = terms.findIndex(isAdded);
    return at === -1 ? null : terms.toSpliced(at, 1);
  };
  const [subtracted, added] = [beside(near, bounded), beside(far, limit)];
  if (subtracted === null || added === null) return null;
  const offset = [...added, ...subtracted.map(negated)];
  const isFixed = ({ value }: Term): boolean =>
    value.kind === 'variable'
      ? value.name !== bounded && value.name !== limit
      : value.kind === 'int' || value.kind === 'parameter';
  return offset.every(isFixed) ? offset : null;
}

function termsOf(value: Expression): readonly Term[] {
  if (value.kind !== 'binary' || !['+', '-'].includes(value.operator)) {
    return [{ sign: '+', value }];
  }
  const right = termsOf(value.right);
  return [...termsOf(value.left), ...(value.operator === '+' ? right : right.map(negated))];
}

function negated({ sign, value }: Term): Term {
  return { sign: sign === '+' ? '-' : '+', value };
}

/** Whether the values of the type are integers, as those of `max<int>` are too. */
function isInteger(type: Type | null | undefined): boolean {
  if (type?.kind !== 'lattice') return type?.kind === 'int';
  const { lattice } = type;
  return (lattice.kind === 'max' || lattice.kind === 'min') && isInteger(lattice.of);
}

function isEquation(expression: Expression): boolean {
  return expression.kind === 'binary' && expression.operator === '==';
}
