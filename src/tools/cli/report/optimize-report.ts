/**
 * The text report of `optimize`: the predicted gain, the roles of the plan, its certificate, and the
 * rewrites that the program blocks. `--verbose` adds the generated clauses and search statistics.
 */

import stringWidth from 'string-width';
import { groupBy } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { sha256 } from '../../../base/digest.ts';
import { dollars, milliseconds, percent, rate, ratio } from '../../../base/figures.ts';
import { noLog } from '../../../language/ir/design.ts';
import { type RoleChange, roleChanges, slowdownByBuckets } from '../../../language/plan/changes.ts';
import { commandKey } from '../../../language/plan/describe.ts';
import type {
  DeploymentSummary,
  FrontierPoint,
  PlacedMachine,
  PlanDocument,
  Requirement,
} from '../../../language/plan/document.ts';
import { bindingPlacement, hostsOf, sharesHosts } from '../../../language/plan/machines.ts';
import {
  failureText,
  gainText,
  isChanged,
  isPassedOver,
  isWithinLimit,
  loadTexts,
  logCondition,
  originalFits,
  relaxationText,
  sharingText,
  survivalText,
  whyUnchanged,
} from '../../../language/plan/wording.ts';
import { fitTable, labelled, table, truncate, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { alternativeLines, searchSummary } from './alternatives.ts';
import { blockedLines } from './blocked.ts';
import { bottleneckTimeLines } from './bottleneck-time.ts';
import { certificateLines, refutedRewriteTexts, unsafeLines } from './certificate.ts';
import {
  earlyStopText,
  field,
  labelWidth,
  limitLines,
  reportStream,
  screenLines,
  tally,
  textOf,
} from './common.ts';
import { markOf, originText, planDiff, sizeOf } from './plan-diff.ts';

export interface ReportContext {
  readonly file: string;
  /** True if the user did not set the machine limit. */
  readonly isDefaultLimit: boolean;
  /** False if no plan meets the target within the machine limit. */
  readonly reached: boolean;
  /** The folder of the saved run, or null if it was not saved. */
  readonly saved: string | null;
  readonly commandLine: string;
  readonly verbose: boolean;
}

/** The maximum number of lines for the roles without `--verbose`. Advice needs some of the room. */
const bodyLinesMax = { alone: 14, withAdvice: 9 };

/** The most blocked rewrites that are listed without `--verbose`. */
const blockedMax = 3;

export function optimizeReport(
  document: PlanDocument,
  context: ReportContext,
  output: Stream,
): string {
  const stream = reportStream(output);
  const { columns, style } = stream;
  const { verbose } = context;
  const limit = (lines: readonly string[], max: number, indent?: number): readonly string[] =>
    verbose ? lines : limitLines(lines, max, indent);
  const why =
    isChanged(document) || !context.reached || document.measured ? null : whyUnchanged(document);
  const reasons = why === null ? [] : labelled('', why, columns, 2);
  const body = isChanged(document) ? roleTable(document, stream) : reasons;
  const caveat = `${document.measured ? 'These' : 'All'} figures are predictions of the cost model \`${document.cost.model}\`, not measurements.`;
  const bodyMax = document.blocked.length > 0 ? bodyLinesMax.withAdvice : bodyLinesMax.alone;
  const predictions = [
    ...predictionTable(document, verbose, columns - 2),
    ...wrap(caveat, columns - 2).map(style.faint),
  ];
  const openingSections = [
    wrap(headline(document, context, stream), columns, 2),
    limit(body, bodyMax, 4),
    verbose && isChanged(document) ? planDiff(document, stream) : [],
    predictions.map((line) => `  ${line}`),
    verbose ? alternativeLines(document, columns) : [],
  ];
  const closing = [
    ...limit(unsafeLines(document, stream), 4),
    ...requirementLines(document, columns),
    ...field('Load', loadTexts(document), columns),
    ...limit(field('Groups', groupTexts(document), columns), 4),
    ...field('Buckets', bucketTexts(document), columns),
    ...limit(field('Placement', placementTexts(document, verbose), columns), 4),
    ...limit(field('Replicas', document.replication ?? [], columns), 4),
    ...field('Measured', measuredTexts(document), columns),
    ...field('Rewrites', [rewritesText(document, verbose)], columns),
    ...certificateLines(document, columns, { verbose }),
    ...field('Survives', [`${survivalText(document)}; no Byzantine fault`], columns),
    ...limit(field('Bug', refutedRewriteTexts(document), columns), 3).map(style.error),
    ...searchLines(document, verbose, columns),
    ...limit(field('Clients', clientTexts(document), columns), 4),
    ...machineLines(document, context, columns),
    ...closingLines(context, columns),
  ];
  const hasLines = (lines: readonly string[]): boolean => lines.length > 0;
  // The advice and the clauses share what the other sections and their blank lines leave.
  const others = [...openingSections, closing].filter(hasLines);
  const room = verbose ? Infinity : screenLines - others.flat().length - others.length;
  const blocked = verbose ? document.blocked : document.blocked.slice(0, blockedMax);
  const timeLines = (linesMax: number): readonly string[] =>
    bottleneckTimeLines(document, columns, linesMax);
  const advice = blockedLines(document, blocked, stream, room - timeLines(0).length);
  const fields = [...timeLines(room - advice.length), ...closing];
  return [...openingSections, advice, fields].filter(hasLines).map(textOf).join('\n');
}

/** Names a plan by the first six hex digits of the hash of its rewritten program. */
export function planName({ ir }: PlanDocument): string {
  return sha256(ir).slice(0, 6);
}

function headline(
  document: PlanDocument,
  { file, reached }: ReportContext,
  { style }: Stream,
): string {
  const { original, plan, search, cost } = document;
  if (!reached) {
    return `${file}: ${style.error(failureText(document))}; the original is shown below`;
  }
  const early = earlyStopText(search.stop);
  // The original is then not the program as written, so a gain over it says little.
  const isReshaped = cost.target !== undefined && document.consistency !== undefined;
  if (cost.latencyMs !== undefined || cost.zones !== undefined || isReshaped) {
    const size = counted(plan.machines, 'machine');
    if ((cost.zones?.count ?? 1) > 1 && document.survives?.zones === undefined) {
      return `${file}: a plan on ${size}, but ${style.strong('it is unknown whether the protocol survives the loss of a zone')}${early}`;
    }
    const condition = logCondition(document.logs);
    return `${file}: ${style.strong('the requirements are met')} on ${size}, as predicted below${condition ? `, ${condition}` : ''}${early}`;
  }
  if (!isChanged(document) && document.measured !== undefined)
    return `${file}: ${style.strong('no plan was measured to be faster')}, so the original is kept`;
  if (!isChanged(document)) return `${file}: ${style.strong('no better plan')} was found${early}`;
  const cores = (cost.cores ?? 1) === 1 ? '' : ` with ${cost.cores} cores`;
  const before = `${originalFits(document) ? 'was' : 'the original needs'} ${original.machines}`;
  const machines = `${counted(plan.machines, 'machine')}${cores} (${before})`;
  const measured = document.measured?.find(({ isChosen }) => isChosen);
  const gain = measured ? `${ratio(1, measured.gain)} measured capacity` : gainText(document);
  const doubt = measured?.verdict === 'inconclusive' ? ' (inconclusive)' : '';
  return `${file}: ${style.strong(gain)}${doubt} on ${machines}${early}`;
}

function measuredTexts(document: PlanDocument): readonly string[] {
  return (document.measured ?? []).map((each) => {
    const gains = `${ratio(1, each.gain)} (predicted ${ratio(1, each.predictedGain)})`;
    const chosen = each.isChosen ? ' (plan)' : '';
    return `${gains} on ${counted(each.machines, 'machine')}: ${each.verdict}${chosen}`;
  });
}

/** The minimum number of columns that are worth giving to a role's list of channels. */
const channelColumnsMin = 20;

function roleTable(document: PlanDocument, { style, columns }: Stream): readonly string[] {
  const roles = roleChanges(document).map((change) => ({
    name: `${markOf(change, style)} ${truncate(change.role.name, Math.floor(columns / 3))}`,
    size: sizeOf(change.role),
    ...describeRole(change, document),
  }));
  const unit = sharesHosts(document.plan) ? 'nodes' : 'processes';
  const head = ['  role', unit, 'what it does', ''] as const;
  const widest = (texts: readonly string[]): number =>
    Math.max(...texts.map((text) => stringWidth(text)));
  const indent = 2;
  const gap = 2;
  const nameWidth = widest([head[0], ...roles.map(({ name }) => name)]);
  const sizeWidth = widest([head[1], ...roles.map(({ size }) => size)]);
  const room = columns - indent - nameWidth - sizeWidth - 2 * gap;
  const roomBeside = room - gap - widest(roles.map(({ origin }) => origin));
  // A role's origin goes below its channels if there is no room beside them.
  const rows = roles.flatMap(({ name, size, verb, channels, origin }) => {
    if (roomBeside >= channelColumnsMin) {
      return [[name, size, fitNames(verb, channels, roomBeside), origin]];
    }
    const originLines = origin === '' ? [] : wrap(origin, room);
    const rowsBelow = originLines.map((line) => ['', '', truncate(line, room), '']);
    return [[name, size, fitNames(verb, channels, room), ''], ...rowsBelow];
  });
  return table([head, ...rows], [], gap).map((line) => ' '.repeat(indent) + line);
}

/** Follows `verb` with as many names as fit the width, and at least one. */
function fitNames(verb: string, names: readonly string[], columns: number): string {
  for (let count = names.length; ; count--) {
    const shown = count < names.length ? [...names.slice(0, count), '...'] : names;
    const text = `${verb} ${shown.join(', ')}`.trimEnd();
    if (text.length <= columns || count <= 1) return truncate(text, columns);
  }
}

/** Describes a role by the channels of the original protocol that it uses, and by its origin. */
function describeRole(
  change: RoleChange,
  { plan }: PlanDocument,
): { readonly verb: string; readonly channels: readonly string[]; readonly origin: string } {
  if (change.kind === 'kept') return { verb: 'unchanged', channels: [], origin: '' };
  const { role } = change;
  const originalChannels = plan.channels.filter(({ introduced }) => !introduced);
  const sent = originalChannels.filter(({ name }) =>
    role.clauses.some((clause) => clause.startsWith(`${name}@`)),
  );
  const received = originalChannels.filter(({ to }) => to === role.name);
  const key = commandKey(role, plan.channels);
  const notes: string[] = [];
  if (change.kind === 'new') notes.push(originText(role));
  if (key.length > 0) notes.push(`partitioned by ${key.join(', ')}`);
  if (role.groups !== undefined) notes.push(`in ${role.groups} groups`);
  const origin = notes.join(', ');
  if (sent.length > 0) return { verb: 'sends', channels: sent.map(({ name }) => name), origin };
  const verb = received.length > 0 ? 'receives' : 'internal messages';
  return { verb, channels: received.map(({ name }) => name), origin };
}

/** Returns the plan on the fewest machines, unless that is the original or the chosen one. */
function cheapestOf({ frontier, original, plan }: PlanDocument): DeploymentSummary | null {
  const cheapest = frontier[0]?.deployment;
  return cheapest && cheapest.machines < Math.min(original.machines, plan.machines)
    ? cheapest
    : null;
}

function predictionTable(
  document: PlanDocument,
  verbose: boolean,
  columns: number,
): readonly string[] {
  const { original, plan } = document;
  const cheapest = cheapestOf(document);
  const others = cheapest === null ? [] : [cheapest];
  const head = [
    '',
    'original',
    'plan',
    ...(verbose ? ['change'] : []),
    ...others.map(() => 'cheapest'),
  ];
  const rows = [[...head, '']];
  const addRow = (
    label: string,
    format: (value: number) => string,
    figureOf: (deployment: DeploymentSummary) => number | undefined,
    note = '',
  ): void => {
    const [from, to] = [figureOf(original), figureOf(plan)];
    if (from === undefined || to === undefined) return;
    const change = verbose ? [percent(from, to)] : [];
    const further = others.map((each) => format(figureOf(each) ?? 0));
    rows.push([label, format(from), format(to), ...change, ...further, note]);
  };
  const bottlenecks = new Set([original.predicted.bottleneck, plan.predicted.bottleneck]);
  const bottleneck = `bottleneck: ${[...bottlenecks].join(' -> ')}`;
  addRow('throughput', rate, ({ predicted }) => predicted.throughput, bottleneck);
  addRow('latency', milliseconds, ({ predicted }) => predicted.latencyMs, 'one command, no load');
  addRow('cost', dollars, ({ predicted }) => predicted.dollarsPerHour);
  if (verbose || cheapest !== null) {
    const hint = cheapest === null ? '' : `--machines ${cheapest.machines} takes the cheapest`;
    addRow('machines', grouped, ({ machines }) => machines, hint);
  }
  if (verbose) {
    addRow('per machine', rate, ({ predicted, machines }) => predicted.throughput / machines || 0);
  }
  const align = head.map((_, at) => (at === 0 ? 'left' : 'right'));
  const { lines, shown } = fitTable(rows, columns, {
    align: [...align, 'left'],
    minColumns: head.length - others.length,
  });
  return shown > head.length ? lines : [...lines, ...wrap(bottleneck, columns)];
}

function rewritesText({ trace, declined }: PlanDocument, verbose: boolean): string {
  const verdicts = tally(declined.map(({ verdict }) => verdict));
  const details = verbose && declined.length > 0 ? `: ${verdicts}` : '';
  const hint = declined.length === 0 ? '' : ' (`trace --declined` says why)';
  return `${trace.length} applied, ${declined.length} rejected${details}${hint}`;
}

/** Says what buckets cost a plan without a log, if it has left them out or is slower for them. */
function bucketTexts(document: PlanDocument): readonly string[] {
  const { plan, original, logs = [], directory, leavesOutBuckets } = document;
  if (leavesOutBuckets) {
    return ['left out for this gain, so `apply` cannot change the plan; --movable keeps them'];
  }
  const loss = Math.round(100 * (1 - 1 / slowdownByBuckets(document)));
  const isSlower = plan.predicted.throughput < original.predicted.throughput;
  if (directory === undefined || logs.length > 0 || !isSlower || loss < 1) return [];
  return [`let \`apply\` change the service, and cost ${loss} %; --fixed leaves them out`];
}

function groupTexts({ plan, logs = [] }: PlanDocument): readonly string[] {
  return (plan.groups ?? []).map(
    ({ role, log, tolerates, count, partitionKey, batched, reads }) => {
      const byKey = partitionKey.length > 0 ? ` by ${partitionKey.join(', ')}` : '';
      const order = log === noLog ? 'without a log' : `on ${batched ? 'batched ' : ''}${log}`;
      const groups = `${counted(count, 'group')}${byKey} ${order}`;
      const shared = reads === undefined ? '' : `; one replica executes each ${reads.join(' or ')}`;
      const isConditional = logCondition(logs.filter(({ name }) => name === log)) !== null;
      const condition = isConditional && tolerates > 0 ? ' if its log is correct' : '';
      return `${role}: ${groups}${shared}; a group tolerates ${counted(tolerates, 'failure')}${condition}`;
    },
  );
}

/** A placement on more machines is only summarized without `--verbose`. */
const machinesListed = 4;

/** Joins the nodes of a host with `+`. */
function placementTexts(document: PlanDocument, verbose: boolean): readonly string[] {
  const { plan } = document;
  const placement = (sharesHosts(plan) ? plan.placement : bindingPlacement(document)) ?? [];
  const textOf = (machine: PlacedMachine): string =>
    hostsOf([machine])
      .map((nodes) => nodes.join(' + '))
      .join(', ');
  if (document.cost.zones === undefined) {
    const sharing = sharingText(document);
    if (sharing !== null && !verbose && placement.length > machinesListed)
      return [`${sharing}; --verbose lists them`];
    return placement.map((each) => `machine ${each.machine}: ${textOf(each)}`);
  }
  return Array.from(
    groupBy(placement, ({ zone }) => zone),
    ([zone, machines]) => `zone ${zone}: ${machines.map(textOf).join('; ')}`,
  );
}

const bindingTexts: Readonly<Record<Requirement, string>> = {
  tolerate: 'the failures to tolerate: this is the smallest plan with that many replicas',
  target: '--target: fewer machines are too slow',
  latency: '--latency: the plan that is otherwise best answers too late',
  zones: '--zones: one zone would need fewer machines',
  machines: '--machines: more would be faster',
};

function requirementLines(
  { requirements, consistency }: PlanDocument,
  columns: number,
): readonly string[] {
  const { binds = [], relax = [] } = requirements ?? {};
  const isSlack = requirements !== undefined && binds.length + relax.length === 0;
  return [
    ...field('Relax to', relax.length > 0 ? [relaxationText(relax)] : [], columns),
    ...field(
      'Binding',
      isSlack ? ['no requirement'] : binds.map((each) => bindingTexts[each]),
      columns,
    ),
    ...field('Consistency', consistency === undefined ? [] : [consistency], columns),
  ];
}

/** States the routes that clients must know. */
function clientTexts({ cost, plan }: PlanDocument): readonly string[] {
  if (cost.routeClients !== true) return [];
  const roles = new Set(plan.roles.map(({ name }) => name));
  const requests = plan.channels.filter(({ from }) => !roles.has(from));
  const routes = requests.map(({ name, to, route }) => {
    // The route `member, k` reads as ` by k`, and `member` alone needs no words.
    const byKey = route.replace(/^member, /, ' by ').replace(/^member/, '');
    return `${name} to ${to}${byKey}`;
  });
  return [`must know the routes: ${routes.join('; ')}`];
}

function searchLines(document: PlanDocument, verbose: boolean, columns: number): readonly string[] {
  const summary = searchSummary(document);
  if (!verbose) return field('Search', [summary], columns);
  const { stop, iterations, enodes, eclasses, cutOff } = document.search;
  const size = `${counted(iterations, 'iteration')}, ${grouped(enodes)} e-nodes, ${grouped(eclasses)} e-classes`;
  const bounds = Object.entries(cutOff).map(([bound, times]) => `${times} x ${bound}`);
  const outcome = stop === 'saturated' ? stop : `stopped (${stop})`;
  const search = [`${outcome}: ${size}`, `plan ${planName(document)} is ${summary}`];
  if (bounds.length > 0) search.push(`cut off by bounds: ${bounds.join(', ')}`);
  return field('Search', search, columns);
}

/** Shows the machine limit if it is the default, and the Pareto front on either side of it. */
function machineLines(
  { frontier, plan, original, cost, measured, trace }: PlanDocument,
  { isDefaultLimit, verbose }: ReportContext,
  columns: number,
): readonly string[] {
  const pointText = ({ machines, throughput }: FrontierPoint): string => {
    const isPlan = machines === plan.machines && throughput === plan.predicted.throughput;
    return `${rate(throughput)} on ${machines}${isPlan ? ' (plan)' : ''}`;
  };
  const pointsMax = verbose ? 12 : 4;
  const within = frontier.filter(({ machines }) => isWithinLimit(machines, cost)).map(pointText);
  const over = frontier.filter(({ machines }) => !isWithinLimit(machines, cost)).map(pointText);
  const isLimitShown = isDefaultLimit && cost.machinesMax !== undefined;
  const limitText = `limit ${cost.machinesMax}, three times the original ${original.machines}; set another with --machines N`;
  // The report of an unchanged program begins with this reason.
  const seemsBeaten =
    trace.length > 0 &&
    measured === undefined &&
    frontier.some((point) => isPassedOver({ plan, cost }, point));
  const why = seemsBeaten ? ["further processes gain less than the model's error"] : [];
  return [
    ...field('Machines', isLimitShown ? [limitText] : [], columns),
    ...field('Pareto front', [...frontText(within, pointsMax), ...why], columns),
    ...field('Over limit', frontText(over, pointsMax), columns),
  ].map((line) => line.replaceAll(joiner, ' '));
}

/** A private-use character that stands for a space at which a line must not break. */
const joiner = '\u{e000}';

/** Joins points of the Pareto front, omitting the middle but for the plan if there are over `max`. */
function frontText(points: readonly string[], max: number): readonly string[] {
  if (points.length === 0) return [];
  const isShown = (at: number): boolean =>
    at < max / 2 || at >= points.length - max / 2 || points[at]?.endsWith('(plan)') === true;
  const shown: string[] = [];
  for (const [at, point] of points.entries()) {
    if (points.length <= max || isShown(at)) shown.push(point);
    else if (isShown(at - 1)) shown.push('...');
  }
  return [shown.map((point) => point.replaceAll(' ', joiner)).join(', ')];
}

function closingLines(
  { saved, commandLine, verbose }: ReportContext,
  columns: number,
): readonly string[] {
  // Not wrapped, so that it can be copied.
  const repeat = verbose ? [`${'  Repeat'.padEnd(labelWidth)}${commandLine}`] : [];
  if (saved === null) return repeat;
  const files = verbose
    ? ' (explorer.html, plan.json, plan.ir, source.ir, trace.jsonl, egraph.json, proofs/, run.json)'
    : '';
  const next = ['explore', 'verify', 'bench'].map((command) => `optimize ${command} latest`);
  const diagram = verbose ? ['optimize trace latest | optimize emit latest --format svg'] : [];
  return [
    ...repeat,
    ...field('Saved', [`${saved}/${files}`], columns),
    ...field('Next', [next.join(' | '), ...diagram], columns),
  ];
}
