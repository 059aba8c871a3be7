/**
 * The shape of a plan says which design, passes and kinds of refinement it uses. It is written as in
 * `batched+groups+cuts`, or as `direct` if there are none.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { BUCKETS_RULE } from '../../language/ir/design.ts';
import { leavesOfTree, type PlanForest } from '../extract/cheapest-plan.ts';
import { costModelMessages } from '../extract/messages.ts';
import {
  type Cut,
  type Leaf,
  type PlanTable,
  packingOnlyRefined,
  withOnly,
} from '../extract/plan-table.ts';
import type { OptimizeRequest } from './request.ts';

/** The words for the kinds of refinement. */
export const refinementKinds = ['cuts', 'partitions'] as const;

export function isRefinementKind(word: string): boolean {
  return refinementKinds.some((kind) => kind === word);
}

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
  return [...chosen.flatMap(({ label }) => label ?? []), ...refinementKinds];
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

/** Returns the tables of a branch for the plans that have at most this shape, if it has the same labels. */
export function tablesOfShape(
  { labels, tables }: { readonly labels: readonly string[]; readonly tables: readonly PlanTable[] },
  words: readonly string[],
): readonly PlanTable[] {
  const kinds = words.filter((word) => !labels.includes(word));
  if (!labels.every((each) => words.includes(each)) || !kinds.every(isRefinementKind)) return [];
  if (kinds.length > 0) {
    // A packed plan without refinements would hide the shape.
    return tables.map((table) => packingOnlyRefined(restricted(table, kinds)));
  }
  // Passes and client routes only prepare refinements.
  return tables.filter(({ extras = 0 }) => extras === 0).map((table) => restricted(table, kinds));
}

function restricted(table: PlanTable, words: readonly string[]): PlanTable {
  const isAllowed = (node: Leaf | Cut): boolean =>
    node.kind === 'cut'
      ? words.includes('cuts')
      : node.partitioning === null || words.includes('partitions');
  const roles = table.roles.map((role) => {
    const classes = role.classes.filter(({ id }) => id === role.root || words.includes('cuts'));
    return { ...role, classes };
  });
  return withOnly({ ...table, roles }, isAllowed);
}
