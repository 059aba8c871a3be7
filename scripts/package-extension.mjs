/**
 * Packages the VS Code extension as the file given as the argument, by default `compart.vsix`.
 *
 * It works in a temporary folder, so that the extension's dependencies stay out of the source tree.
 */

import { execSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';

const folder = mkdtempSync(join(tmpdir(), 'compart-vscode-'));
const run = (command) => execSync(command, { cwd: folder, stdio: 'inherit' });
try {
  cpSync('src/tools/lsp/vscode', folder, { recursive: true });
  cpSync('LICENSE', join(folder, 'LICENSE'));
  run('npm ci --ignore-scripts --prefer-offline --no-audit --no-fund');
  buildSync({
    absWorkingDir: folder,
    entryPoints: ['extension.cjs'],
    outfile: 'bundle.cjs',
    bundle: true,
    minify: true,
    platform: 'node',
    target: 'node20',
    external: ['vscode'],
  });
  run('npx --no vsce package --no-dependencies --allow-missing-repository --out compart.vsix');
  cpSync(join(folder, 'compart.vsix'), process.argv[2] ?? 'compart.vsix');
} finally {
  rmSync(folder, { recursive: true, force: true });
}
