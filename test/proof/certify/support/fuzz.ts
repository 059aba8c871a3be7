/**
 * Certifies the steps that a rule makes on random programs (docs/explanations/testing.md#fuzzing).
 * No such step may fail its argument, and `verify` must find no difference in one that is
 * certified.
 */
import { Prng } from '../../../../src/base/prng.ts';
import type { Rule } from '../../../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../../../src/proof/certify/proof.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { randomProgramFor } from '../../../rules/support/fuzz.ts';
import type { SingleStep } from './single-steps.ts';
import { certify, differenceOf, stepsOf } from './steps.ts';

export interface FuzzedStep extends SingleStep, Pick<StepCertificate, 'status' | 'problems'> {
  /** Why the rule or the checker has a bug, or null. */
  readonly failure: string | null;
}

/** The steps checked per program. A rule's further matches mostly repeat these. */
const stepsMax = 2;

/** Checks the steps on the random program of this seed. There may be none. */
export async function fuzzSteps(
  rule: Rule,
  seed: number,
  solver: Solver,
): Promise<readonly FuzzedStep[]> {
  const prng = Prng.fromSeed(seed);
  const steps = await stepsOf(rule, randomProgramFor(rule, prng), solver);
  const fuzzed: FuzzedStep[] = [];
  for (const step of prng.shuffle([...steps]).slice(0, stepsMax)) {
    const { status, problems } = await certify(step, solver);
    const difference = status === 'certified' ? differenceOf(step.before, step.after) : null;
    // A rule for an idiom only proposes, so the checker may refuse its steps (ADR 68).
    const mayFail = rule.kind !== 'equation' && rule.seesThrough !== undefined;
    const failure = status === 'failed' && !mayFail ? problems.join('; ') : difference;
    fuzzed.push({ ...step, status, problems, failure });
  }
  return fuzzed;
}
