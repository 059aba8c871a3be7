/** The text reports of provenance: `sim --why`, `sim --why-not` and the causes of a violation. */

import stringWidth from 'string-width';
import { sum } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { sortedBy } from '../../../base/order.ts';
import { type Explanation, isObstacle } from '../../../engine/provenance/explanation.ts';
import { type OutlineRow, outline } from '../../../engine/provenance/outline.ts';
import type { Cause, Causes } from '../../../engine/sim/failed-run.ts';
import type { Simulation } from '../../api/simulate.ts';
import { indented, truncate, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { field, reportStream, screenLines, textOf, verdictLines } from './common.ts';

/** Deeper branches are not indented further. */
const depthMax = 40;

/** The least width of the facts. A narrower terminal gets the places on lines of their own. */
const factColumnsMin = 40;

export function provenanceReport(
  explanation: Explanation,
  { seed, verdict, figures }: Simulation,
  isVerbose: boolean,
  output: Stream,
): string {
  const stream = reportStream(output);
  const { columns } = stream;
  const holds = explanation.matches > 0;
  const summary = isVerbose ? explanation.summary : truncate(explanation.summary, 5 * columns);
  const paragraph = (text: string): readonly string[] => indented(wrap(text, columns - 2));
  const answered = `${grouped(figures.answered)} of ${counted(figures.commands, 'command')} answered`;
  const run = `Run with seed ${seed}: ${verdict}, ${answered}, ${counted(figures.faults, 'fault')}.`;
  const head = [
    ...verdictLines(holds ? 'derived' : 'missing', holds ? 'good' : 'undecided', summary, stream),
    ...paragraph(run),
    '',
  ];
  // The outline is folded further until the report fits the screen.
  for (let rowsMax = isVerbose ? Infinity : screenLines; ; rowsMax--) {
    const rows = outline(explanation, rowsMax);
    const isCut = rows.some(({ isFolded, step }) => isFolded || step === null);
    const legend = `Each row is explained by the next in its column and by its branches.${isCut ? ' --verbose unfolds [+].' : ''}`;
    const lines = [
      ...head,
      ...rowLines(explanation, rows, isVerbose, stream),
      '',
      ...paragraph(legend).map(stream.style.faint),
    ];
    if (isVerbose || lines.length <= screenLines || rowsMax <= 3) return textOf(lines);
  }
}

const verbs: Readonly<Record<Cause['kind'], string>> = {
  input: 'gets',
  timer: 'fires',
  derive: 'derives',
  send: 'sends',
  lost: 'misses',
  crash: 'crashes, and loses',
  missing: 'has no',
};

/** Formats the nearest causes that fit into `room` lines. `whole` says how to see the whole run. */
export function causeLines(
  causes: Causes,
  whole: string,
  room: number,
  stream: Stream,
): readonly string[] {
  const { steps, events } = causes;
  // Among equally near causes, the later ones matter more: the run was correct until then.
  const nearest = sortedBy(steps.toReversed(), ({ distance }) => distance);
  const format = (count: number, quotes: boolean): readonly string[] => {
    const kept = new Set(nearest.slice(0, count));
    const shown = steps.filter((each) => kept.has(each));
    const shownEvents = shown.filter(({ kind }) => kind !== 'derive' && kind !== 'missing');
    const others = events - sum(shownEvents.map(({ to }) => Math.max(1, to.length)));
    const farther = steps.length - shown.length;
    const omitted = [
      `${grouped(Math.max(0, others))} of ${counted(events, 'event')}: see ${whole}`,
    ];
    if (farther > 0) omitted.push(`${counted(farther, 'more distant cause')}: see --verbose`);
    return [
      ...causeTable({ ...causes, steps: shown }, quotes, stream),
      '',
      ...field('Left out', [omitted.join('; ')], stream.columns),
    ];
  };
  let lines = format(steps.length, true);
  for (let count = Math.min(steps.length, room); lines.length > room && count > 0; count--)
    lines = format(count, false);
  return lines;
}

/** With `quotes`, the text of a clause follows the first cause that names it. */
function causeTable({ steps, clauses }: Causes, quotes: boolean, { columns, style }: Stream) {
  const nodeWidth = Math.max(...steps.map(({ node }) => node.length));
  const margin = ' '.repeat(nodeWidth + 8);
  const file = Object.values(clauses)[0]?.place.replace(/:\d+$/, '');
  const quoted = new Set<string>();
  const rows = steps.flatMap(({ kind, node, text, to, clauses: ids }) => {
    const place = ids.map((id) => clauses[id]?.place.replace(`${file}:`, '')).join(',');
    const receivers = to.length === 0 ? '' : ` to ${to.toSorted().join(', ')}`;
    const event = `${verbs[kind]} ${text.replace(/(?=, as )|$/, receivers)}`;
    const width = Math.max(20, columns - margin.length - place.length);
    const [first = '', ...rest] = wrap(event, width).map((line) => truncate(line, width));
    const paint = ['lost', 'crash', 'missing'].includes(kind) ? style.changed : String;
    const fresh = ids.filter((id) => quotes && !quoted.has(id));
    for (const id of fresh) quoted.add(id);
    const texts = fresh.flatMap((id) => wrap(clauses[id]?.text ?? '', columns - margin.length, 2));
    return [
      `    ${node.padEnd(nodeWidth)}  ${paint(first.padEnd(width))}  ${style.faint(place)}`.trimEnd(),
      ...(rest.length === 0 ? [] : [margin + paint(truncate(rest.join(' '), width))]),
      ...texts.map((line) => margin + style.faint(line)),
    ];
  });
  return [
    `  Causes, in order${file === undefined ? '' : `, with their lines in ${file}`}`,
    ...rows,
  ];
}

function rowLines(
  { steps, clauses }: Explanation,
  rows: readonly OutlineRow[],
  isVerbose: boolean,
  { columns, style, unicode }: Stream,
): readonly string[] {
  const titles = ['node', 'tick', 'clause'];
  const stepAt = (index: number | null) => (index === null ? undefined : steps[index]);
  const cells = rows.map(({ step }) => {
    const { node = '', tick = '', clause = '' } = stepAt(step) ?? {};
    return [node, `${tick}`, clauses[clause]?.place ?? ''];
  });
  const widths = titles.map((title, at) =>
    cells.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), title.length),
  );
  const padded = (cell: string, column: number): string => {
    const width = widths[column] ?? 0;
    return titles[column] === 'tick' ? cell.padStart(width) : cell.padEnd(width);
  };
  const placeOf = (row: readonly string[]): string => `  ${row.map(padded).join(' ')}  `;
  const isStacked = !isVerbose && columns - placeOf(titles).length < factColumnsMin;
  const margin = ' '.repeat(isStacked ? 2 : placeOf(titles).length);
  const [bar, fork] = unicode ? ['│ ', '├ '] : ['| ', '+ '];
  const lines = isStacked ? [] : [style.strong(`${placeOf(titles)}fact`)];
  for (const [at, { depth, startsBranch, text, note, isFolded, step }] of rows.entries()) {
    const bars = bar.repeat(Math.min(depth, depthMax));
    const place = cells[at] ?? [];
    const tree = startsBranch ? bars.slice(bar.length) + fork : bars;
    const start = style.faint((isStacked ? margin : placeOf(place)) + tree);
    const mark = isFolded ? ' [+]' : '';
    const room = isVerbose ? Infinity : columns - margin.length - bars.length;
    const fact = truncate(text, room - mark.length) + mark;

    // The remark goes beside the fact if it fits, and otherwise below it.
    const stackedPlace = isStacked ? place.filter(Boolean).join(' ') : '';
    const remark = [note, stackedPlace].filter(Boolean).join('; ');
    const shown = stepAt(step);
    const paint = shown !== undefined && isObstacle(shown) ? style.changed : style.faint;
    const fitsBeside = stringWidth(fact + remark) + '  ()'.length <= room;
    if (remark === '') lines.push(start + fact);
    else if (fitsBeside) lines.push(`${start}${fact}  ${paint(`(${remark})`)}`);
    else {
      const below = wrap(`(${truncate(remark, 3 * room)})`, room - 2);
      lines.push(
        start + fact,
        ...below.map((line) => `${margin}${style.faint(bars)}  ${paint(truncate(line, room - 2))}`),
      );
    }
  }
  return lines;
}
