/** The text reports of provenance: `sim --why`, `sim --why-not` and the causes of a violation. */

import stringWidth from 'string-width';
import { sum } from '../../../base/collections.ts';
import { sortedBy } from '../../../base/order.ts';
import type { Cause, Causes } from '../../../engine/sim/witness.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { type Explanation, isObstacle } from '../../../engine/provenance/explanation.ts';
import { type OutlineRow, outline } from '../../../engine/provenance/outline.ts';
import type { Simulation } from '../../api/simulate.ts';
import { indented, truncate, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { reportStream, screenLines, textOf, verdictLines } from './common.ts';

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
  derive: 'derives',
  send: 'sends',
  lost: 'misses',
  crash: 'crashes, and loses',
  missing: 'has no',
};

/** Formats the nearest causes that fit into `room` lines. `whole` says how to see the whole run. */
export function causeLines(
  { steps, clauses, events }: Causes,
  whole: string,
  room: number,
  { columns, style }: Stream,
): readonly string[] {
  const nodeWidth = Math.max(...steps.map(({ node }) => node.length));
  const linesOf = ({ kind, node, text, to, clauses: ids }: Cause): readonly string[] => {
    const places = ids.map((id) => clauses[id]?.place ?? '');
    const place = places.join(',').replace(/,[^,]*:/g, ',');
    const receivers = to.length === 0 ? '' : ` to ${to.toSorted().join(', ')}`;
    const event = text.replace(/(?=, as )|$/, receivers);
    const width = Math.max(20, columns - nodeWidth - place.length - 8);
    const [first = '', second] = wrap(`${verbs[kind]} ${truncate(event, 2 * width - 30)}`, width, 2);
    const paint = ['lost', 'crash', 'missing'].includes(kind) ? style.changed : String;
    const start = `    ${node.padEnd(nodeWidth)}  ${paint(truncate(first, width).padEnd(width))}`;
    const rest = second === undefined ? [] : [' '.repeat(nodeWidth + 6) + paint(truncate(second, width))];
    return [`${start}  ${style.faint(place)}`.trimEnd(), ...rest];
  };
  const nearest = [...sortedBy(steps, ({ distance }) => distance)];
  for (;;) {
    const shown = steps.filter((each) => nearest.includes(each));
    const messages = shown.filter(({ kind }) => kind !== 'derive' && kind !== 'missing');
    const others = Math.max(0, events - sum(messages.map(({ to }) => Math.max(1, to.length))));
    const farther = steps.length - shown.length;
    const among = farther === 0 ? '' : `, and so ${farther === 1 ? 'is' : 'are'} ${counted(farther, 'more distant cause')}`;
    const omitted = `${grouped(others)} of ${counted(events, 'event')} are left out${among}. ${whole}`;
    const lines = [
      '  Causes, in order',
      ...shown.flatMap(linesOf),
      ...indented(wrap(omitted, columns - 4), 4).map(style.faint),
    ];
    if (lines.length <= room || nearest.length === 1) return lines;
    nearest.pop();
  }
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
