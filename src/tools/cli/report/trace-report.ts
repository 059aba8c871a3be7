/** The text reports of `trace`: the list of steps, the history of a role, and rejected rewrites. */

import { counted } from '../../../base/counted.ts';
import { percent, rate } from '../../../base/figures.ts';
import type { RejectedRewrite } from '../../../base/search-record.ts';
import { CERTIFICATE_CONDITION } from '../../../base/search-record.ts';
import type { PlanDocument, TraceStep } from '../../../language/plan/document.ts';
import { nodeCount } from '../../../language/plan/machines.ts';
import { actionOf } from '../../../language/plan/step-summary.ts';
import { loadTexts, sharingText } from '../../../language/plan/wording.ts';
import { usesSourceNames } from '../../../optimizer/advice/cause.ts';
import { fitTable, indented, labelled, wrap } from '../terminal/layout.ts';
import type { Stream, Style } from '../terminal/terminal.ts';
import { alternativeLines } from './alternatives.ts';
import { certificateLines, unsafeLines } from './certificate.ts';
import { field, screenLines, textOf } from './common.ts';
import { originText, stepsOf } from './plan-diff.ts';

/** With more steps than this, their summaries would not fit on one screen. */
const summarizedStepsMax = 12;

/** Formats an overview of the steps for one screen. `stepReport` has the details of each. */
export function traceReport(document: PlanDocument, stream: Stream, isFull = false): string {
  const { trace, alternatives = [] } = document;
  const { columns } = stream;
  const steps = trace.length === 0 ? unchangedLines(document) : stepLines(document, stream);
  const next = [
    ...(trace.length > 0 ? ['--step N shows what one step changes, costs and proves'] : []),
    ...(alternatives.length > 0 ? [benchHint] : []),
  ];
  const closing = [...closingLines(document, stream), ...field('Next', next, columns)];
  // The table has two lines above its rows, and up to three below them.
  const room = screenLines - steps.length - closing.length - 6;
  const others = alternativeLines(document, columns, isFull ? Infinity : Math.max(room, 1));
  return [steps, others, closing]
    .filter((lines) => lines.length > 0)
    .map(textOf)
    .join('\n');
}

const benchHint = 'optimize bench PROGRAM --alternative NAME measures an alternative';

function unchangedLines(document: PlanDocument): readonly string[] {
  const plan = sharingText(document) ?? 'the plan equals the original';
  return [`${document.program.name}: ${plan}; no rewrite was applied`];
}

function stepLines(document: PlanDocument, { columns, style }: Stream): readonly string[] {
  const [before, after] = [document.original, document.plan].map(
    ({ predicted, machines }) => `${rate(predicted.throughput)} on ${counted(machines, 'machine')}`,
  );
  const summary = `${document.program.name}: ${counted(document.trace.length, 'rewrite')}, from a predicted ${before} to ${after}.`;
  return [...wrap(summary, columns, 2), '', ...indented(stepTable(document, columns - 2, style))];
}

function closingLines(document: PlanDocument, stream: Stream): readonly string[] {
  const { columns } = stream;
  const rejected = field('Rejected', [rejectedCount(document)], columns);
  if (document.trace.length === 0) return rejected;
  const sharing = sharingText(document);
  const placement =
    sharing === null ? [] : [`after the last step, ${sharing}; that changes no clause`];
  // The steps are priced with one gateway, so only this line explains a gain from more.
  const load = sharing !== null && document.cost.via === 'http' ? loadTexts(document) : [];
  return [
    ...field('Placement', placement, columns),
    ...field('Load', load, columns),
    ...unsafeLines(document, stream),
    ...certificateLines(document, columns, { verbose: true }),
    ...rejected,
  ];
}

