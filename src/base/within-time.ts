/** A deadline for code of the user, which may never return. */

import { createContext, runInContext } from 'node:vm';

/** Returns the result of a synchronous job, or null if it had to be stopped. */
export function withinTime<T>(limitMs: number, job: () => T): T | null {
  try {
    return runInContext('job()', createContext({ job }), { timeout: limitMs });
  } catch (thrown) {
    if (Object(thrown).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return null;
    throw thrown;
  }
}
