/**
 * Shows which rules the certificate checker covers. Each rule is applied to its examples and to
 * random mutations of them, and the checker certifies the resulting steps. This tests a rule; it
 * does not prove it for other programs.
 */

import { at } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { loadProgram } from '../../../../src/language/syntax/load.ts';
import { NO_FACTS, type ProgramFacts } from '../../../../src/optimizer/rewrite/program-facts.ts';
import type { Rule } from '../../../../src/optimizer/rewrite/rule.ts';
import { saturate, searchLimits } from '../../../../src/optimizer/rewrite/saturate.ts';
import { type Link, linksOf } from '../../../../src/proof/certify/chain.ts';
import type { StepCertificate } from '../../../../src/proof/certify/proof.ts';
import { certifyStep } from '../../../../src/proof/certify/step.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import {
  type CheckedLink,
  checkLink,
  type ProofOptions,
  type Proofs,
  proofsOf,
} from '../../../../src/tools/api/proofs.ts';
import { withSolver } from '../../../../src/tools/api/with-solver.ts';
import { mutateProgram } from '../../../rules/support/random-programs.ts';
import { type SingleStep, singleSteps } from './single-steps.ts';

/** The result for one rule. */
export interface CheckedRule {
  readonly rule: string;
  /** The worst status of its steps. */
  readonly status: StepCertificate['status'];
  readonly steps: number;
  readonly certified: number;
  readonly queries: number;
  /** The problems of the steps that are not certified, each with its program. */
  readonly problems: readonly string[];
  /** The time for encoding and solving the queries. */
  readonly elapsedMs?: number;
}

export interface RuleProofs extends Proofs {
  readonly rules: readonly CheckedRule[];
}

export interface RuleProofOptions extends ProofOptions {
  /** The number of generated programs that each rule should apply to. */
  readonly programs: number;
}

/**
 * Checks `rules` in order. An equation makes no step of its own. Those among `allRules` take part
 * in every search, and are checked with the cuts that use them.
 */
export function ruleProofs(
  rules: readonly Rule[],
  allRules: readonly Rule[],
  options: RuleProofOptions,
): Promise<RuleProofs> {
  const equations = allRules.filter(({ kind }) => kind === 'equation');
  return withSolver(async (solver) => {
    await solver.warm();
    const links: CheckedLink[] = [];
    const results: CheckedRule[] = [];
    for (const rule of rules) {
      if (rule.kind === 'equation') continue;
      const own = await checkRule(rule, equations, solver, options);
      links.push(...own);
      results.push(summaryOf(rule.name, own));
    }
    return { ...proofsOf(links), rules: results };
  });
}

/** The steps checked per program. A rule's further matches mostly repeat these. */
const stepsMax = 3;

/** The attempts per wanted program. Most mutations remove the match or violate a condition. */
const triesMax = 10;

const facts: ProgramFacts = {
  ...NO_FACTS,
  certify: certifyStep,
};

async function checkRule(
  rule: Rule,
  equations: readonly Rule[],
  solver: Solver,
  options: RuleProofOptions,
): Promise<readonly CheckedLink[]> {
  const { programs, signal } = options;
  const links: CheckedLink[] = [];
  /** Checks the rule's steps on a program, and returns false if there are none. */
  const checkOn = async (program: Program, place: string): Promise<boolean> => {
    // Only rewrites of whole roles are checked, so the search need not cut any component.
    const limits = { ...searchLimits, componentsMax: program.roles.length };
    const search = { rules: [...equations, rule], solver, signal, limits, rate: () => 1, facts };
    const steps = [...singleSteps(await saturate(program, search))].slice(0, stepsMax);
    for (const step of steps) {
      links.push(await checkLink(linkOf(step), { rule: rule.name, at: place }, solver, options));
    }
    return steps.length > 0;
  };

  const examples = rule.examples.fires.map(({ program }) => programOf(program));
  for (const [index, program] of examples.entries()) {
    const place = `example ${index + 1}`;
    if (program !== null && (await checkOn(program, place))) continue;
    const [status, problem] = signal.aborted
      ? (['uncertified', 'the check was interrupted'] as const)
      : (['failed', 'the rule does not apply to its own example'] as const);
    const failed = { status, checks: [], assumptions: [], problems: [problem] };
    links.push({ ...failed, rule: rule.name, at: place });
  }
  let generated = 0;
  const starts = examples.filter((each) => each !== null);
  for (const program of variantsOf(starts, triesMax * programs)) {
    if (generated === programs || signal.aborted) break;
    if (await checkOn(program, `generated ${generated + 1}`)) generated += 1;
  }
  return links;
}

/** Passes a step through its texts, as a plan does. */
function linkOf({ before, after, witness }: SingleStep): Link {
  const program = { name: before.name, text: printProgram(before), parameters: {} };
  const ir = printProgram(after);
  return at(linksOf({ program, trace: [{ witness, ir }], ir }), 0);
}

function summaryOf(rule: string, links: readonly CheckedLink[]): CheckedRule {
  const count = (status: CheckedLink['status']): number =>
    links.filter((each) => each.status === status).length;
  const total = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
  const times = links.flatMap(({ elapsedMs }) => elapsedMs ?? []);
  const worst = count('failed') > 0 ? 'failed' : 'uncertified';
  return {
    rule,
    status: count('certified') === links.length ? 'certified' : worst,
    steps: links.length,
    certified: count('certified'),
    queries: total(links.map(({ checks }) => checks.length)),
    problems: [
      ...new Set(
        links
          .filter(({ status }) => status === worst)
          .flatMap((link) => link.problems.map((problem) => `${link.at}: ${problem}`)),
      ),
    ],
    ...(times.length === 0 ? {} : { elapsedMs: total(times) }),
  };
}

/** Generates distinct mutations of the examples, from a fixed seed. */
function* variantsOf(starts: readonly Program[], tries: number): Iterable<Program> {
  const seen = new Set(starts.map((program) => printProgram(program)));
  const prng = Prng.fromSeed(0);
  for (let left = starts.length === 0 ? 0 : tries; left > 0; left--) {
    const program = mutateProgram(prng.pick(starts), prng.between(2, 6), prng);
    const text = printProgram(program);
    if (!seen.has(text)) yield program;
    seen.add(text);
  }
}

function programOf(text: string): Program | null {
  const loaded = loadProgram({ name: 'example.ir', text });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}
