/**
 * Checks docs/reference/language.md: its examples, its list of built-in functions and its table of
 * diagnostics.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { builtinNames, builtins, printSignature } from '../../../src/language/ir/builtins.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { format } from '../../../src/language/syntax/format.ts';
import type { ImportReader } from '../../../src/language/syntax/link.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { syntaxMessages } from '../../../src/language/syntax/messages.ts';
import { printedPartOf } from '../../../src/language/syntax/round-trip.ts';
import { readImport as readShipped } from '../../support/protocols.ts';

const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/language.md'), 'utf8');

interface Example {
  readonly section: string;
  /** The error code that the example must produce, or empty if it is valid. */
  readonly code: string;
  readonly text: string;
}

const examples = examplesOf(page);

/** Supplies the blocks that are marked with a file name, and the shipped logs and templates. */
const readImport: ImportReader = (path, ...rest) => {
  const text = page.split(`\`\`\`ir ${path}\n`)[1]?.split('```')[0];
  return text === undefined ? readShipped(path, ...rest) : ok(text);
};

function examplesOf(text: string): readonly Example[] {
  const found: Example[] = [];
  let section = '';
  for (const part of text.split(/^(?=## |```ir)/m)) {
    section = /^## (.*)$/m.exec(part)?.[1] ?? section;
    const block = /^```ir ?(\w*)\n([\s\S]*?)^```$/m.exec(part);
    if (block !== null) found.push({ section, code: block[1] ?? '', text: block[2] ?? '' });
  }
  return found;
}

test('every section about a construct has an example', () => {
  expect(examples.length).toBeGreaterThan(40);
  const sections = [...page.matchAll(/^## (.*)$/gm)].map((match) => match[1] ?? '');
  const without = sections.filter((name) => !examples.some(({ section }) => section === name));
  expect(without).toEqual(['Grammar', 'Semantics', 'Limits', 'Layout', 'Diagnostics']);
});

test.each(examples)('the example gives the documented result: $section $code', ({ code, text }) => {
  const source = { name: 'example.ir', text };
  const loaded = loadProgram(source, { readImport });
  const diagnostics = loaded.kind === 'ok' ? loaded.value.warnings : loaded.error;
  const errors = diagnostics.filter((found) => found.severity === 'error');
  if (code === '') expect(diagnostics.map((found) => found.message)).toEqual([]);
  else expect([...new Set(errors.map((found) => found.code))]).toEqual([code]);
  const formatted = format(source);
  if (formatted.kind === 'ok') expect(formatted.value).toBe(text);
});

test.each(examples.filter(({ code }) => code === ''))(
  'the example survives a round trip through the printer: $section',
  ({ text }) => {
    const loaded = loadProgram({ name: 'example.ir', text }, { readImport });
    if (loaded.kind === 'err') throw new Error('the example does not load');
    const printed = { name: 'example.ir', text: printProgram(loaded.value.program) };
    const again = loadProgram(printed);
    expect(again.kind === 'ok' && again.value.program).toEqual(printedPartOf(loaded.value.program));
    expect(format(printed)).toEqual({ kind: 'ok', value: printed.text });
  },
);

test('every built-in function is documented with the signatures and text of the registry', () => {
  for (const name of builtinNames) {
    for (const signature of builtins[name].signatures) {
      expect(page).toContain(`\`${printSignature(name, signature)}\``);
    }
    expect(page).toContain(builtins[name].doc);
  }
});

test('the table of diagnostics lists exactly the defined codes and titles, in order', () => {
  const listed = [...page.matchAll(/^\| (IR\d{4}) \| (.*) \|$/gm)].map((row) => [row[1], row[2]]);
  const known = [...syntaxMessages.titles].sort(([a], [b]) => (a < b ? -1 : 1));
  expect(listed).toEqual(known);
});
