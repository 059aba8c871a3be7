/**
 * Describes one step of a plan in the terms of the user's program, for `trace --step` and the
 * explorer. Steps are indexed from 0.
 */

import { defined } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import { microseconds } from '../../base/figures.ts';
import { quotedList } from '../../base/quoted.ts';
import { noLog } from '../ir/design.ts';
import { timeOf } from './describe.ts';
import type { DeploymentSummary, PlanDocument, TraceStep } from './document.ts';

interface Sides {
  readonly step: TraceStep;
  /** The deployments are absent in plans of earlier versions. */
  readonly before: DeploymentSummary | undefined;
  readonly after: DeploymentSummary | undefined;
}

/** Returns a step, with the deployments before and after it. */
export function sidesOf({ trace, original }: PlanDocument, index: number): Sides {
  const step = defined(trace[index], 'the plan has the step');
  const before = index === 0 ? original : trace[index - 1]?.deployment;
  return { step, before, after: step.deployment };
}

/** Says what a step does to the deployment, in a phrase that starts with a verb. */
export function actionOf(plan: PlanDocument, index: number): string {
  return groupsAction(plan, index) ?? roleAction(plan, index) ?? sidesOf(plan, index).step.summary;
}

/** Describes a step that divides a replicated role among groups. Returns null for any other. */
function groupsAction(plan: PlanDocument, index: number): string | null {
  const { step, before, after } = sidesOf(plan, index);
  const groupsIn = (side?: DeploymentSummary) =>
    side?.roles.find(({ name }) => name === step.at)?.groups;
  const groups = plan.plan.groups?.find(({ role }) => role === step.at);
  if (groups === undefined || groupsIn(before) === groupsIn(after)) return null;
  const key = groups.partitionKey.join(', ');
  const logs = groups.log === noLog ? '' : ', each with a log of its own';
  return `divides \`${step.at}\` by \`${key}\` among ${groups.count} groups${logs}`;
}

/** Describes a step that partitions a role, or splits one off. Returns null for any other. */
function roleAction(plan: PlanDocument, index: number): string | null {
  const { step, before, after } = sidesOf(plan, index);
  if (before === undefined) return null;
  const known = new Map(before.roles.map(({ name, instances }) => [name, instances]));
  const role = after?.roles.find(({ name, instances }) => known.get(name) !== instances);
  if (role === undefined) return null;
  const { name, origin, instances, of, partitionKey } = role;
  const processes = `${instances} processes${of > 1 ? ' per member' : ''}`;
  const division = `by \`${partitionKey.join(', ')}\` among ${processes}`;
  if (known.has(name)) return `divides \`${name}\` ${division}`;
  // A batcher is its own origin: it is added, and takes no clauses from another role.
  if (origin === name) return null;
  const sent = originalChannelsSent(plan, step, name);
  const work = sent.length === 0 ? 'a part' : `the work behind ${quotedList(sent)}`;
  const divided = instances === 1 ? '' : `, which is divided ${division}`;
  return `moves ${work} from \`${step.at}\` to the new role \`${name}\`${divided}`;
}

/**
 * Returns what the proof of a step assumes. The side conditions of an uncertified step may rest on
 * any assumption of the plan.
 */
export function assumptionsOf(
  plan: PlanDocument,
  step: TraceStep,
  isCertified: boolean,
): readonly string[] {
  return isCertified ? (step.assumptions ?? []) : plan.certificate.assumptions;
}

/** Returns the channels of the original on which a role sends messages after a step. */
function originalChannelsSent(plan: PlanDocument, step: TraceStep, role: string): string[] {
  const original = new Set(plan.original.traffic?.flatMap(({ messages }) => Object.keys(messages)));
  const sent: string[] = [];
  for (const { from, messages } of step.deployment?.traffic ?? []) {
    for (const [channel, count] of Object.entries(messages)) {
      if (from === role && original.has(channel) && count > 0) sent.push(channel);
    }
  }
  return sent;
}

/**
 * Returns the titles and rows of a table with the costs before and after a step. The rows cover the
 * old bottleneck, the new one, the rewritten role and any new role.
 */
export function costTable(plan: PlanDocument, index: number): readonly (readonly string[])[] {
  const titles = ['busiest process of', 'CPU time per command', 'messages per command'];
  const { step, before, after } = sidesOf(plan, index);
  if (before === undefined || after === undefined) {
    return [titles, [step.at, 'not recorded', 'not recorded']];
  }
  const bottlenecks = [before.predicted.bottleneck, after.predicted.bottleneck];
  const added = after.roles.filter(({ name }) => before.roles.every((old) => old.name !== name));
  const names = new Set([...bottlenecks, step.at, ...added.map(({ name }) => name)]);
  const rows = Array.from(names, (name) => {
    const [old, now] = [costsOf(before, name), costsOf(after, name)];
    return [name, `${old.time} -> ${now.time}`, `${old.messages} -> ${now.messages}`];
  });
  return [titles, ...rows];
}

function costsOf(deployment: DeploymentSummary, name: string) {
  const role = deployment.roles.find((each) => each.name === name);
  const time = role === undefined ? 'none' : microseconds(timeOf(deployment, role));
  return { time, messages: role?.messages?.toFixed(2) ?? 'none' };
}

/**
 * States the batch sizes that the prediction after a step assumes: those of batched logs, or else
 * the messages that the bottleneck handles each time it wakes up.
 */
export function batchText(plan: PlanDocument, index: number): string {
  const { after } = sidesOf(plan, index);
  const bottleneck = after?.roles.find(({ name }) => name === after.predicted.bottleneck);
  if (bottleneck?.messages === undefined) return 'not recorded in this plan';
  const sizes = new Map<string, string>();
  for (const { at, batchSize } of plan.trace.slice(0, index + 1)) {
    if (batchSize !== undefined) sizes.set(at, counted(batchSize, 'command'));
  }
  if (sizes.size === 0) {
    if (bottleneck.inputsAtOnce === undefined)
      return 'none is assumed; each message is priced alone';
    sizes.set(bottleneck.name, `${counted(bottleneck.inputsAtOnce, 'message')} per wake-up`);
  }
  const assumed = [...sizes].map(([role, size]) => `${size} at \`${role}\``).join(' and ');
  return `${assumed}, assumed from a simulated peak load, not from the workload's clients. Smaller batches cost more per command.`;
}
