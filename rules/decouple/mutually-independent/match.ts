/** The matcher of `decouple/mutually-independent`: it moves connected components of clauses. */

import { atomsOf } from '../../../src/ir/clause.ts';
import { externalInputs } from '../../../src/rewrite/component-view.ts';
import type { Proposal, Site } from '../../../src/rewrite/rule.ts';
import { independentGroups, type KnownClause, limitPieces } from '../../shared/cut.ts';

/**
 * Proposes to move all movable groups together, and then each by itself. Groups that clients
 * address stay; if there is none, the first group stays.
 */
export function* groupCuts(site: Site): Iterable<Proposal> {
  const groups = independentGroups(site);
  if (groups.length < 2) return;
  const fixed = new Set(externalInputs(site.view));
  const isAddressedByClients = (group: readonly KnownClause[]): boolean =>
    group.some(({ clause }) => atomsOf(clause).some((atom) => fixed.has(atom.relation)));
  const unaddressed = groups.filter((group) => !isAddressedByClients(group));
  const movable = unaddressed.length === groups.length ? unaddressed.slice(1) : unaddressed;
  if (movable.length > 1) yield moveGroup(site, movable.flat());
  for (const group of limitPieces(site, movable)) yield moveGroup(site, group);
}

function moveGroup(site: Site, group: readonly KnownClause[]): Proposal {
  const moved = new Set(group.map((clause) => clause.id));
  const heads = [...new Set(group.map(({ clause }) => clause.head.relation))];
  return {
    kind: 'decouple',
    stay: site.clauses.filter((clause) => !moved.has(clause.id)),
    move: group,
    relayed: [],
    forwards: [],
    summary: `${heads.map((name) => `\`${name}\``).join(', ')} on a process of its own`,
  };
}
