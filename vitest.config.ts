/** `vitest run` runs the default tier. `--mode integration`, `soak` or `all` selects the others. */

import { dirname, relative, resolve } from 'node:path';
import { defineConfig, type Plugin, type ViteUserConfigFnObject } from 'vitest/config';
import { tierReporter } from './test/harness/reporter.ts';
import { tierSequencer } from './test/harness/sequencer.ts';
import { filesOf, tagFilters, testFilesMatching } from './test/harness/tier-selection.ts';
import { compiledFolders, compiledPath } from './test/support/compiled.ts';
import { root } from './test/support/files.ts';

/** Redirects imports of source files to their compiled copies, which Node loads natively. */
const compiledSources: Plugin = {
  name: 'compiled-sources',
  enforce: 'pre',
  resolveId(specifier, importer) {
    if (importer === undefined || !/^\..*\.ts$/.test(specifier)) return null;
    const path = relative(root, resolve(dirname(importer), specifier));
    const isCompiled = compiledFolders.some((folder) => path.startsWith(`${folder}/`));
    return isCompiled ? compiledPath(path) : null;
  },
};

/** Both cores run tests, so parallel garbage collection would only take time from the other file. */
const nodeFlags = ['--min-semi-space-size=16', '--single-threaded-gc'];

const config: ViteUserConfigFnObject = defineConfig(({ mode }) => {
  const tier = mode === 'integration' || mode === 'soak' ? mode : 'default';
  const files = filesOf(tier);
  // Vitest can mock only the modules that it loads itself.
  const mocking = testFilesMatching(/\bvi\.mock\(/);
  const shared = {
    pool: 'forks',
    execArgv: tier === 'default' ? nodeFlags : [],
    tags: [{ name: 'integration' }, { name: 'soak' }],
    tagsFilter: mode === 'all' ? [] : [tagFilters[tier]],
    // These limits only stop tests that hang. Speed is measured in bench/.
    testTimeout: 900_000,
    hookTimeout: 300_000,
  };
  return {
    test: {
      maxWorkers: 2,
      sequence: { sequencer: tierSequencer(tier) },
      globalSetup: 'test/harness/global-setup.ts',
      reporters: [tierReporter(mode === 'all' ? null : tier)],
      projects: [
        {
          plugins: [compiledSources],
          test: {
            ...shared,
            name: 'compiled',
            // Most files of the default tier take less time than loading and warming up the compiler.
            isolate: tier !== 'default' || mode === 'all',
            setupFiles: 'test/harness/file-setup.ts',
            include: files,
            exclude: mocking,
            server: { deps: { external: [/\/compart-tests-[^/]*\/compiled-/] } },
          },
        },
        {
          test: { ...shared, name: 'mocking', include: files.filter((f) => mocking.includes(f)) },
        },
      ],
    },
  };
});

export default config;
