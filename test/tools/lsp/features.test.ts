/** Navigation, hover, completion, formatting and quick fixes, as functions of a text. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { completionsAt } from '../../../src/tools/lsp/completion.ts';
import { formatted, quickFix } from '../../../src/tools/lsp/edits.ts';
import { hoverAt } from '../../../src/tools/lsp/hover.ts';
import { modelOf, type Place } from '../../../src/tools/lsp/model.ts';
import { definitionsAt, referencesAt } from '../../../src/tools/lsp/navigation.ts';
import { rename } from '../../../src/tools/lsp/rename.ts';
import { shippedSource } from '../../support/protocols.ts';
import { soakUnless } from '../../support/tiers.ts';
import { atCursor, edited, inSample, sample } from './support.ts';

/** Returns the text from a place to the end of its line. */
const rest = ({ file, span }: Place): string => file.text.slice(span.start).split('\n')[0] ?? '';

test.each([
  ['server[§quorum]', ['quorum = f + 1']],
  ['x < §f', ['f: int): bool']],
  ['key (§s)', ['s: Slot, e: Entry']],
  ['by (§s)', ['s: Slot): server -> backup']],
  ['t: To§p', ['Top(a']],
  ['§newest(term)', ['newest(max']],
  ['max<§e.term>', ['e)']],
  ['e.§term', ['term: int, cmd']],
  ['v.term§ +', ['term: int, yes']],
  ['({§term: 0', ['term: int, yes']],
  ['Entry {§term, cmd}', ['term: int, cmd', 'term, cmd)']],
  ['(s, §Current)', ['Current }\nenum']],
  ['§Status.Stale', ['Status {']],
  ['idle(s) :- §fresh(s)', ['fresh(s) :- copy']],
  ['positive: §fresh', ['fresh(s) :- ask', 'fresh(s) :- copy']],
  ['=> §k <', ['k = count']],
  ['to §server', ['server[']],
  ['ask(me, §id)', []],
  ['§below(3)', []],
])('the definition of %s', (excerpt, expected) => {
  const found = definitionsAt(...inSample(excerpt));
  const starts = found.map(({ span }, index) => sample.substr(span.start, expected[index]?.length));
  expect(starts).toEqual(expected);
});

test('references stay within the role, and can leave out the declaration', () => {
  const [model, offset] = inSample('§fresh(s) :- copy');
  const uses = ['fresh(s)', 'fresh(s) => s >= 0'];
  expect(referencesAt(model, offset, [model], { includeDeclaration: false }).map(rest)).toEqual(
    uses,
  );
  expect(referencesAt(model, offset, [model], { includeDeclaration: true })).toHaveLength(3);
});

test('names resolve in a clause that does not parse', () => {
  const [model, offset] = atCursor(sample.replace(':- log(_, e)', ':- l§og(_, e'));
  expect(definitionsAt(model, offset).map(rest)).toEqual(['log(s: Slot, e: Entry) key (s)']);
  expect(hoverAt(model, offset)?.markdown).toContain('relation log(');
});

test.each([
  ['every §quorum', ['param quorum = f + 1\n', 'A majority.', 'Value: 2']],
  ['§below(s, n)', ['function below(', 'True if x\\<y.']],
  ['votes(§v, _)', ['v: Vote']],
  ['§next = v', ['next: int']],
  ['§sizes(s, _)', ['relation sizes(s: int, column1: int)', 'Key: `(s)`']],
  ['§fresh(s) :- ask', ['Monotone: no; ', '`log`', 'an event']],
  ['persist §idle', ['Lifetime: persistent\n', 'Monotone: yes']],
  ['§ask(c, s)', ['never lost, never duplicated, ordered per sender']],
  ['§status@c', ['may be lost, may be duplicated, unordered', '`(s) -> is`']],
  ['§backup(p)', ['role backup[2] parts 2\n', 'Monotone: ', 'Functional: no']],
  ['= §max(a', ['max(a: ']],
])('the hover of %s', (excerpt, parts) => {
  const markdown = hoverAt(...inSample(excerpt))?.markdown;
  for (const part of parts) expect(markdown).toContain(part);
});

