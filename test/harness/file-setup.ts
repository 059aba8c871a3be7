/** Runs before each test file. Files share a process, so each must leave it as it found it. */

import { afterAll, vi } from 'vitest';
import { root } from '../support/files.ts';

const terminationListeners = process.listeners('SIGTERM');

afterAll(() => {
  process.chdir(root);
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  // A command that ran in this process must not catch the signal by which vitest ends it.
  for (const listener of process.listeners('SIGTERM')) {
    if (!terminationListeners.includes(listener)) process.off('SIGTERM', listener);
  }
});
