/**
 * Runs a node that calls embedded JavaScript in a worker thread of its host (ADR 59). The host can end
 * that thread, so a call that hangs or fills the heap stops no other node.
 */

import { Worker } from 'node:worker_threads';
import { expressionsOf } from '../../language/ir/pattern.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { calledFunctions, isEmbedded } from '../../language/ir/schema.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { LocalNetwork } from '../wire/local-network.ts';
import { type BridgeMessage, ThreadBridge } from '../wire/thread-bridge.ts';
import type { FromHost, NodeCommand, Shrink, StartNode, ToHost } from './control.ts';
import { unlockFolder } from './folder-lock.ts';
import { type Logger, newLogger } from './logger.ts';
import { cpuUs } from './metrics.ts';
import { callMsMax, newCallCounter, runawayMessage } from './runaway-calls.ts';

const lookMs = 500;
/** Some built-in functions cannot be interrupted. After this much CPU time, the whole host dies. */
const stuckMs = 10 * callMsMax;

export function callsEmbeddedCode(program: Program, { clauses }: Role): boolean {
  const called = calledFunctions(program, clauses.flatMap(expressionsOf));
  return [...called].some((name) => isEmbedded(program, name));
}

/** The host of a thread. */
export interface ThreadOwner {
  /** The module that the thread runs. */
  readonly entry: string;
  readonly network: LocalNetwork;
  readonly onMessage: (sent: FromHost) => void;
}

/** The thread is a host with one node. Its `workerData` is the counter of calls. */
export class NodeThread {
  /** Resolves once the thread is gone, with its sockets, its files and its lock. */
  readonly ended: Promise<void>;
  readonly #id: number;
  readonly #worker: Worker;
  readonly #logger: Logger;
  readonly #calls = newCallCounter();
  #cancelLook: () => void = () => undefined;

  constructor({ entry, network, onMessage }: ThreadOwner, id: number, start: StartNode) {
    this.#id = id;
    this.#logger = newLogger(start.label, systemClock);
    this.#worker = new Worker(entry, { workerData: this.#calls })
      .on('message', (sent: FromHost | BridgeMessage) => {
        if ('bridge' in sent) bridge.handle(sent);
        else if (sent.message === null) void this.#worker.terminate();
        else onMessage(sent);
      })
      .on('error', ({ message }) => this.#logger.error({}, message));
    // The bridge shares the port of the commands, so a listener is known before its address is.
    const post = (message: BridgeMessage): void => this.#worker.postMessage(message);
    const bridge = new ThreadBridge({ network, clock: systemClock, post, side: 0 });
    this.ended = new Promise((resolve) => this.#worker.on('exit', resolve)).then(() => {
      this.#cancelLook();
      bridge.close();
      unlockFolder(start.settings.folder);
    });
    this.handle(start);
    this.#look(0, 0);
  }

  handle(message: StartNode | NodeCommand | Shrink): void {
    this.#worker.postMessage({ node: this.#id, message } satisfies ToHost);
  }

  stop(): Promise<void> {
    this.handle({ kind: 'stop' });
    return this.ended;
  }

  /** `seen` is the counter at the previous look. It has had that value since the CPU time `sinceMs`. */
  #look(seen: number, sinceMs: number): void {
    const call = Atomics.load(this.#calls, 0);
    const nowMs = cpuUs() / 1000;
    const tookMs = call % 2 !== 0 && call === seen ? nowMs - sinceMs : 0;
    if (tookMs > stuckMs) process.kill(process.pid, 'SIGKILL');
    if (tookMs > callMsMax) {
      this.#logger.error({}, runawayMessage);
      void this.#worker.terminate();
    }
    this.#cancelLook = systemClock.after(lookMs, () => this.#look(call, nowMs - tookMs));
  }
}
