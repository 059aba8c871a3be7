/**
 * Determines which relations of a component only grow when its inputs grow, and which of their
 * columns then move. A count goes up, and a minimum goes down. A threshold test on a moving column
 * is monotonic. Joining on it, comparing it for equality or sending it is not.
 *
 * Facts deleted by `persist .. until` are treated as if they were kept. `garbage-collection.ts`
 * checks that this makes no observable difference.
 */

import { groupBy } from '../../../base/collections.ts';
import { stronglyConnected } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { quotedList } from '../../../base/quoted.ts';
import {
  type AggregateName,
  type Atom,
  atomOf,
  type Clause,
  type HeadArgument,
  type Literal,
  widthOf,
} from '../../ir/clause.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import { columnTypes, persistenceOf } from '../clause-shape.ts';
import { type Component, derivations, namesOf, readersOf } from '../component.ts';
import { type Finding, finding, type Reason, type ReasonKind, reason } from '../finding.ts';
import {
  type Direction,
  directionOf,
  firstMovingColumn,
  joinDirections,
  latticeDirection,
} from './direction.ts';

export interface RelationMonotonicity {
  readonly finding: Finding;
  /** The direction of each column; empty for a channel. */
  readonly columns: readonly Direction[];
}

/** Returns the monotonicity of each head. Inputs are assumed to grow and are not listed. */
export const monotoneRelations: (
  component: Component,
) => ReadonlyMap<string, RelationMonotonicity> = memoized(computeMonotonicity);

function computeMonotonicity(component: Component): ReadonlyMap<string, RelationMonotonicity> {
  const directions = columnDirections(component);
  const byHead = groupBy(component.clauses, ({ head }) => head.relation);
  const ownReasons = new Map<string, readonly Reason[]>();
  for (const [name, clauses] of byHead) {
    const reasons = clauses.flatMap((clause) => clauseReasons(component, clause, directions));
    ownReasons.set(name, reasons);
  }
  const sourcesOf = (name: string): readonly string[] =>
    (byHead.get(name) ?? []).flatMap((clause) => relationsReadBy(component, clause));
  // A relation inherits the reasons of all that it depends on. Those come earlier in this order.
  const inherited = new Map<string, readonly Reason[]>();
  for (const { nodes } of stronglyConnected([...byHead.keys()], sourcesOf)) {
    const reasons = new Set([
      ...nodes.flatMap((name) => ownReasons.get(name) ?? []),
      ...nodes.flatMap(sourcesOf).flatMap((name) => inherited.get(name) ?? []),
    ]);
    for (const name of nodes) inherited.set(name, [...reasons]);
  }
  const found = new Map<string, RelationMonotonicity>();
  for (const name of ownReasons.keys()) {
    const reasons = new Set([...(ownReasons.get(name) ?? []), ...(inherited.get(name) ?? [])]);
    found.set(name, { finding: finding([...reasons]), columns: directions.get(name) ?? [] });
  }
  return found;
}

/** A channel is left out, because it is an input even if this role also sends on it. */
function relationsReadBy(component: Component, clause: Clause): readonly string[] {
  const read = unguardedBody(clause).flatMap((literal) => atomOf(literal)?.relation ?? []);
  return read.filter((name) => namesOf(component).get(name)?.kind === 'relation');
}

/** Returns the body without the guards of a `persist .. until` clause. */
function unguardedBody(clause: Clause): readonly Literal[] {
  const persistence = persistenceOf(clause);
  if (persistence?.kind !== 'guarded') return clause.body;
  return clause.body.filter((literal) => !persistence.guards.includes(literal));
}

type ColumnDirections = ReadonlyMap<string, readonly Direction[]>;

export const columnDirections: (component: Component) => ColumnDirections =
  memoized(computeDirections);

/** Computes the directions of all derived columns as a least fixpoint. */
function computeDirections(component: Component): ColumnDirections {
  const derived = derivations(component);
  const readers = readersOf(component);
  const found = new Map<string, readonly Direction[]>();
  for (const name of derived.keys()) {
    found.set(name, columnTypes(component, name).map(latticeDirection));
  }
  const work = new Set(derived.keys());
  for (const name of work) {
    work.delete(name);
    const before = found.get(name) ?? [];
    const derivedDirections = (derived.get(name) ?? []).map((each) =>
      headDirections(component, each, found),
    );
    const after = before.map((direction, column) =>
      joinDirections([
        direction,
        ...derivedDirections.map((columns) => columns[column] ?? 'fixed'),
      ]),
    );
    if (after.every((direction, column) => direction === before[column])) continue;
    found.set(name, after);
    for (const reader of readers.get(name) ?? []) {
      if (reader.kind !== 'send') work.add(reader.head.relation);
    }
  }
  return found;
}

