/**
 * Rules without one of their conditions, and plans with something broken: who notices. Each mutant is judged on a program where it
 * matters (the planted cases), exhaustively and by random schedules; conditions are also left out on random programs.
 */

import { rules } from '../../../rules/index.ts';
import { equations } from '../../../rules/normalize/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { Program } from '../../../src/ir/program.ts';
import { decide } from '../../../src/rewrite/prove.ts';
import type { RefinementRule } from '../../../src/rewrite/rule.ts';
import type { Solver } from '../../../src/smt/solver.ts';
import type { ClientPool } from '../../../src/verify/model/client-pool.ts';
import { defaultScope, type Scope } from '../../../src/verify/model/scope.ts';
import { judge, load, pool } from '../../verify/judge.ts';
import { program as asymmetric, broken as brokenAsymmetric } from '../broken-plans/asymmetric.ts';
import { type BrokenCut, brokenCuts } from '../broken-plans/cuts.ts';
import { broken as brokenKeyed, program as keyed } from '../broken-plans/keyed.ts';
import { broken as brokenPartial, program as partial } from '../broken-plans/partial.ts';
import { changed, planBy } from '../broken-plans/plan.ts';
import { broken as brokenSequenced, program as sequenced } from '../broken-plans/sequenced.ts';
import { brokenSteps } from '../broken-plans/steps.ts';
import { plantedProgramRules } from '../mutants/program-rules.ts';
import { plantedRules } from '../mutants/rule-cases.ts';
import { scopeOf, weakened, worstVerdict } from '../mutants/verdict.ts';
import { attackedProgram, attackScope, randomPool } from './attack.ts';
import { choosing, planProgram } from './choose-plan.ts';
import { search, tinyScope } from './rules-at-work.ts';
import { ScheduleJudge } from './schedules.ts';

export interface Mutant {
  readonly rule: string;
  /** The condition that is left out, or what is broken. */
  readonly what: string;
  /** The judge's verdict on the worst plan, or what stopped the rule before there was one. */
  readonly outcome: string;
  /** Whether random schedules show it too. */
  readonly bySchedules: boolean;
  /** Why it is no worse than the rule as it is. */
  readonly because: string | null;
}

/** Of each of as many searches, since faults are drawn for each. */
const schedulesMax = 150;
const searchesMax = 12;

/** Conditions left out, each on the program that was written for it. */
export async function* weakenedRules(
  solver: Solver,
  isAsked: (rule: string) => boolean,
): AsyncGenerator<Mutant> {
  for (const planted of [...plantedRules, ...plantedProgramRules]) {
    if (!isAsked(planted.rule)) continue;
    const found = await weakened(planted, [planted.without], solver);
    const verdict = worstVerdict(found, planted);
    const scope = { ...tinyScope, ...scopeOf(planted) };
    const commands = pool(...planted.commands);
    const plans = found.plans.filter((plan) => plan !== null);
    yield {
      rule: planted.rule,
      what: planted.without,
      outcome: verdict ?? `stopped by ${[...new Set(found.declined)].join(', ')}`,
      bySchedules: plans.some((plan) => isFound(found.base, plan, commands, scope)),
      because: planted.because ?? null,
    };
  }
}

const constructions: readonly BrokenCut[] = [
  ...brokenSteps,
  ...brokenCuts,
  { rule: 'decouple/state-machine', program: sequenced, broken: brokenSequenced },
  { rule: 'decouple/asymmetric', program: asymmetric, broken: brokenAsymmetric },
  { rule: 'decouple/asymmetric-partitioned', program: keyed, broken: brokenKeyed },
  // The same construction, with a count that is sealed.
  { rule: 'partition/sealing', program: partial, broken: brokenPartial },
];

/** What a rule makes of a program, with something wrong in it. */
export async function* brokenPlans(
  solver: Solver,
  isAsked: (rule: string) => boolean,
): AsyncGenerator<Mutant> {
  const faultless = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };
  for (const { rule: name, program, broken, scope: own } of constructions) {
    if (!isAsked(name)) continue;
    const scope = { ...faultless, statesMax: 200_000, statesPerSearchMax: 200_000, ...own };
    const rule = defined(
      rules.find((each) => each.name === name),
      'cases name rules',
    );
    const plan = planBy(rule, program, solver);
    for (const [what, changes, commands] of broken) {
      const text = changed(await plan(), changes);
      const sent = pool(...commands);
      yield {
        rule: name,
        what,
        outcome: judge(program, text, [sent], scope).verdict,
        bySchedules: isFound(load(program), load(text), sent, { ...defaultScope, ...scope }),
        because: null,
      };
    }
  }
}

function isFound(base: Program, plan: Program, commands: ClientPool, scope: Scope): boolean {
  const given = { schedules: schedulesMax, prng: Prng.fromSeed(1) };
  const pools = Array.from({ length: searchesMax }, () => commands);
  return new ScheduleJudge(base, scope).judge(plan, pools, given).found !== null;
}

export interface RandomMutants {
  readonly condition: string;
  /** Plans that the rule makes of random programs only without it, and how many of them until one was caught; null: none was. */
  readonly plans: number;
  readonly caughtAfter: number | null;
}

/**
 * Conditions left out on random programs: the rule is tried without any of them, and each plan that one condition alone forbids is
 * judged, until one such plan of each condition is caught, or enough were judged.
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
  const context = { signal: undefined, aboutRules: new Map() };
  for (let number = 0; number < programs && names.some(isOpen); number++) {
    const prng = Prng.fromSeed(seed * 1_000_000 + number);
    const program = attackedProgram(rule, prng);
    const saturated = await search(program, [...equations, { ...rule, where: [] }], solver);
    const judged = new ScheduleJudge(program, attackScope);
    for (const [node, { match }] of [...saturated.applications].slice(0, 8)) {
      const [whole] = await decide([{ rule, match }], solver, context);
      if (whole?.outcome.kind !== 'declined' || !isOpen(whole.outcome.condition)) continue;
      const { condition } = whole.outcome;
      const weaker = { ...rule, where: rule.where.filter(({ name }) => name !== condition) };
      const [rest] = await decide([{ rule: weaker, match }], solver, context);
      if (rest?.outcome.kind !== 'proved') continue;
      const { plans } = defined(found.get(condition), 'a condition of the rule');
      const plan = planProgram(saturated, choosing(saturated, node));
      const pools = Array.from({ length: 6 }, () => randomPool(program, prng));
      const isCaught = judged.judge(plan, pools, { schedules: 100, prng }).found !== null;
      found.set(condition, { plans: plans + 1, caughtAfter: isCaught ? plans + 1 : null });
    }
  }
  return [...found].map(([condition, each]) => ({ condition, ...each }));
}

interface RandomMutantOptions {
  readonly solver: Solver;
  readonly seed: number;
  readonly programs: number;
  /** Of each condition, without one that was caught. */
  readonly plansMax: number;
}
