/**
 * Runs mutants for bench/mutants.ts: rules that lack a condition, and plans with an injected bug.
 * Each is checked on a hand-written program, both exhaustively and with random schedules.
 * Conditions can also be dropped on random programs.
 */

import { equations, rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { decide } from '../../../src/optimizer/rewrite/decide.ts';
import type { RefinementRule } from '../../../src/optimizer/rewrite/rule.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { program as asymmetric, broken as brokenAsymmetric } from '../broken-plans/asymmetric.ts';
import { broken as brokenKeyed, program as keyed } from '../broken-plans/asymmetric-partitioned.ts';
import { passPlanMutants } from '../broken-plans/passes.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';
import { protocolPlanMutants } from '../broken-plans/protocols.ts';
import { type PlanMutants, refinementPlanMutants } from '../broken-plans/refinements.ts';
import { broken as brokenPartial, program as partial } from '../broken-plans/sealing.ts';
import { broken as brokenSequenced, program as sequenced } from '../broken-plans/state-machine.ts';
import { passMutants } from '../mutants/passes/all.ts';
import { refinementMutants } from '../mutants/refinements.ts';
import { scopeOf, weakened, worstVerdict } from '../mutants/verdict.ts';
import { search, tinyScope } from './apply-rules.ts';
import { choosing, planProgram } from './choose-plan.ts';
import { fuzzScope, randomCommandSet, randomProgramFor } from './fuzz.ts';
import { ScheduleChecker } from './schedules.ts';

export interface Mutant {
  readonly rule: string;
  /** The dropped condition, or a description of the injected bug. */
  readonly what: string;
  /** The worst verdict on the mutant's plans, or the conditions that rejected them. */
  readonly outcome: string;
  /** True if random schedules catch the mutant too. */
  readonly bySchedules: boolean;
  /** The reason why the mutant is harmless, if it is. */
  readonly because: string | null;
}

/** Schedules per search, and searches per mutant. Each search draws its own faults. */
const schedulesMax = 150;
const searchesMax = 12;

/** Runs the condition mutants of the selected rules. */
export async function* weakenedRules(
  solver: Solver,
  isSelected: (rule: string) => boolean,
): AsyncGenerator<Mutant> {
  for (const mutant of [...refinementMutants, ...passMutants]) {
    if (!isSelected(mutant.rule)) continue;
    const found = await weakened(mutant, [mutant.without], solver);
    const verdict = worstVerdict(found, mutant);
    const scope = { ...tinyScope, ...scopeOf(mutant) };
    const commands = commandSet(...mutant.commands);
    const plans = found.plans.filter((plan) => plan !== null);
    yield {
      rule: mutant.rule,
      what: mutant.without,
      outcome: verdict ?? `rejected by ${[...new Set(found.declined)].join(', ')}`,
      bySchedules: plans.some((plan) => isFound(found.base, plan, commands, scope)),
      because: mutant.because ?? null,
    };
  }
}

/** The plan mutants of all rules. */
export const constructions: readonly PlanMutants[] = [
  ...passPlanMutants,
  ...refinementPlanMutants,
  ...protocolPlanMutants,
  { rule: 'decouple/state-machine', program: sequenced, broken: brokenSequenced },
  { rule: 'decouple/asymmetric', program: asymmetric, broken: brokenAsymmetric },
  { rule: 'decouple/asymmetric-partitioned', program: keyed, broken: brokenKeyed },
  // This also covers `partition/partial`, which generates the same protocol without the sum.
  { rule: 'partition/sealing', program: partial, broken: brokenPartial },
];

/** Runs the plan mutants of the selected rules. */
export async function* brokenPlans(
  solver: Solver,
  isSelected: (rule: string) => boolean,
): AsyncGenerator<Mutant> {
  const faultless = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };
  for (const { rule: name, program, broken, scope: own } of constructions) {
    if (!isSelected(name)) continue;
    const scope = { ...faultless, statesMax: 200_000, statesPerSearchMax: 200_000, ...own };
    const rule = defined(
      rules.find((each) => each.name === name),
      'the mutant names an existing rule',
    );
    const plan = planBy(rule, program, solver);
    for (const [what, changes, commands] of broken) {
      const text = applyChanges(await plan(), changes);
      const sent = commandSet(...commands);
      yield {
        rule: name,
        what,
        outcome: checkPlan(program, text, [sent], scope).verdict,
        bySchedules: isFound(load(program), load(text), sent, { ...defaultScope, ...scope }),
        because: null,
      };
    }
  }
}

function isFound(base: Program, plan: Program, commands: CommandSet, scope: Scope): boolean {
  const given = { schedules: schedulesMax, prng: Prng.fromSeed(1) };
  const pools = Array.from({ length: searchesMax }, () => commands);
  return new ScheduleChecker(base, scope).check(plan, pools, given).found !== null;
}

export interface RandomMutants {
  readonly condition: string;
  /**
   * The number of plans that only this condition rejects, and how many were checked until one
   * failed (null if none did).
   */
  readonly plans: number;
  readonly caughtAfter: number | null;
}

/**
 * Drops conditions on random programs. It applies the rule without any condition, and checks each
 * plan that exactly one condition would reject. A condition is done when one of its plans fails or
 * `plansMax` have passed.
 */
export async function withoutConditions(
  rule: RefinementRule,
  { solver, seed, programs, plansMax }: RandomMutantOptions,
): Promise<readonly RandomMutants[]> {
  const names = [...new Set(rule.where.map(({ name }) => name))];
  const found = new Map(
    names.map((name) => [name, { plans: 0, caughtAfter: null as number | null }]),
  );
  const isOpen = (name: string): boolean => {
    const { plans, caughtAfter } = defined(found.get(name), 'a condition of the rule');
    return plans < plansMax && caughtAfter === null;
  };
  for (let number = 0; number < programs && names.some(isOpen); number++) {
    const prng = Prng.fromSeed(seed * 1_000_000 + number);
    const program = randomProgramFor(rule, prng);
    const saturated = await search(program, [...equations, { ...rule, where: [] }], solver);
    const checker = new ScheduleChecker(program, fuzzScope);
    for (const [node, { match }] of [...saturated.applications].slice(0, 8)) {
      const [whole] = await decide([{ rule, match }], solver);
      if (whole?.outcome.kind !== 'declined' || !isOpen(whole.outcome.condition)) continue;
      const { condition } = whole.outcome;
      const weaker = { ...rule, where: rule.where.filter(({ name }) => name !== condition) };
      const [rest] = await decide([{ rule: weaker, match }], solver);
      if (rest?.outcome.kind !== 'accepted') continue;
      const { plans } = defined(found.get(condition), 'a condition of the rule');
      const plan = planProgram(saturated, choosing(saturated, node));
      const pools = Array.from({ length: 6 }, () => randomCommandSet(program, prng));
      const isCaught = checker.check(plan, pools, { schedules: 100, prng }).found !== null;
      found.set(condition, { plans: plans + 1, caughtAfter: isCaught ? plans + 1 : null });
    }
  }
  return [...found].map(([condition, each]) => ({ condition, ...each }));
}

interface RandomMutantOptions {
  readonly solver: Solver;
  readonly seed: number;
  readonly programs: number;
  /** The maximum number of plans checked per condition. */
  readonly plansMax: number;
}
