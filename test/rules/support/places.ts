/** Whether a search space has a plan of a given form: what each place of a role sends, and by which key it is spread. */

import { printPolicy } from '../../../rules/shared/lemmas.ts';
import { canonicalJson, sortedStrings } from '../../../src/base/order.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import type { Saturated } from '../../../src/rewrite/saturate.ts';
import type { Space } from '../../../src/rewrite/space.ts';

export interface Place {
  /** Channels of the program; what parts of a member tell each other isn't said. */
  readonly sends: readonly string[];
  /** A part of the printed policy, such as `(id)`; left out for a place that is one process. */
  readonly by?: string;
}

/** Some plan of the role has these places, and no others. */
export function hasPlaces(
  { space, roots }: Saturated,
  role: string,
  places: readonly Place[],
): boolean {
  const plan = roots.get(role);
  return plan !== undefined && search(space, new Map(), plan, places);
}

function search(
  space: Space,
  known: Map<string, boolean>,
  plan: ClassId,
  places: readonly Place[],
): boolean {
  const key = canonicalJson([plan, places]);
  const found = known.get(key);
  if (found !== undefined) return found;
  // Plans have no cycles: a part has fewer clauses, or only what was forwarded to it.
  known.set(key, false);
  const holds = space.planNodes(plan).some((node) => {
    if (node.kind === 'decouple') {
      return halves(places).some(
        ([stay, move]) =>
          search(space, known, node.stay, stay) && search(space, known, node.move, move),
      );
    }
    const [only, ...others] = places;
    if (only === undefined || others.length > 0) return false;
    if (!sends(space, node.component, only.sends)) return false;
    if (node.kind === 'alone') return only.by === undefined;
    const policy = printPolicy(space.viewOf(node.component), node.policy);
    return only.by !== undefined && policy.includes(only.by);
  });
  known.set(key, holds);
  return holds;
}

/** Every way to give each place to one of two sides, neither of them empty. */
function halves(places: readonly Place[]): readonly (readonly [Place[], Place[]])[] {
  return Array.from({ length: 2 ** places.length - 2 }, (_, at) => {
    const isMoved = (index: number): boolean => ((at + 1) >> index) % 2 === 1;
    return [
      places.filter((_, index) => !isMoved(index)),
      places.filter((_, index) => isMoved(index)),
    ] as const;
  });
}

function sends(space: Space, component: ClassId, wanted: readonly string[]): boolean {
  const own = new Set(space.base.channels.map(({ name }) => name));
  const { clauses } = space.viewOf(component).part;
  const sent = clauses.filter(({ kind, head }) => kind === 'send' && own.has(head.relation));
  const names = sortedStrings(new Set(sent.map(({ head }) => head.relation)));
  return canonicalJson(names) === canonicalJson(sortedStrings(wanted));
}
