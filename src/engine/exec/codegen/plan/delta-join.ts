/**
 * Plans the delta joins of incremental view maintenance, by the counting algorithm (Gupta, Mumick
 * and Subrahmanian, "Maintaining Views Incrementally", SIGMOD 1993). The JavaScript generator and
 * the DFIR generator both emit these plans.
 *
 * A delta join starts from the changed facts of one goal. It yields each inserted derivation with
 * the weight 1, and each deleted one with -1.
 */

import { defined, invariant } from '../../../../base/assert.ts';
import { sortedBy } from '../../../../base/order.ts';
import {
  type Expression,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../../language/ir/expression.ts';
import { type AbsentGoal, canMatch, type Goal, type MatchGoal, orderGoals } from '../../goal.ts';
import {
  type Bound,
  type BoundedGoal,
  boundedGoalOf,
  negatedBound,
  positiveBound,
} from './bounds.ts';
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
   * the net weight of the changed facts that agree on `columns` and pass `tests`.
   */
  | {
      readonly kind: 'bound';
      readonly args: readonly Expression[];
      readonly columns: readonly number[];
      readonly tests: readonly Goal[];
    };

/** A goal, and whether it reads the facts of the previous tick instead of this one. */
export interface JoinStep {
  readonly goal: Goal;
  readonly isOld: boolean;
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
  /** Whether the generator can scan just the range that the bound has crossed. */
  readonly canScanRange: (bounded: BoundedGoal) => boolean;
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
  const fromBound = (bound: Bound): DeltaJoin => {
    const { tests, keyColumns: columns } = bound;
    const args = changed.args.map((arg, column) => (columns.includes(column) ? arg : WILDCARD));
    const goals = others.filter((goal) => !tests.includes(goal));
    const bounded = boundedGoalOf(role, goals, bound, options.canScanRange);
    // Of several scans, the one over the range comes first.
    const isBounded = (goal: Goal): boolean => goal.kind === 'match' && goal.args === bounded?.args;
    const steps = stepsOf(
      sortedBy(goals, (goal) => (isBounded(goal) ? 0 : 1)),
      args,
    );
    const kind = changed.kind === 'match' ? 'bound' : 'negation';
    return { changed, start: { kind, args, columns, tests }, steps, bounded };
  };
  if (changed.kind === 'absent' && changed.tests.length > 0) {
    return fromBound(negatedBound(plan, changed));
  }
  const bound = changed.kind === 'match' ? positiveBound(plan, changed) : null;
  if (bound !== null) {
    const join = fromBound(bound);
    // Without a range, one scan still serves all changes of a tick.
    if (join.bounded !== null || (options.isBatch && bound.keyColumns.length === 0)) return join;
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
