/** The generated parts of the README and of `docs/results.md`. */

import { readFileSync } from 'node:fs';
import { draftsTable } from './drafts.ts';
import { comparisonTable, experimentTable } from './experiments.ts';
import { gainsTable, paxosSummary } from './gains.ts';
import { matrixErrors, matrixTable } from './matrix.ts';
import { expertsTable, othersTable, publishedTable } from './predictions.ts';

/** A generated part of a document. It stands between `<!-- results:NAME -->` and `<!-- end -->`. */
export interface Section {
  readonly name: string;
  /** The path of the document, from the repository root. */
  readonly document: string;
  /** Returns the Markdown of the section. */
  readonly compute: () => string | Promise<string>;
}

const tables: Readonly<Record<string, Section['compute']>> = {
  gains: gainsTable,
  matrix: matrixTable,
  errors: matrixErrors,
  http: () =>
    experimentTable('wrk', [
      'System',
      'Processes',
      'Requests/s',
      'Requests/s, 16 connections',
      'Latency in ms',
      'Idle MB',
      'Idle cores',
      'Runs',
    ]),
  references: () =>
    comparisonTable(
      ['expansion', 'groups', 'unreplicated', 'class'],
      ['Subject', 'Reference', 'Capacity', '95 % interval'],
    ),
  instances: () => experimentTable('instances', ['Keys', 'Seats per key', 'µs per call']),
  dfir: () => experimentTable('dfir', ['Program', 'Capacity on DFIR (95 % interval)']),
  experts: expertsTable,
  drafts: draftsTable,
  others: othersTable,
  published: publishedTable,
  verification: () => experimentTable('verification', ['Protocol', 'Verdict', 'States']),
  storage: () => experimentTable('storage', ['Damage', 'Started with all writes', 'Lost writes']),
  changes: () =>
    comparisonTable(
      ['campaign', 'story', 'grow', 'autoscale'],
      ['Scenario', 'Commands', 'Moves', 'Violations'],
    ),
  grow: () => experimentTable('grow', ['Phase', 'Seconds', 'Commands/s', 'Longest wait in ms']),
};

export const sections: readonly Section[] = [
  { name: 'summary', document: 'README.md', compute: paxosSummary },
  ...Object.entries(tables).map(([name, compute]) => ({
    name,
    document: 'docs/results.md',
    compute,
  })),
];

/** Splits a document around a section. Throws if the section's markers are missing. */
export function locate({ name, document }: Section): {
  readonly before: string;
  readonly content: string;
  readonly after: string;
} {
  const text = readFileSync(new URL(`../../${document}`, import.meta.url), 'utf8');
  const pattern = new RegExp(`^(.*<!-- results:${name} -->\n)(.*?)(\n<!-- end -->.*)$`, 's');
  const [, before, content, after] = pattern.exec(text) ?? [];
  // Without a line between the markers, the match would reach to the end of the next section.
  if (before === undefined || after === undefined || content?.includes('<!--') !== false) {
    throw new Error(`${document} needs <!-- results:${name} -->, some line, and <!-- end -->`);
  }
  return { before, content, after };
}
