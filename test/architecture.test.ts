/** Enforces the pages of the areas and ARCHITECTURE.md: layers, confined effects, no dead code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, test } from 'vitest';
import { areas, foldersIn, importRules, listedFolders } from './support/areas.ts';
import { valuesReachedFrom } from './support/declarations.ts';
import { filesUnder, root } from './support/files.ts';
import { factsOf, readFacts, type SourceFacts } from './support/source-facts.ts';

/** The only files that may import these packages. Other packages may be imported anywhere. */
const packageOwners: Readonly<Record<string, readonly string[]>> = {
  'z3-solver': ['src/proof/smt/z3-thread.ts', 'src/proof/smt/z3-worker.mjs'],
  commander: ['src/tools/cli/'],
  picocolors: ['src/tools/cli/'],
  'cli-table3': ['src/tools/cli/'],
  '@hpcc-js/wasm-graphviz': ['src/service/emit/', 'src/tools/explorer/page/layout.ts'],
  'fastest-levenshtein': ['src/base/'],
  'pure-rand': ['src/base/prng.ts'],
  'hdr-histogram-js': ['src/service/measure/'],
  '@observablehq/plot': ['src/tools/cli/', 'src/tools/explorer/'],
  typescript: ['src/frontends/class/', 'src/frontends/lift/class/'],
  esbuild: ['src/frontends/class/bundle.ts'],
  linkedom: ['src/tools/cli/'],
  'vscode-languageserver': ['src/tools/lsp/server.ts'],
  'node:child_process': [
    'src/tools/cli/',
    'src/tools/api/verify-worker.ts',
    'src/service/dfir/build.ts',
    'src/service/runtime/runaway-calls.ts',
    'src/service/runtime/supervisor/child.ts',
    'src/service/runtime/supervisor/apart.ts',
    'src/service/measure/load-child.ts',
  ],
  'node:fs': [
    'src/tools/cli/',
    'cost-models/',
    'src/frontends/class/bundled-names.ts',
    'src/tools/api/import-files.ts',
    'src/service/client/connect.ts',
    'src/service/dfir/build.ts',
    'src/service/dfir/crate-files.ts',
    'src/tools/explorer/html.ts',
    'src/tools/lsp/workspace.ts',
    'src/service/measure/load-process.ts',
    'src/service/manage/kubernetes-platform.ts',
    'src/service/manage/local-platform.ts',
    'src/service/manage/record-files.ts',
    'src/service/migrate/source.ts',
    'src/service/migrate/target.ts',
    'src/service/runtime/supervisor/child.ts',
    'src/service/runtime/supervisor/deployment-folder.ts',
    'src/service/runtime/log/disk.ts',
    'src/service/runtime/make-folder.ts',
    'src/service/runtime/replace-file.ts',
    'src/service/runtime/folder-lock.ts',
    'src/service/runtime/authority.ts',
    'src/service/wire/identity.ts',
  ],
  'node:fs/promises': ['src/tools/cli/', 'src/proof/smt/z3-worker.mjs'],
  'node:vm': [
    'src/base/embedded-code.ts',
    'src/base/within-time.ts',
    'src/frontends/lift/class/real.ts',
  ],
  'node:inspector': ['src/service/runtime/shrink-heap.ts'],
  'node:tls': ['src/service/wire/sockets.ts', 'src/tools/cli/'],
  '@peculiar/x509': ['src/service/runtime/authority.ts'],
  'node:net': ['src/service/wire/sockets.ts'],
  'node:os': ['src/tools/cli/', 'src/proof/smt/solver.ts'],
  'node:worker_threads': [
    'src/proof/smt/z3-',
    'src/service/runtime/host-process.ts',
    'src/service/runtime/node-thread.ts',
    'src/tools/cli/',
  ],
};

/**
 * The runtime files that use the clock and the process directly. The others receive them as values.
 */
const runtimeEdge = [
  'src/service/runtime/host-process.ts',
  'src/service/wire/event-loop.ts',
  'src/service/wire/sockets.ts',
  'src/service/measure/load-process.ts',
];

const printers = ['src/tools/cli/', 'bench/'];

