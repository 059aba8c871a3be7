/** Formats where the bottleneck of a plan spends its time. */

import { sortedBy } from '../../../base/order.ts';
import { visible } from '../../../base/snippet.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { indented, table, truncate } from '../terminal/layout.ts';
import { field, labelWidth } from './common.ts';

/**
 * Lists the most expensive clauses, and any other work that takes more time than they do together.
 * Clauses are left out to fit `linesMax`, but never the first.
 */
export function bottleneckTimeLines(
  { bottleneckTime, program }: PlanDocument,
  columns: number,
  linesMax: number,
): readonly string[] {
  if (bottleneckTime === undefined) return [];
  const { role, clauses, messages, disk, fullTicks } = bottleneckTime;
  const inClauses = { name: 'clauses', share: 1 - messages - disk - fullTicks };
  const others = [
    { name: 'receiving and sending', share: messages },
    { name: 'the disk', share: disk },
    { name: 'tick overhead', share: fullTicks },
  ].filter(({ share }) => share > inClauses.share);
  const parts = [...sortedBy(others, ({ share }) => -share), inClauses].map(
    ({ name, share }) => `${shareText(share)} on ${name}`,
  );
  const summary = `${role} spends ${parts.join(', ')}${clauses.length > 0 ? ':' : ''}`;
  const head = field('Time', [summary], columns);
  const rows = clauses
    .slice(0, Math.max(1, linesMax - head.length))
    .map(({ file, line, span, share }) => [
      shareText(share),
      `${truncate(file.replace(/\.ir$/, ''), Math.floor(columns / 4))}.ir:${line}`,
      statementText(program.text.slice(span.start, span.end)),
    ]);
  const lines = indented(table(rows, ['right'], 2), labelWidth);
  return [...head, ...lines.map((line) => truncate(line, columns))];
}

/** The span of a generated clause is the name that it was generated for. */
function statementText(text: string): string {
  return /^\w+$/.test(text) ? `(generated for \`${text}\`)` : visible(text.replace(/\s+/g, ' '));
}

function shareText(share: number): string {
  return share < 0.005 ? '<1 %' : `${Math.round(100 * share)} %`;
}
