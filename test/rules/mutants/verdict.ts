/** Applies a rule without some of its conditions, and verifies the resulting plans. */

import { equations, rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import { commandSet, load } from '../../engine/verify/support.ts';
import { runFacts, search, verifyTiny } from '../support/apply-rules.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';
import type { ConditionMutant } from './condition-mutant.ts';
import type { PassMutant } from './passes/mutant.ts';

export interface Weakened {
  readonly base: Program;
  /** Null stands for a result that does not load. */
  readonly plans: readonly (Program | null)[];
  /** The conditions that rejected some match. */
  readonly declined: readonly string[];
}

type AnyMutant = ConditionMutant | PassMutant;

/** Applies the mutant's rule to its program, without the given conditions. */
export async function weakened(
  mutant: AnyMutant,
  without: readonly string[],
  solver: Solver,
): Promise<Weakened> {
  const rule = defined(
    rules.find((each) => each.name === mutant.rule),
    'the mutant names an existing rule',
  );
  const keeps = ({ name }: { readonly name: string }): boolean => !without.includes(name);
  const base = load(mutant.program);
  if (rule.kind === 'program') {
    const weaker = { ...rule, where: rule.where.filter(keeps) };
    const given = { rules: [weaker], solver, facts: runFacts };
    const { program, steps, declined } = await normalize(base, given);
    const again = loadProgram({ name: 'plan.ir', text: printProgram(program) });
    const plan = again.kind === 'ok' ? again.value.program : null;
    const conditions = declined.map((each) => each.condition);
    return { base, plans: steps.length === 0 ? [] : [plan], declined: conditions };
  }
  const weaker = rule.kind === 'equation' ? rule : { ...rule, where: rule.where.filter(keeps) };
  const saturated = await search(base, [...equations, weaker], solver);
  const plans = [...saturated.applications].flatMap(([node, { siblings: beside }]) =>
    // The e-nodes of one match yield the same plan.
    beside.some((each) => each < node) ? [] : planProgram(saturated, choosing(saturated, node)),
  );
  return { base, plans, declined: saturated.declined.map((each) => each.condition) };
}

/** Returns the worst verdict on the plans, or null if there is no plan. */
export function worstVerdict({ base, plans }: Weakened, mutant: AnyMutant): string | null {
  if (plans.includes(null)) return 'no program';
  const scope = scopeOf(mutant);
  const pools = [commandSet(...mutant.commands)];
  const verdicts = plans.map((plan) =>
    plan === null ? null : verifyTiny(base, plan, pools, scope).verdict,
  );
  const order = ['violated', 'stalls', 'unknown', 'incomplete', 'refines'] as const;
  return order.find((each) => verdicts.includes(each)) ?? null;
}

export function scopeOf({ scope }: AnyMutant): Partial<Scope> {
  return { statesMax: 200_000, statesPerSearchMax: 200_000, ...scope };
}
