/**
 * Inlines relations that are only read under negation, so that they need no table. The main case is
 * the relation that `persist r until ..` generates:
 *
 *     forget_r(s) :- r(_, s), top(t), s < t
 *     r(x, s)     :+ r(x, s), !forget_r(s)
 *
 * The second clause becomes `r(x, s) :+ r(x, s), !(top(t), s < t)`. Goals of the view that the
 * reader's body already implies are dropped.
 *
 * A relation through which another one is carried is inlined too. The fast path could not tell
 * otherwise that the second clause keeps facts:
 *
 *     alive(k) :- cell(k), !drop(k)
 *     cell(k)  :+ alive(k)
 */

import { invariant } from '../../../../base/assert.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
} from '../../../../language/ir/expression.ts';
import { hasWildcard } from '../../../../language/ir/pattern.ts';
import { boundBy, type Goal, isKnown, isRelational, namesIn } from '../../goal.ts';
import type { IsTotal } from '../../total.ts';
import { type ClausePlan, readsOf } from './clause-plan.ts';
import { isPartial } from './partial.ts';
import { hasDistinctVariables, isConstant, occursOnce, solutionsDiffer } from './solutions.ts';

/** Inlines every `hidden` slot that qualifies, and gives its clauses the strategy `view`. */
export function inlineViews(
  clauses: readonly ClausePlan[],
  hidden: ReadonlySet<number>,
  isTotal: IsTotal,
): readonly ClausePlan[] {
  let plans = clauses;
  for (const slot of new Set(clauses.map((plan) => plan.slot))) {
    const views = plans.filter((plan) => plan.slot === slot);
    const isRead = plans.some((plan) => plan.reads.includes(slot));
    if (!hidden.has(slot) || !isRead || !views.every(isView)) continue;
    // An inlined clause is never evaluated on its own, so its faults would go unnoticed.
    if (views.some((view) => isPartial(view, isTotal))) continue;
    const unfoldable = viewToUnfold(views, plans, isTotal);
    const changed = plans.map((plan) =>
      plan.reads.includes(slot) ? withoutViews(unfolded(plan, unfoldable), views) : plan,
    );
    if (!changed.every((plan) => plan !== null)) continue;
    plans = changed.map((plan) => (views.includes(plan) ? { ...plan, strategy: 'view' } : plan));
  }
  return plans;
}

/** Whether the clause is a non-recursive `:-` clause whose head has only distinct variables. */
function isView({ clause, head, strategy, slot, reads }: ClausePlan): boolean {
  return (
    clause.kind === 'now' &&
    strategy !== 'recompute' &&
    head.shape === 'plain' &&
    hasDistinctVariables(head.row) &&
    !reads.includes(slot)
  );
}

/**
 * Returns the only clause of a view through which a relation persists, as in `r :+ v` with `v :- r`.
 * Returns null if there is none, or if unfolding it could change a count or hide a fault.
 */
function viewToUnfold(
  views: readonly ClausePlan[],
  plans: readonly ClausePlan[],
  isTotal: IsTotal,
): ClausePlan | null {
  const [view, ...others] = views;
  if (view?.strategy !== 'delta' || others.length > 0 || !solutionsDiffer(view)) return null;
  const readers = plans.filter(({ reads }) => reads.includes(view.slot));
  const carries = ({ clause, slot }: ClausePlan): boolean =>
    clause.kind === 'next' && view.reads.includes(slot);
  return readers.some(carries) && !readers.some((each) => isPartial(each, isTotal)) ? view : null;
}

/** Replaces the positive goals on a view by its body. A goal with `_` or an operation stays. */
function unfolded(plan: ClausePlan, view: ClausePlan | null): ClausePlan {
  const goals = plan.goals.flatMap((goal, at) => {
    if (goal.kind !== 'match' || goal.slot !== view?.slot || goal.args.some(hasWildcard))
      return goal;
    return bodyFor(view, goal.args, [goal], `${plan.index}.${at}.${view.index}`) ?? goal;
  });
  return { ...plan, goals };
}

/** Inlines the views into a reader that negates them. Returns null if one cannot be expressed as a single goal. */
function withoutViews(plan: ClausePlan, views: readonly ClausePlan[]): ClausePlan | null {
  const slot = views[0]?.slot;
  if (plan.defaultDomains.some((over) => over.slot === slot)) return null;
  const goals: Goal[] = [];
  for (const [at, goal] of plan.goals.entries()) {
    if (!isRelational(goal) || goal.slot !== slot) {
      goals.push(goal);
      continue;
    }
    if (goal.kind === 'match' || goal.tests.length > 0) return null;
    const others = plan.goals.filter((_, other) => other !== at);
    for (const view of views) {
      const body = bodyFor(view, goal.args, others, `${plan.index}.${at}.${view.index}`);
      const negated = body === null ? null : negate(body, others);
      if (negated === null) return null;
      goals.push(negated);
    }
  }
  return { ...plan, goals, reads: readsOf(goals, plan.defaultDomains) };
}