/** Effects and sources of nondeterminism, and the files that may use each. */
const banned: readonly { readonly use: string; readonly allowed: readonly string[] }[] = [
  { use: 'Math.random', allowed: [] },
  { use: '.localeCompare', allowed: [] },
  { use: 'Date.now', allowed: ['src/tools/cli/', 'src/service/client/connect.ts', 'bench/'] },
  {
    use: 'new Date',
    allowed: [
      'src/tools/cli/',
      'src/service/runtime/authority.ts',
      'src/frontends/class/guest/',
      'bench/',
    ],
  },
  { use: 'performance.now', allowed: ['src/tools/cli/', 'bench/', ...runtimeEdge] },
  {
    use: 'setTimeout',
    allowed: [
      'src/tools/cli/',
      'src/tools/lsp/server.ts',
      'src/proof/smt/z3-thread.ts',
      'bench/',
      ...runtimeEdge,
    ],
  },
  { use: 'setInterval', allowed: ['src/tools/cli/', 'bench/', ...runtimeEdge] },
  {
    use: 'process.exit',
    allowed: [
      'bench/catch-up.ts',
      'bench/operations.ts',
      'src/tools/cli/',
      'src/tools/api/verify-worker.ts',
      'src/service/runtime/host-process.ts',
      'src/service/measure/load-process.ts',
    ],
  },
  {
    use: 'process.env',
    allowed: ['src/tools/cli/', 'src/service/runtime/supervisor/child.ts', 'bench/', 'test/'],
  },
  {
    use: 'process.argv',
    allowed: [
      'src/tools/cli/',
      'src/tools/api/verify-worker.ts',
      'src/service/runtime/supervisor/apart.ts',
      'bench/',
      ...runtimeEdge,
    ],
  },
  { use: 'process.stdout', allowed: [...printers, 'test/'] },
  { use: 'process.stderr', allowed: [...printers, 'test/'] },
  { use: 'globalThis.console', allowed: printers },
];

/** Entry points, which no other source file imports. */
const publicEntries = ['src/index.ts', 'src/service/client/index.ts', 'src/egraph/index.ts'];
const entries = [
  ...publicEntries,
  'src/tools/cli/main.ts',
  'src/tools/explorer/page/main.tsx',
  'src/frontends/class/guest/api.ts',
  'src/frontends/class/guest/host.ts',
  'src/service/gateway/hosted.ts',
];

const sources = ['src', 'rules', 'cost-models']
  .flatMap((folder) => filesUnder(folder, ['.ts', '.tsx', '.mts', '.cts', '.js', '.mjs']))
  .map(readFacts);
const testsAndBenchmarks = ['test', 'bench']
  .flatMap((folder) => filesUnder(folder, ['.ts']))
  .map(readFacts);

const isUnder = (path: string, prefixes: readonly string[]): boolean =>
  prefixes.some((prefix) => path.startsWith(prefix));

const isCode = (path: string): boolean => /\.[cm]?[jt]sx?$/.test(path);

const projectFolders = ['src/', 'rules/', 'cost-models/', 'test/', 'bench/'];

function layerViolations({ path, imports, started }: SourceFacts): readonly string[] {
  if (path === 'src/index.ts') return [];
  const rules = importRules.filter(({ scope }) => path.startsWith(scope));
  if (rules.length === 0) return [`${path} is in no area`];
  const isAllowed = (target: string): boolean =>
    rules.every(({ scope, allowed }) => isUnder(target, [scope, ...allowed]));
  // An area may start any of its own files, such as the command line from the library.
  const ownArea = areas.filter((area) => path.startsWith(area));
  const startedElsewhere = started.filter((target) => isCode(target) && !isUnder(target, ownArea));
  return [...imports, ...startedElsewhere]
    .filter((target) => isUnder(target, projectFolders) && !isAllowed(target))
    .map((target) => `${path} imports ${target}`);
}

const ruleFolders = filesUnder('rules', ['/rule.ts']).map((path) => path.replace(/rule\.ts$/, ''));

