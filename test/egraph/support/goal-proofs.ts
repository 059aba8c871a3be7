/** Produces proofs for the math and lambda-calculus goals. */
import type { EGraph } from '../../../src/egraph/egraph.ts';
import { Explainer, type ExplainOptions } from '../../../src/egraph/explain/explain.ts';
import type { Proof } from '../../../src/egraph/explain/proof.ts';
import type { NodeId } from '../../../src/egraph/ids.ts';
import type { Pattern } from '../../../src/egraph/match/pattern.ts';
import { matchesOf } from '../../../src/egraph/match/query.ts';
import type { Rule } from '../../../src/egraph/rule.ts';
import { type Term, term } from '../../../src/egraph/term.ts';
import type { GoalText } from './goals.ts';
import { lambdaGoalGraph, lambdaGoalRuleSet } from './lambda-goals.ts';
import { mathGoalGraph, mathGoalRuleSet } from './math-goals.ts';
import { pattern, termOf } from './read.ts';
import { GoalRun } from './run-goal.ts';

export type Language = 'math' | 'lambda';

type LanguageDefinition = {
  readonly graph: (explanations: boolean) => EGraph<number>;
  readonly rules: readonly Rule<number>[];
};

export const languages: Readonly<Record<Language, LanguageDefinition>> = {
  math: { graph: mathGoalGraph, rules: mathGoalRuleSet },
  lambda: { graph: lambdaGoalGraph, rules: lambdaGoalRuleSet },
};

/** An e-graph with explanations, saturated until the goal holds or a limit is reached. */
export function provedGraph(language: Language, goal: GoalText): EGraph<number> {
  const { graph, rules } = languages[language];
  const egraph = graph(true);
  new GoalRun(goal).run(egraph, rules);
  return egraph;
}

/** The proofs from the start term to each goal pattern. */
export function goalProofs(
  egraph: EGraph<number>,
  { start, goals }: GoalText,
  options: ExplainOptions,
): readonly Proof<number>[] {
  const explainer = new Explainer(egraph, options);
  return goals.flatMap((goal) => {
    const goalTerm = instanceEqualTo(egraph, termOf(start), pattern(goal), explainer);
    return explainer.explainTerms(termOf(start), goalTerm) ?? [];
  });
}

/** An instance of the pattern `wanted` that is equal to `start`. */
function instanceEqualTo(
  egraph: EGraph<number>,
  start: Term<number>,
  wanted: Pattern<number>,
  explainer: Explainer<number>,
): Term<number> {
  const id = egraph.lookupTerm(start);
  const [found] = id === undefined ? [] : matchesOf(egraph, wanted, id);
  if (found === undefined) throw new Error('the goal holds');
  const instance = (subpattern: Pattern<number>): Term<number> =>
    subpattern.kind === 'variable'
      ? explainer.termOf(found.substitution.class(subpattern.name) as NodeId)
      : term(subpattern.op, subpattern.children.map(instance));
  return instance(wanted);
}
