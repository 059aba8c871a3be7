/** Extracts plans from a search space by explicit or random choice instead of by cost. */
import { defined, invariant } from '../../../src/base/assert.ts';
import type { Prng } from '../../../src/base/prng.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { lowerPlacement } from '../../../src/language/plan/lower.ts';
import type {
  PlacedComponent,
  PlacedForward,
  Placement,
} from '../../../src/language/plan/placement.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { printChecked } from '../../../src/language/syntax/round-trip.ts';
import {
  type ComponentPayload,
  type Forward,
  type Policy,
  restoringLookups,
  termClause,
} from '../../../src/optimizer/rewrite/language.ts';
import type { Saturated } from '../../../src/optimizer/rewrite/saturate.ts';
import { RandomExtractor } from './random-extractor.ts';

/** Selects an e-node for each plan class, and a term for each clause class. */
export interface PlanChoice {
  readonly nodeOf: (id: ClassId) => NodeId;
  readonly clauseOf: (id: ClassId) => Clause;
}

/**
 * Returns a function that draws random plans, including random clause forms, from a saturated
 * e-graph.
 */
export function randomChoices({ space, roots }: Saturated): (prng: Prng) => PlanChoice {
  const extractor = new RandomExtractor(space.egraph);
  return (prng) => {
    const drawn = defined(extractor.draw([...roots.values()], prng), 'every role has a plan');
    return {
      nodeOf: (id) => defined(drawn.nodeOf(id), 'a class is drawn together with its parents'),
      clauseOf: (id) => termClause(drawn.termOf(id)),
    };
  };
}

/** Chooses this e-node and the others of its match, and leaves everything else as written. */
export function choosing({ space, applications }: Saturated, wanted: NodeId): PlanChoice {
  const all = [wanted, ...(applications.get(wanted)?.siblings ?? [])];
  const chosen = new Map(all.map((node) => [space.egraph.find(node), node]));
  const nodeOf = (id: ClassId): NodeId => chosen.get(space.egraph.find(id)) ?? space.oldest(id);
  return { nodeOf, clauseOf: (id) => space.clauseOf(id) };
}

/** Lowers the chosen plan to a program, and checks that it survives printing and loading. */
export function planProgram(saturated: Saturated, choice: PlanChoice): Program {
  const { base } = saturated.space;
  const { program } = lowerPlacement(base, placementOf(saturated, choice));
  const again = loadProgram({ name: 'plan.ir', text: printChecked(program) });
  invariant(again.kind === 'ok', 'a checked text loads');
  return again.value.program;
}

function placementOf({ space, roots }: Saturated, choice: PlanChoice): Placement {
  const { egraph, introduced } = space;
  const restore = restoringLookups(space.base);
  const parts: PlacedComponent[] = [];
  const forwards: PlacedForward[] = [];
  const place = (component: ClassId, home: boolean, by: string, policy: Policy | null): void => {
    const { payload, children } = egraph.node(choice.nodeOf(component));
    const clauses = children.map((id) => restore(choice.clauseOf(id)));
    const { role, relayed } = payload as ComponentPayload;
    const instances = policy === null ? 1 : 2;
    parts.push({ role, home, by, clauses, relayed, policy, instances });
  };
  const visit = (plan: ClassId, home: boolean, by: string): void => {
    const { op, payload, children } = egraph.node(choice.nodeOf(plan));
    const first = defined(children[0], 'plans have children');
    const second = children[1];
    if (second === undefined) {
      const policy = op === 'alone' ? null : (payload as { policy: Policy }).policy;
      place(first, home, op === 'alone' ? by : op, policy);
      return;
    }
    for (const forward of (payload as { forwards: readonly Forward[] }).forwards) {
      const channel = defined(introduced.channels.get(forward.name), 'forwards are channels');
      if (forwards.every((each) => each.channel.name !== channel.name))
        forwards.push({
          channel,
          relays: forward.relays,
          ...(forward.counts === undefined ? {} : { counts: forward.counts }),
        });
    }
    visit(first, home, by);
    visit(second, false, op);
  };
  for (const plan of roots.values()) visit(plan, true, 'original');
  const kept = [...introduced.relations.values()];
  return { components: parts, forwards, kept };
}
