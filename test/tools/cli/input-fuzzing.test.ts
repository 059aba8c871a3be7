/**
 * Fuzzes the command line with damaged programs and plans. Every command must exit with a
 * documented status, report errors with a code and location, and never print a stack trace.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { shippedNames, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { type CommandResult, freshFolder, run } from './support.ts';

const seed = 20261123;
const internalError = /internal error|undefined|\[object |\bNaN\b|^\s+at .*:\d+:\d+\)?$/m;

function expectCleanExit({ status, err }: CommandResult): void {
  expect([0, 1, 2, 3]).toContain(status);
  expect(err).not.toMatch(internalError);
  if (status === 2) expect(err).toMatch(/^error\[[A-Z]{2}\d{4}\]: /m);
}

beforeAll(async () => {
  freshFolder();
  await run('voting.ir', '--no-save', '--out', 'whole.json');
});

const words = /\s+|\w+|"[^"]*"|:[-+~]|[^\s\w]/g;
const texts = shippedNames().map((name) => shippedSource(name).text.match(words) ?? []);
// There are too many words to pass as arguments.
const allWords = texts.flat();
const anyWord = fc.mapToConstant({ num: allWords.length, build: (index) => allWords[index] ?? '' });
const odd = ['0', '-1', '99999999999999999999', '""', '\0', '(', '!', '//', 'until', ':+', '_'];

const damagedProgram = fc
  .record({
    program: fc.constantFrom(...texts),
    edits: fc.array(
      fc.record({
        at: fc.double({ min: 0, max: 0.999, noNaN: true }),
        length: fc.nat({ max: 8 }),
        word: fc.oneof(fc.constantFrom(...odd), anyWord),
      }),
      { minLength: 1, maxLength: 3 },
    ),
  })
  .map(({ program, edits }) => {
    const left = [...program];
    for (const { at, length, word } of edits) {
      left.splice(Math.floor(at * left.length), length, word);
    }
    return left.join('');
  });

test('a damaged program is either processed or rejected with a diagnostic', soak, async () => {
  await fc.assert(
    fc.asyncProperty(damagedProgram, async (text) => {
      writeFileSync('program.ir', text);
      const checked = await run('check', 'program.ir', '--json');
      expectCleanExit(checked);
      const { files } = JSON.parse(checked.out);
      for (const each of files[0].diagnostics) expect(each).toHaveProperty('range');
      expectCleanExit(await run('fmt', '--check', 'program.ir'));
      if (checked.status !== 0) return;
      expectCleanExit(await run('sim', 'program.ir', '--commands', '4'));
      expectCleanExit(await run('optimize', 'program.ir', '--no-save', '--rules', 'relay'));
    }),
    { seed, numRuns: 50 },
  );
});

/** Lists the key paths into a JSON value, following only the first two items of each array. */
function pathsIn(value: unknown, path: readonly string[] = []): readonly (readonly string[])[] {
  if (typeof value !== 'object' || value === null) return [path];
  const entries = Object.entries(value).slice(0, Array.isArray(value) ? 2 : undefined);
  return [path, ...entries.flatMap(([key, each]) => pathsIn(each, [...path, key]))];
}

/** Copies a document with `value` at `path`. Undefined deletes the entry. */
function withValue(document: unknown, path: readonly string[], value: unknown): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (typeof document !== 'object' || document === null) return document;
  const entries = Object.entries(document).flatMap(([name, each]) => {
    if (name !== key) return [[name, each] as const];
    if (rest.length === 0 && value === undefined) return [];
    return [[name, withValue(each, rest, value)] as const];
  });
  return Array.isArray(document) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
}

test('a damaged plan is either read or rejected with a diagnostic', soak, async () => {
  const plan: unknown = JSON.parse(readFileSync('whole.json', 'utf8'));
  const values = [undefined, null, -1, 1.5, 1e308, '', 'x', true, [], {}, [null], 'sha256:0'];
  const damage = fc.record({
    place: fc.constantFrom(...pathsIn(plan)),
    value: fc.constantFrom(...values),
    command: fc.constantFrom(
      ['trace', 'plan.json'],
      ['trace', 'plan.json', '--declined'],
      ['trace', 'plan.json', '--json'],
      ['sim', 'plan.json', '--commands', '2'],
      ['emit', 'plan.json', '--format', 'mermaid'],
      ['emit', 'plan.json', '--format', 'ir'],
    ),
  });
  await fc.assert(
    fc.asyncProperty(damage, async ({ place, value, command }) => {
      writeFileSync('plan.json', JSON.stringify(withValue(plan, place, value) ?? null));
      expectCleanExit(await run(...command));
    }),
    { seed, numRuns: 300 },
  );
});
