/** Connects the advice to a search. A suggestion is tried by optimizing again, as the user would. */

import { runTimeSliced } from '../../base/time-slice.ts';
import type { UncheckedPlan } from '../../language/plan/document.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { mayGainByRouting } from '../extract/client-routing.ts';
import type { CheckedPlan } from '../search/certified.ts';
import { type Expansion, labelsOf } from '../search/expansions.ts';
import type { PlanSearch } from '../search/plan-search.ts';
import { type OptimizeRequest, report } from '../search/request.ts';
import { type Advice, advise } from './advise.ts';
import type { TrialContext } from './trials.ts';

/** Returns the certified plan of the user's request with some changes, or null if there is none. */
type PlanWith = (changes: Partial<OptimizeRequest>) => Promise<UncheckedPlan | null>;

export function adviceFor(
  best: CheckedPlan,
  search: PlanSearch,
  planWith: PlanWith,
  solver: Solver,
): Promise<Advice> {
  const { request, expansions } = search;
  const { seed, functions, signal, routeClients = false } = request;
  const { document, extracted, chosen } = best;
  const { expansion, measured, saturated, roots, usable } = chosen;
  const ifClientsRouted = async () => {
    if (labelsOf(expansion).length > 0) return null;
    const searched = { base: measured.program, space: usable, roots };
    const routed = mayGainByRouting(extracted, searched, saturated, measured, expansions.original);
    // The estimate only saves a search that cannot pay.
    if (!(await runTimeSliced(routed, signal))) return null;
    report(request, 'advise', 'the gain of --route-clients');
    const { plan } = (await planWith({ routeClients: true, movable: false })) ?? {};
    const throughputMin = document.plan.predicted.throughput * (1 + request.model.tolerance);
    if (plan === undefined || plan.predicted.throughput <= throughputMin) return null;
    return { machines: plan.machines, throughput: plan.predicted.throughput };
  };
  return advise({
    ...trialsOf(search, planWith),
    checked: expansion.checked,
    profile: expansion.profile,
    document,
    extracted,
    ifClientsRouted,
    rules: request.rules,
    scalable: new Set(expansions.all.flatMap(scalableRoles)),
    seed,
    functions,
    signal,
    routeClients,
    solver,
  });
}

function trialsOf(
  { request }: PlanSearch,
  planWith: PlanWith,
): Pick<TrialContext, 'load' | 'planOf'> {
  return {
    load: (text) => {
      const loaded = loadProgram({ ...request.source, text }, { set: request.set ?? {} });
      return loaded.kind === 'ok' ? loaded.value : null;
    },
    planOf: ({ source }, overrides) => {
      report(request, 'advise', 'the gain of an edit');
      return planWith({ ...overrides, source });
    },
  };
}

/** Returns the batchers and the roles that have groups. */
function scalableRoles({ program, counts = [] }: Expansion): readonly string[] {
  const grouped = program.roles.filter(({ groups }) => groups !== undefined);
  return [...grouped.map(({ name }) => name), ...counts.flatMap(({ role }) => role ?? [])];
}
