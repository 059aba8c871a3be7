/** Fuzzes the front end: any text yields a program or diagnostics, never an exception. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { format } from '../../../src/language/syntax/format.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { printChecked } from '../../../src/language/syntax/round-trip.ts';
import { shippedNames, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const seed = 20251122;

const programs = shippedNames().map((name) => shippedSource(name).text);

/** Valid and invalid fragments to insert into programs. */
const fragments = [
  ...[
    'role',
    'relation',
    'channel',
    'persist',
    'until',
    'invariant',
    'workload',
    'issue',
    'static',
  ],
  ...['if', 'then', 'else', 'me', '_', 'stable', 'after', 'since', 'default', 'over', 'key', 'fd'],
  ...['count<x>', 'max<x, y>', 'index<x>', 'set<int>', 'map<int, or>', 'lex<int, max<int>>'],
  ...[':-', ':+', ':~', '=>', '->', '@', '!', '(', ')', '{', '}', '[', ']', '<', '>', ',', '='],
  ...['0', '-1', '99999999999999999999', '"text"', '"open', '// comment\n', '\n\n', '#', ';', '.0'],
  ...['param f = f', 'type T', 'function g(x: int): int = x', 'timer t every 3', 'init r(1)'],
  ...[
    'import "a.ir"',
    'enum E { A, B }',
    'type R = { x: int }',
    'R {x}',
    '.x',
    ' in ',
    '[]',
    'E.A',
  ],
  ...['not', '&&', '||', '%', '/', 'x', 'f', 'leader', 'votes', '\u0000', 'é', '𝒳', '\r', '\t'],
];

/** Shipped programs with up to six random insertions, deletions and replacements. */
const mutated = fc
  .record({
    program: fc.constantFrom(...programs),
    edits: fc.array(
      fc.record({
        at: fc.double({ min: 0, max: 1, noNaN: true }),
        length: fc.nat({ max: 40 }),
        insert: fc.oneof(fc.constantFrom(...fragments), fc.constant('')),
        keep: fc.boolean(),
      }),
      { minLength: 1, maxLength: 6 },
    ),
  })
  .map(({ program, edits }) =>
    edits.reduce((text, { at, length, insert, keep }) => {
      const start = Math.floor(at * text.length);
      const removed = text.slice(start, start + length);
      return text.slice(0, start) + insert + (keep ? removed : '') + text.slice(start + length);
    }, program),
  );

/**
 * Shipped programs with comments and line breaks inserted between tokens, which keeps them valid.
 */
const commented = fc
  .record({
    program: fc.constantFrom(...programs),
    places: fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { minLength: 1, maxLength: 12 }),
    text: fc.constantFrom(
      ' // why\n',
      '\n\n// alone\n\n',
      '\n',
      '\n\n\n',
      ' // end, of: all\n  // two\n',
    ),
  })
  .map(({ program, places: positions, text }) => {
    const words = program.split(/(?<=[ ,({\n])(?=[A-Za-z_!(])/);
    const at = new Set(positions.map((position) => Math.floor(position * words.length)));
    const isOutside = (index: number): boolean => {
      const before = words.slice(0, index).join('');
      return !before.slice(before.lastIndexOf('\n') + 1).includes('//');
    };
    return words.map((word, i) => (at.has(i) && isOutside(i) ? text + word : word)).join('');
  });

const tokenSoup = fc
  .array(fc.constantFrom(...fragments), { maxLength: 60 })
  .map((pieces) => pieces.join(' '));

const bytes = fc.uint8Array({ maxLength: 400 }).map((array) => new TextDecoder().decode(array));

const texts = fc.oneof(mutated, tokenSoup, bytes, fc.string({ unit: 'binary', maxLength: 200 }));

function source(text: string): { readonly name: string; readonly text: string } {
  return { name: 'fuzz.ir', text };
}

test('any text gives a program, or diagnostics whose spans lie within the text', () => {
  fc.assert(
    fc.property(texts, (text) => {
      const loaded = loadProgram(source(text));
      if (loaded.kind === 'ok') return;
      expect(loaded.error.some((found) => found.severity === 'error')).toBe(true);
      for (const { span } of loaded.error) {
        if (span === undefined) continue;
        expect(span.start).toBeGreaterThanOrEqual(0);
        expect(span.end).toBeLessThanOrEqual(text.length);
        expect(span.start).toBeLessThanOrEqual(span.end);
      }
    }),
    { seed, numRuns: 300 },
  );
});

test('formatting is idempotent and preserves comments and diagnostics', soak, () => {
  let formatted = 0;
  fc.assert(
    fc.property(fc.oneof(texts, { weight: 3, arbitrary: commented }), (text) => {
      const once = format(source(text));
      if (once.kind === 'err') return;
      formatted += 1;
      const twice = format(source(once.value));
      expect(twice).toEqual(once);
      expect(comments(once.value)).toEqual(comments(text));
      expect(codesOf(once.value)).toEqual(codesOf(text));
    }),
    { seed, numRuns: 300 },
  );
  expect(formatted).toBeGreaterThan(100);
});

test('every program that loads survives a round trip through the printer', soak, () => {
  let printed = 0;
  fc.assert(
    fc.property(fc.oneof(mutated, commented), (text) => {
      const loaded = loadProgram(source(text));
      if (loaded.kind === 'err') return;
      printed += 1;
      const { program } = loaded.value;
      const isExpansion = program.display !== undefined;
      // An expansion has clause ids and variable names that no text gives it. `printChecked`
      // compares all the rest.
      const canonical = isExpansion ? printChecked(program) : printProgram(program);
      if (!isExpansion) {
        const again = loadProgram(source(canonical));
        expect(again.kind === 'ok' && again.value.program).toEqual(program);
      }
      expect(format(source(canonical))).toEqual({ kind: 'ok', value: canonical });
    }),
    { seed, numRuns: 200 },
  );
  expect(printed).toBeGreaterThan(50);
});

/** Returns the comments of a text, sorted because the formatter may move them. */
function comments(text: string): readonly string[] {
  const strings = /"(?:[^"\\\n\r]|\\[^\n\r])*"/g;
  const found = text.replace(strings, '""').match(/\/\/[^\n\r]*/g) ?? [];
  return found.map((comment) => comment.trimEnd()).sort();
}

function codesOf(text: string): readonly string[] {
  const loaded = loadProgram(source(text));
  const diagnostics = loaded.kind === 'ok' ? loaded.value.warnings : loaded.error;
  return diagnostics.map((found) => found.code).sort();
}
