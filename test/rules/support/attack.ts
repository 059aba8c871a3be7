/**
 * One attack on the rules: a small program, changed at random; plans that the rules make of it, drawn at random and not by cost;
 * and random schedules of each plan with faults, compared with the program as it was. Everything follows from seed and number.
 */

import { rules } from '../../../rules/index.ts';
import { equations } from '../../../rules/normalize/index.ts';
import { changedAtRandom, smaller } from '../../../src/api/random-programs.ts';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { printProgram } from '../../../src/ir/print.ts';
import { printClause } from '../../../src/ir/print-clause.ts';
import type { Program } from '../../../src/ir/program.ts';
import type { Rule } from '../../../src/rewrite/rule.ts';
import { type Saturated, saturate, searchLimits } from '../../../src/rewrite/saturate.ts';
import type { Solver } from '../../../src/smt/solver.ts';
import type { Counterexample } from '../../../src/verify/counterexample.ts';
import type { ClientPool } from '../../../src/verify/model/client-pool.ts';
import type { Scope } from '../../../src/verify/model/scope.ts';
import { load } from '../../verify/judge.ts';
import { plantedProgramRules } from '../mutants/program-rules.ts';
import { plantedRules } from '../mutants/rule-cases.ts';
import { choosing, type PlanChoice, planProgram, randomChoices } from './choose-plan.ts';
import { commandsOf, runFacts, tinyScope } from './rules-at-work.ts';
import { ScheduleJudge } from './schedules.ts';
import { tinyProgram } from './tiny-programs.ts';

export interface AttackSize {
  /** Plans of a program, pools of commands for each plan, schedules of each pool. */
  readonly plans: number;
  readonly pools: number;
  readonly schedules: number;
}

export interface Attack {
  /** The one whose turn it was. */
  readonly rule: string;
  readonly program: string;
  readonly plans: readonly AttackedPlan[];
}

export interface AttackedPlan {
  readonly text: string;
  /** Those that made something of it, each once. */
  readonly rules: readonly string[];
  readonly judged: number;
  readonly open: number;
  readonly found: Counterexample | null;
}

export interface AttackOptions {
  readonly seed: number;
  readonly number: number;
  /** The rule that is attacked; null: each has its turn. */
  readonly target: Rule | null;
  readonly solver: Solver;
  readonly size: AttackSize;
}

export const attackScope: Scope = {
  ...tinyScope,
  duplicates: 1,
  losses: 1,
  crashes: 1,
  firings: 2,
  statesPerEventMax: 2_000,
  statesPerWitnessMax: 10_000,
  originalStepsMax: 1_000_000,
};

/** Each firing sends again all that is open, and the states of the original multiply. */
const timedScope: Scope = {
  ...attackScope,
  firings: 1,
  levels: 2,
  deadStatesMax: 100,
  originalStepsMax: 200_000,
};

function hasTimers({ roles }: Program): boolean {
  return roles.some(({ timers }) => timers.length > 0);
}

/** Each rule has its turn; what it is tried on is a program that was written for it, or one of the family, changed. */
export async function attack(options: AttackOptions): Promise<Attack> {
  const { seed, number, solver, size } = options;
  const prng = Prng.fromSeed(seed * 1_000_000 + number);
  const target = options.target ?? defined(rules[number % rules.length], 'a rule');
  for (let left = triesMax; ; left--) {
    const program = attackedProgram(target, prng);
    const given = { seed: prng.below(2 ** 31), solver, size };
    const found = await attackOn(program, target, given);
    if (found.plans.length === 0 && left > 1) continue;
    const least = isFound(found) ? await minimized(program, target, given) : found;
    return { rule: target.name, ...least };
  }
}

/** Programs that are drawn until the rule makes something of one: to look costs far less than to judge. */
const triesMax = 5;

export function attackedProgram(target: Rule, prng: Prng): Program {
  return changedAtRandom(load(startFor(target, prng)), prng.between(1, 5), prng);
}

function isFound({ plans }: Pick<Attack, 'plans'>): boolean {
  return plans.some(({ found }) => found !== null);
}

