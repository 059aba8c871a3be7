/** Sends the open questions of an analysis report to the solver, for the `analyze` command. */

import { canonicalJson } from '../../base/digest.ts';
import type { ObligationVerdict } from '../../base/search-record.ts';
import type { Question } from '../../language/analysis/finding.ts';
import type { ProgramReport } from '../../language/analysis/report.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Solver } from '../smt/solver.ts';
import { verdictWord } from '../smt/verdict.ts';
import { printCounterexample } from './encode/counterexample.ts';
import { obligationsFor } from './questions.ts';

export interface Answer {
  readonly question: Question;
  /** Also `unknown` if the question cannot be encoded. */
  readonly verdict: ObligationVerdict;
  /** The distinct titles of the obligations that were checked. */
  readonly claims: readonly string[];
  readonly counterexample: readonly string[];
}

/** Returns the distinct open questions of a report. */
export function questionsOf({ roles, channels }: ProgramReport): readonly Question[] {
  const findings = [
    ...roles.flatMap((role) => [
      role.monotone,
      ...role.forgettings.map((each) => each.finding),
      ...role.messagesFollowKey,
    ]),
    ...channels.map((each) => each.delivery.duplicateInsensitive),
  ];
  const questions = findings.flatMap((each) => (each.kind === 'open' ? each.questions : []));
  return [...new Map(questions.map((each) => [canonicalJson(each), each])).values()];
}

/** Checks each question. It is proved if all of its obligations are. */
export async function answerQuestions(
  program: Program,
  questions: readonly Question[],
  solver: Solver,
  signal?: AbortSignal,
): Promise<readonly Answer[]> {
  const options = signal === undefined ? {} : { signal };
  const answers: Answer[] = [];
  for (const question of questions) {
    const obligations = obligationsFor(program, question);
    const verdicts = await solver.checkMany(obligations ?? [], options);
    const failed = verdicts.find((verdict) => verdict.kind !== 'proved');
    const claims = [...new Set((obligations ?? []).map((each) => each.title))];
    const solved = failed === undefined ? 'proved' : verdictWord(failed);
    answers.push({
      question,
      claims,
      verdict: obligations === null ? 'unknown' : solved,
      counterexample: failed?.kind === 'refuted' ? printCounterexample(failed.values) : [],
    });
  }
  return answers;
}
