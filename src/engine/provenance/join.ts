/**
 * Evaluates a clause backwards from a pattern of its head, as a temporal join: each partial
 * valuation carries the ticks in which all of its facts held. The join also reports its dead ends.
 */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { type Clause, type Head, headColumns, type Literal } from '../../language/ir/clause.ts';
import { type Expression, substitute, variable, WILDCARD } from '../../language/ir/expression.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import { FactSet } from '../exec/fact-set.ts';
import { asUndefined } from '../exec/fault.ts';
import { type HeadPlan, headFacts, planHead } from '../exec/head.ts';
import { compareFacts, distinctSorted, equalValues, type Fact, keyOfFact } from '../exec/value.ts';
import {
  type Bindings,
  type Constraint,
  isValue,
  matches,
  printPattern,
  type Row,
  specificity,
} from './pattern.ts';
import type { AtomLiteral, ReplayedNode } from './replay.ts';
import { difference, intersection, only, type Ticks, type Timeline } from './timeline.ts';

/** A fact that a positive atom matched. */
export interface Match {
  readonly literal: AtomLiteral;
  readonly slot: number;
  readonly fact: Fact;
}

export interface Valuation {
  readonly bindings: Bindings;
  readonly deferred: readonly Constraint[];
  readonly matched: readonly Match[];
  readonly ticks: Ticks;
  /** The literals that are not yet known to hold. */
  readonly rest: readonly Literal[];
  /** The literal that ends the valuation. Absent in a solution. */
  readonly failed?: Literal;
}

/** Selects other facts for a positive atom than those of the run. */
export type Overlay = (literal: AtomLiteral, slot: number) => Timeline | undefined;

/** Returns one expression per column, after the destination if there is one. Aggregates are `_`. */
export const headRow: (head: Head) => readonly Expression[] = memoized((head: Head) => [
  ...(head.destination === null ? [] : [head.destination]),
  ...headColumns({ head }),
]);

/** Returns the valuation that a head pattern implies, or null if the head cannot match it. */
export function fromHead(
  node: ReplayedNode,
  { head, body }: Clause,
  row: Row,
  ticks: Ticks,
): Valuation | null {
  const bindings: Bindings = new Map();
  const deferred: Constraint[] = [];
  if (!node.unifier.unify(headRow(head), row, bindings, deferred)) return null;
  return { bindings, deferred, matched: [], ticks, rest: body };
}

/** Lists the solutions and the dead ends that extend a valuation. */
export function* extensions(
  node: ReplayedNode,
  start: Valuation,
  overlay?: Overlay,
): Generator<Valuation> {
  const current = propagate(node, start);
  if (current.failed !== undefined) return yield current;
  const next = nextAtom(node, current);
  if (next === undefined) return yield finish(node, current);
  const { literal, slot, row } = next;
  const rest = current.rest.filter((each) => each !== literal);
  const timeline = overlay?.(literal, slot) ?? at(node.timelines, slot);
  let isDeadEnd = true;
  for (const entry of timeline.find(row, current.ticks)) {
    const bindings = new Map(current.bindings);
    const deferred = [...current.deferred];
    if (!node.unifier.unify(literal.atom.args, entry.fact, bindings, deferred)) continue;
    isDeadEnd = false;
    const matched = [...current.matched, { literal, slot, fact: entry.fact }];
    const ticks = intersection(current.ticks, entry.ticks);
    yield* extensions(node, { bindings, deferred, matched, ticks, rest }, overlay);
  }
  if (isDeadEnd) yield { ...current, failed: literal };
}

/** Picks the atom about which most is known, so that a dead end concerns the fact in question. */
function nextAtom(node: ReplayedNode, { rest, bindings }: Valuation) {
  const candidates = rest.flatMap((literal) => {
    if (!('atom' in literal) || literal.kind === 'negated') return [];
    const slot = node.slotOf(literal);
    const row = node.unifier.rowOf(literal.atom.args, bindings);
    const withoutConstants = literal.atom.args.map((arg, column) =>
      'value' in arg ? null : (row[column] ?? null),
    );
    const data = specificity(withoutConstants, at(node.layout.columns, slot));
    const selectivity = 2 * row.filter(isValue).length + Number(node.code.isEvent[slot]);
    return [{ literal, slot, row, data, selectivity }];
  });
  return candidates.sort((a, b) => b.data - a.data || b.selectivity - a.selectivity)[0];
}

/** Passes what is known through the equations, and tests the conditions that can be evaluated. */
export function propagate({ unifier }: ReplayedNode, start: Valuation): Valuation {
  const bindings = new Map(start.bindings);
  let { rest, deferred } = start;
  for (let changed = true; changed; ) {
    const before = { bound: bindings.size, open: rest.length };
    for (const literal of rest) {
      if ('atom' in literal) continue;
      const sides = sidesOf(literal);
      // Each side must match what is known of the other.
      const row = unifier.rowOf(sides, bindings).toReversed();
      if (!unifier.unify(sides, row, bindings))
        return { ...start, bindings, rest, failed: literal };
      if (row.every(isValue)) rest = rest.filter((each) => each !== literal);
    }
    const still: Constraint[] = [];
    for (const constraint of deferred) {
      const [expression, pattern] = constraint;
      if (unifier.unify([expression], [pattern], bindings, still)) continue;
      return { ...start, bindings, rest, failed: asCondition(constraint) };
    }
    deferred = still;
    changed = bindings.size > before.bound || rest.length < before.open;
  }
  return { ...start, bindings, deferred, rest };
}

const TRUE: Expression = { kind: 'bool', value: true };

