/**
 * The text reports of `trace`: the steps of a plan with their diffs, proof obligations and
 * predicted effects, and the rejected rewrites.
 */

import { FILE_HEADERS_ONLY, formatPatch, structuredPatch } from 'diff';
import { counted } from '../../../base/counted.ts';
import { percent, rate } from '../../../base/figures.ts';
import type { RejectedRewrite } from '../../../base/search-record.ts';
import { CERTIFICATE_CONDITION } from '../../../base/search-record.ts';
import type { PlanDocument, TraceStep } from '../../../language/plan/document.ts';
import { usesSourceNames } from '../../../optimizer/advice/cause.ts';
import { fitTable, indented, labelled, wrap } from '../terminal/layout.ts';
import type { Stream, Style } from '../terminal/terminal.ts';
import { certificateLines, unsafeLines } from './certificate.ts';
import { field, textOf } from './common.ts';
import { originText, stepsOf } from './plan-diff.ts';

export interface TraceView {
  readonly document: PlanDocument;
  /** The pretty-printed original program, against which the first step is diffed. */
  readonly original: string;
}

/** With more steps than this, their summaries would not fit on one screen. */
const summarizedStepsMax = 12;

/** Formats an overview of the steps for one screen. `stepReport` has the details of each. */
export function traceReport(document: PlanDocument, stream: Stream): string {
  const { trace } = document;
  const { columns } = stream;
  if (trace.length === 0) {
    return `${document.program.name}: the plan equals the original; no rewrite was applied\n  rejected: ${rejectedCount(document)}\n`;
  }
  const [before, after] = [document.original, document.plan].map(
    ({ predicted, machines }) => `${rate(predicted.throughput)} on ${counted(machines, 'machine')}`,
  );
  const summary = `${document.program.name}: ${counted(trace.length, 'rewrite')}, from a predicted ${before} to ${after}.`;
  return textOf([
    ...wrap(summary, columns, 2),
    '',
    ...indented(stepTable(trace, columns - 2, stream.style)),
    '',
    ...unsafeLines(document, stream),
    ...certificateLines(document, columns, { verbose: true }),
    ...field('Rejected', [rejectedCount(document)], columns),
    ...field('Next', ['--step N shows one step, with its diff and its proof'], columns),
  ]);
}

/** Formats one row per step, with the first line of its summary below it. */
function stepTable(trace: readonly TraceStep[], columns: number, style: Style): readonly string[] {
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
  const summarized = trace.flatMap(({ summary }, index) => {
    const [first, ...rest] = wrap(summary, columns - margin - ' ...'.length);
    const shortened = rest.length === 0 ? summary : `${first} ...`;
    return [lines[index] ?? '', ...indented([style.faint(shortened)], margin)];
  });
  return [head, ...summarized];
}

/** Formats one step with all its obligations. `at` is 0-based. */
export function stepReport(view: TraceView, at: number, stream: Stream): string {
  const step = view.document.trace[at];
  if (step === undefined) return '';
  const lines = [
    stream.style.strong(`step ${at + 1}  ${step.rule}  on ${step.at}   ${throughput(step)}`),
    ...indented(wrap(step.summary, stream.columns - 2)),
    ...diffLines(view, at, stream.style),
    '',
    ...labelled(
      '  cost',
      `${throughput(step)} · ${machinesText(step)} (predicted)`,
      stream.columns,
    ),
    ...proofTexts(step).flatMap((text, index) =>
      labelled(index === 0 ? '  proof' : '', text, stream.columns),
    ),
  ];
  return textOf(lines);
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
      [CERTIFICATE_CONDITION, 'if-cheaper'].includes(condition) || usesSourceNames(reason, program),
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
  const size = `${counted(role.instances * role.of * (role.groups ?? 1), 'machine')}${use}`;
  let history = `was ${originText(role)}`;
  if (steps.length === 0) history = 'is unchanged';
  else if (document.original.roles.some(({ name }) => name === roleName))
    history = 'is what remains of the original role';
  const head = `${roleName} ${history}: ${size}`;
  const stepLines = steps.flatMap((number) => {
    const step = document.trace[number - 1];
    if (step === undefined) return [];
    const effect = `${throughput(step)}, ${machinesText(step)}, ${step.status}`;
    const text = `${step.rule} on ${step.at}: ${step.summary}; ${effect}`;
    return labelled(`  step ${number}`, text, stream.columns);
  });
  return textOf([...wrap(head, stream.columns, 2), ...stepLines]);
}

function machinesText({ before, after }: TraceStep): string {
  return `machines ${before.machines} -> ${after.machines}`;
}

function throughput({ before, after }: TraceStep): string {
  if (before.throughput === after.throughput) return `${rate(after.throughput)} (=)`;
  return `${rate(before.throughput)} -> ${rate(after.throughput)} (${percent(before.throughput, after.throughput)})`;
}

/** States a step's status, what remains open, and each query with the name of its script. */
function proofTexts({ status, open, obligations }: TraceStep): readonly string[] {
  return [
    status,
    ...open.map((text) => `not proved: ${text}`),
    ...obligations.map(
      ({ lemma, claim, verdict, solver, id }) =>
        `${lemma}: ${claim} (${verdict}, ${solver}) [${id.replace('sha256:', '').slice(0, 12)}.smt2]`,
    ),
  ];
}

/** Formats a unified diff of the program before and after a step. */
function diffLines({ document, original }: TraceView, at: number, style: Style): readonly string[] {
  const { trace } = document;
  const before = at === 0 ? original : (trace[at - 1]?.ir ?? '');
  const after = trace[at]?.ir ?? '';
  const name = (step: number): string => (step === 0 ? 'original' : `after step ${step}`);
  const patch = structuredPatch(name(at), name(at + 1), before, after, undefined, undefined, {
    context: 2,
  });
  if (patch.hunks.length === 0) return ['  the program is unchanged'];
  const paint = (line: string): string => {
    if (line.startsWith('+')) return style.added(line);
    if (line.startsWith('-')) return style.removed(line);
    return line.startsWith('@@') ? style.faint(line) : line;
  };
  return formatPatch(patch, FILE_HEADERS_ONLY)
    .trimEnd()
    .split('\n')
    .map((line) => `  ${paint(line)}`.trimEnd());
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
