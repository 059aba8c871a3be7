/** The supervisor's handle on one node process, with its IPC channel. */
import { type ChildProcess, fork } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import type { FromNode, ToNode } from '../control.ts';
import { NODE_ENTRY, NODE_FLAG } from '../node-process.ts';

export interface ChildEvents {
  readonly onMessage: (message: FromNode) => void;
  /**
   * Called exactly once. `how` is the exit status, the signal name, or the error that prevented the
   * start.
   */
  readonly onExit: (how: string) => void;
}

export interface ChildOptions {
  /** Path of the entry module, or null for `node-process.ts`. */
  readonly entry: string | null;
  /** Receives the standard output and standard error of the process. */
  readonly logFile: string;
  /** Node.js flags for the process, or null to inherit those of this process. */
  readonly execArgv: readonly string[] | null;
}

/** Settings of V8's garbage collector. Sizes are in MiB. */
export const collectorFlags: readonly string[] = [
  // By default the young generation shrinks whenever the process is idle, and regrows only as fast
  // as objects survive. A leader then collects seven times as often, and objects that wait for a
  // watermark are copied twice.
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  // Helper threads shorten a pause, but add a quarter to the CPU time of a busy process.
  '--single-threaded-gc',
  // Start-up leaves little garbage, so full collections during and after it would be wasted.
  '--initial-old-space-size=64',
  '--no-memory-reducer-for-small-heaps',
];

export class NodeChild {
  readonly #process: ChildProcess;

  /** Forks the process. Throws the system error if that fails. */
  constructor(options: ChildOptions, events: ChildEvents) {
    const log = openSync(options.logFile, 'a', 0o600);
    // With this variable, Node.js parses all root certificates at start-up. Nodes use none.
    const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
    try {
      this.#process = fork(options.entry ?? NODE_ENTRY, [NODE_FLAG], {
        stdio: ['ignore', log, log, 'ipc'],
        serialization: 'advanced',
        env,
        execArgv: [...collectorFlags, ...(options.execArgv ?? process.execArgv)],
      });
    } finally {
      closeSync(log);
    }
    let hasExited = false;
    const reportExit = (how: string): void => {
      if (hasExited) return;
      hasExited = true;
      events.onExit(how);
    };
    this.#process.on('message', (message) => events.onMessage(message as FromNode));
    this.#process.on('error', (error) => {
      if (this.#process.pid === undefined) reportExit(error.message);
    });
    this.#process.on('exit', (code, signal) => reportExit(signal ?? `status ${code}`));
  }

  get pid(): number | null {
    return this.#process.pid ?? null;
  }

  send(message: ToNode): void {
    if (!this.#process.connected) return;
    // The process may die during the send. The exit event reports that.
    this.#process.send(message, () => undefined);
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }
}