function headDirections(
  component: Component,
  clause: Clause,
  directions: ColumnDirections,
): readonly Direction[] {
  const variables = variableDirections(component, clause, directions);
  return clause.head.args.flatMap((arg): readonly Direction[] => {
    if (arg.kind === 'plain') return [directionOf(component.program, arg.value, variables)];
    if (arg.kind === 'index') return ['mixed'];
    const of = joinDirections(
      arg.of.map((each) => directionOf(component.program, each, variables)),
    );
    return Array.from({ length: widthOf(arg) }, (_, at) => aggregateDirection(arg, of, at));
  });
}

/**
 * The monotonicity of an aggregate. `grows` is the direction in which its first result changes when the
 * group gains facts, or `mixed` if it can be either.
 */
interface Fold {
  readonly grows: 'up' | 'down' | 'mixed';
  /**
   * Whether `grows` requires the folded values to `stay` fixed, or also holds if they `move` in the
   * direction of the result. `max` allows values to rise. `count` does not: {1, 2} could become
   * {2}.
   */
  readonly values: 'stay' | 'move';
  /** True if `grows` holds only for non-negative values. */
  readonly needsNonNegative: boolean;
}

const folds: Readonly<Record<AggregateName, Fold>> = {
  count: { grows: 'up', values: 'stay', needsNonNegative: false },
  sum: { grows: 'up', values: 'stay', needsNonNegative: true },
  min: { grows: 'down', values: 'move', needsNonNegative: false },
  max: { grows: 'up', values: 'move', needsNonNegative: false },
  collect: { grows: 'mixed', values: 'stay', needsNonNegative: false },
  choose: { grows: 'mixed', values: 'stay', needsNonNegative: false },
};

/**
 * Returns the direction of one result column of an aggregate. `of` is the direction of its inputs.
 */
function aggregateDirection(
  arg: Extract<HeadArgument, { readonly kind: 'aggregate' }>,
  of: Direction,
  column: number,
): Direction {
  const { aggregate, fallback } = arg;
  if (fallback !== null && !isBottom(arg.aggregate, fallback.value)) return 'mixed';
  const { grows, values, needsNonNegative } = folds[aggregate];
  // Several columns are ordered lexicographically, so only the first is monotonic.
  if (grows === 'mixed' || column > 0) return 'mixed';
  if (needsNonNegative && !isNotNegative(arg.of[0])) return 'mixed';
  return of === 'fixed' || (values === 'move' && of === grows) ? grows : 'mixed';
}

/** Checks that a default is no larger than the result for any non-empty group. */
function isBottom(aggregate: string, value: Expression): boolean {
  return (aggregate === 'count' || aggregate === 'sum') && value.kind === 'int' && value.value <= 0;
}

function isNotNegative(value: Expression | undefined): boolean {
  return value?.kind === 'int' && value.value >= 0;
}

/**
 * Returns the directions of the variables that are bound to moving columns or computed from them.
 */
function variableDirections(
  component: Component,
  clause: Clause,
  directions: ColumnDirections,
): ReadonlyMap<string, Direction> {
  const found = new Map<string, Direction>();
  for (const literal of unguardedBody(clause)) {
    if (literal.kind !== 'atom' && literal.kind !== 'stable') continue;
    for (const [column, arg] of literal.atom.args.entries()) {
      const direction = columnDirection(component, literal.atom, column, directions);
      if (arg.kind !== 'variable' || direction === 'fixed') continue;
      found.set(arg.name, joinDirections([found.get(arg.name) ?? 'fixed', direction]));
    }
  }
  for (const literal of clause.body) {
    if (literal.kind !== 'bind') continue;
    const direction = directionOf(component.program, literal.value, found);
    if (direction !== 'fixed') found.set(literal.variable, direction);
  }
  return found;
}

/**
 * Returns the direction of one column of an atom. An input's column moves only if it is a lattice.
 */
function columnDirection(
  component: Component,
  atom: Atom,
  column: number,
  directions: ColumnDirections,
): Direction {
  const known = directions.get(atom.relation);
  if (known !== undefined) return known[column] ?? 'fixed';
  const type = namesOf(component).get(atom.relation)?.columns[column]?.type;
  return type === undefined ? 'fixed' : latticeDirection(type);
}

/** Returns the reasons why a clause may retract a fact. A monotonic clause has none. */
export function clauseReasons(
  component: Component,
  clause: Clause,
  directions: ColumnDirections,
): readonly Reason[] {
  const variables = variableDirections(component, clause, directions);
  const literals = unguardedBody(clause);
  return [
    ...literals.flatMap((literal) => literalReasons(component, clause, literal, variables)),
    ...joinReasons(component, clause, literals, directions),
    ...headReasons(component, clause, variables, directions),
  ];
}

