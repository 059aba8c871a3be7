/**
 * Goals, which are body literals with relations resolved to slots, and their join order.
 *
 * The order is greedy: filters run as soon as their variables are bound, followed by the smallest
 * or most constrained relation. Events count as small.
 */
import { defined, invariant } from '../../base/assert.ts';
import type { Literal } from '../../language/ir/clause.ts';
import { type Expression, subexpressions, variablesOf } from '../../language/ir/expression.ts';
import { isTotal, neverTotal } from './total.ts';

export type Goal =
  | { readonly kind: 'match'; readonly slot: number; readonly args: readonly Expression[] }
  /** A negation: no fact of the slot matches the arguments and passes all tests. */
  | {
      readonly kind: 'absent';
      readonly slot: number;
      readonly args: readonly Expression[];
      readonly tests: readonly Expression[];
    }
  /** A condition. `x == e` may bind `x` (see `bindingOf`), unless `x` is among `awaited`. */
  | { readonly kind: 'test'; readonly expression: Expression; readonly awaited?: readonly string[] }
  | { readonly kind: 'bind'; readonly variable: string; readonly value: Expression };

export type MatchGoal = Extract<Goal, { readonly kind: 'match' }>;
export type AbsentGoal = Extract<Goal, { readonly kind: 'absent' }>;

export interface OrderOptions {
  /** The variables that are bound before the first goal. */
  readonly bound: Iterable<string>;
  /** The index of the goal that reads the delta and so must come first, or null. */
  readonly first: number | null;
  /** Whether the goal, which reads `slot`, is expected to match few facts. */
  readonly isSmall: (slot: number, goal: Goal) => boolean;
}

/** Whether the goal reads a slot, positively or under negation. */
export function isRelational(goal: Goal): goal is MatchGoal | AbsentGoal {
  return goal.kind === 'match' || goal.kind === 'absent';
}

/** Whether the goal reads this slot, positively or under negation. */
export function readsSlot(goal: Goal, slot: number): boolean {
  return isRelational(goal) && goal.slot === slot;
}

/** Returns the tests inside a negation, as goals. */
export function testsOf({ tests }: AbsentGoal): readonly Goal[] {
  return tests.map((expression) => ({ kind: 'test', expression }));
}

/**
 * Converts a literal to a goal. The code generators identify a goal by its array of arguments, which
 * is a copy, because the atoms of a generated clause may share one.
 */
export function goalOf(
  literal: Literal,
  slotOf: (literal: Exclude<Literal, { kind: 'condition' | 'bind' }>) => number,
): Goal {
  switch (literal.kind) {
    case 'atom':
    case 'stable':
    case 'expired':
      return { kind: 'match', slot: slotOf(literal), args: [...literal.atom.args] };
    case 'negated':
      return { kind: 'absent', slot: slotOf(literal), args: [...literal.atom.args], tests: [] };
    case 'condition':
      return { kind: 'test', expression: literal.expression };
    case 'bind':
      return { kind: 'bind', variable: literal.variable, value: literal.value };
  }
}

/**
 * Rewrites the goals so that some join order exists. If only `cell(x / 2, x)` binds `x`, its first
 * column is read into a fresh variable and compared afterwards. Goals keep their indexes, and the
 * new tests are appended.
 */
export function evaluable(goals: readonly Goal[]): readonly Goal[] {
  const bound = new Set<string>();
  const shared = sharedVariables(goals, bound);
  const rewritten = [...goals];
  const tests: Goal[] = [];
  // The order must exist even if no test binds a variable (see `awaited`).
  const waiting = new Set([...goals.keys()].filter((at) => goals[at]?.kind !== 'test'));
  const options = { bound: [], first: null, isSmall: () => false };
  const goalAt = (index: number): Goal => defined(rewritten[index], 'a goal');
  while (waiting.size > 0) {
    const ready = [...waiting].find((at) => scoreOf(goalAt(at), bound, shared, options) > 0);
    // If no goal can run, the first positive one is rewritten so that it can.
    const next = ready ?? [...waiting].find((at) => goalAt(at).kind === 'match');
    if (next === undefined) break;
    const goal = goalAt(next);
    if (ready === undefined && goal.kind === 'match') {
      const args = goal.args.map((arg) => deferArgument(arg, bound, tests));
      rewritten[next] = { ...goal, args };
    }
    waiting.delete(next);
    for (const name of bindsOf(goalAt(next))) bound.add(name);
  }
  return [...rewritten, ...tests];
}

/**
 * Replaces an argument that cannot be evaluated yet by a fresh variable, and appends the equality
 * to `tests`.
 */
function deferArgument(arg: Expression, bound: ReadonlySet<string>, tests: Goal[]): Expression {
  if (canMatch(arg, bound)) return arg;
  if (arg.kind === 'tuple') {
    return { ...arg, items: arg.items.map((item) => deferArgument(item, bound, tests)) };
  }
  // No identifier of a program contains a space.
  const column: Expression = { kind: 'variable', name: `column ${tests.length}` };
  const expression: Expression = { kind: 'binary', operator: '==', left: column, right: arg };
  tests.push({ kind: 'test', expression });
  return column;
}

/** Returns the indexes of the goals in join order. */
export function orderGoals(goals: readonly Goal[], options: OrderOptions): readonly number[] {
  const bound = new Set(options.bound);
  const shared = sharedVariables(goals, bound);
  const waiting = goals.map((_, index) => index);
  const order: number[] = [];
  const take = (index: number): void => {
    waiting.splice(waiting.indexOf(index), 1);
    order.push(index);
    for (const name of bindsOf(defined(goals[index], 'a goal'))) bound.add(name);
  };
  if (options.first !== null) take(options.first);
  while (waiting.length > 0) {
    let best: number | null = null;
    let bestScore = 0;
    for (const index of waiting) {
      const score = scoreOf(defined(goals[index], 'a goal'), bound, shared, options);
      if (score > bestScore) {
        best = index;
        bestScore = score;
      }
    }
    invariant(best !== null, 'the checker requires a range-restricted body');
    take(best);
  }
  return order;
}