function crossRuleImports({ path, imports }: SourceFacts): readonly string[] {
  if (!path.startsWith('rules/') || path === 'rules/index.ts') return [];
  const otherRules = ruleFolders.filter((folder) => !path.startsWith(folder));
  return imports
    .filter((target) => isUnder(target, otherRules))
    .map((target) => `${path} imports ${target}`);
}

function packageOf(target: string): string {
  if (target.startsWith('node:')) return target;
  return target
    .split('/')
    .slice(0, target.startsWith('@') ? 2 : 1)
    .join('/');
}

function ownershipViolations({ path, imports }: SourceFacts): readonly string[] {
  return imports
    .filter((target) => packageOwners[packageOf(target)] !== undefined)
    .filter((target) => !isUnder(path, packageOwners[packageOf(target)] ?? []))
    .map((target) => `${path} imports ${target}`);
}

function bannedUses({ path, uses }: SourceFacts): readonly string[] {
  const faults = banned.filter(({ use, allowed }) => uses.includes(use) && !isUnder(path, allowed));
  const prints = uses.filter((use) => use.startsWith('console.') && !isUnder(path, printers));
  return [...faults.map(({ use }) => use), ...prints].map((use) => `${path} uses ${use}`);
}

/** Files that no other source file imports or starts. */
function deadFiles(files: readonly SourceFacts[]): readonly string[] {
  const reached = new Set([...entries, ...files.flatMap((file) => reachedFrom(file))]);
  return files.map((file) => file.path).filter((path) => !reached.has(path));
}

function unusedExports(
  files: readonly SourceFacts[],
  users: readonly SourceFacts[],
): readonly string[] {
  const imported = new Set(users.flatMap((file) => file.importedNames));
  return files
    .filter((file) => !entries.includes(file.path) && !imported.has(`${file.path}#*`))
    .flatMap((file) => file.exports)
    .filter((name) => !imported.has(name));
}

/** Exports that their own file does not use, and that none of `users` imports. */
function deadExports(
  files: readonly SourceFacts[],
  users: readonly SourceFacts[],
): readonly string[] {
  const usedAtHome = new Set(files.flatMap((file) => file.usedExports));
  return unusedExports(files, users).filter((name) => !usedAtHome.has(name));
}

function reachedFrom({ path, imports, started }: SourceFacts): readonly string[] {
  return [...imports, ...started].filter((target) => target !== path);
}

function dependencies(kind: 'dependencies' | 'devDependencies'): readonly string[] {
  const manifest: Record<string, Record<string, string>> = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  );
  return Object.keys(manifest[kind] ?? {});
}

function packagesOf(files: readonly SourceFacts[]): ReadonlySet<string> {
  const targets = files
    .flatMap((file) => file.imports)
    .filter((target) => !isUnder(target, projectFolders));
  return new Set(targets.filter((target) => !target.startsWith('node:')).map(packageOf));
}

test('the checks below cover the whole project', () => {
  expect(sources.length).toBeGreaterThanOrEqual(40);
  expect(testsAndBenchmarks.length).toBeGreaterThanOrEqual(10);
  expect(sources.flatMap((file) => file.imports).length).toBeGreaterThanOrEqual(100);
});

test('each file imports only what the page of its area allows', () => {
  expect(sources.flatMap(layerViolations)).toEqual([]);
});

test('the page of an area lists all its folders, and `test` mirrors the areas', () => {
  const grouping = areas.filter((area) => listedFolders(area).length > 0);
  expect(grouping.length).toBeGreaterThanOrEqual(7);
  for (const area of grouping) expect(listedFolders(area).toSorted()).toEqual(foldersIn(area));
  const mirrors = areas.map((area) => `test/${area.replace('src/', '')}`);
  expect(foldersIn('test/')).toEqual(expect.arrayContaining(mirrors));
});

/** Returns every project file that the given files import, directly or indirectly. */
function importClosure(starts: readonly string[]): readonly string[] {
  const imports = new Map(sources.map((file) => [file.path, file.imports]));
  const reached = new Set(starts);
  for (const path of reached) {
    for (const target of imports.get(path) ?? []) if (imports.has(target)) reached.add(target);
  }
  return [...reached];
}

