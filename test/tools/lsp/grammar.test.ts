/** The TextMate grammar, run by the engine that VS Code uses. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import oniguruma from 'vscode-oniguruma';
import textmate from 'vscode-textmate';
import { filesOf } from '../../../src/base/linked-source.ts';
import {
  aggregateWords,
  itemWords,
  reservedWords,
} from '../../../src/language/syntax/parse/keywords.ts';
import { lex } from '../../../src/language/syntax/parse/lexer.ts';
import { modelOf } from '../../../src/tools/lsp/model.ts';
import { namesOf } from '../../../src/tools/lsp/names.ts';
import { root } from '../../support/files.ts';
import { codeBlocks } from '../../support/markdown.ts';
import { shippedSource } from '../../support/protocols.ts';
import { sample } from './support.ts';

const read = (path: string): Buffer => readFileSync(join(root, path));
const grammarText = read('src/tools/lsp/vscode/ir.tmLanguage.json').toString();
await oniguruma.loadWASM(read('node_modules/vscode-oniguruma/release/onig.wasm'));
const grammar = await new textmate.Registry({
  onigLib: Promise.resolve(oniguruma),
  loadGrammar: async () => JSON.parse(grammarText),
}).loadGrammar('source.compart');

/** Returns the innermost scope of each character. No construct spans lines. */
function scopesOf(text: string): readonly string[] {
  return text.split('\n').flatMap((line) => {
    const tokens = grammar?.tokenizeLine(line, null).tokens ?? [];
    const scopeAt = (column: number): string =>
      tokens.findLast(({ startIndex }) => startIndex <= column)?.scopes.at(-1) ?? '';
    return Array.from({ length: line.length + 1 }, (_, column) => scopeAt(column));
  });
}

const isKeyword = (scope = ''): boolean =>
  /^(keyword|storage|support|constant\.language|variable\.language)/.test(scope);

test('the grammar has exactly the keywords of the parser and of the documented grammar', () => {
  const ebnf =
    codeBlocks('docs/reference/language.md').find(({ info }) => info[0] === 'ebnf')?.text ?? '';
  const documented = ebnf.match(/(?<=")[a-z]+(?=")/g) ?? [];
  const expected = new Set([...documented, ...reservedWords, ...itemWords, ...aggregateWords]);
  const { patterns }: { patterns: { match?: string }[] } = JSON.parse(grammarText);
  const words = patterns.flatMap(
    ({ match = '' }) => match.replace(/\\./g, ' ').match(/[a-z]{2,}/g) ?? [],
  );
  expect(new Set(words)).toEqual(expected);
});

test.each([{ name: 'sample.ir', text: sample }, ...['paxos', 'raft', 'kvs'].map(shippedSource)])(
  'the grammar and the parser agree on each token of $name',
  (source) => {
    const scopes = scopesOf(source.text);
    const { occurrences } = namesOf(modelOf(source));
    const templates = filesOf(source).filter(({ path }) => path.startsWith('std/'));
    const names = new Map(occurrences.map(({ span, targets }) => [span.start, targets.length]));
    const { kinds, starts, ends, comments } = lex(source.text, 0);
    const wrong = starts.flatMap((start, index) => {
      // The templates are linked into the text, but declare nothing that a program can name.
      if (templates.some((file) => file.start <= start && start < file.end)) return [];
      const [kind, scope = ''] = [kinds[index], scopes[start]];
      // A word that the parser takes for no name is a keyword. Built-in names can be either.
      const agrees =
        kind === 'name'
          ? names.get(start) === 0 || isKeyword(scope) !== names.has(start)
          : (kind === 'string') === /^string/.test(scope) &&
            (kind !== 'int' || /numeric/.test(scope));
      return agrees ? [] : [`${source.text.slice(start, ends[index])} at ${start}: ${scope}`];
    });
    expect(wrong).toEqual([]);
    for (const { span } of comments) expect(scopes[span.start]).toMatch(/^comment/);
  },
);

test.each([
  ['role §server {', 'entity.name.type'],
  ['§ask@p(x) :~ r(x)', 'entity.name.function'],
  ['ask@§p(x) :~ r(x)', 'variable.other'],
  ['r(x) §:+ r(x)', 'keyword.control.clause'],
  ['r("a §// b")', 'string.quoted.double'],
  ['r("§\\q")', 'invalid.illegal.escape'],
])('%s has the scope %s', (marked, scope) => {
  expect(scopesOf(marked.replace('§', ''))[marked.indexOf('§')]).toBe(`${scope}.compart`);
});
