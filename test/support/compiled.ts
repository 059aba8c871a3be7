/**
 * The sources compiled to plain JavaScript, one module per source file.
 *
 * Tests run this copy for two reasons. Node executes native modules faster than vitest's module
 * runner, which reads every import through a getter. Child processes also start without a
 * TypeScript loader, which would cost several CPU seconds each.
 */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buildSync } from 'esbuild';
import { filesUnder, root } from './files.ts';

/** The top-level folders that are compiled. */
export const compiledFolders: readonly string[] = ['src', 'rules', 'cost-models'];

/** The environment variable that holds the folder of the current test run's compiled copy. */
export const compiledVariable = 'COMPART_TEST_COMPILED';

/** Writes a compiled copy into a new temporary folder and returns that folder. */
export function compileSources(): string {
  const folder = mkdtempSync(join(tmpdir(), 'compiled-'));
  const sources = (extensions: readonly string[]): string[] =>
    compiledFolders.flatMap((each) => filesUnder(each, extensions));
  const { outputFiles } = buildSync({
    absWorkingDir: root,
    entryPoints: sources(['.ts']),
    outbase: '.',
    outdir: folder,
    format: 'esm',
    target: 'node20.19',
    sourcemap: 'inline',
    sourcesContent: false,
    write: false,
  });
  for (const { path, text } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text.replace(/((?:from |import\(?) ?"\.[^"]*)\.ts"/g, '$1.js"'));
  }
  const guest = filesUnder('src/frontends/class/guest', ['.ts']);
  for (const path of [...sources(['.mjs', '.json', '.rs', '.toml', '.lock']), ...guest]) {
    cpSync(join(root, path), join(folder, path));
  }
  execFileSync(process.execPath, [join(root, 'scripts/build-page.mjs'), folder], { cwd: root });
  cpSync(join(root, 'package.json'), join(folder, 'package.json'));
  for (const name of ['node_modules', 'protocols']) {
    symlinkSync(join(root, name), join(folder, name));
  }
  return folder;
}

/**
 * The compiled module of a source file such as `src/tools/cli/main.ts`, by default in the current run.
 */
export function compiledPath(
  source: string,
  folder: string | undefined = process.env[compiledVariable],
): string {
  if (folder === undefined) throw new Error('the sources are compiled only in a vitest run');
  return join(folder, source.replace(/\.ts$/, '.js'));
}
