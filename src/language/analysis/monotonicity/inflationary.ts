/**
 * Finds inflationary relations: once a fact holds, it holds in every later tick, although some of
 * its columns may have moved in a known direction. A persisted `low(m)` with a `max<int>` column is
 * inflationary and rises. So is `top(max<k>) :- seen(k)` if `seen` is persisted.
 *
 * The garbage collection lemma uses this to show that the condition for a deletion stays true.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import { memoized } from '../../../base/memoized.ts';
import { isPersist } from '../../ir/clause.ts';
import { columnTypes } from '../clause-shape.ts';
import { type Component, componentOfRole, derivations, referencesOf } from '../component.ts';
import { type Direction, joinDirections, latticeDirection } from './direction.ts';
import { monotoneRelations } from './relations.ts';

/** Maps each inflationary relation of the whole role to the directions of its columns. */
export const inflationaryRelations: (
  component: Component,
) => ReadonlyMap<string, readonly Direction[]> = memoized((component) =>
  findInflationary(componentOfRole(component.program, component.role.name)),
);

function findInflationary(component: Component): ReadonlyMap<string, readonly Direction[]> {
  const derived = derivations(component);
  const found = new Map<string, readonly Direction[]>();
  for (const [name, clauses] of derived) {
    if (clauses.some(isPersist)) {
      found.set(name, columnTypes(component, name).map(latticeDirection));
    }
  }
  repeatUntilStable(found, () => {
    for (const [name, clauses] of derived) {
      if (found.has(name)) continue;
      const readsOnlyInflationary = clauses.every(
        (clause) =>
          clause.kind === 'now' && referencesOf(component, clause).every((each) => found.has(each)),
      );
      const monotonicity = monotoneRelations(component).get(name);
      if (!readsOnlyInflationary || monotonicity?.finding.kind !== 'holds') continue;
      const merged = columnTypes(component, name).map(latticeDirection);
      const directions = monotonicity.columns.map((direction, column) =>
        joinDirections([direction, merged[column] ?? 'fixed']),
      );
      found.set(name, directions);
    }
  });
  return found;
}
