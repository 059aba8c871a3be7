/** The first part of the report of `analyze`: the verdict of each output, with its witness. */

import { counted } from '../../../base/counted.ts';
import type { WitnessRun } from '../../../engine/verify/divergence.ts';
import type { OutputVerdict } from '../../api/consistency.ts';
import { labelled, wrap } from '../terminal/layout.ts';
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
    return labelled(
      `  ${channel.padEnd(width)}  ${consistency}`,
      `${place}${reason}${open}`,
      columns,
      width + 21,
    ).map((line, at) =>
      at === 0 ? line.replace(`  ${consistency}`, `  ${paints[consistency](consistency)}`) : line,
    );
  });
  const lines = [...wrap(`${file}: ${style.strong(headline)}`, columns, 2), '', ...rows];
  const witnesses = sorted
    .map((each) => witnessLines(each, view, columns))
    .filter((each) => each.length > 0);
  for (const [index, witness] of witnesses.entries()) {
    if (!verbose && index > 0 && lines.length + witness.length >= linesMax) {
      return [
        ...lines,
        `  ... the runs of ${counted(witnesses.length - index, 'more output')} with --verbose`,
      ];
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
  const [first, second] = witness.runs.map(
    ({ steps }) => `${steps.filter(({ isInput }) => isInput).map(({ takes }) => takes.join('+'))}`,
  );
  const needsAllSteps = first === second || witness.runs.every(({ steps }) => steps.length <= 4);
  const others = verbose
    ? causes.slice(1).map(({ clause, text }) => `${names.locate(clause)}: ${text}`)
    : [];
  return [
    '',
    ...wrap(`Two runs with the same inputs differ in \`${channel}\`:`, columns - 2).map(
      (line) => `  ${line}`,
    ),
    ...witness.runs.flatMap((run, index) => {
      const lines = field(
        `Run ${index + 1}`,
        stepTexts(run, verbose || needsAllSteps, verbose),
        columns,
      ).map((line) => line.replaceAll(glue, ' '));
      const result = field('', [`=> ${run.outputs.join(', ') || `no ${channel}`}`], columns);
      return [...(verbose ? lines : limitLines(lines, 5)), ...result];
    }),
    ...field('Also', others, columns),
    ...field(
      'Remedies',
      remedies.map(({ text }) => text),
      columns,
    ),
  ];
}

/** Lists all steps of a run, or only those that clients take part in. */
function stepTexts({ steps }: WitnessRun, isWhole: boolean, verbose: boolean): readonly string[] {
  const shown = steps.filter(({ isInput, outputs }) => isWhole || isInput || outputs.length > 0);
  const texts = shown.map(({ node, takes }, at) => {
    const batch = `${takes.map((fact) => fact.replaceAll(' ', glue)).join(' and ')}${takes.length > 1 ? ' in one tick' : ''}`;
    return shown[at - 1]?.node === node && !verbose ? batch : `${node} takes ${batch}`;
  });
  const hidden = steps.length - shown.length;
  return verbose
    ? texts
    : [`${texts.join(', then ')}${hidden > 0 ? ` (and ${counted(hidden, 'internal step')})` : ''}`];
}
