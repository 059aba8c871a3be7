/**
 * Handles SIGINT and SIGTERM for commands with child processes. The first signal requests a
 * graceful shutdown, and a second one kills the children and exits.
 */

import { EXIT, type ExitStatus } from '../exit-status.ts';

export interface Shutdown {
  readonly requested: Promise<void>;
  readonly isRequested: () => boolean;
  /** The exit status for the first signal. */
  readonly status: () => ExitStatus;
  /** Registers the function that kills the children on a second signal. */
  readonly onSecondSignal: (kill: () => void) => void;
  readonly dispose: () => void;
}

export function watchShutdown(): Shutdown {
  let requested: ExitStatus | null = null;
  let kill: () => void = () => undefined;
  let resolve: () => void = () => undefined;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  const onSignal = (name: NodeJS.Signals): void => {
    const status = name === 'SIGTERM' ? EXIT.terminated : EXIT.interrupted;
    if (requested !== null) {
      kill();
      process.exit(status);
    }
    requested = status;
    resolve();
  };
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  return {
    requested: promise,
    isRequested: () => requested !== null,
    status: () => requested ?? EXIT.interrupted,
    onSecondSignal: (call) => {
      kill = call;
    },
    dispose: () => {
      process.off('SIGINT', onSignal);
      process.off('SIGTERM', onSignal);
    },
  };
}
