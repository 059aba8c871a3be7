/** Reports the plans of other shapes that the search has compared with the chosen one. */

import { counted } from '../../../base/counted.ts';
import { milliseconds, percent, rate } from '../../../base/figures.ts';
import { isEarlyStop } from '../../../base/search-record.ts';
import type { Alternative, FrontierPoint, PlanDocument } from '../../../language/plan/document.ts';
import { maximizesThroughput } from '../../../language/plan/wording.ts';
import { fitTable, indented, wrap } from '../terminal/layout.ts';

/** Says in one sentence whether the plan is optimal, and what comes next. */
export function searchSummary(document: PlanDocument): string {
  const { search, alternatives = [], cost } = document;
  if (cost.alternative !== undefined) return `restricted to ${cost.alternative}`;
  const { optimal, placementGap: gap } = search;
  const doubt =
    gap === undefined ? '' : ` (another placement gains at most ${Math.ceil(100 * gap)} %)`;
  const faster = passedOver(document);
  const space = faster ? "within the model's error" : 'in the searched space';
  const rank = optimal && !isEarlyStop(search.stop) ? `optimal ${space}` : `the best found${doubt}`;
  if (faster) return `${rank}; passed over: ${rate(faster.throughput)} on ${faster.machines}`;
  const next = alternatives.find(({ deployment }) => deployment !== undefined);
  return next
    ? `${rank}; next is ${next.name}, ${rate(next.throughput)} on ${next.machines}`
    : rank;
}

/** Returns the fastest plan that meets the limits, if its gain was too small for it to be chosen. */
function passedOver({ frontier, cost, plan }: PlanDocument): FrontierPoint | undefined {
  if (!maximizesThroughput(cost)) return undefined;
  return frontier.findLast(
    ({ machines, throughput, latencyMs }) =>
      machines <= (cost.machinesMax ?? Infinity) &&
      (latencyMs ?? 0) <= (cost.latencyMs ?? Infinity) &&
      throughput > plan.predicted.throughput,
  );
}

/** Formats a row for each of the first `count` alternatives. */
export function alternativeLines(
  document: PlanDocument,
  columns: number,
  count: number = Infinity,
): readonly string[] {
  const { alternatives = [], shape = 'the plan', plan } = document;
  const shown = alternatives.slice(0, count);
  if (shown.length === 0) return [];
  const { throughput, bottleneck } = plan.predicted;
  const rows = shown.map((each) => [
    each.name,
    `${each.deployment ? '' : 'at most '}${rate(each.throughput)}`,
    `${each.machines}`,
    each.bottleneck,
    whyLost(each, document),
  ]);
  const titles = ['alternative', 'predicted', 'machines', 'bottleneck', 'why it lost'];
  const chosen = [shape, rate(throughput), `${plan.machines}`, bottleneck, '(the plan)'];
  const { lines } = fitTable([titles, chosen, ...rows], columns - 2, { minColumns: 2 });
  const notes = [
    ...(shown.every(({ deployment }) => deployment) ? [] : [boundNote]),
    ...(alternatives.length > count ? [`--full lists ${alternatives.length - count} more.`] : []),
  ];
  return indented([...lines, ...notes.flatMap((note) => wrap(note, columns - 2))]);
}

const boundNote =
  'Cuts and partitions split a role, as proxy leaders do. "At most" splits all work for free, except the execution at the replicas. It assumes no passes.';

function whyLost(alternative: Alternative, { plan, cost }: PlanDocument): string {
  const { deployment, throughput, machines } = alternative;
  if (deployment === undefined) {
    return throughput > plan.predicted.throughput
      ? 'pruned: too small a gain'
      : 'pruned by this bound';
  }
  const { latencyMs = 0 } = deployment.predicted;
  if (latencyMs > (cost.latencyMs ?? Infinity)) return 'over the latency limit';
  const change = percent(plan.predicted.throughput, throughput);
  const more = machines - plan.machines;
  if (cost.objective === 'latency') return `${milliseconds(latencyMs)} of latency`;
  if (more > 0 && !maximizesThroughput(cost)) return `${counted(more, 'machine')} more`;
  if (throughput === plan.predicted.throughput) return 'no gain';
  if (throughput > plan.predicted.throughput) return `${change} is too small a gain`;
  const split = deployment.roles.find(({ name, origin }) => name !== origin);
  return split === undefined ? change : `${change}; splits ${split.origin}`;
}
