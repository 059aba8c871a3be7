/** Finds the best plan of each shape that has lost, and the bounds of the designs that were pruned. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { Alternative } from '../../language/plan/document.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import { summaryOfForest } from '../extract/build-document.ts';
import { leavesOfTree } from '../extract/cheapest-plan.ts';
import { loadedCandidates, smallestNearFastest, waitOf } from '../extract/concurrency.ts';
import { type Extracted, PICOSECONDS_PER_SECOND } from '../extract/extract.ts';
import { originalForest } from '../extract/place.ts';
import { bestOf } from './bound.ts';
import type { Expansion } from './expansions.ts';
import type { CostedBranch, Found } from './plan-search.ts';
import { refinementKinds, shapeName, shapeOf, tablesOfShape, wordsOf } from './shapes.ts';

const kindSets = [[], ['cuts'], ['partitions'], refinementKinds];

interface Row {
  readonly design: Expansion;
  readonly alternative: Alternative;
}

/** Rewrites that gain less than this factor make no shape of their own. */
const gainMin = 1.02;

/** Returns the alternatives, best first. After an interruption there are none, because the bounds decide nothing. */
export function* alternativesOf({
  extracted,
  chosen,
  branches,
}: Found): TimeSliced<readonly Alternative[]> {
  const found = new Map<string, Row>();
  for (const same of groupBy(branches, ({ labels }) => shapeName(labels)).values()) {
    const first = at(same, 0);
    const add = (alternative: Alternative | null): void => {
      if (alternative === null || found.has(alternative.name)) return;
      found.set(alternative.name, { design: first.expansion, alternative });
    };
    for (const kinds of first.ideal === null ? kindSets : [[]]) {
      const isInterrupted = yield;
      if (isInterrupted) return [];
      add(yield* bestOfShape(same, kinds, extracted));
    }
    add(boundOf(first, extracted));
  }
  const own = shapeOf(chosen.labels, extracted.forest);
  // The bound of the chosen design says why the plan has no cuts.
  const isUseful = ({ design, alternative }: Row): boolean =>
    (design === chosen.expansion && alternative.deployment === undefined) ||
    [...found.values()].every(
      (other) => other.design !== design || !subsumes(other.alternative, alternative),
    );
  const useful = [...found.values()].filter(isUseful).map(({ alternative }) => alternative);
  const others = useful.filter(({ name }) => name !== own);
  const fastestFirst = sortedBy(others, ({ throughput }) => -throughput);
  if (maximizesThroughput(extracted.request)) return fastestFirst;
  return sortedBy(fastestFirst, ({ machines }) => machines);
}

/** Checks whether the further rewrites of `larger` gain nothing over a simpler shape of its design. */
function subsumes(simpler: Alternative, larger: Alternative): boolean {
  const isPart = wordsOf(simpler.name).every((word) => wordsOf(larger.name).includes(word));
  const isAsGood =
    simpler.machines <= larger.machines && gainMin * simpler.throughput >= larger.throughput;
  return simpler !== larger && isPart && isAsGood;
}

/** Returns the best plan of branches with the same labels, or null if it uses none of the wanted kinds. */
function* bestOfShape(
  branches: readonly CostedBranch[],
  kinds: readonly string[],
  extracted: Extracted,
): TimeSliced<Alternative | null> {
  const { labels } = at(branches, 0);
  const tables = branches.flatMap((each) => tablesOfShape(each, [...labels, ...kinds]));
  const { request, machinesMax } = extracted;
  const forest =
    request.model.load?.clients === undefined
      ? bestOf(tables, extracted)
      : smallestNearFastest((yield* loadedCandidates(tables, machinesMax)).points, machinesMax, 0);
  if (forest === null) return null;
  const name = shapeOf(labels, forest);
  if (kinds.length > 0 && name === shapeName(labels)) return null;
  const deployment = summaryOfForest(forest);
  const { throughput, bottleneck } = deployment.predicted;
  return { name, throughput, bottleneck, machines: deployment.machines, deployment };
}

/** Returns the bound of a pruned design. It includes the plans without refinements. */
function boundOf(
  { labels, tables, ideal }: CostedBranch,
  extracted: Extracted,
): Alternative | null {
  const bound = ideal && bestOf([...tables, ideal], extracted);
  if (bound === null) return null;
  const leaves = bound.trees.flatMap(leavesOfTree);
  const busiest = at(
    sortedBy(leaves, ({ period }) => -period),
    0,
  );
  return {
    name: shapeName([...labels, ...refinementKinds]),
    throughput: PICOSECONDS_PER_SECOND / (bound.period + waitOf(originalForest(bound.table))),
    bottleneck: busiest.leaf.view.component.role,
    machines: bound.machines,
  };
}
