/** The report of `trace --step`: what one rewrite changes, what it costs, and what is proved. */

import { FILE_HEADERS_ONLY, formatPatch, structuredPatch } from 'diff';
import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import { memoized } from '../../../base/memoized.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { PlanDocument, QueryRecord, TraceStep } from '../../../language/plan/document.ts';
import {
  actionOf,
  assumptionsOf,
  batchText,
  costTable,
  sidesOf,
} from '../../../language/plan/step-summary.ts';
import { usesSourceNames } from '../../../optimizer/advice/cause.ts';
import { type LoadedPlan, loadBounded } from '../../api/load.ts';
import { changeTexts } from '../../api/step-changes.ts';
import { fitTable, indented, wrap } from '../terminal/layout.ts';
import type { Stream, Style } from '../terminal/terminal.ts';
import { field, textOf } from './common.ts';
import { throughput } from './trace-report.ts';

/** The most lines of each list. With the other lines of the report, they fill one screen. */
const linesMax = { changes: 9, proof: 6, assumptions: 3 };

/** Formats the step at a 0-based index. A `full` report cuts no list, and ends with the diff. */
export function stepReport(
  plan: LoadedPlan,
  index: number,
  { columns, style }: Stream,
  { full }: { readonly full: boolean },
): string {
  const { document } = plan;
  const { step, before, after } = sidesOf(document, index);
  const list = (label: string, texts: readonly string[], max: number): readonly string[] =>
    full ? field(label, texts, columns) : shortField(label, texts, columns, max);
  const title = `Step ${index + 1} of ${document.trace.length}, ${step.rule}`;
  const table = fitTable(costTable(document, index), columns - 2, { minColumns: 3 });
  const bottlenecks = [before, after].flatMap((side) => side?.predicted.bottleneck ?? []);
  const assumptions = assumptionsOf(document, step, step.status === 'certified');
  const ending = full
    ? ['', ...diffLines(plan, index, style)]
    : field('Next', ['--full adds the diff of the program and all obligations'], columns);
  return textOf([
    ...wrap(`${title}: predicted ${throughput(step)}, ${step.status}`, columns, 2).map(
      style.strong,
    ),
    ...indented(wrap(`This step ${actionOf(document, index)}.`, columns - 2)),
    '',
    ...list('Changes', changesOf(plan, index, full), linesMax.changes),
    '',
    ...indented(table.lines),
    '',
    ...field('Bottleneck', [bottlenecks.join(' -> ')], columns),
    ...field('Machines', [`${step.before.machines} -> ${step.after.machines}`], columns),
    ...field('Batch size', [batchText(document, index)], columns),
    ...list('Proof', proofTexts(document, index, full), linesMax.proof),
    ...list('Assumes', assumptions, linesMax.assumptions),
    ...ending,
  ]);
}

/** A step ends one comparison and starts the next, so its text is loaded only once. */
const programAfter = memoized(({ ir }: TraceStep): Program | null => {
  const loaded = loadBounded({ name: 'step.ir', text: ir }, {});
  return loaded.kind === 'ok' ? loaded.value.program : null;
});

function changesOf({ document, texts }: LoadedPlan, index: number, full: boolean) {
  const { program, trace } = document;
  const source = { name: `${program.name}.ir`, text: program.text };
  const original = { ...texts.original, source };
  const before = index === 0 ? original.program : programAfter(at(trace, index - 1));
  const after = programAfter(at(trace, index));
  if (before === null || after === null) return ['unknown, because the text of a step is damaged'];
  return changeTexts(document, index, { original, before, after }, { full });
}

/** Formats as many whole texts as fit into `max` lines, and counts the others. */
function shortField(label: string, texts: readonly string[], columns: number, max: number) {
  const all = field(label, texts, columns);
  if (all.length <= max) return all;
  const first = (count: number): readonly string[] =>
    field(label, [...texts.slice(0, count), `and ${texts.length - count} more`], columns);
  let shown = 0;
  while (first(shown + 1).length <= max) shown += 1;
  return first(shown);
}

/** States what remains open, and what Z3 proved. A `full` report names the script of each query. */
function proofTexts(document: PlanDocument, index: number, full: boolean): readonly string[] {
  const { status, open, obligations } = sidesOf(document, index).step;
  if (status === 'certified' && obligations.length === 0) {
    return ['the checker has compared the two texts, and needed no solver'];
  }
  const proved = obligations.filter(({ verdict }) => verdict === 'proved');
  const count = `Z3 proved ${proved.length} of ${counted(obligations.length, 'obligation')}`;
  const claims = full ? obligations.map(queryText) : outline(proved, document, index);
  return [
    ...open.map((text) => `not proved: ${text}`),
    claims.length === 0 ? count : `${count} (trivial and repeated ones are not counted):`,
    ...claims.map((claim) => `- ${claim}`),
  ];
}

/**
 * Orders claims so that the first few outline the argument: one of each lemma, then the others.
 * A claim comes last if it is about generated names, or if the step before has proved it too.
 */
function outline(queries: readonly QueryRecord[], { trace, program }: PlanDocument, index: number) {
  const known = new Set(trace[index - 1]?.obligations.map(({ claim }) => claim));
  const distinct = firstOfEach(queries, 'claim');
  const main = distinct.filter(({ claim }) => !known.has(claim) && usesSourceNames(claim, program));
  const ordered = new Set([...firstOfEach(main, 'lemma'), ...main, ...queries]);
  return Array.from(ordered, ({ claim }) => claim);
}

function firstOfEach(queries: readonly QueryRecord[], key: 'claim' | 'lemma'): QueryRecord[] {
  return Array.from(groupBy(queries, (query) => query[key]).values(), (same) => at(same, 0));
}

function queryText({ lemma, claim, verdict, solver, id }: QueryRecord): string {
  const script = `${id.replace('sha256:', '').slice(0, 12)}.smt2`;
  return `${lemma}: ${claim} (${verdict}, ${solver}) [${script}]`;
}

/** Formats a unified diff of the program before and after a step. */
function diffLines(
  { document, original }: LoadedPlan,
  index: number,
  style: Style,
): readonly string[] {
  const { trace } = document;
  const before = index === 0 ? printProgram({ ...original, lemmas: [] }) : at(trace, index - 1).ir;
  const after = at(trace, index).ir;
  const name = (step: number): string => (step === 0 ? 'original' : `after step ${step}`);
  const patch = structuredPatch(name(index), name(index + 1), before, after, undefined, undefined, {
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