function literalReasons(
  component: Component,
  clause: Clause,
  literal: Literal,
  variables: ReadonlyMap<string, Direction>,
): readonly Reason[] {
  if (literal.kind === 'negated') {
    const { relation } = literal.atom;
    const kind = namesOf(component).get(relation)?.kind;
    if (kind === 'static' || kind === 'members') return [];
    const text = `it holds only while there is no \`${relation}\``;
    return [reason('negation', clause.id, [relation], text)];
  }
  // A timeout grows with its relation, but its effect depends on the state at the moment it fires.
  if (literal.kind === 'expired') {
    const { relation } = literal.atom;
    return [reason('timer', clause.id, [relation], `it waits for a timeout of \`${relation}\``)];
  }
  if (literal.kind !== 'condition') return [];
  const direction = directionOf(component.program, literal.expression, variables);
  if (direction === 'fixed' || direction === 'up') return [];
  const moving = variablesOf(literal.expression).filter((name) => variables.has(name));
  const list = quotedList(moving);
  if (isEquality(literal.expression)) {
    const text = `it compares ${list}, which more facts change, for equality`;
    return [reason('equality-with-aggregate', clause.id, bindingRelations(clause, moving), text)];
  }
  const text = `its condition on ${list} can turn false when more facts arrive`;
  return [reason('aggregate', clause.id, bindingRelations(clause, moving), text)];
}

function isEquality(expression: Expression): boolean {
  return (
    expression.kind === 'binary' && (expression.operator === '==' || expression.operator === '!=')
  );
}

/** Returns the relations that bind the given variables. */
function bindingRelations(clause: Clause, names: readonly string[]): readonly string[] {
  return clause.body.flatMap((literal) => {
    const atom = atomOf(literal);
    const binds = atom?.args.some((arg) => arg.kind === 'variable' && names.includes(arg.name));
    return atom !== null && binds === true ? [atom.relation] : [];
  });
}

/**
 * Reports moving columns that are not read into a fresh variable. Any other pattern is an equality
 * test.
 */
function joinReasons(
  component: Component,
  clause: Clause,
  literals: readonly Literal[],
  directions: ColumnDirections,
): readonly Reason[] {
  const args = literals.flatMap((literal) => atomOf(literal)?.args ?? []);
  const uses = args.flatMap(variablesOf);
  const isFresh = (arg: Expression): boolean =>
    arg.kind === 'variable' && uses.filter((name) => name === arg.name).length === 1;
  const reasons: Reason[] = [];
  for (const literal of literals) {
    const atom = atomOf(literal);
    if (atom === null || literal.kind === 'negated') continue;
    for (const [column, arg] of atom.args.entries()) {
      if (columnDirection(component, atom, column, directions) === 'fixed') continue;
      if (arg.kind === 'wildcard' || isFresh(arg)) continue;
      const name = namesOf(component).get(atom.relation)?.columns[column]?.name ?? String(column);
      const text = `it matches column \`${name}\` of \`${atom.relation}\`, which more facts change`;
      reasons.push(reason('equality-with-aggregate', clause.id, [atom.relation], text));
    }
  }
  return reasons;
}

function headReasons(
  component: Component,
  clause: Clause,
  variables: ReadonlyMap<string, Direction>,
  directions: ColumnDirections,
): readonly Reason[] {
  const name = clause.head.relation;
  const moving = headDirections(component, clause, directions);
  const reasons: Reason[] = [];
  const add = (kind: ReasonKind, text: string): void => {
    reasons.push(reason(kind, clause.id, [name], text));
  };
  const aggregates = clause.head.args.some((arg) => arg.kind !== 'plain');
  const groups = clause.head.args.filter((arg) => arg.kind === 'plain');
  const movingGroup = groups.some(
    (arg) => directionOf(component.program, arg.value, variables) !== 'fixed',
  );
  if (aggregates && movingGroup) add('aggregate', `it groups by a value that more facts change`);
  const { destination } = clause.head;
  if (destination !== null && directionOf(component.program, destination, variables) !== 'fixed') {
    add('aggregate', 'it addresses a node by a value that more facts change');
  }
  if (clause.kind === 'send' && firstMovingColumn(moving, columnTypes(component, name)) >= 0) {
    const isIndex = clause.head.args.some((arg) => arg.kind === 'index');
    add(isIndex ? 'index' : 'aggregate', `\`${name}\` carries a value that more facts change`);
  }
  return reasons;
}
