/**
 * Decides when to start a process again after it has exited. Its siblings are no concern here: they
 * restart in place by themselves.
 */
import type { NodeFailure } from '../serve-node.ts';

export interface RestartOptions {
  /**
   * The delay before the first restart. It doubles, up to `backoffMaxMs`, until the process stays
   * up.
   */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** The uptime after which the count of restarts is reset. */
  readonly healthyMs: number;
}

export const defaultRestartOptions: RestartOptions = {
  backoffMs: 100,
  backoffMaxMs: 5_000,
  healthyMs: 5_000,
};

/**
 * Returns the delay after `restarts` consecutive restarts, or null if a restart would fail again or
 * do harm. `failure` is null if the process was killed or exited without a report.
 */
export function restartDelayMs(
  failure: NodeFailure['kind'] | null,
  restarts: number,
  { backoffMs, backoffMaxMs }: RestartOptions,
): number | null {
  if (failure !== null && failure !== 'port' && failure !== 'bug') return null;
  return Math.min(backoffMaxMs, backoffMs * 2 ** Math.min(restarts, 20));
}

/**
 * Returns true if a process ran long enough to reset the restart counts. `upSince` is null if it
 * never listened. The time for which it hung before it was killed does not count.
 */
export function wasHealthy(
  { upSince, lastMessageAt }: { readonly upSince: number | null; readonly lastMessageAt: number },
  { healthyMs }: RestartOptions,
): boolean {
  return upSince !== null && lastMessageAt - upSince > healthyMs;
}

/**
 * Returns the time that a process gets to listen after `restarts` consecutive restarts. It doubles
 * up to 16 times `firstMs`, because on a starved machine every attempt would miss a fixed deadline.
 */
export function listenDeadlineMs(restarts: number, firstMs: number): number {
  return firstMs * 2 ** Math.min(Math.max(0, restarts - 1), 4);
}
