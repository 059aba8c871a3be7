import { defineConfig, type ViteUserConfig } from 'vitest/config';

/** Files of the two slow projects; every other test file belongs to `unit`, so none can be lost. */
const smtTests = ['test/smt/**/*.test.ts', 'test/obligations*.test.ts'];
const simTests = ['test/sim/**/*.test.ts'];

const config: ViteUserConfig = defineConfig({
  test: {
    pool: 'forks',
    maxWorkers: 2,
    globalSetup: 'test/support/temporary-folder.ts',
    sequence: { shuffle: false },
    // Against tests that hang. How fast they are depends on what else the machine does, and is measured in bench/.
    testTimeout: 900_000,
    hookTimeout: 300_000,
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...smtTests, ...simTests],
        },
      },
      { extends: true, test: { name: 'smt', include: smtTests } },
      { extends: true, test: { name: 'sim', include: simTests } },
    ],
  },
});

export default config;