test('the engine and the service depend on no rule, no e-graph and nothing of the optimizer', () => {
  const closure = importClosure(
    ['src/engine', 'src/service'].flatMap((area) => filesUnder(area, ['.ts'])),
  );
  const optimizer = ['src/optimizer/', 'src/egraph/', 'rules/'];
  expect(closure.filter((path) => isUnder(path, optimizer))).toEqual([]);
});

test('the certificate checker depends on no analysis, no rule and nothing of the search', () => {
  const searchFolders = ['src/language/analysis/', 'src/optimizer/', 'src/egraph/', 'rules/'];
  const searchCode = (starts: readonly string[]): readonly string[] =>
    importClosure(starts).filter((path) => isUnder(path, searchFolders));
  expect(searchCode(filesUnder('src/proof/certify', ['.ts']))).toEqual([]);
  // This file reaches the analyses only through others.
  expect(searchCode(['src/optimizer/optimize.ts'])).toContain('src/language/analysis/component.ts');
});

/** Returns the values that both sets of files use, apart from the definition of the language. */
function sharedCode(checker: readonly string[], checked: readonly string[]): readonly string[] {
  // The loader defines what a text means, and `sorts.ts` names the sort of each type.
  const definition = valuesReachedFrom([
    'src/language/syntax/load.ts',
    'src/proof/prove/encode/sorts.ts',
  ]);
  const ofRules = valuesReachedFrom(checked);
  return [...valuesReachedFrom(checker)]
    .filter((value) => ofRules.has(value) && !definition.has(value))
    .filter((value) => !isUnder(value, ['src/base/', 'src/proof/smt/']));
}

test('the certificate checker shares no code with the rules', () => {
  const rules = filesUnder('rules', ['.ts']);
  expect(sharedCode(filesUnder('src/proof/certify', ['.ts']), rules)).toEqual([]);
  expect(sharedCode(['src/engine/verify/verify.ts'], rules)).toContain(
    'src/language/ir/stale.ts#storesOf',
  );
});

test('the client library loads no part of the compiler or the runtime', () => {
  const closure = importClosure(['src/service/client/index.ts']);
  const needed = [
    'src/base/',
    'src/language/ir/',
    'src/engine/exec/',
    'src/service/wire/',
    'src/service/client/',
  ];
  const outside = closure.filter((path) => !isUnder(path, needed));
  expect([...outside, ...closure.filter((path) => path.includes('/codegen/'))]).toEqual([]);
  const files = sources.filter(({ path }) => closure.includes(path));
  expect([...packagesOf(files)]).toEqual(['pure-rand']);
});

/** Returns the project files that a module loads before it runs. Types load nothing. */
function loadedWith(entry: string): readonly string[] {
  const { inputs } = buildSync({
    absWorkingDir: root,
    entryPoints: [entry],
    bundle: true,
    write: false,
    metafile: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
  }).metafile;
  const reached = new Set([entry]);
  for (const path of reached) {
    for (const { path: target, kind, external } of inputs[path]?.imports ?? [])
      if (kind === 'import-statement' && !external) reached.add(target);
  }
  return [...reached];
}

const generatesCode = (path: string): boolean => /\/codegen\/(plan\/|emit-)/.test(path);

test('a host loads only what runs generated code', () => {
  const needed = [
    'src/base/',
    'src/language/ir/',
    'src/engine/exec/',
    'src/service/wire/',
    'src/service/runtime/',
  ];
  const loaded = loadedWith('src/service/runtime/host-process.ts');
  expect(loaded.filter((path) => generatesCode(path) || !isUnder(path, needed))).toEqual([]);
  expect(loaded).toContain('src/engine/exec/codegen/kernel.ts');
  expect(loadedWith('src/engine/exec/compile.ts').some(generatesCode)).toBe(true);
});

