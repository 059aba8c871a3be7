/** Renaming keeps the meaning of a program, or is refused with a reason. */

import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { filesOf } from '../../../src/base/linked-source.ts';
import type { Source } from '../../../src/base/source.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { modelOf, namespaceAt } from '../../../src/tools/lsp/model.ts';
import { type Definition, namesOf } from '../../../src/tools/lsp/names.ts';
import { rename } from '../../../src/tools/lsp/rename.ts';
import { programOf, shippedNames, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { edited, inSample, sample } from './support.ts';

/** Returns the renamed sample, or the reason for a refusal. */
function renamed(excerpt: string, name: string, text: string = sample): string {
  const [model, offset] = inSample(excerpt, text);
  const result = rename(model, offset, name, [model]);
  return result.kind === 'ok' ? edited(text, result.value) : result.error;
}

/** Renames each chosen name, and compares the compiled programs token by token. */
function renameEach(source: Source, choose: (all: Definition[]) => Iterable<Definition>): void {
  const model = modelOf(source);
  const tokens = (text: string): readonly string[] =>
    printProgram(programOf({ ...source, text })).match(/\w+|[^\w\s]/g) ?? [];
  const before = tokens(source.text);
  const chosen = [...choose([...namesOf(model).definitions.values()])];
  expect(chosen.length).toBeGreaterThan(10);
  for (const { name, kind, span } of chosen) {
    const result = rename(model, name.span.start, 'zzq', [model]);
    // The contract of a log fixes the names of its ports, and of the parameter `f`.
    const isFixed =
      source.text.startsWith('port ', span.start) ||
      (kind === 'parameter' && name.text === 'f' && namespaceAt(model, span.start).log !== null);
    if (isFixed) {
      expect(result.kind, name.text).toBe('err');
      continue;
    }
    if (result.kind === 'err') throw new Error(result.error);
    // The source is linked already, so all edits are in one text.
    const text = edited(source.text, result.value);
    expect(text).toContain('zzq');
    // Generated names contain the renamed one, or had a suffix to differ from it.
    const capitalized = name.text.replace(/^./, (first) => first.toUpperCase());
    const stem = (token: string): string =>
      token
        .replace('zzq', name.text)
        .replace('Zzq', capitalized)
        .replace(/(?<=[a-z])_?\d*$/, '');
    expect(tokens(text).map(stem), `${kind} ${name.text}`).toEqual(before.map(stem));
  }
}

const sampleSource = { name: 'sample.ir', text: sample };

test('renaming one name of each kind changes nothing else', () => {
  renameEach(sampleSource, (all) => new Map(all.map((each) => [each.kind, each])).values());
});

for (const source of [sampleSource, ...shippedNames().map(shippedSource)]) {
  test(`renaming any name in ${source.name} changes nothing else`, soak, () => {
    // A linked text also has the templates, and a log that is found by the name of its file.
    const { end } = at(filesOf(source), 0);
    renameEach(source, (all) => all.filter(({ span }) => span.start < end));
  });
}

test('renaming a punned field or its variable spells out the pun', () => {
  const field = renamed('{ §term: int, cmd', 'epoch');
  expect(field).toContain('Entry {epoch: term, cmd}) :- append(_, s, term, cmd)');
  expect(field).toContain('max<e.epoch>');
  expect(field).toContain('v.term');
  expect(renamed('Entry {§term, cmd}', 't')).toContain('{term: t, cmd}) :- append(_, s, t, cmd)');
});

test('relations of several roles are renamed together only if an invariant ties them', () => {
  expect(renamed('§fresh(s) :- copy', 'novel')).toBe(sample.replaceAll('fresh', 'novel'));
  const untied = sample.replace(/^invariant .*/m, '');
  expect(renamed('§fresh(s) :- copy', 'novel', untied).match(/novel/g)).toHaveLength(2);
});

test.each([
  ['§log(s: Slot', 'persist', 'it is a keyword'],
  ['§next = v', 'me', 'it is a keyword'],
  ['§next = v', '1x', 'a name consists of'],
  ['§next = v', '_', 'a name consists of'],
  ['§log(s: Slot', 'ask', '`ask` is declared twice'],
  ['§log(s: Slot', 'newest', 'would change its meaning'],
  ['§next = v', 's', '`next` at main.ir:28 would change its meaning'],
  ['limit(§n)', 'quorum', 'would change its meaning'],
  ['param §quorum', 'n', 'would change its meaning'],
  ['§log(s: Slot', 'idle', '`idle` at main.ir:43 would change its meaning'],
  ['function §below', 'max', 'Cannot rename'],
  ['= §max(a', 'top', 'Only names that the program declares'],
])('renaming %s to %s is refused', (excerpt, name, reason) => {
  expect(renamed(excerpt, name)).toContain(reason);
});

test('an error blocks a renaming only if it may hide an occurrence', () => {
  const unparsed = sample.replace(':- log(_, e)', ':- log(_, e');
  expect(renamed('§log(s: Slot', 'book', unparsed)).toMatch(/fix the error at main.ir:25 first/);
  const mistyped = sample.replace(':- log(_, e)', ':- lgo(_, e)');
  expect(renamed('{ §term: int, cmd', 'epoch', mistyped)).toContain('fix the error');
  expect(renamed('timer §beat', 'pulse', mistyped)).toBe(mistyped.replaceAll('beat', 'pulse'));
});
