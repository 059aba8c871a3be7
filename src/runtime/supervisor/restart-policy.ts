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

function backoff(restarts: number, { backoffMs, backoffMaxMs }: RestartOptions): number {
  return Math.min(backoffMaxMs, backoffMs * 2 ** Math.min(restarts, 20));
}
