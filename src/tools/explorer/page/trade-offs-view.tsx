/** The Pareto front of machines against throughput, and the plan at a selected point. */

import * as Plot from '@observablehq/plot';
import { counted } from '../../../base/counted.ts';
import { dollars, milliseconds, rate, ratio } from '../../../base/figures.ts';
import { timeOf } from '../../../language/plan/describe.ts';
import type { FrontierPoint, PlanDocument } from '../../../language/plan/document.ts';
import { isPassedOver, isWithinLimit } from '../../../language/plan/wording.ts';
import { Chart } from './chart.tsx';
import { TableHead } from './controls.tsx';
import { DeploymentDiagram, marksAgainst } from './deployment-diagram.tsx';
import { positionIn, select, type ViewProps } from './route.ts';
import { Notice, Prose } from './text.tsx';

export function TradeOffsView({ plan, argument }: ViewProps) {
  const { frontier, original, cost } = plan;
  const isPointOf = (side: typeof original, point: FrontierPoint): boolean =>
    point.machines === side.machines && point.throughput === side.predicted.throughput;
  const nameOf = (point: FrontierPoint): string => {
    if (isPointOf(plan.plan, point)) return 'plan';
    return isPointOf(original, point) ? 'original' : '';
  };
  const planIndex = frontier.findIndex((point) => isPointOf(plan.plan, point));
  const index = positionIn(argument, frontier.length, Math.max(0, planIndex));
  const selected = frontier[index];
  if (selected === undefined) return <Notice text="The search recorded no Pareto front." />;
  const place = { x: 'machines', y: ({ throughput }: FrontierPoint) => throughput / 1000 };
  const limit = cost.machinesMax === undefined ? [] : [cost.machinesMax];
  // More ticks than machines would fall between whole numbers.
  const ticks = Math.min(10, Math.max(...limit, ...frontier.map(({ machines }) => machines)));
  // Plot has no click handlers, so this wraps its renderer and adds one to each dot.
  const clickable: Plot.RenderFunction = (indexes, ...rest) => {
    const [scales, values, dimensions, context, next] = rest;
    const group = next?.(indexes, scales, values, dimensions, context) ?? null;
    for (const [at, dot] of [...(group?.children ?? [])].entries()) {
      dot.addEventListener('click', () => select('trade-offs', indexes[at] ?? 0));
    }
    return group;
  };
  const options: Plot.PlotOptions = {
    marginTop: 34,
    marginRight: 40,
    grid: true,
    x: { label: 'machines', zero: true, nice: true, ticks, tickFormat: 'd' },
    y: { label: 'predicted thousand commands per second', zero: true, nice: true },
    marks: [
      Plot.ruleX(limit, { strokeDasharray: '4 3' }),
      Plot.text(limit, {
        x: (x) => x,
        text: () => 'limit',
        frameAnchor: 'top',
        textAnchor: 'start',
        dy: -14,
      }),
      Plot.line(frontier, { ...place, curve: 'step-after', stroke: 'var(--accent)' }),
      Plot.dot([selected], { ...place, r: 11, stroke: 'currentColor', strokeWidth: 2 }),
      Plot.text(frontier, {
        ...place,
        text: nameOf,
        dy: -20,
        dx: -4,
        textAnchor: 'end',
        fontWeight: 'bold',
      }),
      Plot.dot(frontier, {
        ...place,
        r: 7,
        fill: 'var(--accent)',
        className: 'points',
        render: clickable,
      }),
    ],
  };
  const title = { plan: 'The chosen plan', original: 'Original' }[nameOf(selected)];
  return (
    <div class="pair">
      <section class="panel" aria-label="Pareto front">
        <h2>The fastest plan for each number of machines</h2>
        <Chart label="Predicted throughput against machines" options={options} />
        <table class="figures">
          <TableHead titles={['Plan', 'Throughput', 'Gain', 'Latency', 'Cost']} />
          <tbody>
            {frontier.map((point, at) => (
              <tr>
                <td>
                  <button
                    type="button"
                    aria-pressed={at === index}
                    onClick={() => select('trade-offs', at)}
                  >
                    {counted(point.machines, 'machine')}
                  </button>{' '}
                  {nameOf(point)}
                </td>
                <td>{rate(point.throughput)}</td>
                <td>{ratio(original.predicted.throughput, point.throughput)}</td>
                <td>{point.latencyMs !== undefined && milliseconds(point.latencyMs)}</td>
                <td>{point.dollarsPerHour !== undefined && dollars(point.dollarsPerHour)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      <div class="column">
        {selected.deployment !== undefined && (
          <DeploymentDiagram
            title={title ?? 'Alternative'}
            deployment={selected.deployment}
            scaleUs={timeOf(original)}
            marks={marksAgainst(original, selected.deployment)}
          />
        )}
        <p class="faint">{nameOf(selected) === '' && <Prose text={caveatOf(plan, selected)} />}</p>
      </div>
    </div>
  );
}

/** Says why a point of the front was not chosen, and how to get its plan. */
function caveatOf(document: PlanDocument, point: FrontierPoint): string {
  const { machines, throughput } = point;
  let reason = '';
  if (!isWithinLimit(machines, document.cost)) reason = ' It is over the machine limit.';
  else if (isPassedOver(document, point)) {
    reason = " It was passed over, because its gain is within the cost model's error.";
  }
  const how = `optimize with \`--target ${Math.floor(throughput)}\` in place of \`--machines\``;
  return `This plan is not certified.${reason} To get it, ${how}.`;
}
