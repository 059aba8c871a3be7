/** Tests of linking, and of diagnostics in programs of several files. */
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import type { Diagnostic } from '../../../src/base/diagnostic.ts';
import { diagnosticsJson } from '../../../src/base/diagnostic-json.ts';
import { renderDiagnostics } from '../../../src/base/diagnostic-text.ts';
import { err, ok } from '../../../src/base/result.ts';
import type { Source } from '../../../src/base/source.ts';
import { textAt } from '../../../src/base/source.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';

const role = 'role a {\n  relation r(x: T)\n  r(x) :+ r(x)\n}\n';

function load(text: string, files: Readonly<Record<string, string>>) {
  const source = { name: 'src/main.ir', text };
  const siblings = Object.keys(files).map((path) => posix.basename(path));
  const loaded = loadProgram(source, {
    readImport: (path) => {
      const found = files[path];
      return found === undefined ? err({ reason: 'not found', siblings }) : ok(found);
    },
  });
  const diagnostics = loaded.kind === 'ok' ? loaded.value.warnings : loaded.error;
  return {
    source,
    loaded,
    diagnostics,
    lines: diagnostics.map((each) => oneLine(each, source)),
  };
}

/** Renders a diagnostic as `file:line:column: severity[CODE]: message (first help)`. */
function oneLine(diagnostic: Diagnostic, source: Source): string {
  const { severity, code, message, help } = diagnostic;
  const place = /--> (.*)/.exec(renderDiagnostics([diagnostic], source))?.[1] ?? source.name;
  const hint = help[0] === undefined ? '' : ` (${help[0].replaceAll('\n', ' ')})`;
  return `${place}: ${severity}[${code}]: ${message}${hint}`;
}

test('a file is included once, and the linked text loads without any file', () => {
  const { loaded, lines } = load('import "lib/a.ir"\nimport "./types.ir"', {
    'lib/a.ir': `import "../types.ir"\n${role}`,
    'types.ir': 'type T = int\nparam unused = 1',
  });
  expect(lines).toEqual([]);
  if (loaded.kind === 'err') throw new Error('the program does not load');
  const { source, program, spans } = loaded.value;
  expect(textAt(source, spans.clause('a.1') ?? { start: 0, end: 0 })).toBe('r(x) :+ r(x)');
  const again = loadProgram({ name: 'main.ir', text: source.text });
  expect(again.kind === 'ok' && [again.value.program, again.value.source.text]).toEqual([
    program,
    source.text,
  ]);
});

test('a missing file is reported at its import, with a spelling and no follow-on errors', () => {
  const files = { 'a.ir': '\nimport "lib/typs.ir"\nimport "lib/types"', 'lib/types.ir': '' };
  expect(load(`import "a.ir"\n${role}`, files).lines).toEqual([
    'src/a.ir:2:8: error[IR0217]: cannot import `lib/typs.ir` (did you mean `lib/types.ir`?)',
    'src/a.ir:3:8: error[IR0217]: cannot import `lib/types` (did you mean `lib/types.ir`?)',
  ]);
});

test.each([
  ['main.ir', 'main.ir imports a.ir, a.ir imports b.ir, b.ir imports main.ir'],
  ['a.ir', 'a.ir imports b.ir, b.ir imports a.ir'],
])('a cycle through %s is reported where it closes', (back, note) => {
  const { diagnostics, lines } = load('import "a.ir"', {
    'a.ir': 'import "b.ir"',
    'b.ir': `import "${back}"`,
  });
  expect(lines).toEqual([expect.stringContaining('src/b.ir:1:8: error[IR0218]')]);
  expect(diagnostics[0]?.notes).toEqual([{ message: note }]);
});

test('an unfinished declaration does not continue in the next file', () => {
  const { lines } = load(`import "a.ir"\n${role}type T =`, { 'a.ir': 'int' });
  expect(lines.map((line) => line.split(']')[0])).toEqual([
    'src/main.ir:6:9: error[IR0101',
    'src/a.ir:1:1: error[IR0114',
  ]);
});

test('a diagnostic can point into two files', () => {
  const { source, diagnostics } = load(`import "a.ir"\ntype T\n${role}`, {
    'a.ir': 'type T = int',
  });
  expect(renderDiagnostics(diagnostics, source)).toMatch(
    /--> src\/a\.ir:1:6\n.*\n1 \| type T = int\n {2}\| {6}\^\n[\s\S]*first declared here\n --> src\/main\.ir:2:6/,
  );
  expect(diagnosticsJson(diagnostics, source)).toMatchObject([
    {
      file: 'src/a.ir',
      range: { start: { line: 1, offset: 5 } },
      labels: [{ file: 'src/main.ir', range: { start: { line: 2 } } }],
    },
  ]);
});
