/** The supervisor's handle on one node process, with its IPC channel. */

import { type ChildProcess, fork, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { parseJson } from '../../../base/json-document.ts';
import { controlLine, type FromNode, type ToNode } from '../control.ts';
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
  /** Path of a compiled engine to run instead of Node.js, or null. */
  readonly binary: string | null;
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
  // The reducer compacts the heap about 100 s after a full collection, and discards optimized code.
  // Replicas have the same history, so they would all pause at once.
  '--no-memory-reducer',
];

export class NodeChild {
  readonly #process: ChildProcess;
  readonly send: (message: ToNode) => void;

  /** Starts the process. Throws the system error if that fails. */
  constructor(options: ChildOptions, events: ChildEvents) {
    const { binary, logFile } = options;
    const log = openSync(logFile, 'a', 0o600);
    try {
      const started =
        binary === null ? forkNode(options, log, events) : spawnBinary(binary, log, events);
      this.#process = started.child;
      this.send = started.send;
    } finally {
      closeSync(log);
    }
    let hasExited = false;
    const reportExit = (how: string): void => {
      if (hasExited) return;
      hasExited = true;
      events.onExit(how);
    };
    this.#process.on('error', (error) => {
      if (this.#process.pid === undefined) reportExit(error.message);
    });
    // The last lines of a binary may arrive after `exit`, but not after `close`.
    this.#process.on(binary === null ? 'exit' : 'close', (code, signal) =>
      reportExit(signal ?? `status ${code}`),
    );
  }

  get pid(): number | null {
    return this.#process.pid ?? null;
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }
}

/** A process, and the function that sends to it. Sending to a dead process does nothing. */
type Started = { readonly child: ChildProcess; readonly send: (message: ToNode) => void };

function forkNode({ entry, execArgv }: ChildOptions, log: number, events: ChildEvents): Started {
  // With this variable, Node.js parses all root certificates at start-up. Nodes use none.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
  const child = fork(entry ?? NODE_ENTRY, [NODE_FLAG], {
    stdio: ['ignore', log, log, 'ipc'],
    serialization: 'advanced',
    env,
    execArgv: [...collectorFlags, ...(execArgv ?? process.execArgv)],
  });
  child.on('message', (message) => events.onMessage(message as FromNode));
  return { child, send: (message) => child.connected && child.send(message, () => undefined) };
}

/** The messages are JSON lines on file descriptor 3, so that external functions may print. */
function spawnBinary(binary: string, log: number, events: ChildEvents): Started {
  const child = spawn(binary, [NODE_FLAG], { stdio: ['ignore', log, log, 'pipe'] });
  const socket = child.stdio[3] as Duplex;
  createInterface({ input: socket })
    .on('error', () => undefined)
    .on('line', (line) => {
      // A process that was killed while it wrote leaves an incomplete line.
      const message = parseJson(line);
      if (message.kind === 'ok') events.onMessage(message.value as FromNode);
    });
  socket.on('error', () => undefined);
  return { child, send: (message) => socket.write(controlLine(message)) };
}
