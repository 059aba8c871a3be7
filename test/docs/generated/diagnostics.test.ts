/** Generates the reference of diagnostics from their tables. `npm run reference` rewrites it. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { compareStrings } from '../../../src/base/order.ts';
import { queryMessages } from '../../../src/engine/provenance/messages.ts';
import { historyMessages } from '../../../src/engine/verify/history/client-history.ts';
import { classMessages } from '../../../src/frontends/class/messages.ts';
import { dedalusMessages } from '../../../src/frontends/import/dedalus/messages.ts';
import { dfirMessages as dfirImportMessages } from '../../../src/frontends/import/dfir/messages.ts';
import { trialMessages } from '../../../src/frontends/import/trial.ts';
import { liftMessages } from '../../../src/frontends/lift/messages.ts';
import { codecMessages, planMessages } from '../../../src/language/plan/messages.ts';
import { syntaxMessages } from '../../../src/language/syntax/messages.ts';
import { costModelMessages } from '../../../src/optimizer/extract/messages.ts';
import { latticeMessages } from '../../../src/optimizer/lattice/messages.ts';
import { dfirMessages } from '../../../src/service/dfir/messages.ts';
import { apiMessages } from '../../../src/tools/api/messages.ts';
import { commandMessages } from '../../../src/tools/cli/messages.ts';
import { filesUnder, root } from '../../support/files.ts';
import { page, prose, table } from './markdown.ts';

const tables = [
  queryMessages,
  historyMessages,
  classMessages,
  dedalusMessages,
  dfirImportMessages,
  trialMessages,
  liftMessages,
  planMessages,
  codecMessages,
  syntaxMessages,
  costModelMessages,
  latticeMessages,
  dfirMessages,
  apiMessages,
  commandMessages,
];

const described = tables
  .flatMap(({ descriptions }) => [...descriptions])
  .sort(([a], [b]) => compareStrings(a, b));

/** The sections of the page, by the prefix of their codes. */
const headings = {
  IR00: 'Characters and literals',
  IR01: 'Syntax',
  IR02: 'Names',
  IR03: 'Types',
  IR04: 'Stratification and time',
  IR05: 'Roles and channels',
  IR06: 'Invariants and workloads',
  IR07: 'Unused declarations',
  IR08: 'Replication',
  RW: 'Lattice laws',
  CL: 'Classes',
  LF: 'Lifting',
  DD: 'Importing Dedalus',
  DF: 'Importing DFIR',
  IM: 'The trial run of an import',
  PL: 'Plans',
  CM: 'Cost models and placement',
  PV: 'Questions about facts',
  JU: 'Client histories',
  CF: 'The command line and its files',
};

const sections = Object.entries(headings).map(([prefix, heading]) => ({
  heading,
  entries: described.filter(([code]) => code.startsWith(prefix)),
}));

test('the page has every code of the source exactly once', () => {
  const used = filesUnder('src', ['.ts']).flatMap(
    (path) => readFileSync(join(root, path), 'utf8').match(/\b[A-Z]{2}0\d{3}\b/g) ?? [],
  );
  const listed = sections.flatMap(({ entries }) => entries.map(([code]) => code));
  expect(listed.sort()).toEqual([...new Set(used)].sort());
});

test('the reference of diagnostics is current', async () => {
  const text = page('Diagnostics', 'the tables of `defineMessages`', [
    prose(`A diagnostic starts with its code, as in \`error[IR0201]\`. The message names the place,
      and often has more specific advice than this page. A warning does not stop the command.`),
    ...sections.flatMap(({ heading, entries }) => {
      const rows = entries.map(([code, { title, remedy, severity }]) => [
        code,
        severity === 'warning' ? `${title} (warning)` : title,
        remedy,
      ]);
      return [`## ${heading}`, table(['Code', 'Problem', 'Remedy'], rows)];
    }),
  ]);
  await expect(text).toMatchFileSnapshot(join(root, 'docs/reference/diagnostics.md'));
});
