/**
 * Locates the programs that ship with compart.
 *
 * This module must stay three folders below the package root, at the same depth as the bundled chunks
 * in `dist/src/shared/chunks`, so that the relative path is valid in both layouts.
 */

import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const shippedFolder = fileURLToPath(new URL('../../../protocols', import.meta.url));

/** The folders in which a bare name is looked up, in order. */
export const shippedFolders: readonly string[] = [
  shippedFolder,
  join(shippedFolder, 'calm'),
  join(shippedFolder, 'classes'),
];

/** The programs that `calibrate` measures. */
export const calibrationFolder: string = fileURLToPath(
  new URL('../../../cost-models/calibration/node', import.meta.url),
);

/** Where the build puts the code for container images, as seen from `dist` and from the sources. */
export const imageBundleFolders: readonly string[] = ['../../../image', '../../../dist/image'].map(
  (path) => fileURLToPath(new URL(path, import.meta.url)),
);

/** The compiled command line. */
export const cliEntry: string = fileURLToPath(new URL('../../tools/cli/main.js', import.meta.url));

/** Returns the files that the bundle of an image needs to optimize: their place in it, and their source. */
export function compilerAssets(): readonly (readonly [path: string, from: string])[] {
  const { resolve } = createRequire(import.meta.url);
  const solver = ['package.json', 'LICENSE.txt', 'build/z3-built.js', 'build/z3-built.wasm'];
  return [
    ['protocols', shippedFolder],
    [
      'src/proof/smt/z3-worker.mjs',
      fileURLToPath(new URL('../../proof/smt/z3-worker.mjs', import.meta.url)),
    ],
    ...solver.map(
      (file) => [`node_modules/z3-solver/${file}`, resolve(`z3-solver/${file}`)] as const,
    ),
  ];
}