/** Returns the two expressions that a literal equates. */
function sidesOf(literal: Exclude<Literal, AtomLiteral>): readonly Expression[] {
  if (literal.kind === 'bind') return [variable(literal.variable), literal.value];
  const test = literal.expression;
  return test.kind === 'binary' && test.operator === '==' ? [test.left, test.right] : [test, TRUE];
}

/** The result is only printed, so a variable can stand for the pattern. */
function asCondition([left, pattern]: Constraint): Literal {
  return {
    kind: 'condition',
    expression: { kind: 'binary', operator: '==', left, right: variable(printPattern(pattern)) },
  };
}

/** Applies the negations. They come last, so that one is blamed only if all else held. */
function finish(node: ReplayedNode, valuation: Valuation): Valuation {
  const [undefinedOperand] = [
    ...valuation.rest.filter(({ kind }) => kind !== 'negated'),
    ...valuation.deferred.map(asCondition),
  ];
  if (undefinedOperand !== undefined) return { ...valuation, failed: undefinedOperand };
  let { ticks, rest } = valuation;
  for (const literal of valuation.rest.filter((each) => each.kind === 'negated')) {
    const row = node.unifier.rowOf(literal.atom.args, valuation.bindings);
    const blockers = node.find(node.slotOf(literal), row, ticks);
    const left = blockers.reduce((free, each) => difference(free, each.ticks), ticks);
    if (left.length === 0) return { ...valuation, ticks, rest, failed: literal };
    ticks = left;
    rest = rest.slice(1);
  }
  return { ...valuation, ticks, rest };
}

/** Prints an expression with the values of its variables. */
export function printBound(expression: Expression, bindings: Bindings): string {
  const values = [...bindings].map(
    ([name, value]) => [name, variable(printPattern(value))] as const,
  );
  return printExpression(substitute(expression, new Map(values)));
}

/** A head fact, which starts with the destination if it is a message, and the solutions behind it. */
export interface Firing {
  readonly clause: Clause;
  readonly fact: Fact;
  readonly solutions: readonly Valuation[];
}

interface Solved {
  readonly row: Fact;
  readonly solution: Valuation;
}

const planOf = memoized(planHead);

/** Returns one firing for each matching fact that a clause derives in a tick. */
export function firings(
  node: ReplayedNode,
  clause: Clause,
  head: Row,
  tick: number,
  overlay?: Overlay,
): readonly Firing[] {
  const plan = planOf(clause.head);
  // A rank depends on all rows of the tick.
  const start = fromHead(node, clause, plan.shape === 'index' ? [] : head, only(tick));
  if (start === null) return [];
  const solve = (
    rest: readonly Literal[],
    expressions: readonly Expression[],
  ): readonly Solved[] => {
    const distinct = new Map<string, Solved>();
    for (const solution of extensions(node, { ...start, rest }, overlay)) {
      if (solution.failed !== undefined) continue;
      const row = node.unifier.rowOf(expressions, solution.bindings);
      if (row.every(isValue) && !distinct.has(keyOfFact(row)))
        distinct.set(keyOfFact(row), { row, solution });
    }
    return [...distinct.values()];
  };
  const rows = solve(clause.body, plan.row);
  if (plan.shape === 'plain')
    return rows.map(({ row, solution }) => ({ clause, fact: row, solutions: [solution] }));
  const defaults = plan.fallbacks.map(({ over, row }) =>
    solve([{ kind: 'atom', atom: over }], row),
  );
  const folded =
    plan.shape === 'index' ? ranked(plan, rows) : aggregated(clause.head, rows, defaults);
  return folded
    .filter(({ fact }) => matches(head, fact))
    .map(({ fact, used }) => ({ clause, fact, solutions: used.map(({ solution }) => solution) }));
}

/** Head facts, each with the rows that it rests on. */
type Folded = readonly { readonly fact: Fact; readonly used: readonly Solved[] }[];

/** A rank rests on its own row and on the smaller ones. */
function ranked({ parts }: HeadPlan, rows: readonly Solved[]): Folded {
  const { at: from = 0, width = 0 } = parts.find((part) => part.kind === 'index') ?? {};
  const rankedBy = ({ row }: Solved): Fact => row.slice(from, from + width);
  return rows.map((solved) => {
    const smaller = rows.filter((other) => compareFacts(rankedBy(other), rankedBy(solved)) < 0);
    const rank = distinctSorted(smaller.map(rankedBy)).length;
    return { fact: solved.row.toSpliced(from, width, rank), used: [solved, ...smaller] };
  });
}

/** An aggregate rests on the rows of its group, or on one row if that selects the same result. */
function aggregated(
  head: Head,
  rows: readonly Solved[],
  defaults: readonly (readonly Solved[])[],
): Folded {
  const plan = planOf(head);
  const setOf = (some: readonly Solved[]): FactSet => FactSet.of(some.map(({ row }) => row));
  const plain = plan.parts.filter(({ kind }) => kind === 'plain');
  const groups = groupBy(rows, ({ row }) => keyOfFact(plain.map((part) => at(row, part.at))));
  const selects = plan.parts.every(
    (part) => part.kind !== 'aggregate' || ['min', 'max', 'choose'].includes(part.aggregate),
  );
  return headFacts(plan, setOf(rows), defaults.map(setOf), asUndefined).map((fact) => {
    const key = fact.filter((_, column) => headRow(head)[column] !== WILDCARD);
    const group = groups.get(keyOfFact(key)) ?? [];
    const yieldsFact = (alone: Solved): boolean =>
      equalValues(headFacts(plan, setOf([alone]), [], asUndefined), [fact]);
    const witness = selects ? group.find(yieldsFact) : undefined;
    const over = defaults.flat().filter(({ row }) => matches(key, row));
    const deciding = witness === undefined ? group : [witness];
    return { fact, used: [...deciding, ...over] };
  });
}
