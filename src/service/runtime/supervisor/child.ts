/** The supervisor's handles on its child processes: hosts, and compiled engines with one node each. */

import { type ChildProcess, fork, type SendHandle, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { parseJson } from '../../../base/json-document.ts';
import type { SocketHandle } from '../../wire/sockets.ts';
import {
  CHILD_FLAG,
  controlLine,
  type FromHost,
  type FromNode,
  type StartSidecar,
  type ToHost,
  type ToNode,
} from '../control.ts';
import { HOST_ENTRY } from '../host-process.ts';

/** One node or sidecar in a child process. */
export interface NodeChild<To = ToNode> {
  /** Null if the process could not be started. */
  readonly pid: number | null;
  /** Does nothing if the process is dead. */
  readonly send: (message: To | StartSidecar | { kind: 'stop' }, socket?: SocketHandle) => void;
  /** Kills the process, with all its nodes. */
  readonly kill: () => void;
}

export interface ChildEvents<From = FromNode> {
  readonly onMessage: (message: From) => void;
  /**
   * Called exactly once, when the node has left its host or the process has ended. `how` is then the
   * exit status, the signal name, or the error that prevented the start.
   */
  readonly onExit: (how: string) => void;
}

export interface HostOptions {
  /** Path of the entry module, or null for `host-process.ts`. */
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

/** By default glibc keeps the memory that a start has freed: in an arena per thread, and in large blocks. */
const allocatorSettings = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: `${1 << 20}`,
  MALLOC_TRIM_THRESHOLD_: `${2 << 20}`,
};

interface HostProcess {
  readonly child: ChildProcess;
  readonly nodes: Map<number, ChildEvents<never>>;
}

/** A host has a process while it has nodes. After a crash, the first node to return starts another. */
export class Host {
  readonly #options: HostOptions;
  #current: HostProcess | null = null;
  #lastNode = 0;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  /** Adds a node or a sidecar, whose first message must start it. Throws the system error if that fails. */
  add<To = ToNode, From = FromNode>(events: ChildEvents<From>): NodeChild<To> {
    this.#current ??= this.#fork();
    const { child, nodes } = this.#current;
    const node = ++this.#lastNode;
    nodes.set(node, events);
    return handleOf(child, (message, socket) => {
      const sent: ToHost<unknown> = { node, message };
      if (child.connected) child.send(sent, socket as SendHandle, () => undefined);
    });
  }

  /** Makes the process return the memory that its start has used. Its nodes pause meanwhile. */
  shrinkHeap(): void {
    const child = this.#current?.child;
    const sent: ToHost = { node: 0, message: { kind: 'shrink' } };
    if (child?.connected) child.send(sent, () => undefined);
  }

  #fork(): HostProcess {
    const { entry, execArgv, logFile } = this.#options;
    // With this variable, Node.js parses all root certificates at start-up. Nodes use none.
    const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
    const child = withLog(logFile, (log) =>
      fork(entry ?? HOST_ENTRY, [CHILD_FLAG], {
        stdio: ['ignore', log, log, 'ipc'],
        serialization: 'advanced',
        env: { ...allocatorSettings, ...env },
        execArgv: [...collectorFlags, ...(execArgv ?? process.execArgv)],
      }),
    );
    const host: HostProcess = { child, nodes: new Map() };
    child.on('message', (message) => this.#handleMessage(host, message as FromHost<never>));
    watchExit(child, 'exit', (how) => {
      if (this.#current === host) this.#current = null;
      for (const { onExit } of host.nodes.values()) onExit(how);
      host.nodes.clear();
    });
    return host;
  }

  #handleMessage(host: HostProcess, { node, message }: FromHost<never>): void {
    const events = host.nodes.get(node);
    if (events === undefined) return;
    if (message !== null) events.onMessage(message);
    else if (host.nodes.size > 1) {
      host.nodes.delete(node);
      events.onExit('stopped');
    } else {
      // The last node has left only when the process is gone, so that a stop leaves none behind.
      this.#current = null;
      if (host.child.connected) host.child.disconnect();
    }
  }
}

/**
 * Starts a compiled engine. The messages are JSON lines on file descriptor 3, so that external
 * functions may print. Throws the system error if that fails.
 */
export function spawnBinary(binary: string, logFile: string, events: ChildEvents): NodeChild {
  const child = withLog(logFile, (log) =>
    spawn(binary, [CHILD_FLAG], { stdio: ['ignore', log, log, 'pipe'] }),
  );
  const socket = child.stdio[3] as Duplex;
  createInterface({ input: socket })
    .on('error', () => undefined)
    .on('line', (line) => {
      // A process that was killed while it wrote leaves an incomplete line.
      const message = parseJson(line);
      if (message.kind === 'ok') events.onMessage(message.value as FromNode);
    });
  socket.on('error', () => undefined);
  // The last lines may arrive after `exit`, but not after `close`.
  watchExit(child, 'close', events.onExit);
  return handleOf(child, (message) => socket.write(controlLine(message as ToNode)));
}

function handleOf<To>(child: ChildProcess, send: NodeChild<To>['send']): NodeChild<To> {
  return { pid: child.pid ?? null, send, kill: () => child.kill('SIGKILL') };
}

function withLog(file: string, start: (log: number) => ChildProcess): ChildProcess {
  const log = openSync(file, 'a', 0o600);
  try {
    return start(log);
  } finally {
    closeSync(log);
  }
}

function watchExit(child: ChildProcess, event: 'exit' | 'close', onExit: (how: string) => void) {
  let hasExited = false;
  const report = (how: string): void => {
    if (!hasExited) onExit(how);
    hasExited = true;
  };
  child.on('error', (error) => {
    if (child.pid === undefined) report(error.message);
  });
  child.on(event, (code, signal) => report(signal ?? `status ${code}`));
}
