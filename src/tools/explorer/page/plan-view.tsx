/** The original beside the plan, and the details of a selected role. */

import { useState } from 'preact/hooks';
import { counted } from '../../../base/counted.ts';
import { microseconds } from '../../../base/figures.ts';
import { roleChanges } from '../../../language/plan/changes.ts';
import { summarize, timeOf } from '../../../language/plan/describe.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import {
  failureText,
  gainText,
  isChanged,
  loadTexts,
  meetsRequest,
  sharingText,
  whyUnchanged,
} from '../../../language/plan/wording.ts';
import { Toggle } from './controls.tsx';
import { DeploymentDiagram, DiagramLegend, marksAgainst } from './deployment-diagram.tsx';
import { originalOf, programOf } from './programs.ts';
import { RolePanel } from './role-panel.tsx';
import { select, type ViewProps } from './route.ts';
import { Notice, Prose } from './text.tsx';

export function PlanView({ plan, argument }: ViewProps) {
  const [showsIdleChannels, setShowsIdle] = useState(false);
  const [side, role] = argument.split('/');
  const after = summarize(plan.plan, plan.plan.channels);
  const hasChanges = isChanged(plan);
  const changed = roleChanges(plan).flatMap((each) =>
    each.kind === 'changed' ? [each.role.name] : [],
  );
  const shared = (name: string) => ({
    scaleUs: timeOf(plan.original),
    showsIdleChannels,
    selected: side === name ? role : undefined,
    onSelect: (chosen: string) => select('plan', `${name}/${chosen}`),
  });
  return (
    <>
      <p class="lead">
        <Prose text={explanation(plan)} />{' '}
        {loadTexts(plan).map((text) => `It is planned for ${text}. `)}
        {plan.blocked.length > 0 && <a href="#blocked">See what blocks a better plan.</a>}
      </p>
      {plan.plan.traffic === undefined && (
        <Notice text="This plan is from an earlier version. Optimize again to see its channels." />
      )}
      <div class="beside">
        <DeploymentDiagram title="Original" deployment={plan.original} {...shared('original')} />
        {hasChanges && (
          <DeploymentDiagram
            title="Plan"
            deployment={after}
            marks={marksAgainst(summarize(plan.original, plan.plan.channels), after, changed)}
            {...shared('plan')}
          />
        )}
      </div>
      <div class="toolbar">
        <DiagramLegend />
        <Toggle isOn={showsIdleChannels} onChange={setShowsIdle}>
          Show all channels
        </Toggle>
      </div>
      {role === undefined ? (
        <p class="faint">Select a role to see its clauses and their dataflow.</p>
      ) : (
        <RolePanel
          key={argument}
          plan={plan}
          program={side === 'plan' ? programOf(plan) : originalOf(plan).program}
          name={role}
        />
      )}
    </>
  );
}

/** The verdict on a plan, in lower case. */
export function headline(document: PlanDocument): string {
  const { original, plan } = document;
  if (!meetsRequest(document)) return failureText(document);
  if (!isChanged(document)) return 'no better plan was found';
  return `${gainText(document)} on ${counted(plan.machines, 'machine')} (was ${original.machines})`;
}

/** Says what a plan does to its replicated roles, as predicates of "the plan". */
function designActions({ groups = [] }: PlanDocument['plan']): readonly string[] {
  return groups.flatMap(({ role, batched, count }) => [
    ...(batched ? [`batches the commands of \`${role}\``] : []),
    ...(count > 1 ? [`partitions \`${role}\` into ${count} groups`] : []),
  ]);
}

/** Says what limits the original, what the plan does about it, and what limits the plan. */
function explanation(document: PlanDocument): string {
  const { original, plan } = document;
  const [before, after] = [original, plan].map(
    (each) => `\`${each.predicted.bottleneck}\`, with ${microseconds(timeOf(each))} per command`,
  );
  if (!meetsRequest(document)) return `The original is shown. Its busiest process is ${before}.`;
  if (!isChanged(document))
    return `The busiest process is ${before}. ${whyUnchanged(document) ?? ''}`;
  const known = new Map(original.roles.map((role) => [role.name, role.instances]));
  // A role that a design adds, such as the batcher, has no work in the original.
  const divided = plan.roles.filter(
    ({ name, origin, instances }) => known.has(origin) && known.get(name) !== instances,
  );
  const origins = [...new Set(divided.map(({ origin }) => `\`${origin}\``))];
  const english = new Intl.ListFormat('en');
  const list = origins.length > 4 ? `${origins.length} roles` : english.format(origins);
  const spreads = origins.length === 0 ? [] : [`spreads the work of ${list} over more processes`];
  const sharing = sharingText(document);
  const actions = [...designActions(plan), ...spreads, ...(sharing ? [`lets ${sharing}`] : [])];
  const action = actions.length === 0 ? 'changes the messages' : english.format(actions);
  const busiest = sharing ? 'host runs' : 'process is';
  return `The original is limited by ${before}. The plan ${action}. Its busiest ${busiest} ${after}.`;
}
