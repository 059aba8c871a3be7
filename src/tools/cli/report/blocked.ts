/** Formats the blocked rewrites of a plan, and obstacles with their line of source text. */

import stringWidth from 'string-width';
import { locationOf } from '../../../base/linked-source.ts';
import { visible } from '../../../base/snippet.ts';
import { lineIndex, lineSpan, positionAt } from '../../../base/source.ts';
import type { BlockedRewrite, Obstacle, PlanDocument } from '../../../language/plan/document.ts';
import { asSentence, blockedHeading, counterexampleText } from '../../../language/plan/wording.ts';
import { truncate, wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';

const indent = ' '.repeat(5);

/** On one screen, the obstacles beyond these get only their line numbers. */
const furtherReasonsMax = 4;

/**
 * Lists blocked rewrites in at most `linesMax` lines. If they do not fit, the last ones are reduced
 * to their heading. The first is always complete.
 */
export function blockedLines(
  document: PlanDocument,
  blocked: readonly BlockedRewrite[],
  stream: Stream,
  linesMax: number = Number.POSITIVE_INFINITY,
): readonly string[] {
  if (blocked.length === 0) return [];
  const { columns } = stream;
  const reasonsMax = Number.isFinite(linesMax) ? furtherReasonsMax : linesMax;
  const title = wrap('Blocked rewrites, with gains over the original:', columns - 2);
  for (let complete = blocked.length; ; complete--) {
    const entries = blocked.flatMap((each, at) => {
      const heading = blockedHeading(document, each);
      if (at >= complete) {
        return [truncate(`  ${at + 1}. ${placeOf(document, each, columns)}: ${heading}`, columns)];
      }
      const headingLines = wrap(`${at + 1}. ${heading}`, columns - 2, 3);
      const details = detailLines(document, each, stream, reasonsMax);
      return [...headingLines.map((line) => `  ${line}`), ...details];
    });
    const lines = [...title.map((line) => `  ${line}`), ...entries];
    if (lines.length <= linesMax || complete === 1) return lines;
  }
}

/** Returns `FILE:LINE`. The file may be an imported one. */
function placeOf({ program }: PlanDocument, { line, span }: Obstacle, columns: number): string {
  const file = locationOf({ name: `${program.name}.ir`, text: program.text }, span);
  return `${truncate(file.name.replace(/\.ir$/, ''), Math.floor(columns / 4))}.ir:${line}`;
}

function detailLines(
  document: PlanDocument,
  blocked: BlockedRewrite,
  stream: Stream,
  reasonsMax: number,
): readonly string[] {
  const { suggestion, further = [] } = blocked;
  const explained = further.length > reasonsMax ? further.slice(0, reasonsMax - 1) : further;
  const rest = further.slice(explained.length).map(({ line }) => line);
  const lines = [...new Set(rest)].sort((a, b) => a - b).join(', ');
  const example = counterexampleText(blocked);
  return [
    ...obstacleLines(document, blocked, stream),
    ...(example === null ? [] : paragraph(example, stream)),
    ...explained.flatMap((each) =>
      paragraph(`${placeOf(document, each, stream.columns)}: ${each.reason}.`, stream),
    ),
    ...(lines === '' ? [] : paragraph(`More at lines ${lines} (--verbose says why).`, stream)),
    ...(suggestion === undefined ? [] : paragraph(suggestion, stream).map(stream.style.added)),
  ];
}

/** Formats the reason of an obstacle, and its line of the source with carets below it. */
export function obstacleLines(
  document: PlanDocument,
  obstacle: Obstacle,
  stream: Stream,
): readonly string[] {
  const { program } = document;
  const { reason, span } = obstacle;
  const { columns, style } = stream;
  const index = lineIndex(program.text);
  const whole = lineSpan(index, positionAt(index, span.start).line);
  const part = (from: number, to: number): string =>
    visible(program.text.slice(from, Math.min(to, whole.end)).replaceAll('\t', ' '));
  const place = placeOf(document, obstacle, columns);
  const room = Math.max(10, columns - indent.length - stringWidth(place) - 3);
  const marked = part(span.start, span.end);
  const after = part(span.end, whole.end);
  // A line that is too long loses its start, so that the marked text stays visible.
  const start = part(whole.start, span.start).trimStart();
  const kept = Math.max(Math.floor(room / 3), room - stringWidth(marked + after));
  const before = stringWidth(start) <= kept ? start : `…${start.slice(1 - kept)}`;
  const offset = stringWidth(before);
  const carets = '^'.repeat(Math.max(1, Math.min(stringWidth(marked), room - offset)));
  const gutter = (label: string): string => indent + style.faint(`${label} |`);
  return [
    ...paragraph(asSentence(reason), stream),
    `${gutter(place)} ${truncate(before + marked + after, room)}`,
    `${gutter(' '.repeat(stringWidth(place)))} ${' '.repeat(offset)}${style.changed(carets)}`,
  ];
}

function paragraph(text: string, { columns }: Stream): readonly string[] {
  return wrap(text, columns - indent.length).map((line) => indent + line);
}