/** The priorities of goals that can run. Every scan ranks below all of them. */
const priority = {
  test: 1000,
  assignment: 900,
  negation: 800,
  lookup: 700,
  dividingTest: 650,
  dividingAssignment: 600,
};

/** Returns the goal's priority. The highest runs next, and 0 means that it cannot run yet. */
function scoreOf(
  goal: Goal,
  bound: ReadonlySet<string>,
  shared: ReadonlySet<string>,
  options: OrderOptions,
): number {
  switch (goal.kind) {
    case 'test':
      if (hasAll(variablesOf(goal.expression), bound)) {
        return divides(goal.expression) ? priority.dividingTest : priority.test;
      }
      return bindingOf(goal, bound) === null ? 0 : priority.assignment;
    case 'bind':
      if (!hasAll(variablesOf(goal.value), bound)) return 0;
      return divides(goal.value) ? priority.dividingAssignment : priority.assignment;
    case 'absent': {
      // A variable that occurs only in this goal is existential: `!r(x)` then means that `r` is
      // empty.
      const needed = namesIn(goal).filter((name) => shared.has(name));
      return hasAll(needed, bound) ? priority.negation : 0;
    }
    case 'match': {
      if (!goal.args.every((arg) => canMatch(arg, bound))) return 0;
      const known = goal.args.filter((arg) => isKnown(arg, bound)).length;
      if (known === goal.args.length) return priority.lookup;
      // A scan: a small relation comes first, and then the one with the most bound columns.
      return 1 + (options.isSmall(goal.slot, goal) ? 300 : 0) + Math.min(known, 20) * 10;
    }
  }
}

/**
 * Whether the expression divides by a variable. It runs after the other filters, which usually
 * exclude a zero and so spare the search for a fault. The result does not depend on this.
 */
function divides(expression: Expression): boolean {
  const isDivision = expression.kind === 'binary' && ['/', '%'].includes(expression.operator);
  if (isDivision && variablesOf(expression.right).length > 0) return true;
  return subexpressions(expression).some(divides);
}

/** Returns the variables that are bound already or that some goal can bind. */
function sharedVariables(goals: readonly Goal[], bound: Iterable<string>): ReadonlySet<string> {
  return new Set([...bound, ...boundBy(goals)]);
}

/** Returns the variables that the positive goals and assignments bind. */
export function boundBy(goals: readonly Goal[]): ReadonlySet<string> {
  return new Set(
    goals.flatMap((goal) => {
      if (goal.kind === 'match') return goal.args.flatMap(variablesOf);
      return goal.kind === 'bind' ? [goal.variable] : [];
    }),
  );
}

/** Returns the variables of a goal. */
export function namesIn(goal: Goal): readonly string[] {
  switch (goal.kind) {
    case 'match':
      return goal.args.flatMap(variablesOf);
    case 'absent':
      return [...goal.args, ...goal.tests].flatMap(variablesOf);
    case 'test':
      return variablesOf(goal.expression);
    case 'bind':
      return [goal.variable, ...variablesOf(goal.value)];
  }
}

/** Returns the variables that are bound after the goal has run. */
function bindsOf(goal: Goal): readonly string[] {
  if (goal.kind === 'match') return goal.args.flatMap(variablesOf);
  if (goal.kind === 'test') return variablesOf(goal.expression);
  return goal.kind === 'bind' ? [goal.variable] : [];
}

/**
 * Turns a test `x == e` with unbound `x` into an assignment, so that later goals can probe by `x`.
 * Returns null otherwise. `e` must be total, because an early test may see values that the joins
 * would have filtered out.
 */
export function bindingOf(
  goal: Goal,
  bound: ReadonlySet<string>,
): Extract<Goal, { readonly kind: 'bind' }> | null {
  if (goal.kind !== 'test') return null;
  const { expression } = goal;
  if (expression.kind !== 'binary' || expression.operator !== '==') return null;
  const { left, right } = expression;
  const assign = (target: Expression, value: Expression): ReturnType<typeof bindingOf> => {
    if (target.kind !== 'variable') return null;
    if (bound.has(target.name) || goal.awaited?.includes(target.name)) return null;
    if (!isTotal(value, neverTotal) || !isKnown(value, bound)) return null;
    return { kind: 'bind', variable: target.name, value };
  };
  return assign(left, right) ?? assign(right, left);
}

/** Whether the argument can be evaluated before a fact is read, and so can be used in a probe. */
export function isKnown(arg: Expression, bound: ReadonlySet<string>): boolean {
  if (arg.kind === 'wildcard') return false;
  if (arg.kind === 'variable') return bound.has(arg.name);
  return subexpressions(arg).every((sub) => isKnown(sub, bound));
}

/** Whether the argument is a variable, `_`, a bound expression, or a tuple of these. */
export function canMatch(arg: Expression, bound: ReadonlySet<string>): boolean {
  if (arg.kind === 'variable' || arg.kind === 'wildcard') return true;
  if (arg.kind === 'tuple') return arg.items.every((item) => canMatch(item, bound));
  return isKnown(arg, bound);
}

function hasAll(names: readonly string[], bound: ReadonlySet<string>): boolean {
  return names.every((name) => bound.has(name));
}
