/**
 * Checks whether a search space contains a plan of a given shape: which channels each placed
 * component sends, and how it is partitioned.
 */

import { printPolicy } from '../../../rules/shared/partitioning.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { sortedStrings } from '../../../src/base/order.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';
import type { Saturated } from '../../../src/optimizer/rewrite/saturate.ts';
import type { SearchSpace } from '../../../src/optimizer/rewrite/space.ts';

export interface ComponentShape {
  /** The declared channels that it sends. Generated forwards are not listed. */
  readonly sends: readonly string[];
  /** A substring of the printed policy, such as `(id)`. Omitted for a single process. */
  readonly by?: string;
}

/** Checks whether some plan of the role consists of exactly these components. */
export function hasPlanWithShapes(
  { space, roots }: Saturated,
  role: string,
  shapes: readonly ComponentShape[],
): boolean {
  const plan = roots.get(role);
  return plan !== undefined && search(space, new Map(), plan, shapes);
}

function search(
  space: SearchSpace,
  known: Map<string, boolean>,
  plan: ClassId,
  shapes: readonly ComponentShape[],
): boolean {
  const key = canonicalJson([plan, shapes]);
  const found = known.get(key);
  if (found !== undefined) return found;
  // Plans are acyclic: a component has fewer clauses than its parent, or reads only forwards.
  known.set(key, false);
  const holds = space.planNodes(plan).some((node) => {
    if (node.kind === 'decouple') {
      return halves(shapes).some(
        ([stay, move]) =>
          search(space, known, node.stay, stay) && search(space, known, node.move, move),
      );
    }
    const [only, ...others] = shapes;
    if (only === undefined || others.length > 0) return false;
    if (!sends(space, node.component, only.sends)) return false;
    if (node.kind === 'alone') return only.by === undefined;
    const policy = printPolicy(space.viewOf(node.component), node.policy);
    return only.by !== undefined && policy.includes(only.by);
  });
  known.set(key, holds);
  return holds;
}

/** Returns all ways to divide the components between two non-empty sides. */
function halves(
  shapes: readonly ComponentShape[],
): readonly (readonly [ComponentShape[], ComponentShape[]])[] {
  return Array.from({ length: 2 ** shapes.length - 2 }, (_, at) => {
    const isMoved = (index: number): boolean => ((at + 1) >> index) % 2 === 1;
    return [
      shapes.filter((_, index) => !isMoved(index)),
      shapes.filter((_, index) => isMoved(index)),
    ] as const;
  });
}

function sends(space: SearchSpace, component: NodeId, wanted: readonly string[]): boolean {
  const own = new Set(space.base.channels.map(({ name }) => name));
  const { clauses } = space.viewOf(component).component;
  const sent = clauses.filter(({ kind, head }) => kind === 'send' && own.has(head.relation));
  const names = sortedStrings(new Set(sent.map(({ head }) => head.relation)));
  return canonicalJson(names) === canonicalJson(sortedStrings(wanted));
}
