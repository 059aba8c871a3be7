/** Connects the advice to a search. Edited programs are searched like the original, but not certified. */

import { runTimeSliced } from '../../base/time-slice.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { predictClientRouting } from '../extract/client-routing.ts';
import { Exclusions } from '../extract/exclusions.ts';
import { describePlan } from '../search/candidate.ts';
import type { CheckedPlan } from '../search/certified.ts';
import { type Expansion, labelsOf } from '../search/expansions.ts';
import { PlanSearch } from '../search/plan-search.ts';
import { report } from '../search/request.ts';
import { type Advice, advise } from './advise.ts';
import type { TrialContext } from './trials.ts';

export function adviceFor(best: CheckedPlan, search: PlanSearch, solver: Solver): Promise<Advice> {
  const { request, expansions } = search;
  const { seed, functions, signal, routeClients = false } = request;
  const { document, extracted, chosen } = best;
  const { expansion, measured, saturated, roots, usable } = chosen;
  const ifClientsRouted = async () => {
    if (labelsOf(expansion).length > 0) return null;
    const searched = { base: measured.program, space: usable, roots };
    const routed = predictClientRouting(
      extracted,
      searched,
      saturated,
      measured,
      expansions.original,
    );
    return runTimeSliced(routed, signal);
  };
  return advise({
    ...trialsOf(search, solver),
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
  { request, cluster }: PlanSearch,
  solver: Solver,
): Pick<TrialContext, 'load' | 'planOf'> {
  return {
    load: (text) => {
      const loaded = loadProgram({ ...request.source, text }, { set: request.set ?? {} });
      return loaded.kind === 'ok' ? loaded.value : null;
    },
    planOf: async (edited, overrides) => {
      report(request, 'advise', 'the gain of an edit');
      const silent = {
        ...request,
        ...overrides,
        source: edited.source,
        onProgress: () => undefined,
      };
      const search = await PlanSearch.start(edited, cluster, silent, solver);
      if (search.kind === 'err') return null;
      const found = await search.value.best(Exclusions.withoutDoubted());
      return found.kind === 'ok' ? describePlan(found.value, search.value, silent) : null;
    },
  };
}

/** Returns the batchers and the roles that have groups. */
function scalableRoles({ program, counts = [] }: Expansion): readonly string[] {
  const grouped = program.roles.filter(({ groups }) => groups !== undefined);
  return [...grouped.map(({ name }) => name), ...counts.flatMap(({ role }) => role ?? [])];
}
