/** Seeded generators of choice graphs, from a few nodes for brute force up to 10^5 nodes. */
import { Prng } from '../../../../src/base/prng.ts';
import {
  type ChoiceGraph,
  type ChoiceNode,
  choiceGraph,
} from '../../../../src/egraph/extract/dag/choice-graph.ts';
import { choicesOfEGraph } from '../../../../src/egraph/extract/dag/convert.ts';
import { saturate } from '../../../../src/egraph/saturate.ts';
import { parentsOf } from '../../support/invariants.ts';
import { mathGraph, mathRules } from '../../support/math-language.ts';

export function graphOfClasses(
  classes: readonly (readonly ChoiceNode[])[],
  roots: readonly number[],
): ChoiceGraph {
  const graph = choiceGraph(classes, roots);
  if (graph.kind === 'err') throw new Error(graph.error.map(({ message }) => message).join('; '));
  return graph.value;
}

function listOf<T>(count: number, item: (index: number) => T): readonly T[] {
  return Array.from({ length: count }, (_, index) => item(index));
}

/** A small graph that may have cycles, zero costs, ties, empty classes and no finite term. */
export function anySmall(prng: Prng): ChoiceGraph {
  const count = prng.between(1, 7);
  const costMax = prng.pick([1, 2, 5, 100]);
  const backwards = prng.pick([0, 0.2, 1]);
  const childOf = (id: number): number =>
    prng.chance(backwards) ? prng.below(count) : Math.min(count - 1, id + prng.between(1, 3));
  const classes = listOf(count, (id) =>
    listOf(prng.chance(0.03) ? 0 : prng.between(1, 3), () => ({
      cost: prng.below(costMax + 1),
      children: listOf(prng.below(4), () => childOf(id)).filter((child) => child !== id),
    })),
  );
  return graphOfClasses(
    classes,
    listOf(prng.between(1, 3), () => prng.below(count)),
  );
}

/** An acyclic graph with much sharing: children are among the next `span` classes. */
export function sharing(seed: number, classCount: number, span: number): ChoiceGraph {
  const prng = Prng.fromSeed(seed);
  const childrenOf = (id: number): readonly number[] =>
    id >= classCount - span
      ? []
      : listOf(prng.between(1, 3), () => id + 1 + prng.below(Math.min(span, classCount - id - 1)));
  return graphOfClasses(
    listOf(classCount, (id) =>
      listOf(prng.between(1, 4), () => ({ cost: prng.between(1, 20), children: childrenOf(id) })),
    ),
    [0],
  );
}

/** An instance of weighted set cover. */
export function covering(seed: number, items: number, sets: number): ChoiceGraph {
  const prng = Prng.fromSeed(seed);
  const all = { cost: 0, children: listOf(items, (item) => item + 1) };
  return graphOfClasses(
    [
      [all],
      ...listOf(items, () =>
        listOf(prng.between(2, 5), () => ({ cost: 0, children: [items + 1 + prng.below(sets)] })),
      ),
      ...listOf(sets, () => [{ cost: prng.between(1, 9), children: [] }]),
    ],
    [0],
  );
}

/** A graph in which most cheap nodes close cycles, and leaves are rare and expensive. */
export function cyclic(seed: number, classCount: number): ChoiceGraph {
  const prng = Prng.fromSeed(seed);
  const childOf = (id: number): number =>
    prng.chance(0.5) ? prng.below(classCount) : Math.min(classCount - 1, id + prng.between(1, 5));
  const nodeOf = (id: number, position: number): ChoiceNode =>
    position === 0 && (prng.chance(0.15) || id > classCount - 5)
      ? { cost: 5 * prng.between(1, 10), children: [] }
      : { cost: prng.between(1, 10), children: listOf(prng.between(1, 2), () => childOf(id)) };
  return graphOfClasses(
    listOf(classCount, (id) => listOf(prng.between(1, 4), (position) => nodeOf(id, position))),
    [0],
  );
}

/** The math e-graph after some iterations, with a random cost per operator. */
export function mathematics(seed: number, iterationsMax: number): ChoiceGraph {
  const prng = Prng.fromSeed(seed);
  const egraph = mathGraph();
  const roots = egraph.classes().filter((id) => parentsOf(egraph, id).length === 0);
  saturate(egraph, mathRules, { iterationsMax, nodesMax: 10_000_000, matchesMax: 100_000_000 });
  const costs = new Map<string, number>();
  return choicesOfEGraph(egraph, roots, ({ op }) => {
    const cost = costs.get(op) ?? prng.between(1, 10);
    costs.set(op, cost);
    return cost;
  }).graph;
}