/**
 * Instantiates the view's body for these arguments, with fresh names for its other variables, and
 * drops the goals that `others` imply. Returns null if the body or an argument is unsupported.
 */
function bodyFor(
  view: ClausePlan,
  args: readonly Expression[],
  others: readonly Goal[],
  suffix: string,
): readonly Goal[] | null {
  const bound = boundBy(others);
  const names = new Map<string, Expression>();
  for (const [at, arg] of args.entries()) {
    const own = view.head.row[at];
    invariant(own?.kind === 'variable', 'a view has a row of variables');
    const isGiven = arg.kind === 'variable' ? bound.has(arg.name) : isConstant(arg);
    if (isGiven) names.set(own.name, arg);
    // An unbound variable is existential, but its occurrences must stay equal.
    else if (arg.kind === 'variable') names.set(own.name, variable(`${arg.name}#${suffix}`));
    else if (arg.kind !== 'wildcard') return null;
  }
  const renamed = (expression: Expression): Expression => {
    for (const name of variablesOf(expression)) {
      if (!names.has(name)) names.set(name, variable(`${name}#view ${suffix}`));
    }
    return substitute(expression, names);
  };
  const body: Goal[] = [];
  for (const goal of view.goals) {
    if (goal.kind === 'bind') return null;
    if (goal.kind === 'test') body.push({ kind: 'test', expression: renamed(goal.expression) });
    else if (goal.kind === 'match') body.push({ ...goal, args: goal.args.map(renamed) });
    else body.push({ ...goal, args: goal.args.map(renamed), tests: goal.tests.map(renamed) });
  }
  return body.filter((goal, at) => {
    const rest = body.filter((_, other) => other !== at);
    return !others.some((other) => isImplied(goal, other, rest));
  });
}

/** Whether every fact that matches the reader's goal `by` also satisfies `goal`. */
function isImplied(goal: Goal, by: Goal, rest: readonly Goal[]): boolean {
  if (goal.kind !== 'match' || by.kind !== 'match' || goal.slot !== by.slot) return false;
  const usedElsewhere = rest.flatMap(namesIn);
  const names = goal.args.flatMap(variablesOf);
  return goal.args.every((arg, at) => {
    const actual = by.args[at];
    if (arg.kind === 'wildcard') return true;
    if (arg.kind !== 'variable') return false;
    if (actual?.kind === 'variable' && actual.name === arg.name) return true;
    // `bodyFor` marks existential variables with `#`. One that occurs only here matches any value.
    const isExistential = arg.name.includes('#');
    return isExistential && !usedElsewhere.includes(arg.name) && occursOnce(arg.name, names);
  });
}

/** Expresses the negation of a body as one goal, or returns null. */
function negate(body: readonly Goal[], others: readonly Goal[]): Goal | null {
  const bound = boundBy(others);
  const tests = body.flatMap((goal) => (goal.kind === 'test' ? [goal.expression] : []));
  const [fact, ...more] = body.filter((goal) => goal.kind !== 'test');
  if (fact === undefined || more.length > 0) return null;
  if (fact.kind === 'match') {
    const names = new Set([...bound, ...fact.args.flatMap(variablesOf)]);
    const isClosed = tests.flatMap(variablesOf).every((name) => names.has(name));
    const args = tests.length > 0 ? fact.args : withWildcards(fact.args, bound);
    return isClosed && args !== null ? { kind: 'absent', slot: fact.slot, args, tests } : null;
  }
  if (fact.kind !== 'absent' || tests.length > 0 || fact.tests.length > 0) return null;
  // A double negation becomes a match only if it has no existential variables.
  const isGround = fact.args.every(
    (arg) => isConstant(arg) || (arg.kind === 'variable' && bound.has(arg.name)),
  );
  return isGround ? { kind: 'match', slot: fact.slot, args: fact.args } : null;
}

/**
 * Replaces each single-use existential variable by `_`, since a delta join from a negated goal
 * needs arguments that are bound or `_`. Returns null if that is not enough, as for `(z, z)`.
 */
function withWildcards(
  args: readonly Expression[],
  bound: ReadonlySet<string>,
): readonly Expression[] | null {
  const names = args.flatMap(variablesOf);
  const isFree = (name: string): boolean => !bound.has(name) && occursOnce(name, names);
  const actual = args.map(
    (arg): Expression => (arg.kind === 'variable' && isFree(arg.name) ? { kind: 'wildcard' } : arg),
  );
  return actual.every((arg) => arg.kind === 'wildcard' || isKnown(arg, bound)) ? actual : null;
}
