/**
 * Finds the points of coordination: non-monotonic clauses that depend on messages. Such a clause is
 * only final once no more messages can arrive. By the CALM theorem (Hellerstein and Alvaro,
 * "Keeping CALM", CACM 2020), the rest of a program needs no coordination.
 */

import { groupBy } from '../../base/collections.ts';
import { sortedStrings } from '../../base/order.ts';
import type { Program } from '../../ir/program.ts';
import { type Component, componentOfRole, namesOf, referencesOf } from '../component.ts';
import type { Reason } from '../finding.ts';
import { clauseMonotonicity } from './relations.ts';

export interface CoordinationPoint {
  readonly role: string;
  readonly clause: string;
  /** The relations that the clause reads as if they were complete. */
  readonly relations: readonly string[];
  /** The channels on which those relations transitively depend, across ticks. */
  readonly channels: readonly string[];
  readonly reason: Reason;
}

export function coordinationPoints(program: Program): readonly CoordinationPoint[] {
  return program.roles.flatMap((role) => pointsOf(componentOfRole(program, role.name)));
}

function pointsOf(component: Component): readonly CoordinationPoint[] {
  const names = namesOf(component);
  const byHead = groupBy(component.clauses, (clause) => clause.head.relation);
  const sources = (relations: readonly string[]): readonly string[] => {
    const seen = new Set(relations);
    for (const name of seen) {
      if (names.get(name)?.kind !== 'relation') continue;
      for (const clause of byHead.get(name) ?? []) {
        for (const read of referencesOf(component, clause)) seen.add(read);
      }
    }
    return sortedStrings([...seen].filter((name) => names.get(name)?.kind === 'channel'));
  };
  const reasonsByClause = clauseMonotonicity(component);
  return component.clauses.flatMap((clause) =>
    (reasonsByClause.get(clause.id) ?? []).flatMap((reason) => {
      const read = reason.relations.filter((name) => names.get(name) !== undefined);
      const relations = read.length > 0 ? read : referencesOf(component, clause);
      const channels = sources(relations);
      if (channels.length === 0) return [];
      return [{ role: component.role.name, clause: clause.id, relations, channels, reason }];
    }),
  );
}
