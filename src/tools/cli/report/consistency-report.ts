/** The first part of the report of `analyze`: the verdict of each output, with its witness. */

import { counted } from '../../../base/counted.ts';
import type { WitnessRun } from '../../../engine/verify/divergence.ts';
import type { OutputVerdict } from '../../api/consistency.ts';
import { indented, labelled, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import type { AnalyzeView } from './analyze-report.ts';
import { field, limitLines, reportStream, tally } from './common.ts';

/** The rest of the screen is left for the rewrites. */
const linesMax = 30;

/** Stands for a space at which a line must not break. */
const glue = '\u2423';
const severities = ['order-dependent', 'unknown', 'convergent', 'confluent'];

export function consistencyLines(
  outputs: readonly OutputVerdict[],
  view: AnalyzeView,
  output: Stream,
): readonly string[] {
  const { columns, style } = reportStream(output);
  const { file, names, verbose } = view;
  const sorted = severities.flatMap((each) =>
    outputs.filter(({ consistency }) => consistency === each),
  );
  const counts = tally(sorted.map(({ consistency }) => consistency));
  const headline =
    outputs.length === 0
      ? 'clients receive no output.'
      : `${counted(outputs.length, 'output')}: ${counts}.`;
  const width = Math.max(...outputs.map(({ channel }) => channel.length));
  const paints = {
    confluent: style.added,
    convergent: style.added,
    unknown: style.changed,
    'order-dependent': style.removed,
  };
  const rows = sorted.flatMap(({ channel, consistency, reason, causes: [cause] }) => {
    const place = cause === undefined ? '' : `${names.locate(cause.clause)}: `;
    const open = consistency === 'unknown' ? '; no two runs were found to differ' : '';
    const label = `  ${channel.padEnd(width)}  ${consistency}`;
    const [first = '', ...rest] = labelled(label, `${place}${reason}${open}`, columns, width + 21);
    // The colour is added last, because its escape codes would count in the padding.
    return [first.replace(`  ${consistency}`, `  ${paints[consistency](consistency)}`), ...rest];
  });
  const lines = [...wrap(`${file}: ${style.strong(headline)}`, columns, 2), '', ...rows];
  const witnesses = sorted
    .map((each) => witnessLines(each, view, columns))
    .filter((each) => each.length > 0);
  for (const [index, witness] of witnesses.entries()) {
    if (!verbose && index > 0 && lines.length + witness.length >= linesMax) {
      const omitted = counted(witnesses.length - index, 'more output');
      return [...lines, `  ... the runs of ${omitted} with --verbose`];
    }
    lines.push(...witness);
  }
  return lines;
}

function witnessLines(
  { channel, witness, remedies, causes }: OutputVerdict,
  { verbose, names }: AnalyzeView,
  columns: number,
): readonly string[] {
  if (witness === null) return [];
  const inputsOf = ({ steps }: WitnessRun): string => {
    const inputs = steps.filter(({ isInput }) => isInput);
    return inputs.map(({ takes }) => takes.join('+')).join();
  };
  const [first, second] = witness.runs.map(inputsOf);
  // If the inputs arrive in the same order, only the internal steps tell the runs apart.
  const needsAllSteps = first === second || witness.runs.every(({ steps }) => steps.length <= 4);
  const others = verbose
    ? causes.slice(1).map(({ clause, text }) => `${names.locate(clause)}: ${text}`)
    : [];
  const runLines = witness.runs.flatMap((run, index) => {
    const steps = stepTexts(run, { needsAllSteps, verbose });
    const wrapped = field(`Run ${index + 1}`, steps, columns);
    const lines = wrapped.map((line) => line.replaceAll(glue, ' '));
    const outputs = run.outputs.join(', ') || `no ${channel}`;
    return [...(verbose ? lines : limitLines(lines, 5)), ...field('', [`=> ${outputs}`], columns)];
  });
  const advice = remedies.map(({ text }) => text);
  return [
    '',
    ...indented(wrap(`Two runs with the same inputs differ in \`${channel}\`:`, columns - 2)),
    ...runLines,
    ...field('Also', others, columns),
    ...field('Remedies', advice, columns),
  ];
}

/** Lists all steps of a run, or only those that clients take part in. */
function stepTexts(
  { steps }: WitnessRun,
  { needsAllSteps, verbose }: { readonly needsAllSteps: boolean; readonly verbose: boolean },
): readonly string[] {
  const isWhole = verbose || needsAllSteps;
  const shown = steps.filter(({ isInput, outputs }) => isWhole || isInput || outputs.length > 0);
  const texts = shown.map(({ node, takes }, at) => {
    const facts = takes.map((fact) => fact.replaceAll(' ', glue)).join(' and ');
    const batch = takes.length > 1 ? `${facts} in one tick` : facts;
    return shown[at - 1]?.node === node && !verbose ? batch : `${node} takes ${batch}`;
  });
  if (verbose) return texts;
  const hidden = steps.length - shown.length;
  const note = hidden > 0 ? ` (and ${counted(hidden, 'internal step')})` : '';
  return [`${texts.join(', then ')}${note}`];
}
