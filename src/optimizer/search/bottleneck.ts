/** Says where the bottleneck of a plan spends its time, at the lines of the original program. */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { locationOf } from '../../base/linked-source.ts';
import { sortedBy } from '../../base/order.ts';
import { positionAt } from '../../base/source.ts';
import type { CostlyClause, PlanDocument } from '../../language/plan/document.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import { sourceClause } from '../../language/plan/source-clause.ts';
import { spanOfClause } from '../../language/syntax/clause-span.ts';
import { leavesOfTree } from '../extract/cheapest-plan.ts';
import { placeForest } from '../extract/place.ts';
import { timeSharesOf } from '../extract/time-shares.ts';
import type { Found } from './plan-search.ts';

const clausesMax = 3;

/** Describes the time of the plan's role. The gateway is no role, and has no description. */
export function bottleneckTimeOf(
  { extracted: { forest }, chosen: { measured, expansion } }: Found,
  role: string,
): Pick<PlanDocument, 'bottleneckTime'> {
  const { table, trees } = forest;
  const { roles } = lowerPlacement(table.searched.base, placeForest(table, forest).placement);
  const placed = trees.flatMap(leavesOfTree)[roles.indexOf(role)];
  const shares = placed && timeSharesOf(placed, table, measured);
  if (!placed || !shares) return {};
  const { checked } = expansion;
  const located = [...shares.clauses].flatMap(([clause, share]) => {
    const source = share > 0 ? sourceClause(checked.program, placed.leaf.view.role, clause) : null;
    const span = source && spanOfClause(checked, source);
    return span ? [{ span, share }] : [];
  });
  // One statement, such as `persist .. until`, may stand for several clauses.
  const statements = [...groupBy(located, ({ span }) => span.start).values()].map(
    (group): CostlyClause => {
      const { span } = at(group, 0);
      const file = locationOf({ ...checked.source, name: `${checked.program.name}.ir` }, span);
      const { line } = positionAt(file.index, file.span.start);
      return { file: file.name, line, span, share: sum(group.map(({ share }) => share)) };
    },
  );
  const clauses = sortedBy(statements, ({ share }) => -share).slice(0, clausesMax);
  const { messages, disk, fullTicks } = shares;
  return { bottleneckTime: { role, messages, disk, fullTicks, clauses } };
}
