/** What becomes of a rule that was robbed of a condition: the plans that it makes, and what else stops it. */

import { rules } from '../../../rules/index.ts';
import { equations } from '../../../rules/normalize/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/ir/print.ts';
import type { Program } from '../../../src/ir/program.ts';
import { normalize } from '../../../src/rewrite/normalize.ts';
import type { Solver } from '../../../src/smt/solver.ts';
import { loadProgram } from '../../../src/syntax/load.ts';
import type { Scope } from '../../../src/verify/model/scope.ts';
import { load, pool } from '../../verify/judge.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';
import { judgeTiny, runFacts, search } from '../support/rules-at-work.ts';
import type { PlantedRule } from './rule.ts';
import type { PlantedProgramRule } from './sending.ts';

export interface Weakened {
  readonly base: Program;
  /** Null: what comes out is no program. */
  readonly plans: readonly (Program | null)[];
  /** Conditions that stopped the rule somewhere. */
  readonly declined: readonly string[];
}

type Planted = PlantedRule | PlantedProgramRule;

/** What the rule makes of the program without these conditions. */
export async function weakened(
  planted: Planted,
  without: readonly string[],
  solver: Solver,
): Promise<Weakened> {
  const rule = defined(
    rules.find((each) => each.name === planted.rule),
    'cases name rules',
  );
  const keeps = ({ name }: { readonly name: string }): boolean => !without.includes(name);
  const base = load(planted.program);
  if (rule.kind === 'program') {
    const weaker = { ...rule, where: rule.where.filter(keeps) };
    const given = { rules: [weaker], solver, aboutRules: new Map(), facts: runFacts };
    const { program, steps, declined } = await normalize(base, given);
    const again = loadProgram({ name: 'plan.ir', text: printProgram(program) });
    const plan = again.kind === 'ok' ? again.value.program : null;
    const conditions = declined.map((each) => each.condition);
    return { base, plans: steps.length === 0 ? [] : [plan], declined: conditions };
  }
  const weaker = rule.kind === 'equation' ? rule : { ...rule, where: rule.where.filter(keeps) };
  const saturated = await search(base, [...equations, weaker], solver);
  const plans = [...saturated.applications].flatMap(([node, { beside }]) =>
    // E-nodes of one match make one plan.
    beside.some((each) => each < node) ? [] : planProgram(saturated, choosing(saturated, node)),
  );
  return { base, plans, declined: saturated.declined.map((each) => each.condition) };
}

/** The worst verdict on the plans; null when there is none. */
export function worstVerdict({ base, plans }: Weakened, planted: Planted): string | null {
  if (plans.includes(null)) return 'no program';
  const scope = scopeOf(planted);
  const pools = [pool(...planted.commands)];
  const verdicts = plans.map((plan) =>
    plan === null ? null : judgeTiny(base, plan, pools, scope).verdict,
  );
  const order = ['violated', 'stalls', 'unknown', 'incomplete', 'refines'] as const;
  return order.find((each) => verdicts.includes(each)) ?? null;
}

export function scopeOf({ scope }: Planted): Partial<Scope> {
  return { statesMax: 200_000, statesPerSearchMax: 200_000, ...scope };
}
