/** Gives the harmful mutants of `test/rules` to the certificate checker alone. */
import { defined } from '../../../../src/base/assert.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import type { StepCertificate } from '../../../../src/proof/certify/proof.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { commandSet, load } from '../../../engine/verify/support.ts';
import { applyChanges } from '../../../rules/broken-plans/plan.ts';
import { passMutants } from '../../../rules/mutants/passes/all.ts';
import { refinementMutants } from '../../../rules/mutants/refinements.ts';
import { scopeOf } from '../../../rules/mutants/verdict.ts';
import { search, verifyTiny } from '../../../rules/support/apply-rules.ts';
import { constructions } from '../../../rules/support/mutants.ts';
import { singleSteps } from './single-steps.ts';
import { certify, ruleNamed, stepsOf } from './steps.ts';

type Status = StepCertificate['status'];

/** A mutant whose plan the model checker rejects. */
export interface HarmfulMutant {
  readonly kind: 'condition' | 'plan';
  readonly rule: string;
  /** The dropped condition, or the injected bug. */
  readonly what: string;
  /** Returns the checker's most lenient verdict on a wrong step of the mutant. */
  readonly check: (solver: Solver) => Promise<Status>;
}

const harmful: readonly string[] = ['violated', 'stalls'];

const conditionMutants = [...refinementMutants, ...passMutants]
  .filter(({ outcome }) => harmful.includes(outcome))
  .map((mutant): HarmfulMutant => {
    const { rule, without, program, commands } = mutant;
    const check = async (solver: Solver): Promise<Status> => {
      const statuses: Status[] = [];
      for (const step of await stepsOf(ruleNamed(rule, without), load(program), solver)) {
        const { status } = await certify(step, solver);
        // The rule may also make correct steps on the same program.
        const pools = [commandSet(...commands)];
        const isWrong = (): boolean =>
          harmful.includes(verifyTiny(step.before, step.after, pools, scopeOf(mutant)).verdict);
        if (status !== 'certified' || isWrong()) statuses.push(status);
      }
      const order = ['certified', 'uncertified', 'failed'] as const;
      return order.find((each) => statuses.includes(each)) ?? 'certified';
    };
    return { kind: 'condition', rule, what: without, check };
  });

const planMutants = constructions.flatMap(({ rule, program, broken }) =>
  broken.map(([what, changes]): HarmfulMutant => {
    const check = async (solver: Solver): Promise<Status> => {
      const used = ruleNamed(rule);
      const steps = [...singleSteps(await search(load(program), [used], solver))];
      // The mutants edit the result of all applications of a pass, and the first of a refinement.
      const step = defined(steps.at(used.kind === 'program' ? -1 : 0), 'the rule applies');
      return (await certify(step, solver, applyChanges(printProgram(step.after), changes))).status;
    };
    return { kind: 'plan', rule, what, check };
  }),
);

export const harmfulMutants: readonly HarmfulMutant[] = [...conditionMutants, ...planMutants];
