/** Sentences about a plan that the terminal reports and the explorer share. */

import { counted } from '../../base/counted.ts';
import { rate } from '../../base/figures.ts';
import { BUCKETS_RULE } from '../ir/design.ts';
import {
  type Assessment,
  type BlockedRewrite,
  type FrontierPoint,
  GATEWAY,
  type LogStatus,
  type Objective,
  type PlanDocument,
} from './document.ts';
import { gatewaysOn, nodeCount, sharesHosts } from './machines.ts';

/** Returns false if the plan is the original, apart from its buckets, with a host for each node. */
export function isChanged({ trace, plan }: Pick<PlanDocument, 'trace' | 'plan'>): boolean {
  return trace.some(({ rule }) => rule !== BUCKETS_RULE) || sharesHosts(plan);
}

/** Says how many nodes share how many hosts, or returns null if each has its own. */
export function sharingText({ plan }: PlanDocument): string | null {
  if (!sharesHosts(plan)) return null;
  return `${nodeCount(plan.roles)} nodes share ${counted(plan.processes ?? 0, 'host')}`;
}

/** States the predicted value of the objective. For `machines`, that is the throughput. */
export function gainText({ original, plan, cost }: PlanDocument): string {
  const [before, after] = [original.predicted, plan.predicted];
  const factor = (from = 0, to = 0): string =>
    `${(from === to ? 1 : to / from).toFixed(2)}x predicted`;
  if (cost.objective === 'latency') return `${factor(before.latencyMs, after.latencyMs)} latency`;
  if (cost.objective === 'dollars')
    return `${factor(before.dollarsPerHour, after.dollarsPerHour)} cost`;
  return `${factor(before.throughput, after.throughput)} throughput`;
}

/** Counts the certified rewrites and their obligations. */
export function proofText({ trace, certificate }: PlanDocument): string {
  if (certificate.open !== undefined) return `NOT CERTIFIED: ${openLinksText(certificate.open)}`;
  const certified = trace.filter(({ status }) => status === 'certified');
  const queries = certified
    .flatMap(({ obligations }) => obligations)
    .filter(({ verdict }) => verdict === 'proved');
  const proved = `for runs of any length; Z3 proved ${counted(queries.length, 'obligation')}`;
  const count = `${certified.length} of ${counted(trace.length, 'rewrite')} certified`;
  return certified.length === 0 ? count : `${count} ${proved}`;
}

export function openLinksText(links: readonly string[]): string {
  return `no proof is recorded for the ${links.join(' and the ')}; \`optimize prove\` tries one`;
}

/** Names a blocked rewrite and its gain. */
export function blockedHeading({ cost }: PlanDocument, blocked: BlockedRewrite): string {
  const { rule, role, basis, gainIfUnblocked, machines, option, togetherWith = [] } = blocked;
  let action = 'Splitting';
  if (rule.startsWith('partition')) action = 'Partitioning';
  if (rule.startsWith('replicate/')) action = 'Replicating';
  const what = `${action} ${role}`;
  const gain = `${gainIfUnblocked.toFixed(2)}x`;
  const isOver = !isWithinLimit(machines, cost);
  const size = `on ${counted(machines, 'machine')}${isOver ? ' (over the limit)' : ''}`;
  if (basis === 'prediction') {
    const both = option !== undefined && blocked.edits !== undefined ? ' and the edit below' : '';
    return `${what}, with ${option ?? 'the edit below'}${both}: ${gain} predicted ${size}`;
  }
  const names = togetherWith.map((other) => (other === role ? `the rest of ${role}` : other));
  const others = names.length === 0 ? '' : ` along with ${names.join(' and ')}`;
  return `${what}${others}: at most ${gain} ${size}, with an even split`;
}

/** Returns null if the counterexample has fewer than two facts. */
export function counterexampleText({ counterexample }: BlockedRewrite): string | null {
  if (counterexample.length < 2) return null;
  return `For example, ${counterexample.join(' and ')} would meet.`;
}

export function asSentence(text: string): string {
  return `${text.replace(/^[a-z]/, (first) => first.toUpperCase())}.`;
}

/** Says that no plan meets the request. */
export function failureText({ cost: { target, machinesMax, latencyMs } }: PlanDocument): string {
  const within = machinesMax === undefined ? '' : ` on ${counted(machinesMax, 'machine')}`;
  const demands = [
    ...(target === undefined ? [] : [`reaches ${rate(target)}`]),
    ...(latencyMs === undefined ? [] : [`answers within ${latencyMs} ms`]),
  ];
  return `no plan ${demands.join(' and ') || 'fits'}${within}`;
}

/** Spells the alternative flags with which there is a plan. */
export function relaxationText(alternatives: Assessment['relax']): string {
  const flagsOf = (values: object): readonly string[] =>
    Object.entries(values).map(([flag, value]) => `--${flag} ${value}`);
  return alternatives.map((values) => flagsOf(values).join(' with ')).join(', or ');
}

/** Says after which crashes the plan still answers. */
export function survivalText({ survives, logs }: PlanDocument): string {
  const { machines, zones = 0, limitedBy = [] } = survives ?? {};
  const condition = logCondition(logs);
  const roles = limitedBy.join(' or ');
  if (machines === undefined) return 'the same crashes as the protocol as written';
  if (machines === 0) return `no crash of ${roles}`;
  const ofZones = zones === 0 ? '' : `, or of any ${counted(zones, 'whole zone')}`;
  return `the crash of any ${counted(machines, 'machine')}${ofZones}${condition ? `, ${condition}` : ''}`;
}

