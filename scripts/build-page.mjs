/**
 * Bundles the explorer's page into `src/tools/explorer/page.js` and `page.css` under a folder. Run as a
 * program, it takes that folder as its argument.
 */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

export function buildPage(folder) {
  buildSync({
    entryPoints: { page: 'src/tools/explorer/page/main.tsx' },
    outdir: join(folder, 'src/tools/explorer'),
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    // The front end resolves the paths of imports with this module, and needs no other of Node.js.
    alias: { 'node:path': 'path-browserify' },
    logLevel: 'warning',
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) buildPage(process.argv[2]);
