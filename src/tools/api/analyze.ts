/** The `analyze` job: static analysis, its open questions put to the solver, and legal rewrites. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import type { RejectedRewrite, SearchReport } from '../../base/search-record.ts';
import { analyzeProgram, type ProgramReport } from '../../language/analysis/report.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Rule } from '../../optimizer/rewrite/rule.ts';
import { type Saturated, saturate, searchLimits } from '../../optimizer/rewrite/saturate.ts';
import type { Answer } from '../../proof/prove/answer-questions.ts';
import { answerQuestions, questionsOf } from '../../proof/prove/answer-questions.ts';
import {
  type CheckedDependency,
  checkDeclaredDependencies,
} from '../../proof/prove/declared-dependencies.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { consistency, type OutputVerdict } from './consistency.ts';
import { withSolver } from './with-solver.ts';

/** The document that `analyze --json` prints. */
export interface Analysis extends ProgramReport {
  readonly schema: 'compart/analysis@1';
  readonly outputs: readonly OutputVerdict[];
  readonly dependencies: readonly DeclaredDependency[];
  /** The solver's answers to the questions that the static analyses left open. */
  readonly answers: readonly Answer[];
  /** The number of applications of each rule. */
  readonly applied: SearchReport['rules'];
  readonly legal: readonly LegalRewrite[];
  readonly declined: readonly RejectedRewrite[];
  /** More rewrites may be legal if the search stopped early or a bound cut candidates off. */
  readonly search: Pick<SearchReport, 'stop' | 'cutOff'>;
}

/** A declared key or functional dependency, with its proof status. */
export type DeclaredDependency = Omit<CheckedDependency, 'obligations'>;

/** A rule whose side conditions hold somewhere in a role. */
export interface LegalRewrite {
  readonly rule: string;
  readonly at: string;
  /**
   * The number of cuts or partitioning keys for which they hold, over all components of the role.
   */
  readonly ways: number;
}

/** Analyzes a program under `rules`. If `signal` aborts, the result covers the work done so far. */
export function analyzeWithRules(
  program: Program,
  rules: readonly Rule[],
  signal: AbortSignal,
): Promise<Analysis> {
  return withSolver((solver) => analyze(program, rules, solver, signal));
}

async function analyze(
  program: Program,
  rules: readonly Rule[],
  solver: Solver,
  signal: AbortSignal,
): Promise<Analysis> {
  const properties = analyzeProgram(program);
  const saturated = await saturate(program, {
    rules,
    limits: searchLimits,
    solver,
    // Rates only order the candidates, so legality needs no workload.
    rate: () => 1,
    signal,
  });
  const dependencies = await checkDeclaredDependencies(program, solver, signal);
  const answers = await answerQuestions(program, questionsOf(properties), solver, signal);
  const { rules: applied, stop, cutOff } = saturated.report;
  return {
    schema: 'compart/analysis@1',
    outputs: consistency(program.written ?? program),
    ...properties,
    dependencies: dependencies.map(withoutObligations),
    answers,
    applied,
    legal: legalRewrites(saturated),
    declined: saturated.declined,
    search: { stop, cutOff },
  };
}

/** Counts applications by rule and role, with the whole-program passes first. */
function legalRewrites({ normalized, applications }: Saturated): readonly LegalRewrite[] {
  const places = [
    ...normalized.steps.map(({ rule, at }) => ({ rule: rule.name, at })),
    ...[...applications.values()].map(({ rule, match }) => ({
      rule: rule.name,
      at: match.site.role.name,
    })),
  ];
  const groups = groupBy(places, ({ rule, at }) => JSON.stringify([rule, at]));
  return [...groups.values()].map((same) => ({ ...at(same, 0), ways: same.length }));
}

function withoutObligations({ obligations: _, ...each }: CheckedDependency): DeclaredDependency {
  return each;
}
