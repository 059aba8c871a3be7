/**
 * Stratifies the `:-` clauses of a component, so that a negated or aggregated relation is complete
 * before its reader runs. A cycle through negation or aggregation is invalid within one tick. It is
 * allowed across ticks or messages.
 */

import { stronglyConnected } from '../../base/graph.ts';
import { isAggregating } from './clause-shape.ts';
import { type Component, derivations, readsOf } from './component.ts';

export type Strata =
  | {
      readonly kind: 'stratified';
      /**
       * The relations derived within the tick, lowest stratum first. Each stratum is in clause
       * order.
       */
      readonly strata: readonly (readonly string[])[];
    }
  | {
      readonly kind: 'cyclic';
      readonly relations: readonly string[];
      /** The id of a clause that negates or aggregates a relation of the cycle. */
      readonly clause: string;
    };

interface Edge {
  readonly read: string;
  readonly complete: boolean;
  readonly clause: string;
}

export function strata(component: Component): Strata {
  const edges = new Map<string, readonly Edge[]>();
  for (const [name, clauses] of derivations(component)) {
    const now = clauses.filter((clause) => clause.kind === 'now');
    if (now.length === 0) continue;
    const list = now.flatMap((clause) =>
      readsOf(component, clause).map((read) => ({
        read: read.relation,
        complete: read.mode === 'negated' || isAggregating(clause),
        clause: clause.id,
      })),
    );
    edges.set(name, list);
  }
  const sccs = stronglyConnected([...edges.keys()], (name) =>
    (edges.get(name) ?? []).map((edge) => edge.read),
  );
  const levels = new Map<string, number>();
  for (const { nodes } of sccs) {
    const members = new Set(nodes);
    const outgoing = nodes.flatMap((name) => edges.get(name) ?? []);
    const bad = outgoing.find((edge) => edge.complete && members.has(edge.read));
    if (bad !== undefined) return { kind: 'cyclic', relations: nodes, clause: bad.clause };
    const level = outgoing.reduce(
      (highest, { read, complete }) =>
        Math.max(highest, (levels.get(read) ?? 0) + (complete ? 1 : 0)),
      0,
    );
    for (const name of nodes) levels.set(name, level);
  }
  const grouped: string[][] = [];
  for (const name of edges.keys()) {
    const level = levels.get(name) ?? 0;
    while (grouped.length <= level) grouped.push([]);
    grouped[level]?.push(name);
  }
  return { kind: 'stratified', strata: grouped };
}
