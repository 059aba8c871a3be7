/** The parent's handle on a load generator process (`load-process.ts`). */
import { type ChildProcess, fork } from 'node:child_process';
import type { Rejection } from '../../language/ir/sessions.ts';
import { LOAD_ENTRY, LOAD_ROLE } from './load-process.ts';
import type {
  FromLoad,
  HistoryVerdict,
  Load,
  LoadReading,
  RetryPolicy,
  StartLoad,
  ToLoad,
} from './load-protocol.ts';

export interface LoadChildOptions extends Omit<StartLoad, 'kind'> {
  readonly execArgv?: readonly string[];
}

type ReplyKind = Exclude<FromLoad['kind'], 'progress' | 'failed'>;

/** With a large young generation, the requests of thousands of clients die before they are copied. */
const collectorFlags = [
  '--min-semi-space-size=128',
  '--max-semi-space-size=128',
  '--single-threaded-gc',
];

/** Forks a load generator and wraps its IPC protocol in methods. */
export class LoadChild {
  readonly #process: ChildProcess;
  readonly #waiting = new Map<ReplyKind, (message: FromLoad) => void>();
  #failure: string | null = null;
  #exitListeners: (() => void)[] = [];
  answered = 0;
  retried = 0;
  /** As of the latest reading. */
  rejected: Readonly<Record<Rejection, number>> = { expired: 0, fault: 0 };

  constructor({ execArgv, ...settings }: LoadChildOptions) {
    this.#process = fork(LOAD_ENTRY, [LOAD_ROLE], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      serialization: 'advanced',
      execArgv: [...collectorFlags, ...(execArgv ?? process.execArgv)],
    });
    this.#process.on('message', (message) => this.#receive(message as FromLoad));
    this.#process.on('error', (error) => this.#handleExit(error.message));
    this.#process.on('exit', (code, signal) => this.#handleExit(signal ?? `status ${code}`));
    this.#send({ kind: 'start', ...settings });
  }

  /** The reason why the process failed or exited, or null while it is running. */
  get failure(): string | null {
    return this.#failure;
  }

  /** Waits until the generator is connected. Returns false if it exits first. */
  async ready(): Promise<boolean> {
    return (await this.#waitFor('ready')) !== null;
  }

  setAddresses(addresses: StartLoad['addresses']): void {
    this.#send({ kind: 'addresses', addresses });
  }

  setRetryPolicy(retryPolicy: RetryPolicy): void {
    this.#send({ kind: 'retryPolicy', retryPolicy });
  }

  setTarget(member: number): void {
    this.#send({ kind: 'target', member });
  }

  start(load: Load): void {
    this.#send({ kind: 'load', load });
  }

  /** Takes a reading. Returns null if the process has exited. */
  async read(): Promise<LoadReading | null> {
    this.#send({ kind: 'read' });
    const reply = await this.#waitFor('reading');
    if (reply?.kind !== 'reading') return null;
    const { totals } = reply.reading;
    this.answered = totals.answered;
    this.retried = totals.retried;
    this.rejected = { expired: totals.expired, fault: totals.fault };
    return reply.reading;
  }

  /**
   * Waits until every command is answered or has timed out. An endless load stops issuing commands,
   * and a finite one runs to completion. Returns false if the process has exited.
   */
  async drain(): Promise<boolean> {
    this.#send({ kind: 'drain' });
    return (await this.#waitFor('drained')) !== null;
  }

  /**
   * Checks the history so far, and writes it to `file` unless it is linearizable. Returns null if
   * the process has exited.
   */
  async check(file: string): Promise<HistoryVerdict | null> {
    this.#send({ kind: 'check', file });
    const reply = await this.#waitFor('checked');
    return reply?.kind === 'checked' ? reply.verdict : null;
  }

  /** Stops the process, and waits until it has exited. */
  async stop(): Promise<void> {
    if (this.#failure !== null) return;
    const exited = new Promise<void>((resolve) => this.#exitListeners.push(resolve));
    this.#send({ kind: 'stop' });
    await exited;
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }

  #send(message: ToLoad): void {
    if (!this.#process.connected) return;
    // A send fails if the process has just died. The exit handler reports that.
    this.#process.send(message, () => undefined);
  }

  #receive(message: FromLoad): void {
    if (message.kind === 'progress') {
      this.answered = message.answered;
      this.retried = message.retried;
    } else if (message.kind === 'failed') this.#failure = message.message;
    else {
      this.#waiting.get(message.kind)?.(message);
      this.#waiting.delete(message.kind);
    }
  }

  #waitFor(kind: ReplyKind): Promise<FromLoad | null> {
    if (this.#failure !== null) return Promise.resolve(null);
    return new Promise((resolve) => {
      this.#waiting.set(kind, resolve);
      this.#exitListeners.push(() => resolve(null));
    });
  }

  #handleExit(how: string): void {
    this.#failure ??= `the load generator exited (${how})`;
    for (const call of this.#exitListeners.splice(0)) call();
  }
}