test('a supervisor or a container loads no parser, front end, optimizer, solver or code generator', () => {
  const folders = [
    'src/language/syntax/',
    'src/language/replication/',
    'src/frontends/',
    'src/optimizer/',
    'src/egraph/',
    'src/proof/',
    'rules/',
  ];
  const compilerIn = (entry: string): readonly string[] =>
    loadedWith(entry).filter((path) => generatesCode(path) || isUnder(path, folders));
  expect(compilerIn('src/tools/cli/commands/run/command.ts')).toEqual([]);
  expect(compilerIn('src/tools/cli/commands/node/command.ts')).toEqual([]);
  expect(compilerIn('src/tools/cli/commands/node/host.ts')).toEqual([]);
  expect(compilerIn('src/tools/cli/commands/run/prepare.ts')).not.toEqual([]);
});

test('rules and the search know only the witnesses of the certificate checker', () => {
  const used = sources
    .filter(({ path }) =>
      isUnder(path, ['rules/', 'src/optimizer/rewrite/', 'src/optimizer/extract/']),
    )
    .flatMap(({ imports }) => imports.filter((target) => target.startsWith('src/proof/certify/')));
  expect([...new Set(used)]).toEqual(['src/proof/certify/witness.ts']);
});

test('packages with effects are imported only by their owners', () => {
  expect(sources.flatMap(ownershipViolations)).toEqual([]);
});

test('the library uses no clock, unseeded randomness, locale or console', () => {
  expect([...sources, ...testsAndBenchmarks].flatMap(bannedUses)).toEqual([]);
});

test('every source file is used by another', () => {
  expect(deadFiles(sources)).toEqual([]);
});

test('every exported value is imported somewhere', () => {
  expect(unusedExports(sources, [...sources, ...testsAndBenchmarks])).toEqual([]);
});

test('no exported value exists only for the tests', () => {
  const benchmarks = testsAndBenchmarks.filter(({ path }) => path.startsWith('bench/'));
  // The catalog of rules also lists them by kind, for the tests that cover every rule.
  const checked = sources.filter(({ path }) => path !== 'rules/index.ts');
  expect(deadExports(checked, [...sources, ...benchmarks])).toEqual([]);
});

test('only the public entry points re-export', () => {
  const barrels = sources.filter((file) => file.reexports && !publicEntries.includes(file.path));
  expect(barrels.map((file) => file.path)).toEqual([]);
});

test('a rule imports no other rule, and shared code imports no rule', () => {
  expect(sources.flatMap(crossRuleImports)).toEqual([]);
});

test('every file in rules/shared serves at least two rules', () => {
  const users = new Map<string, Set<string>>();
  const imports = new Map(sources.map((file) => [file.path, file.imports]));
  const visit = (path: string, rule: string): void => {
    const known = users.get(path) ?? new Set();
    if (known.has(rule) || !path.startsWith('rules/')) return;
    users.set(path, known.add(rule));
    for (const target of imports.get(path) ?? []) visit(target, rule);
  };
  for (const folder of ruleFolders) visit(`${folder}rule.ts`, folder);
  const shared = [...imports.keys()].filter((path) => path.startsWith('rules/shared/'));
  expect(shared.filter((path) => (users.get(path)?.size ?? 0) < 2)).toEqual([]);
});

test('packages are declared where they are used, and used where they are declared', () => {
  const runtime = dependencies('dependencies');
  // The published code needs neither type declarations nor what is bundled into the page.
  const editor = dependencies('devDependencies').filter((name) => name.startsWith('@codemirror/'));
  const available = [...runtime, ...editor, 'kubernetes-types'];
  expect([...packagesOf(sources)].filter((name) => !available.includes(name))).toEqual([]);
  expect(runtime.filter((name) => !packagesOf(sources).has(name))).toEqual([]);
  const declared = [...runtime, ...dependencies('devDependencies')];
  expect([...packagesOf(testsAndBenchmarks)].filter((name) => !declared.includes(name))).toEqual(
    [],
  );
});

/** Forbidden words. They are assembled from pieces, so that this file passes its own check. */
const markers = [['TO', 'DO'].join(''), ['FIX', 'ME'].join(''), ['X', 'XX'].join('')];
const machinePaths = [['', 'work', ''].join('/'), ['', 'home', ''].join('/')];

function forbiddenWords(path: string, text: string): readonly string[] {
  const words = markers.filter((word) => new RegExp(`\\b${word}\\b`).test(text));
  const paths = machinePaths.filter((prefix) => text.includes(prefix));
  return [...words, ...paths].map((word) => `${path} contains ${word}`);
}

