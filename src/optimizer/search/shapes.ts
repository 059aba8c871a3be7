/**
 * The shape of a plan says which design, passes and kinds of refinement it uses. It is written as in
 * `batched+groups+cuts`, or as `direct` if there are none.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { BUCKETS_RULE } from '../../language/ir/design.ts';
import { leavesOfTree, type PlanForest } from '../extract/cheapest-plan.ts';
import { costModelMessages } from '../extract/messages.ts';
import type { Cut, Leaf, PlanTable } from '../extract/plan-table.ts';
import type { OptimizeRequest } from './request.ts';

/** The words for the kinds of refinement. */
export const refinementKinds = ['cuts', 'partitions'] as const;

export function shapeName(words: readonly string[]): string {
  return words.join('+') || 'direct';
}

export function wordsOf(name: string): readonly string[] {
  return name === 'direct' ? [] : name.split('+');
}

/** Checks whether one of the request's rules gives this word. It may name a service, as `batched:store`. */
export function isKnownWord(word: string, request: OptimizeRequest): boolean {
  return knownWords(request).includes(word.replace(/:.*/, ''));
}

function knownWords({ serviceRules = [], rules }: OptimizeRequest): readonly string[] {
  const labelled = [...serviceRules, ...rules.filter((rule) => rule.kind === 'program')];
  const chosen = labelled.filter(({ name }) => name !== BUCKETS_RULE);
  return [...chosen.map(({ label }) => label), ...refinementKinds];
}

export function noSuchShape(request: OptimizeRequest): Diagnostic {
  const parameters = { name: request.alternative ?? '', words: knownWords(request) };
  return costModelMessages.report('CM0009', undefined, parameters);
}

/** Returns the shape of a plan whose branch has these labels. */
export function shapeOf(labels: readonly string[], { trees }: PlanForest): string {
  const hasCuts = trees.some(({ kind }) => kind === 'cut');
  const hasPartitions = trees.flatMap(leavesOfTree).some(({ leaf }) => leaf.partitioning !== null);
  const kinds = refinementKinds.filter((kind) => (kind === 'cuts' ? hasCuts : hasPartitions));
  return shapeName([...labels, ...kinds]);
}

/** Checks whether a shape belongs to the branches with these labels. */
export function isShapeOf(words: readonly string[], labels: readonly string[]): boolean {
  const known = new Set([...labels, ...refinementKinds]);
  return labels.every((each) => words.includes(each)) && words.every((each) => known.has(each));
}

/** Returns the table without the kinds of refinement that a shape does not name. */
export function restricted(table: PlanTable, words: readonly string[]): PlanTable {
  const isAllowed = (node: Leaf | Cut): boolean =>
    node.kind === 'cut'
      ? words.includes('cuts')
      : node.partitioning === null || words.includes('partitions');
  const roles = table.roles.map((role) => {
    const reachable = role.classes.filter(({ id }) => id === role.root || words.includes('cuts'));
    const classes = reachable.map(({ id, nodes }) => ({ id, nodes: nodes.filter(isAllowed) }));
    return { ...role, classes };
  });
  // Only plans without refinements share hosts, and one of those would hide the shape.
  const { sharedOn, ...apart } = table;
  const isRefined = refinementKinds.some((kind) => words.includes(kind));
  return { ...apart, roles, ...(sharedOn && !isRefined && { sharedOn }) };
}
