/**
 * Plans the delta joins of incremental view maintenance, by the counting algorithm (Gupta, Mumick
 * and Subrahmanian, "Maintaining Views Incrementally", SIGMOD 1993). The JavaScript generator and
 * the DFIR generator both emit these plans.
 *
 * A delta join starts from the changed facts of one goal. It yields each inserted derivation with
 * the weight 1, and each deleted one with -1.
 */

import { defined, invariant } from '../../../../base/assert.ts';
import {
  type Expression,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../../language/ir/expression.ts';
import {
  type AbsentGoal,
  canMatch,
  type Goal,
  type MatchGoal,
  namesIn,
  orderGoals,
  testsOf,
} from '../../goal.ts';
import { boundTestsOf, isComparison } from './bounds.ts';
import type { ClausePlan } from './clause-plan.ts';
import type { RolePlan } from './role-plan.ts';

/** Where a delta join starts, and where it gets its weight. */
export type DeltaStart =
  /** Each changed fact is matched against `args`, and gives the weight. */
  | { readonly kind: 'fact'; readonly args: readonly Expression[] }
  /**
   * A negation with `_`. The changed facts that agree on `columns` form one group, and the weight is
   * the change in whether the group is empty.
   */
  | {
      readonly kind: 'group';
      readonly args: readonly Expression[];
      readonly columns: readonly number[];
    }
  /**
   * A negation with tests, such as `sent(c, id), !(latest(c, last), id < last)`. A change affects
   * only solutions that agree with it on `columns`, which may be none. The negation is evaluated
   * in both states for each of them.
   */
  | {
      readonly kind: 'negation';
      readonly args: readonly Expression[];
      readonly columns: readonly number[];
    }
  /**
   * A relation that only bounds other facts (bounds.ts). Most solutions are unaffected, so each gets
   * the net weight of the changed facts that pass `tests`.
   */
  | { readonly kind: 'bound'; readonly tests: readonly Goal[] };

/** A goal, and whether it reads the facts of the previous tick instead of this one. */
export interface JoinStep {
  readonly goal: Goal;
  readonly isOld: boolean;
}

/** A goal whose facts can change sides only between the old and the new value of a bound. */
export interface BoundedGoal {
  /** The arguments of the bounded goal, which identify it, and the column that is compared. */
  readonly args: readonly Expression[];
  readonly column: number;
  /** The column of the changed relation that holds the bound. */
  readonly by: number;
}

export interface DeltaJoin {
  readonly changed: MatchGoal | AbsentGoal;
  readonly start: DeltaStart;
  /** The other goals, in join order. */
  readonly steps: readonly JoinStep[];
  readonly bounded: BoundedGoal | null;
}

export interface DeltaOptions {
  /** Whether the join handles all changes of a tick together, and not one at a time. */
  readonly isBatch: boolean;
  /** Whether a goal is known to hold, so that the join can leave it out. */
  readonly holds: (goal: Goal) => boolean;
  /** Whether the facts of a slot can be looked up by any column. */
  readonly canProbe: (slot: number) => boolean;
}

/** Returns the indexes of the goals in join order. */
export function joinOrderIn(
  role: RolePlan,
  goals: readonly Goal[],
  bound: Iterable<string>,
): readonly number[] {
  return orderGoals(goals, { bound, first: null, isSmall: (slot) => role.isSmall[slot] === true });
}

/**
 * Returns the indexes of the relational goals in the order in which their deltas are applied.
 * Negated goals come first, so that a machine loaded from scratch never derives a fact that it must
 * retract.
 */
export function deltaOrder(goals: readonly Goal[]): readonly number[] {
  const of = (kind: Goal['kind']): readonly number[] =>
    [...goals.keys()].filter((at) => goals[at]?.kind === kind);
  return [...of('absent'), ...of('match')];
}

/** Plans the delta join for goal `at` of a clause. */
export function planDeltaJoin(
  role: RolePlan,
  plan: ClausePlan,
  at: number,
  options: DeltaOptions,
): DeltaJoin {
  const changed = defined(plan.goals[at], 'a goal');
  invariant(changed.kind === 'match' || changed.kind === 'absent', 'only relations change');
  const others = plan.goals.filter((goal) => goal !== changed && !options.holds(goal));
  // Goals after the changed one in `deltaOrder` read the old state, so that no derivation counts
  // twice.
  const ranks = deltaOrder(plan.goals).map((index) => plan.goals[index]);
  const stepsOf = (goals: readonly Goal[], args: readonly Expression[]): readonly JoinStep[] =>
    joinOrderIn(role, goals, args.flatMap(variablesOf)).map((next) => {
      const goal = defined(goals[next], 'a goal');
      return { goal, isOld: ranks.indexOf(goal) > ranks.indexOf(changed) };
    });
  const tests = options.isBatch && changed.kind === 'match' ? boundTestsOf(plan, changed) : null;
  if (tests !== null) {
    const goals = others.filter((goal) => !tests.includes(goal));
    const bounded = boundedGoalOf(role, goals, changed, tests, options.canProbe);
    return { changed, start: { kind: 'bound', tests }, steps: stepsOf(goals, []), bounded };
  }
  if (changed.kind === 'absent' && changed.tests.length > 0) {
    const columns = sharedColumns(plan, changed);
    const args = changed.args.map((arg, column) => (columns.includes(column) ? arg : WILDCARD));
    const bounded =
      columns.length > 0
        ? null
        : boundedGoalOf(role, others, changed, testsOf(changed), options.canProbe);
    const start = { kind: 'negation', args, columns } as const;
    return { changed, start, steps: stepsOf(others, args), bounded };
  }
  const { args, deferred } = startingArguments(changed.args, new Set());
  const columns = [...args.keys()].filter((column) => args[column]?.kind !== 'wildcard');
  const isGroup = changed.kind === 'absent' && columns.length < args.length;
  const start: DeltaStart = isGroup ? { kind: 'group', args, columns } : { kind: 'fact', args };
  return { changed, start, steps: stepsOf([...others, ...deferred], args), bounded: null };
}

/**
 * Prepares the arguments of the goal that a join starts from. An argument that cannot be evaluated
 * yet becomes a fresh variable, and a test in `deferred`.
 */
export function startingArguments(
  args: readonly Expression[],
  bound: ReadonlySet<string>,
): { readonly args: readonly Expression[]; readonly deferred: readonly Goal[] } {
  const deferred: Goal[] = [];
  const simple = args.map((right, column) => {
    if (canMatch(right, bound)) return right;
    // No identifier of a program contains `#`.
    const left = variable(`column#${column}`);
    deferred.push({ kind: 'test', expression: { kind: 'binary', operator: '==', left, right } });
    return left;
  });
  return { args: simple, deferred };
}

/** Returns the columns on which a negated goal joins the rest of the clause. */
function sharedColumns({ goals }: ClausePlan, { args }: AbsentGoal): readonly number[] {
  const others = new Set(goals.filter(({ kind }) => kind === 'match').flatMap(namesIn));
  return args.flatMap((arg, column) =>
    arg.kind === 'variable' && others.has(arg.name) ? [column] : [],
  );
}

/**
 * Finds the goal that one integer column of the changed relation bounds through a single
 * comparison. Returns null if there is none.
 */
export function boundedGoalOf(
  role: RolePlan,
  others: readonly Goal[],
  changed: MatchGoal | AbsentGoal,
  tests: readonly Goal[],
  canProbe: DeltaOptions['canProbe'],
): BoundedGoal | null {
  const [test] = tests;
  if (tests.length !== 1 || test?.kind !== 'test') return null;
  const { expression } = test;
  if (expression.kind !== 'binary' || !isComparison(expression)) return null;
  const { left, right } = expression;
  if (left.kind !== 'variable' || right.kind !== 'variable') return null;
  const isInteger = (slot: number, column: number): boolean =>
    role.columnTypes[slot]?.[column]?.kind === 'int';
  const columnOf = (args: readonly Expression[], { name }: typeof left): number =>
    args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  // One side of the comparison is the bound. The changed goal must ignore its other columns.
  const by = Math.max(columnOf(changed.args, left), columnOf(changed.args, right));
  const isAlone = changed.args.every((arg, at) => at === by || arg.kind === 'wildcard');
  if (by === -1 || !isAlone || !isInteger(changed.slot, by)) return null;
  const bounded = columnOf(changed.args, left) === -1 ? left : right;
  for (const goal of others) {
    if (goal.kind !== 'match' || role.isSmall[goal.slot] === true) continue;
    const column = columnOf(goal.args, bounded);
    if (column === -1 || !canProbe(goal.slot) || !isInteger(goal.slot, column)) continue;
    return { args: goal.args, column, by };
  }
  return null;
}