test('no file marks unfinished work or names a machine-specific path', () => {
  const folders = ['src', 'rules', 'cost-models', 'protocols', 'test', 'bench', 'docs', 'scripts'];
  const texts = ['.ts', '.tsx', '.css', '.mjs', '.md', '.ir', '.json', '.smt2', '.txt'];
  const files = [...folders.flatMap((folder) => filesUnder(folder, texts)), 'package.json'];
  expect(files.length).toBeGreaterThanOrEqual(50);
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  expect(files.flatMap((path) => forbiddenWords(path, read(path)))).toEqual([]);
});

test('each check detects a violation', () => {
  const bad = factsOf(
    'src/engine/exec/bad.ts',
    `import { EGraph } from '../../egraph/egraph.ts';
     import type { Term } from "../../language/ir/term.ts";
     import { init } from 'z3-solver/build/low-level';
     import { readFileSync } from 'node:fs';
     export { map } from '../../base/result.ts';
     const text = 'Math.random() in a string'; // Date.now() in a comment
     const again = require('commander');
     const hidden = load('z3-solver/package.json');
     const later = async () => import('../../optimizer/rewrite/rule.ts');
     const worker = new URL('./worker.mjs', import.meta.url);
     export const noise = (a: string) => [Math.random(), new Date(), a.localeCompare(text)];
     setTimeout(() => console.log(noise, again, hidden, later, worker), 5);`,
  );
  expect(layerViolations(bad)).toEqual([
    'src/engine/exec/bad.ts imports src/egraph/egraph.ts',
    'src/engine/exec/bad.ts imports src/optimizer/rewrite/rule.ts',
  ]);
  expect(ownershipViolations(bad)).toEqual([
    'src/engine/exec/bad.ts imports z3-solver/build/low-level',
    'src/engine/exec/bad.ts imports node:fs',
    'src/engine/exec/bad.ts imports commander',
    'src/engine/exec/bad.ts imports z3-solver/package.json',
  ]);
  expect(bannedUses(bad)).toEqual(
    ['Math.random', '.localeCompare', 'new Date', 'setTimeout', 'console.log'].map(
      (use) => `src/engine/exec/bad.ts uses ${use}`,
    ),
  );
  expect(unusedExports([bad], [bad])).toEqual(['src/engine/exec/bad.ts#noise']);
  const library = factsOf('src/base/a.ts', 'export const a = 1; export const b = a;');
  expect(deadExports([library], [])).toEqual(['src/base/a.ts#b']);
  expect(bad.reexports).toBe(true);
  const borrower = factsOf('rules/alias/rule.ts', "import { relay } from '../relay/rule.ts';");
  expect(crossRuleImports(borrower)).toEqual(['rules/alias/rule.ts imports rules/relay/rule.ts']);
  expect([...packagesOf([bad])]).toEqual(['z3-solver', 'commander']);
  expect(layerViolations(factsOf('src/new-folder/a.ts', ''))).toEqual([
    'src/new-folder/a.ts is in no area',
  ]);
  const sibling = factsOf('src/language/ir/a.ts', "import { parse } from '../syntax/parser.ts';");
  expect(layerViolations(sibling)).toEqual([
    'src/language/ir/a.ts imports src/language/syntax/parser.ts',
  ]);
  const starter = factsOf('src/service/wire/a.ts', "new URL('../../tools/b.ts', import.meta.url);");
  expect(layerViolations(starter)).toEqual(['src/service/wire/a.ts imports src/tools/b.ts']);
  const printer = factsOf('src/base/a.ts', "process.stdout.write('a');");
  expect(bannedUses(printer)).toEqual(['src/base/a.ts uses process.stdout']);
  const named = (path: string) => factsOf(path, '');
  expect(deadFiles([bad, named('src/engine/exec/worker.mjs'), named('src/index.ts')])).toEqual([
    bad.path,
  ]);
  expect(forbiddenWords('a.md', `see ${machinePaths[0]}x: ${markers[0]}`)).toHaveLength(2);
});
