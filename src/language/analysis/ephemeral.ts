/** Finds the relations whose facts hold for one tick only, as in `l(x) :+ put(x)`. */

import { groupBy, groupByEach } from '../../base/collections.ts';
import { reachable, stronglyConnected } from '../../base/graph.ts';
import type { Clause } from '../ir/clause.ts';
import { isPositive } from './clause-shape.ts';
import { type Component, derivations, readsOf, relationOf } from './component.ts';
import { existence, needsInput } from './events.ts';

/** Returns the clauses that can derive a fact in a tick without input. */
function silentClauses(component: Component): readonly Clause[] {
  const exists = existence(component);
  return component.clauses.filter((clause) => !needsInput(component, clause, exists));
}

function positiveReads(component: Component, clause: Clause): readonly string[] {
  const reads = readsOf(component, clause).filter(isPositive);
  return reads.map(({ relation }) => relation);
}

/**
 * Returns the relations that come from a next-tick clause but are not persisted, as a greatest
 * fixpoint. Every next-tick clause of such a relation reads an event or another ephemeral relation.
 * A relation derived from one without an event is also ephemeral.
 */
export function ephemeralRelations(component: Component): ReadonlySet<string> {
  const silent = silentClauses(component);
  const silentNext = new Set(silent.filter(({ kind }) => kind === 'next'));
  const derived = derivations(component);
  const carried = carriedNames(component, silent);
  const clausesOf = (name: string): readonly Clause[] => derived.get(name) ?? [];
  const candidates = [...derived.keys()]
    .filter((name) => clausesOf(name).some(({ kind }) => kind === 'next'))
    .filter((name) => !carried.has(name) && relationOf(component, name)?.durable !== true);
  let ephemeral = derivedInSameTick(component, silent, candidates);
  // Such a clause needs neither an input nor an ephemeral fact, so it can fire in every tick.
  const refills = (clause: Clause): boolean =>
    silentNext.has(clause) && !positiveReads(component, clause).some((name) => ephemeral.has(name));
  let sizeBefore: number;
  do {
    sizeBefore = ephemeral.size;
    const kept = candidates.filter((name) => ephemeral.has(name) && !clausesOf(name).some(refills));
    ephemeral = derivedInSameTick(component, silent, kept);
  } while (ephemeral.size !== sizeBefore);
  return ephemeral;
}

/** Returns the relations on a positive cycle that needs no input. Their facts can persist. */
function carriedNames(component: Component, silent: readonly Clause[]): ReadonlySet<string> {
  const byHead = groupBy(silent, ({ head }) => head.relation);
  const sourcesOf = (name: string): readonly string[] =>
    (byHead.get(name) ?? []).flatMap((clause) => positiveReads(component, clause));
  const sccs = stronglyConnected([...byHead.keys()], sourcesOf);
  return new Set(sccs.filter((scc) => scc.cyclic).flatMap((scc) => scc.nodes));
}

function derivedInSameTick(
  component: Component,
  silent: readonly Clause[],
  names: readonly string[],
): ReadonlySet<string> {
  const sameTick = silent.filter(({ kind }) => kind === 'now');
  const readers = groupByEach(sameTick, (clause) => positiveReads(component, clause));
  return reachable(names, (name) => (readers.get(name) ?? []).map(({ head }) => head.relation));
}
