/** The rewrite steps as a timeline. The diagram, the diff and the figures follow the selected one. */

import { useEffect, useRef } from 'preact/hooks';
import { counted } from '../../../base/counted.ts';
import { percent, rate } from '../../../base/figures.ts';
import { timeOf } from '../../../language/plan/describe.ts';
import type {
  DeploymentSummary,
  PlanDocument,
  TraceStep,
} from '../../../language/plan/document.ts';
import {
  actionOf,
  assumptionsOf,
  batchText,
  costTable,
} from '../../../language/plan/step-summary.ts';
import { TableHead } from './controls.tsx';
import { DeploymentDiagram, marksAgainst } from './deployment-diagram.tsx';
import { positionIn, select, useArrowKeys, type ViewProps } from './route.ts';
import { StepDiff } from './step-diff.tsx';
import { Notice, Prose } from './text.tsx';

export function TraceView(props: ViewProps) {
  if (props.plan.trace.length > 0) return <Timeline {...props} />;
  return <Notice text="The plan equals the original, so there is no rewrite to show." />;
}

function Timeline({ plan, argument, edit }: ViewProps) {
  const { trace, original } = plan;
  const number = positionIn(argument, trace.length + 1, 1);
  const deployments = [original, ...trace.map(({ deployment }) => deployment)];
  const [before, after] = [deployments[number - 1], deployments[number]];
  const step = trace[number - 1];
  const points = [
    { rule: 'as written', machines: original.machines, throughput: original.predicted.throughput },
    ...trace.map((each) => ({ ...each.after, rule: each.rule })),
  ];
  const fastest = Math.max(...points.map(({ throughput }) => throughput));
  const lead =
    step === undefined
      ? `The program as written is limited by \`${original.predicted.bottleneck}\`.`
      : `This step ${actionOf(plan, number - 1)}. ${effectOf(step, before)}`;
  useArrowKeys((by) => points[number + by] && select('trace', number + by));
  const timeline = useRef<HTMLOListElement>(null);
  useEffect(() => {
    const card = timeline.current?.querySelectorAll('button')[number];
    card?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    if (timeline.current?.contains(document.activeElement)) card?.focus();
  }, [number]);
  return (
    <>
      <ol class="timeline" ref={timeline} aria-label="Steps">
        {points.map(({ rule, throughput, machines }, at) => (
          <li>
            <button type="button" aria-pressed={at === number} onClick={() => select('trace', at)}>
              <b>{at === 0 ? 'Original' : `Step ${at}`}</b> <span class="faint">{rule}</span>
              <span class="bar" style={{ width: `${(100 * throughput) / fastest}%` }} />
              {rate(throughput)} on {counted(machines, 'machine')}
            </button>
          </li>
        ))}
      </ol>
      <p class="lead" aria-live="polite">
        <Prose text={lead} />
      </p>
      <div class="beside">
        {after !== undefined && (
          <DeploymentDiagram
            title={step === undefined ? 'Original' : `After step ${number}`}
            deployment={after}
            scaleUs={timeOf(original)}
            marks={marksAgainst(before ?? after, after, step === undefined ? [] : [step.at])}
          />
        )}
        {step !== undefined && (
          <div class="column">
            <Costs plan={plan} index={number - 1} />
            <Certificate plan={plan} step={step} isEdited={edit !== null} />
            <StepDiff plan={plan} index={number - 1} />
          </div>
        )}
      </div>
    </>
  );
}

function effectOf({ before, after, deployment }: TraceStep, earlier?: DeploymentSummary): string {
  const change = percent(before.throughput, after.throughput);
  if (change === '=') return 'The predicted throughput stays the same for now.';
  const bottleneck = deployment?.predicted.bottleneck;
  const hasMoved = bottleneck !== undefined && bottleneck !== earlier?.predicted.bottleneck;
  const moved = hasMoved ? `, and the bottleneck moves to \`${bottleneck}\`` : '';
  return `The predicted throughput changes by ${change}${moved}.`;
}

function Costs({ plan, index }: { plan: PlanDocument; index: number }) {
  const [titles = [], ...rows] = costTable(plan, index);
  return (
    <section class="panel" aria-label="Predicted costs">
      <h2>Predicted costs</h2>
      <table class="diff costs">
        <TableHead titles={titles} />
        <tbody>
          {rows.map((row) => (
            <tr>
              {row.map((text) => (
                <td>{text}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p>
        <b>Batch size:</b> <Prose text={batchText(plan, index)} />
      </p>
    </section>
  );
}

function Certificate(props: { plan: PlanDocument; step: TraceStep; isEdited: boolean }) {
  const { plan, step, isEdited } = props;
  const { rule, summary, status, open, obligations } = step;
  const isCertified = status === 'certified' && !isEdited;
  const assumptions = assumptionsOf(plan, step, isCertified);
  const proved = obligations.filter(({ verdict }) => verdict === 'proved').length;
  const list = (label: string, texts: readonly string[]) =>
    texts.map((text) => (
      <p>
        <b>{label}:</b> <Prose text={text} />
      </p>
    ));
  return (
    <section class="panel" aria-label="Certificate">
      <div class="toolbar">
        <h2>Certificate</h2>
        <span class={`tag ${isCertified ? 'good' : 'bad'}`}>
          {isCertified ? '✓ certified for runs of any length' : '! not certified'}
        </span>
      </div>
      {list(rule, [summary])}
      {list('Not proved', open)}
      {list('Assumes', ['crash faults, not Byzantine ones', ...assumptions])}
      <details>
        <summary>
          Z3 proved {proved} of {counted(obligations.length, 'obligation')}
        </summary>
        <ul>
          {obligations.map(({ claim, verdict }) => (
            <li>
              <Prose text={claim} /> <span class="faint">({verdict})</span>
            </li>
          ))}
        </ul>
      </details>
    </section>
  );
}
