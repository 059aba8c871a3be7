/** Combines SIGINT, SIGTERM and a time limit into one abort signal. */

import { EXIT, type ExitStatus } from '../exit-status.ts';
import type { Terminal } from './terminal.ts';

export interface Interrupt {
  readonly signal: AbortSignal;
  /** Aborted by SIGINT and SIGTERM, but not by the time limit. */
  readonly userSignal: AbortSignal;
  /** The exit status for the signal that arrived, or null if none did. */
  readonly status: () => ExitStatus | null;
  /** True if the time limit expired before any signal arrived. */
  readonly isTimedOut: () => boolean;
  /**
   * Wraps a user's function, which may never return. No handler could run then, so SIGTERM ends the
   * process directly during the call.
   */
  readonly unguarded: <A extends unknown[], R>(call: (...args: A) => R) => (...args: A) => R;
  readonly dispose: () => void;
}

/** The first signal aborts the job and prints `notice`. A second signal exits immediately. */
export function watchInterrupts(
  terminal: Terminal,
  limitMs: number | null,
  notice = 'finishing with the best plan so far',
): Interrupt {
  const controller = new AbortController();
  const byUser = new AbortController();
  let status: ExitStatus | null = null;
  let timedOut = false;
  const onSignal = (name: NodeJS.Signals): void => {
    const signalStatus = name === 'SIGTERM' ? EXIT.terminated : EXIT.interrupted;
    if (status !== null) process.exit(signalStatus);
    status = signalStatus;
    terminal.err.write(`interrupted: ${notice} (again to quit at once)\n`);
    byUser.abort();
    controller.abort();
  };
  const timer =
    limitMs === null
      ? null
      : setTimeout(() => {
          timedOut = !controller.signal.aborted;
          controller.abort();
        }, limitMs);
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  return {
    signal: controller.signal,
    userSignal: byUser.signal,
    status: () => status,
    isTimedOut: () => timedOut,
    unguarded:
      (call) =>
      (...args) => {
        process.off('SIGTERM', onSignal);
        try {
          return call(...args);
        } finally {
          process.on('SIGTERM', onSignal);
        }
      },
    dispose: () => {
      if (timer !== null) clearTimeout(timer);
      process.off('SIGINT', onSignal);
      process.off('SIGTERM', onSignal);
    },
  };
}
