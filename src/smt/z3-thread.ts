/** A solver thread seen from outside: started, tried, asked one question at a time, killed when stuck. */

import { createRequire } from 'node:module';
import { Worker } from 'node:worker_threads';
import { lines, mainMark, printOptions, printVacuity } from './script.ts';

/** A script, and what to ask in the same context once its last answer is known. */
export interface Job {
  readonly script: string;
  readonly onSat: string;
  readonly onUnsat: string;
}

export type Reply =
  | { readonly kind: 'answered'; readonly answer: string; readonly details: string }
  /** Killed from outside; asking again may be answered. */
  | { readonly kind: 'stopped'; readonly reason: string }
  | { readonly kind: 'crashed'; readonly message: string };

/** Somebody lost interest. */
export const interrupted: Reply = { kind: 'stopped', reason: 'interrupted' };

export interface Thread {
  /** False once the thread was killed or crashed: it can't be asked again. */
  readonly isAlive: () => boolean;
  readonly ask: (job: Job, wallMs: number, signal: AbortSignal | undefined) => Promise<Reply>;
  readonly end: () => Promise<void>;
}

const packages = createRequire(import.meta.url);

/** The engine as proofs name it. */
export function engineName(): string {
  const { version } = packages('z3-solver/package.json') as { readonly version: string };
  return `z3-solver ${version}`;
}

let early: Thread | null = null;

/**
 * Starts a thread for the first solver that will need one. It takes half a second to be ready, and so does a command that loads
 * its modules. A process in which nobody asks ends all the same.
 */
export function startEarly(): void {
  early ??= createThread();
}

/** A thread that has decided a question with a known answer. */
export async function startThread(): Promise<Thread> {
  const thread = early?.isAlive() === true ? early : createThread();
  early = null;
  const reply = await thread.ask(canary, 60_000, undefined);
  if (reply.kind !== 'answered' || !reply.answer.startsWith(canaryAnswer)) {
    await thread.end();
    throw new Error(`the solver fails its first question: ${JSON.stringify(reply)}`);
  }
  return thread;
}

/**
 * A question with a little of everything that obligations are made of. A thread decides it as it starts: what it runs for the first time has to
 * be compiled first, and that takes as long as a large question.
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
  const url = new URL('../smt/z3-worker.mjs', import.meta.url);
  const glue = packages.resolve('z3-solver/build/z3-built.js');
  // The options of the parent, such as a loader for TypeScript, are none of its concern.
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
  const ask: Thread['ask'] = async (job, wallMs, signal) => {
    worker.ref();
    const reply = await exchange(worker, job, wallMs, signal, isAlive);
    if (reply.kind === 'answered') worker.unref();
    else await end();
    return reply;
  };
  return { isAlive, ask, end };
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
    // Not alive any more before the exit: the thread was ended on purpose.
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
