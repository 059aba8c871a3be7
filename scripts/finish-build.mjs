/**
 * What `tsc` leaves undone in `dist`, where it writes declarations only: the code, in a few files instead of six hundred, which load
 * three times as fast; files that aren't code, at the place where it looks for them; and the command's execute bit and its two names.
 */

import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, readdir, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';

// What several entries share. As deep as the modules themselves, so that paths relative to these lead to the same files.
const shared = 'src/shared';
await rm(join('dist', shared), { recursive: true, force: true });
await build({
  entryPoints: [
    'src/index.ts',
    'src/egraph/index.ts',
    'src/cli/main.ts',
    // Processes of their own, which load no more than they need.
    'src/api/verify-worker.ts',
    'src/measure/load-process.ts',
    'src/runtime/node-process.ts',
  ],
  outbase: '.',
  outdir: 'dist',
  chunkNames: `${shared}/[name]-[hash]`,
  bundle: true,
  splitting: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
  target: 'node20',
  logLevel: 'warning',
});

const copied = [
  { folder: 'src', extensions: ['.mjs'] },
  { folder: 'protocols', extensions: ['.ir'] },
];
for (const { folder, extensions } of copied.filter((entry) => existsSync(entry.folder))) {
  for (const path of await readdir(folder, { recursive: true })) {
    if (extensions.some((extension) => path.endsWith(extension))) {
      await cp(join(folder, path), join('dist', folder, path));
    }
  }
}

const command = 'dist/src/cli/main.js';
if (existsSync(command)) {
  await chmod(command, 0o755);
  // npx would install the package into its cache instead, and remember for ever a link made before the build.
  const names = 'node_modules/.bin';
  await mkdir(names, { recursive: true });
  for (const name of ['compart', 'optimize']) {
    await rm(join(names, name), { force: true });
    await symlink(join('..', '..', command), join(names, name));
  }
}
