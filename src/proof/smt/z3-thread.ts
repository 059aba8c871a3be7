/**
 * The parent's handle on a Z3 worker thread. It starts the thread, runs a self-test, sends one job
 * at a time, and terminates the thread on a timeout or an abort.
 */

import { createRequire } from 'node:module';
import { Worker } from 'node:worker_threads';
import { lines } from './smtlib/print.ts';
import { mainMark, printOptions, printVacuity } from './smtlib/script.ts';

/** A script, and the follow-up query to run in the same context after `sat` or `unsat`. */
export interface Job {
  readonly script: string;
  readonly onSat: string;
  readonly onUnsat: string;
  /** True to run it in the context of the thread's previous job, and not in a fresh one. */
  readonly continues?: boolean;
}

export type Reply =
  | { readonly kind: 'answered'; readonly answer: string; readonly details: string }
  /** The job timed out or was aborted. A retry may succeed. */
  | { readonly kind: 'stopped'; readonly reason: string }
  | { readonly kind: 'crashed'; readonly message: string };

/** The reply to an aborted job. */
export const interrupted: Reply = { kind: 'stopped', reason: 'interrupted' };

export interface Thread {
  /** False once the thread was terminated or has crashed. It then accepts no more jobs. */
  readonly isAlive: () => boolean;
  readonly submit: (job: Job, wallMs: number, signal: AbortSignal | undefined) => Promise<Reply>;
  readonly end: () => Promise<void>;
}

const packages = createRequire(import.meta.url);

/** Returns the solver's name and version, as recorded in proofs. */
export function engineName(): string {
  const { version } = packages('z3-solver/package.json') as { readonly version: string };
  return `z3-solver ${version}`;
}

let early: Thread | null = null;

/**
 * Starts a thread ahead of time for the first solver that needs one. Start-up takes about 0.5 s,
 * which then overlaps with loading the command's modules. An unused thread does not keep the
 * process alive.
 */
export function startEarly(): void {
  early ??= createThread();
}

/** Starts a thread and runs the canary query on it. Throws if the answer is wrong. */
export async function startThread(): Promise<Thread> {
  const thread = early?.isAlive() === true ? early : createThread();
  early = null;
  const reply = await thread.submit(canary, 60_000, undefined);
  if (reply.kind !== 'answered' || !reply.answer.startsWith(canaryAnswer)) {
    await thread.end();
    throw new Error(`the solver failed its self-test: ${JSON.stringify(reply)}`);
  }
  return thread;
}

/**
 * A query with a known answer that uses every theory that obligations use. It also warms up the
 * thread, because compiling WebAssembly code on first use takes as long as a large query.
 */
const canary: Job = {
  script: lines([
    ...printOptions({ withCore: true }),
    '(declare-sort Key 0)',
    '(declare-datatypes ((Message 0)) (((ask (key Key) (count Int)) (stop))))',
    '(declare-fun sends (Int Int) Bool)',
    '(declare-fun known (Key) Bool)',
    ...['x', 'y', 'z'].map((name) => `(declare-const ${name} Int)`),
    ...['m', 'n'].map((name) => `(declare-const ${name} Message)`),
    '(assert (! (and (<= 1 x 3) (<= 1 y 3) (<= 1 z 4) (or (< x z) (= z 4))) :named h.0))',
    '(assert (! (= (sends x (ite (<= y x) y 4)) (sends z (ite (= y z) 2 0))) :named h.1))',
    '(assert (! (forall ((k Key)) (=> (known k) (exists ((l Key)) (= k l)))) :named h.2))',
    '(assert (! (and ((_ is ask) m) (known (key m)) (= (mod x 2) (count m))) :named h.3))',
    ...printVacuity,
    '(assert (! (and (= m n) (or (= n stop) (not (known (key n))) (< 4 y))) :named goal))',
    `(echo "${mainMark}")`,
    '(check-sat)',
  ]),
  onSat: '',
  onUnsat: '(get-unsat-core)\n',
};

const canaryAnswer = '#vacuity\nsat\n#main\nunsat\n';

function createThread(): Thread {
  const url = new URL('../../proof/smt/z3-worker.mjs', import.meta.url);
  const glue = packages.resolve('z3-solver/build/z3-built.js');
  // Do not inherit the parent's options, such as a TypeScript loader.
  const worker = new Worker(url, { workerData: { glue, canary }, execArgv: [] });
  let alive = true;
  const isAlive = (): boolean => alive;
  const fail = (): void => {
    alive = false;
  };
  worker.once('exit', fail).on('error', fail);
  worker.unref();
  const end = async (): Promise<void> => {
    alive = false;
    await worker.terminate();
  };
  const submit: Thread['submit'] = async (job, wallMs, signal) => {
    worker.ref();
    const reply = await exchange(worker, job, wallMs, signal, isAlive);
    if (reply.kind === 'answered') worker.unref();
    else await end();
    return reply;
  };
  return { isAlive, submit, end };
}

async function exchange(
  worker: Worker,
  job: Job,
  wallMs: number,
  signal: AbortSignal | undefined,
  isAlive: () => boolean,
): Promise<Reply> {
  return new Promise<Reply>((resolve) => {
    const finish = (reply: Reply): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      worker.off('message', onMessage).off('error', onError).off('exit', onExit);
      resolve(reply);
    };
    const onMessage = ({ answer, details, crash }: WorkerReply): void =>
      finish(
        crash === null
          ? { kind: 'answered', answer, details }
          : { kind: 'crashed', message: crash },
      );
    const onError = (error: Error): void => finish({ kind: 'crashed', message: error.message });
    // If the thread was marked dead before it exited, it was terminated on purpose.
    const onExit = (code: number): void =>
      finish(isAlive() ? { kind: 'crashed', message: `exit ${code}` } : interrupted);
    const onAbort = (): void => finish(interrupted);
    const onTimeout = (): void => finish({ kind: 'stopped', reason: `no answer in ${wallMs} ms` });
    const timer = setTimeout(onTimeout, wallMs);
    signal?.addEventListener('abort', onAbort);
    worker.on('message', onMessage).on('error', onError).on('exit', onExit);
    worker.postMessage(job);
  });
}

interface WorkerReply {
  readonly answer: string;
  readonly details: string;
  readonly crash: string | null;
}
