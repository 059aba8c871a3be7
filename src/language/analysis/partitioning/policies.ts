/**
 * Searches for co-hashing policies of a component. A policy gives each relation the columns whose
 * hash selects the partition of a fact. All atoms of a body, including negated ones, must agree on
 * the key. So must the groups of an aggregate, and the head if the component reads it.
 *
 * Anything without a key blocks partitioning. With a timer `t`, `cleared@c(k) :~ t(), s(k)` would
 * fire on one partition while another still answers from `s`. The same holds for initial facts, for
 * `index`, and for an aggregate without groups, which would produce one row per partition.
 *
 * The search is backtracking over co-location constraints. It only proposes policies; the solver
 * proves them.
 */

import { groupBy, groupByEach } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { reachable } from '../../../base/graph.ts';
import { sortedBy, sortedStrings } from '../../../base/order.ts';
import { type Atom, atomsOf, type Clause } from '../../ir/clause.ts';
import type { KeyTerm } from '../../ir/partition-key.ts';
import { isStatic } from '../../ir/schema.ts';
import { type Component, interfaceOf, namesOf } from '../component.ts';
import { type Dependencies, inferDependencies } from '../dependencies/inference.ts';
import { type Reason, reason } from '../finding.ts';
import { type AtomClasses, type CoLocation, coLocationsOf } from './co-location.ts';

/**
 * The partitioning key of each relation, as columns or functions of columns. The keys of co-located
 * relations have the same length and order.
 */
export type PartitioningPolicy<P extends KeyTerm = number> = Readonly<Record<string, readonly P[]>>;

export interface KeySearch<P extends KeyTerm = number> {
  /**
   * Single-column keys come first, then composite keys. A component that reads nothing has no
   * policy.
   */
  readonly policies: readonly PartitioningPolicy<P>[];
  /** Why no policy was found; empty if there is one. */
  readonly reasons: readonly Reason[];
}

export interface KeySearchLimits {
  readonly policiesMax: number;
  /** The number of column assignments tried per group of connected relations. */
  readonly stepsMax: number;
}

export const defaultKeySearchLimits: KeySearchLimits = { policiesMax: 16, stepsMax: 20_000 };

/** Searches for partitioning policies whose keys are plain columns. */
export function partitioningPolicies(
  component: Component,
  dependencies: Dependencies = inferDependencies(component.program),
  limits: KeySearchLimits = defaultKeySearchLimits,
): KeySearch {
  const blocked = keylessReasons(component);
  if (blocked.length > 0) return { policies: [], reasons: blocked };
  const constraints = coLocationsOf(component, dependencies);
  return searchPolicies(component, constraints, limits, (_, index) => index);
}

/** Translates an index into `AtomClasses.values` of a relation to a column or a function. */
export type KeyTermOf<P extends KeyTerm> = (relation: string, index: number) => P;

/** Searches for policies that satisfy the given co-location constraints. */
export function searchPolicies<P extends KeyTerm>(
  component: Component,
  constraints: readonly CoLocation[],
  limits: KeySearchLimits,
  keyTermOf: KeyTermOf<P>,
): KeySearch<P> {
  const results = connectedGroups(interfaceOf(component).references, constraints).map((connected) =>
    searchGroup(connected, limits, keyTermOf),
  );
  const reasons = results.flatMap((result) => result.reasons);
  if (reasons.length > 0) return { policies: [], reasons };
  const options = results.map((result) => result.policies);
  return {
    policies: options.length === 0 ? [] : combineGroups(options, limits.policiesMax),
    reasons,
  };
}

/**
 * Returns a key column for each relation of the constraints, or null if no choice satisfies them.
 * Relations for which the search reaches its limit are left out.
 */
export function keyColumns(constraints: readonly CoLocation[]): ReadonlyMap<string, number> | null {
  const names = constraints.flatMap(relationsIn);
  const results = connectedGroups(names, constraints).map((connected) =>
    assignColumns(connected, { ...defaultKeySearchLimits, policiesMax: 1 }),
  );
  if (results.some(({ assignments, exhausted }) => exhausted && assignments.length === 0))
    return null;
  return new Map(results.flatMap(({ assignments: [first = []] }) => [...first]));
}