/** Returns the condition of any claim that rests on the logs, or null if all have a shipped proof. */
export function logCondition(logs: readonly LogStatus[] = []): string | null {
  // A proof says nothing of liveness, which only the shipped logs are tested for.
  const open = logs.filter(({ proof }) => proof !== 'shipped');
  if (open.length === 0) return null;
  return `if ${open.map(({ name }) => `the log ${name} keeps its contract`).join(' and ')}`;
}

/** Says what is proved about a log. */
export function logText({ name, proof, uncovered }: LogStatus): string {
  if (proof !== 'none') return `${name}: agreement and validity are proved (${proof} record)`;
  if (uncovered === undefined) return `${name}: NOT PROVED; no proof of this text is recorded`;
  const settings = Object.entries(uncovered).map(([parameter, value]) => `${parameter}=${value}`);
  return `${name}: NOT PROVED; its recorded proof does not cover ${settings.join(', ')}`;
}

/** Returns whether the request allows this many machines. */
export function isWithinLimit(machines: number, { machinesMax }: PlanDocument['cost']): boolean {
  return machinesMax === undefined || machines <= machinesMax;
}

/** Returns whether the request asks for the most throughput, rather than for a given rate. */
export function maximizesThroughput(request: {
  readonly objective: Objective;
  readonly target?: number | null;
}): boolean {
  return request.objective === 'throughput' && (request.target ?? null) === null;
}

/** Returns whether a point of the front would serve the request better than the chosen plan. */
export function isPassedOver(
  { plan, cost }: Pick<PlanDocument, 'plan' | 'cost'>,
  point: FrontierPoint,
): boolean {
  return (
    maximizesThroughput(cost) &&
    isWithinLimit(point.machines, cost) &&
    point.throughput > plan.predicted.throughput
  );
}

/** Returns false if the original needs more machines than the request allows. */
export function originalFits({ original, cost }: PlanDocument): boolean {
  return isWithinLimit(original.machines, cost);
}

/** Returns false if the document holds the original only because no plan meets the request. */
export function meetsRequest({ plan, cost }: PlanDocument): boolean {
  // Extraction compares whole picoseconds, so the throughput may fall short by a rounding error.
  const isFastEnough = plan.predicted.throughput * 1.001 >= (cost.target ?? 0);
  const isPrompt = (plan.predicted.latencyMs ?? Infinity) <= (cost.latencyMs ?? Infinity);
  return isFastEnough && isPrompt && isWithinLimit(plan.machines, cost);
}

/** Says why a program is unchanged. Returns null if its blocked rewrites do. */
export function whyUnchanged(document: PlanDocument): string | null {
  const { blocked, original, search, frontier, cost } = document;
  if (document.requirements !== undefined && (cost.target ?? cost.latencyMs) !== undefined) {
    return 'The program meets the requirements as it is.';
  }
  if (cost.alternative !== undefined) {
    return `The search was restricted to \`${cost.alternative}\`. No such plan within the machine limit improves on the original.`;
  }
  if (cost.via === 'http' && original.predicted.bottleneck === GATEWAY) {
    return 'The HTTP gateway is the bottleneck, and no rewrite relieves it. Run more gateways, or use the client library.';
  }
  const within = frontier.filter(({ machines }) => isWithinLimit(machines, cost));
  const gain = (within.at(-1)?.throughput ?? 0) / original.predicted.throughput;
  // A smaller gain would be printed as 1.00x.
  const hasFasterPlan = maximizesThroughput(cost) && gain >= 1.005;
  if (!hasFasterPlan) {
    if (blocked.length > 0 || search.stop !== 'saturated') return null;
    if (cost.objective === 'latency') {
      return 'No rewrite lowers the latency by more than the error of the cost model.';
    }
    if (!maximizesThroughput(cost)) return 'No plan keeps this throughput on fewer machines.';
    return `No rewrite helps under this cost model and machine limit. \`trace --why-not ${original.predicted.bottleneck}\` says why.`;
  }
  const fastest = `The fastest plan is predicted to give ${gain.toFixed(2)}x.`;
  // The tolerance first selects the smallest plan that is as good as the fastest.
  const gains = within.map(({ throughput }) => throughput / original.predicted.throughput);
  const chosenGain = gains.find((each) => each * (1 + (cost.tolerance ?? 0)) >= gain) ?? gain;
  if (chosenGain > 1.005 && chosenGain < gain) {
    return `${fastest} A smaller one, with ${chosenGain.toFixed(2)}x, is within the cost model's error of both that plan and the original.`;
  }
  return `${fastest} That gain is within the error of the cost model.`;
}

/** Says where the prediction has its gateways. More of them can be the whole gain of a plan. */
function gatewaysText(plan: PlanDocument['plan'], clients: number | undefined): string {
  if (!sharesHosts(plan)) return 'with one more host for the gateway';
  const gateways = gatewaysOn(plan.processes ?? 1, clients);
  return gateways === 1
    ? 'with the gateway on one of the hosts'
    : `with a gateway on each of the plan's ${gateways} hosts, but only one for the original`;
}

/** Names the load that a plan is for, and its break-even point. Empty if there is nothing to say. */
export function loadTexts({
  cost: { clients, via },
  breakEvenClients,
  plan,
}: PlanDocument): readonly string[] {
  const requests = (count: number): string => counted(count, 'concurrent request');
  const load = clients === undefined ? 'the peak' : requests(clients);
  const own = via === undefined ? load : `${load} over HTTP, ${gatewaysText(plan, clients)}`;
  if (breakEvenClients === undefined) return clients === undefined && !via ? [] : [own];
  if (breakEvenClients === 1) return [`${own}; the plan is not slower at any load`];
  const rounded = Number(breakEvenClients.toPrecision(2));
  return [`${own}; the plan beats the original from about ${requests(rounded)} on`];
}
