/** Decides which messages could have contributed to a fact, had their receiver read them. */

import { at } from '../../base/assert.ts';
import { equalValues, type Fact } from '../exec/value.ts';
import { fromHead, headRow, propagate, type Valuation } from './join.ts';
import { isValue, matches, type Row } from './pattern.ts';
import type { AtomLiteral, ReplayedNode } from './replay.ts';

/** The facts of a slot that match `row` and pass `helps`, which is true when in doubt. */
export interface Wanted {
  readonly slot: number;
  readonly row: Row;
  readonly helps: (candidate: Row) => boolean;
}

/**
 * Keeps the columns that a merged fact shares with one of its contributions. Those are the key, and
 * a sole lattice column whose merge selects one of its operands.
 */
function unmerged(node: ReplayedNode, slot: number, row: Row): Row {
  const kinds = at(node.layout.columns, slot).flatMap(({ type }) =>
    type.kind === 'lattice' ? [type.lattice.kind] : [],
  );
  const selects = kinds.length === 1 && ['max', 'min', 'or'].includes(at(kinds, 0));
  return selects ? row : node.keyOf(slot, row);
}

/** Binds an atom to a contribution. Returns null if that contradicts the head or a condition. */
export function extendedBy(
  node: ReplayedNode,
  valuation: Valuation,
  literal: AtomLiteral,
  candidate: Row,
): Valuation | null {
  const { failed: _failed, ...start } = valuation;
  const bindings = new Map(start.bindings);
  const row = unmerged(node, node.slotOf(literal), candidate);
  if (!node.unifier.unify(literal.atom.args, row, bindings)) return null;
  const next = propagate(node, { ...start, bindings });
  return next.failed === undefined ? next : null;
}

/** Returns false if a lattice that has merged the parts, which share a key, cannot match the row. */
export function canReach(
  node: ReplayedNode,
  slot: number,
  row: Row,
  parts: readonly Fact[],
): boolean {
  const merging = node.code.merging[slot];
  if (!merging || parts.length === 0) return true;
  const merged = parts.reduce((a, b) => merging.merge(a, b));
  const target = merged.map((value, column) => {
    const pattern = row[column] ?? null;
    return isValue(pattern) ? pattern : value;
  });
  return equalValues(merging.merge(merged, target), target);
}

/** Describes the contributions that bring a lattice closer to the row, from the facts that it held. */
export function towards(node: ReplayedNode, slot: number, row: Row, held: readonly Fact[]): Wanted {
  const helps = (candidate: Row): boolean => {
    if (!candidate.every(isValue)) return true;
    const withSameKey = held.filter((fact) => matches(node.keyOf(slot, candidate), fact));
    const isAbsorbed = withSameKey.some((fact) => canReach(node, slot, fact, [candidate]));
    return !isAbsorbed && canReach(node, slot, row, [...withSameKey, candidate]);
  };
  return { slot, row, helps };
}

/**
 * Follows the clauses of a node back to its channels. The test of each result passes a message
 * forwards through the same clauses, and so also through functions that have no inverse.
 */
export function wantedInputs(
  node: ReplayedNode,
  wanted: Wanted,
  seen: Set<number> = new Set(),
): readonly Wanted[] {
  const { slot, row } = wanted;
  if (node.kindOf(slot) === 'channel') return [wanted];
  if (seen.has(slot)) return [];
  seen.add(slot);
  const { unifier } = node;
  const inputs: Wanted[] = [];
  for (const clause of [...node.clausesOf(slot, 'now'), ...node.clausesOf(slot, 'next')]) {
    const start = fromHead(node, clause, unmerged(node, slot, row), node.always);
    const known = start && propagate(node, start);
    if (known === null || known.failed !== undefined) continue;
    for (const literal of clause.body) {
      if (!('atom' in literal) || literal.kind === 'negated') continue;
      const source = node.sourceOf(node.slotOf(literal));
      const helps = (candidate: Row): boolean => {
        const next = extendedBy(node, known, literal, candidate);
        return next !== null && wanted.helps(unifier.rowOf(headRow(clause.head), next.bindings));
      };
      const premise = unifier.rowOf(literal.atom.args, known.bindings);
      inputs.push(...wantedInputs(node, { slot: source, row: premise, helps }, seen));
    }
  }
  return inputs;
}
