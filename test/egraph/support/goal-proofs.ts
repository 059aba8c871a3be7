/** Proofs of goals, in the languages that have explanations. */
import type { EGraph } from '../../../src/egraph/egraph.ts';
import { Explainer, type ExplainOptions } from '../../../src/egraph/explain/explainer.ts';
import type { Proof } from '../../../src/egraph/explain/proof.ts';
import type { NodeId } from '../../../src/egraph/ids.ts';
import { matchesOf } from '../../../src/egraph/match/matcher.ts';
import type { Pattern } from '../../../src/egraph/match/pattern.ts';
import type { Rule } from '../../../src/egraph/rule.ts';
import { type Term, term } from '../../../src/egraph/term.ts';
import type { GoalText } from './goals.ts';
import { lambdaGoalGraph, lambdaGoalRuleSet } from './lambda-goals.ts';
import { mathGoalGraph, mathGoalRuleSet } from './math-goals.ts';
import { pattern, termOf } from './read.ts';
import { GoalRun } from './run-goal.ts';

export type Language = 'math' | 'lambda';

type Means = {
  readonly graph: (explanations: boolean) => EGraph<number>;
  readonly rules: readonly Rule<number>[];
};

export const languages: Readonly<Record<Language, Means>> = {
  math: { graph: mathGoalGraph, rules: mathGoalRuleSet },
  lambda: { graph: lambdaGoalGraph, rules: lambdaGoalRuleSet },
};

/** The e-graph in which the goal was found. */
export function provedGraph(language: Language, goal: GoalText): EGraph<number> {
  const { graph, rules } = languages[language];
  const egraph = graph(true);
  new GoalRun(goal).run(egraph, rules);
  return egraph;
}

/** From the start to each of the goals. */
export function goalProofs(
  egraph: EGraph<number>,
  { start, goals }: GoalText,
  options: ExplainOptions,
): readonly Proof<number>[] {
  const explainer = new Explainer(egraph, options);
  return goals.flatMap((goal) => {
    const goalTerm = foundFor(egraph, termOf(start), pattern(goal), explainer);
    return explainer.explainTerms(termOf(start), goalTerm) ?? [];
  });
}

/** The term of a pattern that is in the class of another term. */
function foundFor(
  egraph: EGraph<number>,
  start: Term<number>,
  wanted: Pattern<number>,
  explainer: Explainer<number>,
): Term<number> {
  const id = egraph.lookupTerm(start);
  const found = matchesOf(egraph, [{ variable: 'the goal', pattern: wanted }]).find(
    ({ root }) => id !== undefined && egraph.same(root, id),
  );
  if (found === undefined) throw new Error('the goal holds');
  const instance = (part: Pattern<number>): Term<number> =>
    part.kind === 'variable'
      ? explainer.termOf(found.substitution.class(part.name) as NodeId)
      : term(
          part.op,
          part.children.flatMap((child) => (child.kind === 'rest' ? [] : [instance(child)])),
        );
  return instance(wanted);
}