/** With clauses and literals left out, one by one, as long as something is still wrong. */
async function minimized(
  program: Program,
  target: Rule,
  given: Given,
): Promise<Omit<Attack, 'rule'>> {
  const patient = { ...given, size: { ...given.size, pools: 3 * given.size.pools } };
  let least = await attackOn(program, target, given);
  let rest: readonly Program[] = smaller(program);
  for (let next = rest[0]; next !== undefined; next = rest[0]) {
    rest = rest.slice(1);
    const found = await attackOn(next, target, patient);
    if (!isFound(found)) continue;
    least = found;
    // What couldn't be left out before isn't tried again.
    rest = smaller(next).slice(-rest.length);
  }
  return least;
}

type Given = Pick<AttackOptions, 'seed' | 'solver' | 'size'>;

/** What the rule makes of the program, with others that the seed chooses. */
async function attackOn(
  program: Program,
  target: Rule,
  { seed, solver, size }: Given,
): Promise<Omit<Attack, 'rule'>> {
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
    const watched = watching(saturated, choice, used);
    const plan = planProgram(saturated, watched.choice);
    const made = watched.rules();
    if (made.includes(target.name)) plans.set(printProgram(plan), { plan, rules: made });
  }
  const attacked: AttackedPlan[] = [];
  const judge = new ScheduleJudge(program, hasTimers(program) ? timedScope : attackScope);
  for (const [text, { plan, rules: made }] of plans) {
    const pools = Array.from({ length: size.pools }, () => randomPool(program, prng));
    const judged = judge.judge(plan, pools, { schedules: size.schedules, prng });
    attacked.push({ text, rules: made, ...judged });
  }
  return { program: printProgram(program), plans: attacked };
}

/** Mostly one on which the rule is known to work; else one that it declines, since the change may be what it asks for. */
function startFor(rule: Rule, prng: Prng): string {
  const { fires, declines } = rule.examples;
  const planted = [...plantedRules, ...plantedProgramRules];
  const others = [...declines, ...planted.filter((each) => each.rule === rule.name)];
  if (prng.chance(0.15)) return tinyProgram(prng);
  return prng.chance(0.7) ? prng.pick(fires).program : prng.pick(others).program;
}

/** The rule with one equation, so that what changes a clause can be told, and some of the others. */
function someRules(target: Rule, prng: Prng): readonly Rule[] {
  const equation = target.kind === 'equation' ? target : prng.pick(equations);
  return rules.flatMap((each) => {
    if (each.name === target.name) return target;
    if (each.kind === 'equation') return each === equation ? each : [];
    return prng.chance(each.kind === 'program' ? 0.5 : 0.2) ? each : [];
  });
}

/** Half of them with the rule for sure, where it makes a plan of a part; the others as chance has it. */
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

/** Notes which rules the choice makes use of, once a plan was made of it. */
function watching(
  { space, applications, normalized }: Saturated,
  choice: PlanChoice,
  used: readonly Rule[],
): { readonly choice: PlanChoice; readonly rules: () => readonly string[] } {
  const made = new Set(normalized.steps.map(({ rule }) => rule.name));
  const equation = used.find((each) => each.kind === 'equation');
  return {
    choice: {
      nodeOf: (id) => {
        const node = choice.nodeOf(id);
        const application = applications.get(node);
        if (application !== undefined) made.add(application.rule.name);
        const isEqual = space.egraph.node(node).op === 'component' && node !== space.oldest(id);
        if (isEqual && equation !== undefined) made.add(equation.name);
        return node;
      },
      clauseOf: (id) => {
        const clause = choice.clauseOf(id);
        const isOther = printClause(clause) !== printClause(space.clauseOf(id));
        if (isOther && equation !== undefined) made.add(equation.name);
        return clause;
      },
    },
    rules: () => [...made],
  };
}

/** Two to four commands of two clients (with timers one or two), one of them sent again now and then. */
export function randomPool(program: Program, prng: Prng): ClientPool {
  const all = commandsOf(program);
  const least = hasTimers(program) ? 1 : 2;
  const length = all.length === 0 ? 0 : prng.between(least, 2 * least);
  const commands = Array.from({ length }, () => ({ ...prng.pick(all), client: prng.below(2) }));
  return { commands, retries: prng.chance(0.2) ? 1 : 0 };
}
