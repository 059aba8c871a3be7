/** Runs before each test file. Files share a process, so each must leave it as it found it. */

import { afterAll, expect, vi } from 'vitest';
import { root } from '../support/files.ts';

const terminationListeners = process.listeners('SIGTERM');

afterAll(() => {
  process.chdir(root);
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  // A leaked listener would catch the signal by which vitest ends this process, so it is removed.
  const leaked = process.listeners('SIGTERM').filter((it) => !terminationListeners.includes(it));
  for (const listener of leaked) process.off('SIGTERM', listener);
  expect(leaked.map(String), 'SIGTERM listeners that this file left behind').toEqual([]);
});
