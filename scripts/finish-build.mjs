/**
 * Completes `dist` after `tsc` has written the type declarations.
 *
 * It bundles the code into a few files, which load three times as fast as one file per module. It
 * also copies the assets that are read at run time, and makes the command executable under both of
 * its names.
 */

import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { buildPage } from './build-page.mjs';

// The folder for shared chunks. It is as deep as the modules that resolve paths relative to their
// own location, so those paths stay valid.
const shared = 'src/shared/chunks';
await rm('dist/src/shared', { recursive: true, force: true });
// An `import` of a CommonJS file scans its text twice before it runs, and TypeScript has 9 MB.
const requireTypeScript = {
  name: 'require-typescript',
  setup(bundler) {
    const namespace = 'required';
    const contents = `import { createRequire } from 'node:module';
      export default createRequire(import.meta.url)('typescript');`;
    bundler.onResolve({ filter: /^typescript$/ }, ({ path }) => ({ path, namespace }));
    bundler.onLoad({ filter: /./, namespace }, () => ({ contents }));
  },
};
const options = {
  entryPoints: [
    'src/index.ts',
    'src/service/client/index.ts',
    'src/egraph/index.ts',
    'src/frontends/class/guest/api.ts',
    'src/tools/cli/main.ts',
    // Child processes have their own entry points, so that they load only what they need.
    'src/tools/api/verify-worker.ts',
    'src/tools/cli/commands/run/prepare-apart.ts',
    'src/tools/cli/commands/manage/target-apart.ts',
    'src/service/manage/compile-apart.ts',
    'src/service/measure/load-process.ts',
    'src/service/runtime/host-process.ts',
    'src/service/gateway/hosted.ts',
    'src/service/runtime/supervisor/code-generator.ts',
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
};
await build({ ...options, plugins: [requireTypeScript] });
buildPage('dist');

// Scripts outside the package start the command and import the client by these paths.
const publishedPaths = {
  'cli/main.js': "#!/usr/bin/env node\nimport '../tools/cli/main.js';\n",
  'client/index.js': "export * from '../service/client/index.js';\n",
};
for (const [path, text] of Object.entries(publishedPaths)) {
  const file = join('dist/src', path);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, text);
}

// `emit` copies this bundle into container images, which then need no package registry. It leaves
// out the large packages that only the optimizer, the diagrams and the language server load.
const image = 'dist/image';
await rm(image, { recursive: true, force: true });
await build({
  ...options,
  entryPoints: [
    'src/tools/cli/main.ts',
    'src/tools/cli/commands/run/prepare-apart.ts',
    'src/service/measure/load-process.ts',
    'src/service/runtime/host-process.ts',
  ],
  outdir: image,
  packages: 'bundle',
  external: [
    'z3-solver',
    '@hpcc-js/wasm-graphviz',
    'vscode-languageserver',
    'typescript',
    'esbuild',
  ],
  // CommonJS packages call `require` for the modules of Node.js.
  banner: {
    js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
  },
});
await writeFile(join(image, 'package.json'), '{ "type": "module" }\n');
await cp('LICENSE', join(image, 'LICENSE'));

// A file that has left a crate must not stay in its copy.
await rm('dist/src/service/dfir/crates', { recursive: true, force: true });
const copied = [
  { folder: 'src', extensions: ['.mjs'] },
  { folder: 'src/service/dfir/crates', extensions: ['.rs', 'Cargo.toml', 'Cargo.lock'] },
  { folder: 'src/frontends/class/guest', extensions: ['.ts'] },
  { folder: 'protocols', extensions: ['.ir', '.ts'] },
  { folder: 'cost-models/calibration/node', extensions: ['.ir'] },
];
for (const { folder, extensions } of copied.filter((entry) => existsSync(entry.folder))) {
  for (const path of await readdir(folder, { recursive: true })) {
    if (extensions.some((extension) => path.endsWith(extension))) {
      await cp(join(folder, path), join('dist', folder, path));
    }
  }
}

const command = 'dist/src/tools/cli/main.js';
if (existsSync(command)) {
  await chmod(command, 0o755);
  // Without these links, npx installs the package into its cache and keeps a stale link there.
  const names = 'node_modules/.bin';
  await mkdir(names, { recursive: true });
  for (const name of ['compart', 'optimize']) {
    await rm(join(names, name), { force: true });
    await symlink(join('..', '..', command), join(names, name));
  }
}
