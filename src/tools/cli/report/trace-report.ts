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
import { foldTable, indented, labelled, wrap } from '../terminal/layout.ts';
import type { Stream, Style } from '../terminal/terminal.ts';
import { certificateLines, unsafeLines } from './certificate.ts';
import { textOf } from './common.ts';
import { originText, stepsOf } from './plan-diff.ts';

export interface TraceView {
  readonly document: PlanDocument;
  /** The pretty-printed original program, against which the first step is diffed. */
  readonly original: string;
}

/** Formats a table of all steps, followed by the diff of each. */
export function traceReport({ document, original }: TraceView, stream: Stream): string {
  const { trace } = document;
  if (trace.length === 0) {
    return `${document.program.name}: the plan equals the original; no rewrite was applied\n  ${rejectedCount(document)}\n`;
  }
  const rows = trace.map((step, at) => [
    `${at + 1}`,
    step.rule,
    step.at,
    throughput(step),
    `${step.after.machines}`,
    step.status,
  ]);
  const head = ['', 'rewrite', 'at', 'predicted', 'machines', 'proof'];
  const [before, after] = [document.original, document.plan].map(
    ({ predicted, machines }) => `${rate(predicted.throughput)} on ${counted(machines, 'machine')}`,
  );
  const summary = `${document.program.name}: ${counted(trace.length, 'rewrite')}, from a predicted ${before} to ${after}.`;
  const lines = [
    ...wrap(summary, stream.columns, 2),
    ...indented(foldTable(rows, stream.columns - 2, head)),
    ...unsafeLines(document, stream),
    ...certificateLines(document, stream.columns, { verbose: true }),
    ...indented(wrap(rejectedCount(document), stream.columns - 2)),
    ...trace.flatMap((_, at) => [
      '',
      ...stepHead(document, at, stream),
      ...diffLines({ document, original }, at, stream.style),
    ]),
  ];
  return textOf(lines);
}

/** Formats one step with all its obligations. `at` is 0-based. */
export function stepReport(view: TraceView, at: number, stream: Stream): string {
  const step = view.document.trace[at];
  if (step === undefined) return '';
  const lines = [
    ...stepHead(view.document, at, stream),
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

function stepHead(
  { trace }: PlanDocument,
  at: number,
  { style, columns }: Stream,
): readonly string[] {
  const step = trace[at];
  if (step === undefined) return [];
  return [
    style.strong(`step ${at + 1}  ${step.rule}  on ${step.at}   ${throughput(step)}`),
    ...indented(wrap(step.summary, columns - 2)),
  ];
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
  return `rejected: ${count('refuted')} refuted, ${count('unknown')} unknown, ${count('not-applicable')} not applicable (--declined lists them)`;
}

function verdictStyle(style: Style, verdict: RejectedRewrite['verdict']): (text: string) => string {
  if (verdict === 'refuted') return style.removed;
  return verdict === 'unknown' ? style.changed : style.faint;
}
