/** The searches of a scope, each for the runs nearest to a fair one: of the plan, and of the original to compare with. */
import { defined } from '../../base/assert.ts';
import { originOf } from '../model/faults.ts';
import type { Scope } from '../model/scope.ts';
import type { System } from '../model/system.ts';
import type { Policy } from '../model/transitions.ts';
import { WaitingClients } from '../model/waiting-clients.ts';
import { Symmetry } from '../reduction/symmetry.ts';
import { fairRun } from './fair-run.ts';
import { type NearOptions, type NearRuns, searchNear, type ViewKey } from './near-runs.ts';
import { policyOf, type Search, type Systems, watchingOf } from './searches.ts';

export interface NearLimits {
  readonly delaysMax: number;
  readonly statesMax: number;
}

/** The runs of the plan that are nearest to a fair one (near-runs.ts). */
export function runNear(
  systems: Systems,
  search: Search,
  scope: Scope,
  limits: NearLimits,
): NearRuns {
  const { plan } = systems;
  return searchNear({
    ...nearOptions(plan, policyOf(systems, search, scope), search, scope),
    ...limits,
    watching: watchingOf(systems, search),
    isSilent: (world) => fairRun(plan, world, scope.stalledRounds) === 'quiet',
    isLost: () => false,
    wanted: null,
    from: search.from,
  });
}

/** Those of the original under the same faults, until it has fallen silent with all these views. */
export function runNearOriginal(
  systems: Systems,
  search: Search,
  scope: Scope,
  limits: NearLimits & { readonly wanted: ReadonlySet<ViewKey> },
): NearRuns {
  const { original } = systems;
  const crashes = originOf(original, search.assignment);
  const policy = { ...policyOf(systems, search, scope), crashes };
  return searchNear({
    ...nearOptions(original, policy, search, scope),
    ...limits,
    watching: null,
    isSilent: (world) => fairRun(original, world, scope.quietRounds) !== 'no',
    // A plan that asks fewer members has fewer answers on their way when their receiver restarts.
    isLost: ({ process }, { used }) =>
      used.crashes > 0 && crashes.some(({ processes }) => processes.includes(process)),
    from: defined(search.starts.at(-1), 'the original starts where the plan does'),
  });
}

function nearOptions(
  system: System,
  policy: Policy,
  { pool }: Search,
  { reductions }: Scope,
): Pick<NearOptions, 'system' | 'policy' | 'symmetry' | 'clients'> {
  return {
    system,
    policy: { ...policy, losesInFlight: true },
    symmetry: new Symmetry(system, { ...policy, enabled: reductions !== 'none' }),
    clients: new WaitingClients(system.clients, pool),
  };
}
