/**
 * The stratification check: finds cycles within one tick that have no well-defined meaning.
 *
 * A role is stratifiable if no cycle of `:-` clauses passes through a negation, an aggregate, a
 * rank or a non-monotone use of a lattice. `stable r` and `after D since r` read earlier ticks, so
 * they add no edges.
 */

import { groupBy } from '../../base/collections.ts';
import { componentsByNode } from '../../base/graph.ts';
import type { Clause } from './clause.ts';
import { latticeMisuse } from './lattice-monotonicity.ts';
import type { Role } from './program.ts';
import type { Column } from './type.ts';

/** An edge of the dependency graph of a role's `:-` clauses. */
export interface TickDependence {
  /** `to` is derived from `from`. */
  readonly from: string;
  readonly to: string;
  /** How `from` is used. Every use but `grows` needs `from` to be complete first. */
  readonly use: 'grows' | 'negation' | 'aggregate' | 'index' | 'lattice';
  readonly clause: Clause;
  /** The literal or atom that reads `from`, for looking up its source span. */
  readonly node: object;
  /** The reason why a `lattice` use is not monotone. Empty for other uses. */
  readonly reason: string;
}

/** Returns the edges of a role's dependency graph, in clause order. */
export function tickDependences(role: Role): readonly TickDependence[] {
  const columns = new Map(role.relations.map((relation) => [relation.name, relation.columns]));
  return role.clauses.flatMap((clause) =>
    clause.kind === 'now' ? clauseDependences(clause, columns) : [],
  );
}

function clauseDependences(
  clause: Clause,
  columns: ReadonlyMap<string, readonly Column[]>,
): readonly TickDependence[] {
  const to = clause.head.relation;
  const found: TickDependence[] = [];
  const add = (
    from: string,
    use: TickDependence['use'],
    node: object,
    reason: string = '',
  ): void => {
    if (columns.has(from)) found.push({ from, to, use, clause, node, reason });
  };
  // An aggregate or an index in the head needs every relation in the body to be complete.
  const fold = clause.head.args.find((arg) => arg.kind !== 'plain');
  for (const literal of clause.body) {
    if (literal.kind !== 'atom' && literal.kind !== 'negated') continue;
    const from = literal.atom.relation;
    if (literal.kind === 'negated') {
      add(from, 'negation', literal);
      continue;
    }
    if (fold !== undefined) {
      add(from, fold.kind, literal);
      continue;
    }
    const fromColumns = columns.get(from) ?? [];
    const misuse = latticeMisuse(clause, literal.atom, fromColumns, columns.get(to) ?? []);
    if (misuse === null) add(from, 'grows', literal);
    else add(from, 'lattice', literal, misuse.reason);
  }
  for (const argument of clause.head.args) {
    if (argument.kind !== 'aggregate' || argument.fallback === null) continue;
    add(argument.fallback.over.relation, 'aggregate', argument.fallback.over);
  }
  return found;
}

/** A non-monotone edge that lies on a cycle, and the rest of that cycle. */
export interface UnstratifiableCycle {
  readonly dependence: TickDependence;
  /** A path from `dependence.to` to `dependence.from`. Empty if they are the same relation. */
  readonly back: readonly TickDependence[];
}

/** Returns one cycle for each non-monotone edge that lies on one, in the order of the edges. */
export function unstratifiableCycles(
  dependences: readonly TickDependence[],
): readonly UnstratifiableCycle[] {
  const outgoing = groupBy(dependences, ({ from }) => from);
  const nodes = [...new Set(dependences.flatMap(({ from, to }) => [from, to]))];
  const successors = (name: string) => (outgoing.get(name) ?? []).map(({ to }) => to);
  const componentOf = componentsByNode(nodes, successors);
  return dependences
    .filter(({ use, from, to }) => use !== 'grows' && componentOf.get(from) === componentOf.get(to))
    .map((dependence) => ({ dependence, back: pathBack(dependence, outgoing) }));
}

/** Finds a shortest path from `dependence.to` to `dependence.from` by breadth-first search. */
function pathBack(
  dependence: TickDependence,
  outgoing: ReadonlyMap<string, readonly TickDependence[]>,
): readonly TickDependence[] {
  const reachedBy = new Map<string, TickDependence | null>([[dependence.to, null]]);
  for (const [name] of reachedBy) {
    if (name === dependence.from) break;
    for (const next of outgoing.get(name) ?? []) {
      if (!reachedBy.has(next.to)) reachedBy.set(next.to, next);
    }
  }
  const path: TickDependence[] = [];
  let step = reachedBy.get(dependence.from) ?? null;
  while (step !== null) {
    path.unshift(step);
    step = reachedBy.get(step.from) ?? null;
  }
  return path;
}
