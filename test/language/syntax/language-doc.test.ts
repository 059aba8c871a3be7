/** Checks docs/reference/language.md: the programs that it quotes, and its built-in functions. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { builtinNames, builtins, printSignature } from '../../../src/language/ir/builtins.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { format } from '../../../src/language/syntax/format.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { printedPartOf } from '../../../src/language/syntax/round-trip.ts';
import { root } from '../../support/files.ts';
import { codeBlocks, missingLines } from '../../support/markdown.ts';
import { readImport } from '../../support/protocols.ts';
import { examples } from './examples.ts';

const path = 'docs/reference/language.md';
const page = readFileSync(join(root, path), 'utf8');

test('every example of the page is an excerpt from a complete program', () => {
  const excerpts = codeBlocks(path).filter(({ info }) => info[0] === 'ir');
  const isQuoted = (excerpt: string): boolean =>
    examples.some(({ text }) => missingLines(excerpt.split('\n'), text).length === 0);
  expect(excerpts.length).toBeGreaterThan(20);
  expect(excerpts.filter(({ text }) => !isQuoted(text))).toEqual([]);
});

test.each(examples)('$name has no warnings, is formatted and survives printing', (source) => {
  const loaded = loadProgram(source, { readImport });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  expect(loaded.value.warnings).toEqual([]);
  expect(format(source)).toEqual({ kind: 'ok', value: source.text });

  const printed = { name: source.name, text: printProgram(loaded.value.program) };
  const again = loadProgram(printed);
  expect(again.kind === 'ok' && again.value.program).toEqual(printedPartOf(loaded.value.program));
  expect(format(printed)).toEqual({ kind: 'ok', value: printed.text });
});

test('every built-in function is documented with the signatures and text of the registry', () => {
  for (const name of builtinNames) {
    for (const signature of builtins[name].signatures) {
      expect(page).toContain(`\`${printSignature(name, signature)}\``);
    }
    expect(page).toContain(builtins[name].doc);
  }
});
