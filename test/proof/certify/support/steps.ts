/** Makes single steps of rules, certifies them through their texts, and verifies them. */
import { equations, rules } from '../../../../rules/index.ts';
import { defined } from '../../../../src/base/assert.ts';
import { defaultVerifyOptions, verify } from '../../../../src/engine/verify/verify.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import type { ProgramFacts } from '../../../../src/optimizer/rewrite/program-facts.ts';
import type { Rule } from '../../../../src/optimizer/rewrite/rule.ts';
import { saturate, searchLimits } from '../../../../src/optimizer/rewrite/saturate.ts';
import type { StepCertificate } from '../../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../../src/proof/certify/step.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { load } from '../../../engine/verify/support.ts';
import { runFacts, tinyScope } from '../../../rules/support/apply-rules.ts';
import { type SingleStep, singleSteps } from './single-steps.ts';

/** The rules that make steps of their own. */
export const steppingRules: readonly Rule[] = rules.filter(({ kind }) => kind !== 'equation');

/** Returns a rule, without the side condition of this name if one is given. */
export function ruleNamed(name: string, without = ''): Rule {
  const rule = defined(
    rules.find((each) => each.name === name),
    'the rule exists',
  );
  if (rule.kind === 'equation') return rule;
  return { ...rule, where: rule.where.filter((each) => each.name !== without) } as Rule;
}

/** Returns the steps that a rule makes on the whole roles of a program. */
export async function stepsOf(
  rule: Rule,
  program: Program,
  solver: Solver,
  facts: ProgramFacts = runFacts,
): Promise<readonly SingleStep[]> {
  const limits = { ...searchLimits, componentsMax: program.roles.length };
  const search = { rules: [...equations, rule], solver, limits, rate: () => 1, facts };
  return [...singleSteps(await saturate(program, search))];
}

/** Certifies a step. `text` replaces the program after it. */
export function certify(
  { before, after, witness }: SingleStep,
  solver: Solver,
  text: string = printProgram(after),
): Promise<StepCertificate> {
  return certifyStep(load(printProgram(before)), load(text), witness, solver);
}

/** Small bounds for `verify`, with one fault of each kind. */
const briefly = {
  ...defaultVerifyOptions,
  scope: { ...tinyScope, losses: 1, duplicates: 1, crashes: 1, statesMax: 600 },
  seeds: 0,
  comparedSeeds: 1,
  comparedCommands: 20,
};

/** Returns the difference that the model checker or a random run finds, or null. */
export function differenceOf(before: Program, after: Program): string | null {
  const { counterexample } = verify(before, after, briefly);
  return counterexample?.culprit === 'plan' ? counterexample.claim : null;
}
