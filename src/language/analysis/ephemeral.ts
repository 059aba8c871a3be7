/** Finds the relations whose facts hold for one tick only, as in `l(x) :+ put(x)`. */

import { reachable, stronglyConnected } from '../../base/graph.ts';
import type { Clause } from '../ir/clause.ts';
import { isPositive, requiredReads } from './clause-shape.ts';
import { type Component, derivations, readsOf, relationOf } from './component.ts';
import { eventRelations } from './events.ts';

/** Returns the clauses that can derive a fact in a tick without input. */
function silentClauses(component: Component): readonly Clause[] {
  const events = eventRelations(component);
  return component.clauses.filter((clause) => !hasEvent(component, clause, events));
}

function hasEvent(component: Component, clause: Clause, events: ReadonlySet<string>): boolean {
  return requiredReads(component, clause).some(
    (read) => read.mode === 'expired' || events.has(read.relation),
  );
}

/**
 * Returns the relations that come from a next-tick clause but are not persisted, as a greatest
 * fixpoint. Every next-tick clause of such a relation reads an event or another ephemeral relation.
 * A relation derived from one without an event is also ephemeral.
 */
export function ephemeralRelations(component: Component): ReadonlySet<string> {
  const silent = silentClauses(component);
  const quiet = new Set(silent);
  const derived = derivations(component);
  const given = [...derived].filter(
    ([name, clauses]) =>
      clauses.some((clause) => clause.kind === 'next') &&
      relationOf(component, name)?.durable !== true,
  );
  const feeds = (clause: Clause, transient: ReadonlySet<string>): boolean =>
    clause.kind === 'next' &&
    quiet.has(clause) &&
    !readsOf(component, clause).some((read) => isPositive(read) && transient.has(read.relation));
  const carried = carriedNames(component, silent);
  const transientFrom = (relations: typeof given): ReadonlySet<string> => {
    const names = relations.map(([name]) => name).filter((name) => !carried.has(name));
    return derivedInSameTick(component, silent, names);
  };
  let transient = transientFrom(given);
  for (let changed = true; changed; ) {
    const current = transient;
    const kept = given.filter(
      ([name, clauses]) => current.has(name) && !clauses.some((clause) => feeds(clause, current)),
    );
    transient = transientFrom(kept);
    changed = transient.size !== current.size;
  }
  return transient;
}

/** Returns the relations on a positive cycle that needs no input. Their facts can persist. */
function carriedNames(component: Component, silent: readonly Clause[]): ReadonlySet<string> {
  const reads = new Map<string, Set<string>>();
  for (const clause of silent) {
    const targets = reads.get(clause.head.relation) ?? new Set();
    for (const read of readsOf(component, clause)) if (isPositive(read)) targets.add(read.relation);
    reads.set(clause.head.relation, targets);
  }
  const sccs = stronglyConnected([...reads.keys()], (name) => reads.get(name) ?? []);
  return new Set(sccs.filter((scc) => scc.cyclic).flatMap((scc) => scc.nodes));
}

function derivedInSameTick(
  component: Component,
  silent: readonly Clause[],
  names: readonly string[],
): ReadonlySet<string> {
  const heads = new Map<string, string[]>();
  for (const clause of silent) {
    if (clause.kind !== 'now') continue;
    for (const read of readsOf(component, clause)) {
      if (!isPositive(read)) continue;
      heads.set(read.relation, [...(heads.get(read.relation) ?? []), clause.head.relation]);
    }
  }
  return reachable(names, (name) => heads.get(name) ?? []);
}
