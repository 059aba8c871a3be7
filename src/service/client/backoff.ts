/** The schedule of a client's retries. */

/** An election ends within this time, so the retries before it are not slowed down. */
export const failoverMs = 1000;
const waitMaxMs = 4000;

/**
 * Returns the time until the next attempt of a request that has been waiting for `waitedMs`. The
 * waits grow by half each time, so that copies do not keep an overloaded service overloaded.
 */
export function backoffMs(retryMs: number, waitedMs: number): number {
  return Math.max(retryMs, Math.min((waitedMs - failoverMs) / 2, waitMaxMs));
}
