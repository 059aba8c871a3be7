/**
 * Emits the retractions of the fast path: facts that are no longer carried because the input
 * derives a fact that their carrying clause negates.
 */

import { defined } from '../../../../base/assert.ts';
import { type Expression, substitute, variable } from '../../../../language/ir/expression.ts';
import {
  type AbsentGoal,
  boundBy,
  type Goal,
  isRelational,
  type MatchGoal,
  namesIn,
  orderGoals,
  testsOf,
} from '../../goal.ts';
import { carriedGoal, ownGoal } from '../carry-clause.ts';
import { boundOf } from '../emit-delta-join.ts';
import { JoinWriter, type LocalFact } from '../join-writer.ts';
import { indent, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import { type ClausePlan, titleOf } from '../plan/clause-plan.ts';
import { carriersOf, negatesEvent } from '../plan/idle-tick.ts';
import { solutionsDiffer } from '../plan/solutions.ts';

/**
 * The clause `plan` carries the facts of `own` unless `negated` matches, and `local` may match it.
 */
export interface Retraction {
  readonly plan: ClausePlan;
  readonly own: MatchGoal;
  readonly negated: AbsentGoal;
  readonly local: LocalFact;
  /** The stored fact if the negated relation is a global extremum, else null. */
  readonly before: LocalFact | null;
  /** The condition that `local` replaces `before`. */
  readonly isReplaced: string;
}

/**
 * Whether `emitRetraction` can handle the clause. It must derive each fact at most once, and no
 * other clause may carry the relation from itself. The support count then shows whether a fact has
 * another derivation.
 */
export function canRetract(context: ModuleContext, plan: ClausePlan): boolean {
  const isAlone = carriersOf(context.plan, plan.slot).every(
    (each) => each === plan || ownGoal(context, each) === null,
  );
  return isAlone && solutionsDiffer(plan);
}

/** Whether some incremental clause carries the slot, so that its records have a carry count. */
function isCounted({ plan }: ModuleContext, slot: number): boolean {
  return plan.clauses.some(
    ({ clause, slot: head, strategy }) =>
      clause.kind === 'next' && head === slot && strategy === 'delta',
  );
}

/**
 * Whether a record's carry count implies that the whole body holds for it: no other clause counts,
 * and the body has only relational goals.
 */
function countImpliesBody(context: ModuleContext, plan: ClausePlan): boolean {
  return carriedGoal(context, plan) !== null && plan.goals.every(isRelational);
}

/**
 * Emits a search for the facts that only this clause carried. `retract` emits the statement for
 * each record.
 */
export function emitRetraction(
  context: ModuleContext,
  retraction: Retraction,
  retract: (record: string) => string,
): Lines {
  const { plan, own, negated, local, before, isReplaced } = retraction;
  const table = context.join.tableOf(plan.slot);
  // The fast path has committed, so the step limit does not apply.
  const writer = new JoinWriter({ ...context.join, stepsMax: null });
  writer.goal({ goal: { kind: 'match', slot: negated.slot, args: negated.args }, mode: local });
  // Facts that the stored state already negates were not carried by this clause.
  const body = plan.goals.map((goal) =>
    goal === negated ? withFreshExistentials(negated, plan.goals) : goal,
  );
  const others = countImpliesBody(context, plan) ? [own] : body;
  const tests = testsOf(negated);
  const bound = boundOf(context, plan, others, negated);
  if (bound !== null && before !== null) {
    const [from, to] = [before.values[bound.by], local.values[bound.by]];
    const between = [
      `const count = ${isReplaced} ? 0 : 1;`,
      `const low = count === 1 ? 0 : Math.min(${from}, ${to}), high = count === 1 ? 0 : Math.max(${from}, ${to});`,
    ];
    writer.moved = { ...bound, between };
  }
  const goals = [...tests, ...others];
  // Scan only the carried relation and probe the others. A retraction may grow their tables, which
  // relinks records.
  const isSmall = (slot: number): boolean => slot === plan.slot;
  for (const at of orderGoals(goals, { bound: writer.bound, first: null, isSmall })) {
    const goal = defined(goals[at], 'a goal');
    if (negatesEvent(context.plan, goal)) continue;
    writer.goal({ goal, mode: 'n' });
  }
  const record = defined(writer.records.get(own.args), 'the carried goal has been joined');
  const alone = isCounted(context, plan.slot)
    ? `${table.support(record, 'k')} === ${plan.strategy === 'delta' ? 1 : 0}`
    : 'true';
  const text = writer.text([`if (${alone}) ${retract(record)}`]);
  return [...titleOf(plan), '{', ...indent(text), '}'];
}

/** Renames the existential variables of a negated goal, so that it can be joined a second time. */
function withFreshExistentials(negated: AbsentGoal, goals: readonly Goal[]): Goal {
  const elsewhere = boundBy(goals);
  const names = namesIn(negated).filter((name) => !elsewhere.has(name));
  const own = new Map(names.map((name) => [name, variable(`${name}#before`)]));
  const renamed = (expression: Expression): Expression => substitute(expression, own);
  return { ...negated, args: negated.args.map(renamed), tests: negated.tests.map(renamed) };
}
