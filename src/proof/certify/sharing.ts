/**
 * The argument for replacing a relation by another one of its role. In the original, both hold the
 * same facts in every tick (docs/correctness.md#shared-relations).
 */

import { reachable } from '../../base/graph.ts';
import { namesReadBy } from '../../language/ir/clause.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { everything, sameRelation } from './compare.ts';
import { relatedTicks, sameOutputs, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, onlyImageOf, type Step } from './rewrite.ts';
import { clausesOf, relationNamed, Tick, usesRelation } from './tick.ts';
import type { Sharing } from './witness.ts';

/** Shows that the plan's `kept` holds the facts of both `kept` and `removed` of the original. */
export function sharing(step: Step, { role: name, removed, kept }: Sharing): Accounted {
  const role = roleNamed(step.before, name);
  demand(role !== undefined, 'the witness names no role');
  const image = onlyImageOf(step, role);
  demand(
    usesRelation(role, kept) && usesRelation(image, kept) && !relationNamed(image, removed),
    `\`${kept}\` does not replace \`${removed}\``,
  );
  // The proof for one relation would otherwise assume the definition of the other, and so itself.
  const defining = (each: string) => clausesOf(role, 'now', each).flatMap(namesReadBy);
  covered(
    !reachable([kept], defining).has(removed) && !reachable([removed], defining).has(kept),
    `one of \`${kept}\` and \`${removed}\` is derived from the other`,
  );

  const processes = [{ role: image, isNamed: true }];
  const separate = relatedTicks(step, role, processes);
  const original = new Tick(step.before, role, (source) =>
    separate.original.read(source.relation === removed ? { ...source, relation: kept } : source),
  );
  const related = { ...separate, original };
  sameRelation(related, removed, related.ticks, everything, kept);
  sameState(related, processes, [removed]);
  sameOutputs(step, related, []);
  return { roles: [role.name], channels: [] };
}