/** Formats one row per step, with the first line of what it does below it. */
function stepTable(document: PlanDocument, columns: number, style: Style): readonly string[] {
  const { trace } = document;
  const rows = trace.map(({ rule, at, before, after }, index) => [
    `${index + 1}`,
    rule,
    at,
    `${rate(after.throughput)} (${percent(before.throughput, after.throughput)})`,
    `${after.machines}`,
  ]);
  const titles = ['step', 'rewrite', 'at', 'predicted', 'machines'];
  const [head = '', ...lines] = fitTable([titles, ...rows], columns, { minColumns: 2 }).lines;
  if (trace.length > summarizedStepsMax) return [head, ...lines];
  const margin = head.indexOf('rewrite');
  const summarized = trace.flatMap((_, index) => {
    const summary = actionOf(document, index);
    const [first, ...rest] = wrap(summary, columns - margin - ' ...'.length);
    const shortened = rest.length === 0 ? summary : `${first} ...`;
    return [lines[index] ?? '', ...indented([style.faint(shortened)], margin)];
  });
  return [head, ...summarized];
}

/**
 * Formats rejected rewrites with the condition that failed. Those that are about generated clauses
 * are only counted, because the user cannot change these clauses.
 */
export function rejectedLines(
  { program }: PlanDocument,
  declined: readonly RejectedRewrite[],
  { columns, style }: Stream,
): readonly string[] {
  const aboutSource = declined.filter(
    ({ condition, reason }) =>
      condition === CERTIFICATE_CONDITION || usesSourceNames(reason, program),
  );
  const lines = aboutSource.flatMap(({ rule, at, condition, reason, verdict, counterexample }) => {
    const tag = verdictStyle(style, verdict)(verdict);
    return [
      ...wrap(`${tag}: ${style.strong(rule)} on ${style.strong(at)}`, columns, 2),
      ...labelled('  fails', condition, columns),
      ...labelled('  why', reason, columns),
      ...counterexample.flatMap((fact, index) =>
        labelled(index === 0 ? '  example' : '', fact, columns, 12),
      ),
    ];
  });
  const others = declined.length - aboutSource.length;
  const note = `${counted(others, 'rewrite')} of generated clauses: rejected (--json has the reasons)`;
  return others === 0 ? lines : [...lines, ...wrap(note, columns, 2)];
}

/** Explains which steps created or changed a role, and their predicted effects. */
export function whyReport(document: PlanDocument, roleName: string, stream: Stream): string {
  const role = document.plan.roles.find((each) => each.name === roleName);
  if (role === undefined) return '';
  const steps = stepsOf(role, document);
  const use =
    role.utilization === undefined
      ? ''
      : `, busy ${Math.round(role.utilization * 100)}% of the time at the predicted throughput`;
  const size = `${counted(nodeCount([role]), 'process', 'processes')}${use}`;
  let history = `was ${originText(role)}`;
  if (steps.length === 0) history = 'is unchanged';
  else if (document.original.roles.some(({ name }) => name === roleName)) history = 'was changed';
  const head = `${roleName} ${history}: ${size}`;
  const lines = steps.flatMap((number) => {
    const step = document.trace[number - 1];
    if (step === undefined) return [];
    const effect = `${throughput(step)}, ${machinesText(step)}, ${step.status}`;
    const text = `${step.rule} on ${step.at}: ${step.summary}; ${effect}`;
    return labelled(`  step ${number}`, text, stream.columns);
  });
  return textOf([...wrap(head, stream.columns, 2), ...lines]);
}

function machinesText({ before, after }: TraceStep): string {
  return `machines ${before.machines} -> ${after.machines}`;
}

/** Formats the predicted throughput before and after a step. */
export function throughput({ before, after }: TraceStep): string {
  if (before.throughput === after.throughput) return `${rate(after.throughput)} (=)`;
  return `${rate(before.throughput)} -> ${rate(after.throughput)} (${percent(before.throughput, after.throughput)})`;
}

function rejectedCount({ declined }: PlanDocument): string {
  const count = (verdict: RejectedRewrite['verdict']): number =>
    declined.filter((each) => each.verdict === verdict).length;
  return `${count('refuted')} refuted, ${count('unknown')} unknown, ${count('not-applicable')} not applicable (--declined lists them)`;
}

function verdictStyle(style: Style, verdict: RejectedRewrite['verdict']): (text: string) => string {
  if (verdict === 'refuted') return style.removed;
  return verdict === 'unknown' ? style.changed : style.faint;
}
