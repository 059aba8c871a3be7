/**
 * The rule fuzzer (docs/explanations/testing.md#fuzzing). One case mutates a small program at
 * random, draws random plans from its search space, and checks random schedules of each plan, with
 * faults, against the original. A case is determined by its seed and number.
 */

import { equations, rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { Counterexample } from '../../../src/engine/verify/counterexample.ts';
import type { CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import { printClause } from '../../../src/language/ir/print/clause.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Rule } from '../../../src/optimizer/rewrite/rule.ts';
import { type Saturated, saturate, searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { passMutants } from '../mutants/passes/all.ts';
import { refinementMutants } from '../mutants/refinements.ts';
import { commandsOf, runFacts, tinyScope } from './apply-rules.ts';
import { choosing, type PlanChoice, planProgram, randomChoices } from './choose-plan.ts';
import { mutateProgram, shrinkCandidates } from './random-programs.ts';
import { ScheduleChecker } from './schedules.ts';
import { tinyProgram } from './tiny-programs.ts';

export interface FuzzSize {
  /** Plans per program, command sets per plan, and schedules per command set. */
  readonly plans: number;
  readonly pools: number;
  readonly schedules: number;
}

export interface FuzzCase {
  /** The rule under test. */
  readonly rule: string;
  readonly program: string;
  readonly plans: readonly FuzzedPlan[];
}

export interface FuzzedPlan {
  readonly text: string;
  /** The rules that contributed to the plan, without repetition. */
  readonly rules: readonly string[];
  readonly checked: number;
  readonly inconclusive: number;
  readonly found: Counterexample | null;
}

export interface FuzzOptions {
  readonly seed: number;
  readonly number: number;
  /** The rule under test. With null, `number` selects one round-robin. */
  readonly target: Rule | null;
  readonly solver: Solver;
  readonly size: FuzzSize;
}

export const fuzzScope: Scope = {
  ...tinyScope,
  duplicates: 1,
  losses: 1,
  crashes: 1,
  firings: 2,
  statesPerEventMax: 2_000,
  statesPerWitnessMax: 10_000,
  originalStepsMax: 1_000_000,
};

/**
 * Smaller bounds for programs with timers: each firing resends all pending messages, which
 * multiplies the states of the original.
 */
const timedScope: Scope = {
  ...fuzzScope,
  firings: 1,
  levels: 2,
  deadStatesMax: 100,
  originalStepsMax: 200_000,
};

function hasTimers({ roles }: Program): boolean {
  return roles.some(({ timers }) => timers.length > 0);
}

/** Runs one fuzz case. If it finds a violation, it shrinks the program first. */
export async function fuzz(options: FuzzOptions): Promise<FuzzCase> {
  const { seed, number, solver, size } = options;
  const prng = Prng.fromSeed(seed * 1_000_000 + number);
  const target = options.target ?? defined(rules[number % rules.length], 'a rule');
  for (let left = triesMax; ; left--) {
    const program = randomProgramFor(target, prng);
    const given = { seed: prng.below(2 ** 31), solver, size };
    const found = await fuzzProgram(program, target, given);
    if (found.plans.length === 0 && left > 1) continue;
    const least = hasViolation(found) ? await shrink(program, target, given) : found;
    return { rule: target.name, ...least };
  }
}

/** Programs drawn until the rule applies to one. Drawing is much cheaper than checking. */
const triesMax = 5;

export function randomProgramFor(target: Rule, prng: Prng): Program {
  return mutateProgram(load(startFor(target, prng)), prng.between(1, 5), prng);
}

function hasViolation({ plans }: Pick<FuzzCase, 'plans'>): boolean {
  return plans.some(({ found }) => found !== null);
}

/** Greedily removes clauses and literals for as long as a violation remains. */
async function shrink(
  program: Program,
  target: Rule,
  given: RunOptions,
): Promise<Omit<FuzzCase, 'rule'>> {
  const thorough = { ...given, size: { ...given.size, pools: 3 * given.size.pools } };
  let least = await fuzzProgram(program, target, given);
  let rest: readonly Program[] = shrinkCandidates(program);
  for (let next = rest[0]; next !== undefined; next = rest[0]) {
    rest = rest.slice(1);
    const found = await fuzzProgram(next, target, thorough);
    if (!hasViolation(found)) continue;
    least = found;
    // Do not retry the removals that have already failed.
    rest = shrinkCandidates(next).slice(-rest.length);
  }
  return least;
}

type RunOptions = Pick<FuzzOptions, 'seed' | 'solver' | 'size'>;

/** Checks the plans that the rule, with a random selection of others, makes of the program. */
async function fuzzProgram(
  program: Program,
  target: Rule,
  { seed, solver, size }: RunOptions,
): Promise<Omit<FuzzCase, 'rule'>> {
  const prng = Prng.fromSeed(seed);
  const used = someRules(target, prng);
  const limits = { ...searchLimits, componentsMax: 40, proposalsMax: 12 };
  const saturated = await saturate(program, {
    rules: used,
    solver,
    limits,
    rate: () => 1,
    facts: runFacts,
  });
  const plans = new Map<string, { plan: Program; rules: readonly string[] }>();
  for (const choice of choicesOf(saturated, target, size.plans, prng)) {
    const recording = recordingRules(saturated, choice, used);
    const plan = planProgram(saturated, recording.choice);
    const contributors = recording.rules();
    if (contributors.includes(target.name))
      plans.set(printProgram(plan), { plan, rules: contributors });
  }
  const fuzzed: FuzzedPlan[] = [];
  const checker = new ScheduleChecker(program, hasTimers(program) ? timedScope : fuzzScope);
  for (const [text, { plan, rules: contributors }] of plans) {
    const pools = Array.from({ length: size.pools }, () => randomCommandSet(program, prng));
    const report = checker.check(plan, pools, { schedules: size.schedules, prng });
    fuzzed.push({ text, rules: contributors, ...report });
  }
  return { program: printProgram(program), plans: fuzzed };
}

/**
 * Picks a seed program: usually one that the rule applies to, sometimes one that it rejects, since
 * a mutation may remove the obstacle.
 */
function startFor(rule: Rule, prng: Prng): string {
  const { fires, rejects: declines } = rule.examples;
  const mutants = [...refinementMutants, ...passMutants];
  const others = [...declines, ...mutants.filter((each) => each.rule === rule.name)];
  if (prng.chance(0.15)) return tinyProgram(prng);
  return prng.chance(0.7) ? prng.pick(fires).program : prng.pick(others).program;
}

/**
 * Selects the target, some other rules, and exactly one equation, so that a changed clause can be
 * attributed to it.
 */
function someRules(target: Rule, prng: Prng): readonly Rule[] {
  const equation = target.kind === 'equation' ? target : prng.pick(equations);
  return rules.flatMap((each) => {
    if (each.name === target.name) return target;
    if (each.kind === 'equation') return each === equation ? each : [];
    return prng.chance(each.kind === 'program' ? 0.5 : 0.2) ? each : [];
  });
}

/** Yields up to half of the plans with an application of the target, and the rest at random. */
function* choicesOf(
  saturated: Saturated,
  target: Rule,
  count: number,
  prng: Prng,
): Generator<PlanChoice> {
  const own = [...saturated.applications].filter(([, { rule }]) => rule === target);
  const nodes = prng.shuffle(own.map(([node]) => node)).slice(0, Math.ceil(count / 2));
  for (const node of nodes) yield choosing(saturated, node);
  const draw = randomChoices(saturated);
  for (let left = count - nodes.length; left > 0; left--) yield draw(prng);
}

/** Wraps a choice to record the rules that it uses while a plan is built from it. */
function recordingRules(
  { space, applications, normalized }: Saturated,
  choice: PlanChoice,
  used: readonly Rule[],
): { readonly choice: PlanChoice; readonly rules: () => readonly string[] } {
  const contributors = new Set(normalized.steps.map(({ rule }) => rule.name));
  const equation = used.find((each) => each.kind === 'equation');
  return {
    choice: {
      nodeOf: (id) => {
        const node = choice.nodeOf(id);
        const application = applications.get(node);
        if (application !== undefined) contributors.add(application.rule.name);
        const isEqual = space.egraph.node(node).op === 'component' && node !== space.oldest(id);
        if (isEqual && equation !== undefined) contributors.add(equation.name);
        return node;
      },
      clauseOf: (id) => {
        const clause = choice.clauseOf(id);
        const isOther = printClause(clause) !== printClause(space.clauseOf(id));
        if (isOther && equation !== undefined) contributors.add(equation.name);
        return clause;
      },
    },
    rules: () => [...contributors],
  };
}

/** Draws two to four commands from two clients (one or two with timers), sometimes with a retry. */
export function randomCommandSet(program: Program, prng: Prng): CommandSet {
  const all = commandsOf(program);
  const least = hasTimers(program) ? 1 : 2;
  const length = all.length === 0 ? 0 : prng.between(least, 2 * least);
  const commands = Array.from({ length }, () => ({ ...prng.pick(all), client: prng.below(2) }));
  return { commands, retries: prng.chance(0.2) ? 1 : 0 };
}
