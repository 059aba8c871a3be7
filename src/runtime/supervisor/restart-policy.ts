/**
 * Decides how to restart after a process exits.
 *
 * The member is the fault domain (ADR 1). A process without volatile state may restart alone. Any
 * other process, or one that keeps failing, takes its whole member down. Thus no process remembers
 * what a sibling has lost, and other members observe an ordinary crash.
 */
import type { FailureKind } from '../control.ts';

export interface RestartOptions {
  /**
   * The delay before the first restart. It doubles, up to `backoffMaxMs`, until the process stays
   * up.
   */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** The number of consecutive restarts of a single process before its whole member restarts. */
  readonly soloRestartsMax: number;
  /** The uptime after which the restart counts are reset. */
  readonly healthyMs: number;
}

export const defaultRestartOptions: RestartOptions = {
  backoffMs: 100,
  backoffMaxMs: 5_000,
  soloRestartsMax: 3,
  healthyMs: 5_000,
};

/** The circumstances in which a process exited. */
export interface ProcessExit {
  /** Null if the process was killed or exited without reporting a failure. */
  readonly failure: FailureKind | null;
  /** True if the process may restart without the rest of its member. */
  readonly restartsAlone: boolean;
  /** True if its member has no other process. */
  readonly isWholeMember: boolean;
  /**
   * Restarts of this process alone since it was last healthy. The next field counts those of its
   * member.
   */
  readonly soloRestarts: number;
  readonly memberRestarts: number;
}

export type RestartDecision =
  | { readonly kind: 'restart-part'; readonly backoffMs: number }
  /** All processes of the member stop, and restart as its next incarnation. */
  | { readonly kind: 'restart-member'; readonly backoffMs: number }
  /** All processes of the member stop for good, because a restart would fail again or do harm. */
  | { readonly kind: 'give-up' };

export function decideRestart(exit: ProcessExit, options: RestartOptions): RestartDecision {
  const { failure } = exit;
  if (failure === 'program' || failure === 'limit' || failure === 'disk' || failure === 'log')
    return { kind: 'give-up' };
  const alone = exit.restartsAlone && !exit.isWholeMember;
  if (alone && exit.soloRestarts < options.soloRestartsMax) {
    return { kind: 'restart-part', backoffMs: backoff(exit.soloRestarts, options) };
  }
  return { kind: 'restart-member', backoffMs: backoff(exit.memberRestarts, options) };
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

function backoff(restarts: number, { backoffMs, backoffMaxMs }: RestartOptions): number {
  return Math.min(backoffMaxMs, backoffMs * 2 ** Math.min(restarts, 20));
}
