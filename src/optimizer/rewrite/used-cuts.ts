/**
 * Selects the forwards and constructions whose load must be measured. A rule registers them before
 * its conditions are checked, so many belong to rejected matches. Simulating those would take most
 * of the measurement time.
 */

import { readsOf } from '../../language/ir/clause.ts';
import type { Match } from './rule.ts';
import type { ConstructionInfo, ForwardInfo, SearchSpace } from './space.ts';

/** Both lists are in order of creation, because a later entry may read an earlier one. */
export interface UsedCuts {
  readonly forwards: readonly ForwardInfo[];
  readonly constructions: readonly ConstructionInfo[];
}

export function usedCuts(
  { forwards, constructions }: SearchSpace,
  applications: Iterable<{ readonly match: Match }>,
): UsedCuts {
  const named = new Set<string>();
  for (const { match } of applications) {
    const { proposal, site } = match;
    // Another spelling of a role may have relations of its own.
    for (const name of site.component.clauses.flatMap(readsOf)) named.add(name);
    if (proposal.kind !== 'decouple') continue;
    for (const { name } of proposal.forwards) named.add(name);
    for (const { clause } of [...proposal.stay, ...proposal.move]) {
      for (const name of readsOf(clause)) named.add(name);
    }
  }
  return {
    forwards: forwards.filter(({ forward }) => named.has(forward.name)),
    constructions: constructions.filter(({ names }) => names.some((name) => named.has(name))),
  };
}