describe('completion', () => {
  const labels = (marked: string): readonly string[] =>
    completionsAt(...atCursor(marked)).map(({ label }) => label);
  const inRole = (line: string): string => sample.replace('  newest(max', `  ${line}\n$&`);

  test.each([
    [inRole('r(e) :- log(_, e), e.§'), ['term', 'cmd']],
    [inRole('r(v) :- votes(v, _), below(v.y§'), ['term', 'yes']],
    [inRole('r(e.§'), ['term', 'cmd', 'term', 'yes']],
    [inRole('r(Status.§'), ['Stale', 'Current']],
    [inRole('r(s) :- log(s, Entry {term, §'), ['term', 'cmd']],
    [inRole('persist §'), ['newest', 'fresh', 'sizes', 'log', 'votes']],
    [inRole('relation §'), []],
    [inRole('// see §'), []],
    [inRole('r("a §'), []],
    [`${sample}channel c(x: int): client -> §`, ['client', 'server', 'backup']],
  ])('case %# proposes exactly what fits', (text, expected) => {
    expect(labels(text)).toEqual(expected);
  });

  test.each([
    [inRole('r(slot) :- log(slot, entry), §'), 'slot entry newest ask beat abs f', 'idle v'],
    [inRole('r(slot) :- log(slot, _),\n    sl§'), 'slot log', 'relation sl'],
    [inRole('r(§) :- log(slot, _)'), 'slot', 'e'],
    [inRole('§'), 'relation persist log copy', 'role idle s'],
    [inRole('relation r(x: list<§'), 'Entry int server', 'log'],
    [sample.replace('persist idle', 'x(s) :- §'), 'idle copy', 'log ask'],
    [`${sample}role open {\n  seen(x) :- copy(x)\n  other(y) :- §`, 'y seen', 'x log'],
    [`${sample}§`, 'role channel log', 'idle relation'],
    [`${sample}invariant i: §`, 'log idle ask', 'role'],
    [`${sample}channel c(x: int): client -> server §`, 'reliable by', 'log'],
  ])('case %# proposes what is in scope', (text, included, excluded) => {
    const found = labels(text);
    expect(found).toEqual(expect.arrayContaining(included.split(' ')));
    expect(excluded.split(' ').filter((label) => found.includes(label))).toEqual([]);
  });
});

describe('in a log', () => {
  const text = shippedSource('paxos').text;
  const cursor = (marked: string) => atCursor(text.replace(marked.replace('§', ''), marked));
  const declarationAt = (marked: string): string | undefined =>
    hoverAt(...cursor(marked))?.markdown.split('\n')[1];

  test('a name refers to the declaration in its own namespace', () => {
    expect(declarationAt('replicated by §paxos {')).toBe('log paxos<T>');
    expect(declarationAt('command(x) :- §propose(x)')).toBe('port propose(x: T)');
    expect(declarationAt('command(x) :- propose(§x)')).toBe('x: T');
  });

  test("completion proposes its names, and not the program's", () => {
    const labels = completionsAt(...cursor('command(x) :- §propose(x)')).map(({ label }) => label);
    expect(labels).toEqual(expect.arrayContaining(['propose', 'relayed', 'above', 'acceptor']));
    expect(labels.filter((label) => ['put', 'cell', 'store'].includes(label))).toEqual([]);
  });
});

test('formatting keeps line ends and the byte order mark, and needs a text that parses', () => {
  const text = '\uFEFFparam  a=1 // One.\r\nparam b=2';
  expect(formatted({ name: '', text })).toBe('\uFEFFparam a = 1 // One.\r\nparam b = 2\r\n');
  expect(formatted({ name: '', text: 'param =' })).toBeNull();
});

test.each([
  [':- append(', ':- apend('],
  ['e: Entry)', 'e: Entyr)'],
  ['Status.Stale', 'Status.Stal'],
  ['e.term', 'e.trem'],
  ['= max(a', '= mxa(a'],
  ['invariant positive', 'invarant positive'],
])('a quick fix restores %s', (right, wrong) => {
  const text = sample.replace(right, wrong);
  const model = modelOf({ name: 'main.ir', text });
  const fixes = model.diagnostics.flatMap((found) => quickFix(model, found) ?? []);
  expect(edited(text, fixes)).toBe(sample);
});

for (const numRuns of [40, 2000]) {
  test(`no feature throws on ${numRuns} damaged texts`, soakUnless(numRuns === 40), () => {
    const pieces = ['', '.', '{', '}', '(', '"', '\r', '😀', ' role ', ':-', '\n// #file a\n', 'x'];
    const damage = fc.tuple(fc.nat(sample.length), fc.nat(30), fc.constantFrom(...pieces));
    const property = fc.property(damage, fc.nat(20), ([start, length, piece], shift) => {
      const text = sample.slice(0, start) + piece + sample.slice(start + length);
      const [model, offset] = [
        modelOf({ name: 'main.ir', text }),
        Math.min(start + shift, text.length),
      ];
      for (const feature of [hoverAt, definitionsAt, completionsAt]) feature(model, offset);
      rename(model, offset, 'other', [model]);
      for (const found of model.diagnostics) quickFix(model, found);
    });
    fc.assert(property, { numRuns, seed: 1 });
  });
}

test.each([
  ['persist asked', ['Consistency: **confluent**', 'Stream: carries the same facts']],
  ['', ['**may be order-dependent**', '`ask` is not kept', 'sensitive to order']],
])('the hover of an output with "%s" shows its consistency', (persist, parts) => {
  const text = `role client external
role server {
  known(x) :- tell(x) persist known
  asked(c, x) :- ask(c, x) ${persist}
  §yes@c(x) :~ asked(c, x), known(x)
}
channel tell(x: int): client -> server
channel ask(c: client, x: int): client -> server
channel yes(x: int): server -> client`;
  for (const part of parts) expect(hoverAt(...atCursor(text))?.markdown).toContain(part);
});
