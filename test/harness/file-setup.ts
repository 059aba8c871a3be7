/** Runs before each test file. Files share a process, so each must leave it as it found it. */

import { afterAll, vi } from 'vitest';
import { root } from '../support/files.ts';

afterAll(() => {
  process.chdir(root);
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