/** Returns a reason for each relation or clause of the component that cannot have a key. */
export function keylessReasons(component: Component): readonly Reason[] {
  const names = namesOf(component);
  const { references } = interfaceOf(component);
  const reasons: Reason[] = [];
  for (const name of references) {
    const visible = names.get(name);
    if (visible === undefined || visible.columns.length > 0) continue;
    const text =
      visible.kind === 'timer'
        ? `the timer \`${name}\` has no key: each partition would have its own`
        : `\`${name}\` has no columns, so it has no key`;
    reasons.push(reason('keyless', null, [name], text));
  }
  const own = new Set([...references, ...interfaceOf(component).heads]);
  const initial = component.role.initial.map((fact) => fact.relation).filter((n) => own.has(n));
  for (const name of sortedStrings(initial)) {
    const text = `\`${name}\` has initial facts, which every partition would hold`;
    reasons.push(reason('keyless', null, [name], text));
  }
  return [
    ...reasons,
    ...component.clauses.flatMap((clause) => keylessClauseReasons(component, clause)),
  ];
}

function keylessClauseReasons(component: Component, clause: Clause): readonly Reason[] {
  const name = clause.head.relation;
  const { args } = clause.head;
  if (args.some((arg) => arg.kind === 'index')) {
    const text = `\`${name}\` numbers all facts of a tick, across partitions`;
    return [reason('keyless', clause.id, [name], text)];
  }
  if (args.some((arg) => arg.kind === 'aggregate') && args.every((arg) => arg.kind !== 'plain')) {
    return [
      reason('keyless', clause.id, [name], `\`${name}\` aggregates all facts into one group`),
    ];
  }
  const names = namesOf(component);
  const isConstant = ({ relation }: Atom): boolean =>
    isStatic(names.get(relation)?.kind ?? 'relation');
  if (!atomsOf(clause).every(isConstant)) return [];
  const text = `\`${name}\` is derived only from static facts, which every partition has`;
  return [reason('keyless', clause.id, [name], text)];
}

/** A connected component of the constraint graph: its relations and their constraints. */
interface RelationGroup {
  readonly relations: readonly string[];
  readonly constraints: readonly CoLocation[];
}

function relationsIn({ atoms }: CoLocation): readonly string[] {
  return atoms.map(({ relation }) => relation);
}

function connectedGroups(
  names: readonly string[],
  constraints: readonly CoLocation[],
): readonly RelationGroup[] {
  const positions = new Map(constraints.map((constraint, position) => [constraint, position]));
  const byRelation = groupByEach(constraints, relationsIn);
  const constraintsOn = (name: string): readonly CoLocation[] => byRelation.get(name) ?? [];
  const neighbors = (name: string): readonly string[] => constraintsOn(name).flatMap(relationsIn);
  const groups: RelationGroup[] = [];
  const done = new Set<string>();
  for (const name of names) {
    if (done.has(name)) continue;
    const relations = [...reachable([name], neighbors)];
    for (const each of relations) done.add(each);
    const inside = new Set(relations.flatMap(constraintsOn));
    groups.push({ relations, constraints: sortedBy(inside, (each) => positions.get(each) ?? 0) });
  }
  return groups;
}

type Assignment = ReadonlyMap<string, number>;

function searchGroup<P extends KeyTerm>(
  connected: RelationGroup,
  limits: KeySearchLimits,
  keyTermOf: KeyTermOf<P>,
): KeySearch<P> {
  const { assignments, exhausted } = assignColumns(connected, limits);
  if (assignments.length > 0) {
    return {
      policies: compositePolicies(connected, assignments, limits.policiesMax, keyTermOf),
      reasons: [],
    };
  }
  if (!exhausted) {
    const text = `no key was found in ${limits.stepsMax} steps`;
    return { policies: [], reasons: [reason('search-limit', null, connected.relations, text)] };
  }
  return { policies: [], reasons: explain(connected) };
}

/**
 * Enumerates depth-first the assignments of one column to each relation that satisfy all
 * constraints. `exhausted` is false if the step limit ended the search.
 */
