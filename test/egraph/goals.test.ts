/** Runs the goals of egg's test suites: mathematics, lambda calculus and propositional logic. */

import { expect, test } from 'vitest';
import { lambdaGoals, mathGoals, propositionGoals } from './support/goals.ts';
import { lambdaGoalGraph, lambdaGoalRuleSet } from './support/lambda-goals.ts';
import { mathGoalGraph, mathGoalRuleSet } from './support/math-goals.ts';
import {
  graphAssuming,
  propositionGraph,
  propositionRuleSet,
} from './support/proposition-goals.ts';
import { termOf } from './support/read.ts';
import { GoalRun } from './support/run-goal.ts';

test.each(mathGoals)('mathematics: $name', (goal) => {
  const { isProved } = new GoalRun(goal).run(mathGoalGraph(), mathGoalRuleSet);
  expect(isProved).toBe(goal.holds);
});

test.each(lambdaGoals)('lambda calculus: $name', (goal) => {
  const { isProved } = new GoalRun(goal).run(lambdaGoalGraph(), lambdaGoalRuleSet);
  expect(isProved).toBe(goal.holds);
});

test.each(propositionGoals)('propositions: $name', (goal) => {
  const { isProved } = new GoalRun(goal).run(graphAssuming(goal), propositionRuleSet);
  expect(isProved).toBe(goal.holds);
});

test('propositions: constants are folded without a rule', () => {
  const egraph = propositionGraph();
  const root = egraph.addTerm(termOf('(| (& false x) (-> true (~ true)))'));
  egraph.rebuild();
  expect(egraph.same(root, egraph.add('false'))).toBe(true);
});
