/**
 * A queue of solver jobs and the threads that serve it. The first job starts a thread. Another
 * thread is worth its start-up cost only when several jobs are waiting.
 */

import { setMaxListeners } from 'node:events';
import { interrupted, type Job, type Reply, startThread, type Thread } from './z3-thread.ts';

/** Runs jobs one after another in the same thread. */
export type Dialogue<T> = (ask: (job: Job) => Promise<Reply>) => Promise<T>;

export interface Pool {
  /** Runs a dialogue when a thread is free. If none can serve it, each job gets the reason. */
  readonly submit: <T>(dialogue: Dialogue<T>, signal: AbortSignal | undefined) => Promise<T>;
  /** Resolves when a thread is ready. */
  readonly warm: () => Promise<void>;
  readonly dispose: () => Promise<void>;
}

export interface PoolOptions {
  readonly threadsMax: number;
  readonly wallMs: number;
}

/**
 * Waiting jobs per thread before another thread starts. The number is low, because a second thread
 * reuses the compiled code and the first queries of a search are the largest.
 */
const waitingPerThread = 4;

interface Task {
  /** Never rejects. */
  readonly run: Dialogue<void>;
  readonly signal: AbortSignal | undefined;
}

function refuse({ run }: Task, reply: Reply): void {
  void run(async () => reply);
}

export function createPool({ threadsMax, wallMs }: PoolOptions): Pool {
  const waiting: Task[] = [];
  const idle: Thread[] = [];
  const threads = new Set<Thread>();
  let starting: Promise<void> | null = null;
  let disposed = false;

  const serve = async (thread: Thread, { run, signal }: Task): Promise<void> => {
    await run(async (job) =>
      signal?.aborted || !thread.isAlive() ? interrupted : thread.submit(job, wallMs, signal),
    );
    if (thread.isAlive()) idle.push(thread);
    else threads.delete(thread);
    dispatch();
  };

  const start = async (): Promise<void> => {
    try {
      const thread = await startThread();
      threads.add(thread);
      idle.push(thread);
    } catch (error) {
      const reply: Reply = { kind: 'crashed', message: String(error) };
      if (threads.size === 0) for (const task of waiting.splice(0)) refuse(task, reply);
    }
    starting = null;
    dispatch();
  };

  const takeIdle = (): Thread | null => {
    for (let thread = idle.pop(); thread !== undefined; thread = idle.pop()) {
      if (thread.isAlive()) return thread;
      threads.delete(thread);
    }
    return null;
  };

  const dispatch = (): void => {
    while (waiting.length > 0) {
      const thread = takeIdle();
      if (thread === null) break;
      const task = waiting.shift();
      if (task !== undefined) void serve(thread, task);
    }
    const wanted = Math.min(threadsMax, Math.ceil(waiting.length / waitingPerThread));
    if (threads.size < wanted && !disposed) starting ??= start();
  };

  return {
    submit: (dialogue, signal) => {
      if (disposed || signal?.aborted) return dialogue(async () => interrupted);
      // Every queued job adds a listener to the same signal.
      if (signal !== undefined) setMaxListeners(0, signal);
      return new Promise((resolve, reject) => {
        const run: Task['run'] = (ask) => {
          signal?.removeEventListener('abort', onAbort);
          return dialogue(ask).then(resolve, reject);
        };
        const task: Task = { run, signal };
        const onAbort = (): void => {
          waiting.splice(waiting.indexOf(task), 1);
          refuse(task, interrupted);
        };
        signal?.addEventListener('abort', onAbort);
        waiting.push(task);
        dispatch();
      });
    },
    warm: async () => {
      if (threads.size === 0 && !disposed) starting ??= start();
      await starting;
    },
    dispose: async () => {
      disposed = true;
      for (const task of waiting.splice(0)) refuse(task, interrupted);
      await starting;
      await Promise.all([...threads].map((thread) => thread.end()));
    },
  };
}
