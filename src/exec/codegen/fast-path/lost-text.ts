/** Facts that a clause would carry on, were it not for what a reaction brings (reaction.ts): they go when its tick ends. */
import { defined } from '../../../base/assert.ts';
import { type Expression, substitute, variable, variablesOf } from '../../../ir/expression.ts';
import { printClause } from '../../../ir/print-clause.ts';
import { type Goal, orderGoals } from '../../goal.ts';
import { type Brought, JoinWriter } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import { boundOf } from '../plan/bounds.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { carriedGoal, ownGoal } from '../plan/own-goal.ts';
import { solutionsDiffer } from '../plan/solutions.ts';
import { comment, indent, type Lines } from '../text.ts';
import { carriersOf, isFleeting } from './at-rest.ts';

type AbsentGoal = Extract<Goal, { readonly kind: 'absent' }>;

/** Facts of `own` that the clause carries while nothing says what it denies. */
export interface Loss {
  readonly plan: ClausePlan;
  readonly own: Extract<Goal, { readonly kind: 'match' }>;
  readonly denied: AbsentGoal;
  readonly brought: Brought;
  /** Of an extremum over everything: the fact that the state has of it; null of any other relation. */
  readonly before: Brought | null;
  /** Says that what is brought takes that one's place. */
  readonly isReplaced: string;
}

/**
 * Whether `lostText` can tell what the clause loses. It carries each fact in one way, and no other clause carries that fact on for
 * being there; so a count says whether anything else speaks for it.
 */
export function knowsLosses(context: ModuleContext, plan: ClausePlan): boolean {
  const isAlone = carriersOf(context.plan, plan.slot).every(
    (each) => each === plan || ownGoal(context, each) === null,
  );
  return isAlone && solutionsDiffer(plan);
}

/** Some clause counts what is carried of the slot: several may carry one fact. */
function isCounted({ plan }: ModuleContext, slot: number): boolean {
  return plan.clauses.some(
    ({ clause, slot: head, strategy }) =>
      clause.kind === 'next' && head === slot && strategy === 'delta',
  );
}

/** No other clause counts, so the count of a record says that the whole body holds for it; and its columns are all that the body binds. */
function isToldByCount(context: ModuleContext, plan: ClausePlan): boolean {
  return carriedGoal(context, plan) !== null && plan.goals.every((goal) => 'slot' in goal);
}

/** Finds the facts that only this clause carried; `lose` is the statement for the record of each. */
export function lostText(
  context: ModuleContext,
  loss: Loss,
  lose: (record: string) => string,
): Lines {
  const { plan, own, denied, brought, before, isReplaced } = loss;
  const table = context.join.tableOf(plan.slot);
  // It is too late to stop.
  const writer = new JoinWriter({ ...context.join, stepsMax: null });
  writer.goal({ goal: { kind: 'match', slot: denied.slot, args: denied.args }, mode: brought });
  // What the state denies already, the clause didn't carry.
  const body = plan.goals.map((goal) => (goal === denied ? apart(denied, plan.goals) : goal));
  const others = isToldByCount(context, plan) ? [own] : body;
  const tests = denied.tests.map((expression): Goal => ({ kind: 'test', expression }));
  const bound = boundOf(context, others, denied, tests);
  if (bound !== null && before !== null) {
    const [from, to] = [before.values[bound.by], brought.values[bound.by]];
    const between = [
      `const count = ${isReplaced} ? 0 : 1;`,
      `const low = count === 1 ? 0 : Math.min(${from}, ${to}), high = count === 1 ? 0 : Math.max(${from}, ${to});`,
    ];
    writer.moved = { ...bound, between };
  }
  const goals = [...tests, ...others];
  // Its own facts are all that is searched, the others are looked up: a fact that goes may make their tables grow, and move records.
  const isSmall = (slot: number): boolean => slot === plan.slot;
  for (const at of orderGoals(goals, { bound: writer.bound, first: null, isSmall })) {
    const goal = defined(goals[at], 'a goal');
    if (goal.kind === 'absent' && isFleeting(context.plan, goal.slot)) continue;
    writer.goal({ goal, mode: 'n' });
  }
  const record = defined(writer.records.get(own.args), 'the own goal is met');
  const alone = isCounted(context, plan.slot)
    ? `${table.support(record, 'k')} === ${plan.strategy === 'delta' ? 1 : 0}`
    : 'true';
  const text = writer.text([`if (${alone}) ${lose(record)}`]);
  return [...comment(printClause(plan.clause)), '{', ...indent(text), '}'];
}

/** The goal with names of its own for what nothing else binds. */
function apart(denied: AbsentGoal, goals: readonly Goal[]): Goal {
  const elsewhere = goals.flatMap((goal) => {
    if (goal.kind === 'match') return goal.args.flatMap(variablesOf);
    return goal.kind === 'bind' ? [goal.variable] : [];
  });
  const names = [...denied.args, ...denied.tests]
    .flatMap(variablesOf)
    .filter((name) => !elsewhere.includes(name));
  const own = new Map(names.map((name) => [name, variable(`${name}#before`)]));
  const renamed = (expression: Expression): Expression => substitute(expression, own);
  return { ...denied, args: denied.args.map(renamed), tests: denied.tests.map(renamed) };
}
