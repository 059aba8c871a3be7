/** Finds the best plan of each shape that has lost, and the bounds of the designs that were pruned. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import type { TimeSliced } from '../../base/time-slice.ts';
import type { Alternative } from '../../language/plan/document.ts';
import { summaryOfForest } from '../extract/build-document.ts';
import { leavesOfTree, type PlanForest } from '../extract/cheapest-plan.ts';
import { maximizesThroughput, PICOSECONDS_PER_SECOND } from '../extract/extract.ts';
import { bestOf } from './bound.ts';
import type { Expansion } from './expansions.ts';
import type { Found } from './plan-search.ts';
import { refinementKinds, shapeName, shapeOf, tablesOfShape, wordsOf } from './shapes.ts';

const kindSets = [[], ['cuts'], ['partitions'], refinementKinds];

interface Row {
  readonly design: Expansion;
  readonly alternative: Alternative;
}

/** Returns the alternatives, best first. After an interruption there are none, because the bounds decide nothing. */
export function* alternativesOf({
  extracted,
  chosen,
  branches,
}: Found): TimeSliced<readonly Alternative[]> {
  const found = new Map<string, Row>();
  for (const same of groupBy(branches, ({ labels }) => shapeName(labels)).values()) {
    const { labels, ideal, expansion: design } = at(same, 0);
    for (const kinds of ideal === null ? kindSets : [[]]) {
      const isInterrupted = yield;
      if (isInterrupted) return [];
      const tables = same.flatMap((each) => tablesOfShape(each, [...labels, ...kinds]));
      const forest = bestOf(tables, extracted);
      const name = forest && shapeOf(labels, forest);
      if (forest === null || name === null || found.has(name)) continue;
      // A plan that has only passes is no alternative.
      if (kinds.length > 0 && name === shapeName(labels)) continue;
      const deployment = summaryOfForest(forest);
      const { throughput, bottleneck } = deployment.predicted;
      const alternative = {
        name,
        throughput,
        bottleneck,
        machines: deployment.machines,
        deployment,
      };
      found.set(name, { design, alternative });
    }
    const bound = ideal && bestOf([ideal], extracted);
    if (bound === null || shapeOf(labels, bound) === shapeName(labels)) continue;
    const name = shapeName([...labels, ...refinementKinds]);
    found.set(name, { design, alternative: { name, ...figuresOf(bound) } });
  }
  const own = shapeOf(chosen.labels, extracted.forest);
  const isUseful = ({ design, alternative }: Row): boolean =>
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
    simpler.machines <= larger.machines && 1.02 * simpler.throughput >= larger.throughput;
  return simpler !== larger && isPart && isAsGood;
}

function figuresOf({ trees, period, machines }: PlanForest): Omit<Alternative, 'name'> {
  const busiest = at(
    sortedBy(trees.flatMap(leavesOfTree), (each) => -each.period),
    0,
  );
  const bottleneck = busiest.leaf.view.component.role;
  return { throughput: PICOSECONDS_PER_SECOND / period, bottleneck, machines };
}
