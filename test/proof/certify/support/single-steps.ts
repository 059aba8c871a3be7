/** Lowers the rewrites of a search one by one, without a cost model, to check each rule alone. */

import { defined } from '../../../../src/base/assert.ts';
import type { ClassId, NodeId } from '../../../../src/egraph/ids.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { lowerPlacement } from '../../../../src/language/plan/lower.ts';
import type { PlacedComponent, PlacedForward } from '../../../../src/language/plan/placement.ts';
import { clausesAsWritten } from '../../../../src/optimizer/extract/place.ts';
import { passWitness, refinementWitness } from '../../../../src/optimizer/extract/step-witness.ts';
import type { Saturated } from '../../../../src/optimizer/rewrite/saturate.ts';
import type { PlanNode, SearchSpace } from '../../../../src/optimizer/rewrite/space.ts';
import type { Witness } from '../../../../src/proof/certify/witness.ts';

/** One rewrite of a whole program. */
export interface SingleStep {
  readonly rule: string;
  readonly before: Program;
  readonly after: Program;
  readonly witness: Witness;
}

type LeafNode = Exclude<PlanNode, { readonly kind: 'decouple' }>;

/**
 * Yields every pass of the search, and every refinement of an uncut role. A partitioned component
 * gets two partitions.
 */
export function* singleSteps(saturated: Saturated): Iterable<SingleStep> {
  const { space, roots, normalized, applications } = saturated;
  for (const step of normalized.steps) {
    const { before, after } = step.match;
    yield { rule: step.rule.name, before, after, witness: passWitness(step) };
  }
  const { base, introduced } = space;
  for (const [role, root] of roots) {
    for (const { node, leaves, forwards } of space.planNodes(root).flatMap(variantsIn(space))) {
      const application = defined(applications.get(node), 'every rewrite has an application');
      const { name } = application.rule;
      const components = leaves.map((leaf, at) => placed(space, leaf, name, at === 0));
      const kept = [...introduced.relations.values()];
      const { program, roles } = lowerPlacement(base, { components, forwards, kept });
      const witness = refinementWitness(application, { program: base, roles: [role] }, roles, 0);
      yield { rule: name, before: base, after: program, witness };
    }
  }
}

interface Variant {
  readonly node: NodeId;
  readonly leaves: readonly LeafNode[];
  readonly forwards: readonly PlacedForward[];
}

/** A cut has one variant as it is, and one for each partitioning that its own rule proposes. */
function variantsIn(space: SearchSpace): (found: PlanNode) => readonly Variant[] {
  const alone = (plan: ClassId): LeafNode =>
    defined(
      space.planNodes(plan).find((each) => each.kind === 'alone'),
      'every plan class has its component on one process',
    );
  return (found) => {
    if (found.kind === 'alone') return [];
    if (found.kind !== 'decouple') return [{ node: found.node, leaves: [found], forwards: [] }];
    const forwards = found.forwards.map(({ name, relays, counts }) => ({
      channel: defined(space.introduced.channels.get(name), 'every forward is a channel'),
      relays,
      ...(counts === undefined ? {} : { counts }),
    }));
    const stay = alone(found.stay);
    const partitioned = space
      .planNodes(found.move)
      .flatMap((each) =>
        each.kind === 'partition' && each.rule === found.rule
          ? [{ node: each.node, leaves: [stay, each], forwards }]
          : [],
      );
    return [...partitioned, { node: found.node, leaves: [stay, alone(found.move)], forwards }];
  };
}

function placed(space: SearchSpace, leaf: LeafNode, by: string, home: boolean): PlacedComponent {
  const { role, clauses, relayed } = space.viewOf(leaf.component).component;
  const policy = leaf.kind === 'alone' ? null : leaf.policy;
  const instances = policy === null ? 1 : 2;
  const written = clauses.map(clausesAsWritten(space.base));
  return { role, home, by, clauses: written, relayed, policy, instances };
}