function assignColumns(
  connected: RelationGroup,
  limits: KeySearchLimits,
): { readonly assignments: readonly Assignment[]; readonly exhausted: boolean } {
  const levels = levelsOf(connected);
  const found: Assignment[] = [];
  const assigned = new Map<string, number>();
  // The column being tried at each depth. The search is iterative, because a group can have
  // thousands of relations.
  const columns = [-1];
  let steps = 0;
  for (let depth = 0; depth >= 0; ) {
    const level = levels[depth];
    if (level === undefined) {
      found.push(new Map(assigned));
      depth -= 1;
      continue;
    }
    const { relation, width, constraints } = level;
    const index = (columns[depth] ?? -1) + 1;
    assigned.delete(relation);
    if (index >= width) {
      depth -= 1;
      continue;
    }
    steps += 1;
    if (steps > limits.stepsMax || found.length >= limits.policiesMax) break;
    columns[depth] = index;
    assigned.set(relation, index);
    if (!constraints.every((constraint) => agrees(constraint, assigned))) continue;
    depth += 1;
    columns[depth] = -1;
  }
  return { assignments: found, exhausted: steps <= limits.stepsMax };
}

interface Level {
  readonly relation: string;
  /** The number of candidate columns and functions. */
  readonly width: number;
  readonly constraints: readonly CoLocation[];
}

function levelsOf(connected: RelationGroup): readonly Level[] {
  const entries = connected.constraints.flatMap((constraint) =>
    constraint.atoms.map((atom) => ({ atom, constraint })),
  );
  const byRelation = groupBy(entries, ({ atom }) => atom.relation);
  return connected.relations.map((relation) => {
    const local = byRelation.get(relation) ?? [];
    const width = local[0]?.atom.values.length ?? 0;
    return { relation, width, constraints: local.map(({ constraint }) => constraint) };
  });
}

/**
 * Checks that the keys assigned so far are equal in every derivation of the clause, and constant
 * within each group of its aggregate.
 */
function agrees(constraint: CoLocation, assigned: Assignment): boolean {
  let common: number | null = null;
  for (const atom of constraint.atoms) {
    const index = assigned.get(atom.relation);
    if (index === undefined) continue;
    const value = atom.values[index] ?? null;
    if (value === null || (common !== null && common !== value)) return false;
    common = value;
  }
  return common === null || constraint.group === null || constraint.group.has(common);
}

/**
 * Builds policies from the single columns, then from their pairs, then from all of them together.
 * Finer keys balance the partitions better.
 */
function compositePolicies<P extends KeyTerm>(
  connected: RelationGroup,
  singles: readonly Assignment[],
  policiesMax: number,
  keyTermOf: KeyTermOf<P>,
): readonly PartitioningPolicy<P>[] {
  const pairs = singles.flatMap((first, at) =>
    singles.slice(at + 1).map((second) => [first, second]),
  );
  const choices: (readonly Assignment[])[] = [...singles.map((each) => [each]), ...pairs];
  if (singles.length > 2) choices.push(singles);
  const policies: PartitioningPolicy<P>[] = [];
  for (const chosen of choices.slice(0, policiesMax)) {
    const columnsOf = (name: string) => chosen.map((assignment) => assignment.get(name) ?? 0);
    // A combination that repeats a column in every relation is no finer than a shorter one.
    const repeatsColumn = (name: string): boolean => new Set(columnsOf(name)).size < chosen.length;
    if (connected.relations.every(repeatsColumn)) continue;
    const keyOf = (name: string) => columnsOf(name).map((index) => keyTermOf(name, index));
    policies.push(Object.fromEntries(connected.relations.map((name) => [name, keyOf(name)])));
  }
  return policies;
}

/**
 * Combines one policy of each group, since groups are independent. The diagonal comes first (all
 * first policies, then all second ones, and so on), so that every policy appears early. The
 * remaining combinations follow.
 */
function combineGroups<P extends KeyTerm>(
  options: readonly (readonly PartitioningPolicy<P>[])[],
  policiesMax: number,
): readonly PartitioningPolicy<P>[] {
  const longest = Math.max(...options.map((choices) => choices.length));
  const diagonal = Array.from({ length: longest }, (_, rank) =>
    unionOf(options.map((choices) => choices[Math.min(rank, choices.length - 1)] ?? {})),
  );
  let all: readonly Combination<P>[] = [{ policy: {}, before: null }];
  for (const choices of options) {
    all = all
      .flatMap((before) => choices.map((policy) => ({ policy, before })))
      .slice(0, policiesMax);
  }
  const byText = new Map(
    [...diagonal, ...all.map(policyOf)].map((policy) => [canonicalJson(policy), policy]),
  );
  return [...byText.values()].slice(0, policiesMax);
}

/**
 * A linked list with one policy per group. It is flattened once at the end, because there can be
 * thousands of groups.
 */
interface Combination<P extends KeyTerm> {
  readonly policy: PartitioningPolicy<P>;
  readonly before: Combination<P> | null;
}

function policyOf<P extends KeyTerm>(last: Combination<P>): PartitioningPolicy<P> {
  const policies: PartitioningPolicy<P>[] = [];
  for (let at: Combination<P> | null = last; at !== null; at = at.before) policies.push(at.policy);
  return unionOf(policies.reverse());
}

function unionOf<P extends KeyTerm>(
  policies: readonly PartitioningPolicy<P>[],
): PartitioningPolicy<P> {
  return Object.fromEntries(policies.flatMap((policy) => Object.entries(policy)));
}

/**
 * Explains a failed search by two atoms of one clause that have no common key, or else by two
 * clauses that need different keys for one relation.
 */
function explain(connected: RelationGroup): readonly Reason[] {
  const conflicts = connected.constraints.flatMap((constraint) => conflictsIn(constraint));
  if (conflicts.length > 0) return conflicts;
  const reasons: Reason[] = [];
  for (const name of connected.relations) {
    const needs = connected.constraints.flatMap((constraint) => {
      const columns = allowedColumns(constraint, name);
      return columns === null ? [] : [{ clause: constraint.clause.id, columns }];
    });
    for (const [index, first] of needs.entries()) {
      const isAllowed = (column: number): boolean => first.columns.includes(column);
      const other = needs.slice(index).find(({ columns }) => !columns.some(isAllowed));
      if (other === undefined) continue;
      const text = `\`${name}\` would need one key in \`${first.clause}\` and another in \`${other.clause}\``;
      reasons.push(reason('no-common-key', other.clause, [name], text));
      break;
    }
  }
  if (reasons.length > 0) return reasons;
  const text = 'every clause has a common key, but no choice fits all of them';
  return [reason('no-common-key', null, connected.relations, text)];
}

function conflictsIn({ clause, atoms, group }: CoLocation): readonly Reason[] {
  const valuesOf = (atom: AtomClasses): readonly number[] =>
    atom.values.filter((v) => v !== null).filter((v) => group === null || group.has(v));
  for (const [at, left] of atoms.entries()) {
    if (valuesOf(left).length === 0) {
      const where =
        group === null
          ? 'a column that could be a key'
          : 'a column that is constant within a group';
      const text = `\`${left.relation}\` has no key here: it lacks ${where}`;
      return [reason('no-common-key', clause.id, [left.relation], text)];
    }
    const values = new Set(valuesOf(left));
    const right = atoms.slice(at + 1).find((each) => !valuesOf(each).some((v) => values.has(v)));
    if (right === undefined) continue;
    const names = [left.relation, right.relation];
    const text = `\`${left.relation}\` and \`${right.relation}\` are used together without a common key`;
    return [reason('no-common-key', clause.id, names, text)];
  }
  return [];
}

/**
 * Returns the columns that one constraint allows as the key of a relation, or null if the
 * constraint does not mention the relation.
 */
function allowedColumns(constraint: CoLocation, name: string): readonly number[] | null {
  const atoms = constraint.atoms.filter((atom) => atom.relation === name);
  const [first] = atoms;
  if (first === undefined) return null;
  return first.values.flatMap((value, index) => {
    if (value === null || (constraint.group !== null && !constraint.group.has(value))) return [];
    const isCommon = constraint.atoms.every((atom) =>
      atom.relation === name ? atom.values[index] === value : atom.values.includes(value),
    );
    return isCommon ? [index] : [];
  });
}
