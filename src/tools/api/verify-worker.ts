/**
 * A verification worker process, and the parent's handle on it. Model checking is synchronous, so
 * in the parent it would block signal handling, and running out of memory would kill the parent.
 * When this module is started with `WORKER_FLAG`, it serves jobs one at a time.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { invariant } from '../../base/assert.ts';
import { ok } from '../../base/result.ts';
import type { Counterexample } from '../../engine/verify/counterexample.ts';
import { blameModelCheck } from '../../engine/verify/culprit.ts';
import { minimizeFinding } from '../../engine/verify/random/minimize.ts';
import { randomCounterexample } from '../../engine/verify/random/random-counterexample.ts';
import type {
  RandomOutcome,
  RandomSubject,
  RandomTask,
} from '../../engine/verify/random/random-run.ts';
import { runTask, type TaskOutcome } from '../../engine/verify/random/random-testing.ts';
import { type ModelCheckResult, modelCheck } from '../../engine/verify/search/model-check.ts';
import type { VerifyOptions } from '../../engine/verify/verify.ts';
import type { Program } from '../../language/ir/program.ts';
import { readFunctions } from './external-functions.ts';

export interface VerifyRequest {
  readonly original: Program;
  readonly plan: Program;
  readonly options: Omit<VerifyOptions, 'functions'> & { readonly scope: object };
  /** True if the plan is model-checked as well as simulated. */
  readonly modelCheck: boolean;
  /** Functions cannot be sent to another process, so each worker imports this module itself. */
  readonly functionsFile: string | null;
}

export type WorkerJob =
  | { readonly kind: 'search' }
  | { readonly kind: 'run'; readonly index: number; readonly task: RandomTask }
  | { readonly kind: 'shrink'; readonly outcome: RandomOutcome };

export type WorkerReply =
  | { readonly kind: 'searching'; readonly soFar: ModelCheckResult }
  | { readonly kind: 'searched'; readonly result: ModelCheckResult }
  | { readonly kind: 'ran'; readonly index: number; readonly outcome: TaskOutcome }
  | { readonly kind: 'shrunk'; readonly shown: Counterexample | null }
  | { readonly kind: 'failed'; readonly message: string };

export interface WorkerHandle {
  readonly send: (job: WorkerJob) => void;
  readonly kill: () => void;
}

export interface WorkerListener {
  readonly onReply: (reply: WorkerReply) => void;
  /** Called if the worker exits unexpectedly, for example from lack of memory. */
  readonly onDeath: (how: string) => void;
}

const WORKER_FLAG = '--compart-verify-worker';

export function startWorker(request: VerifyRequest, listener: WorkerListener): WorkerHandle {
  const child: ChildProcess = fork(fileURLToPath(import.meta.url), [WORKER_FLAG], {
    serialization: 'advanced',
  });
  child.on('message', listener.onReply);
  child.once('error', (error) => listener.onDeath(error.message));
  child.once('exit', (code, how) => listener.onDeath(how ?? `status ${code}`));
  child.send(request);
  return {
    send: (job) => {
      if (child.connected) child.send(job);
    },
    kill: () => {
      child.removeAllListeners();
      child.on('error', () => undefined);
      child.kill('SIGKILL');
    },
  };
}

/** Serves jobs, which may arrive while the functions are still being imported. */
function serve(request: VerifyRequest): void {
  const { original, plan, options, functionsFile } = request;
  const { scope } = options;
  const imported = functionsFile === null ? Promise.resolve(ok({})) : readFunctions(functionsFile);
  const ready = imported.then((functions): RandomSubject => {
    invariant(functions.kind === 'ok', 'the parent process has already imported the functions');
    return { original, plan, functions: functions.value, scope };
  });
  process.on('message', (job: WorkerJob) => {
    ready
      .then((subject) => reply(runJob(job, subject, options)))
      .catch((thrown: unknown) => {
        const message = thrown instanceof Error ? thrown.message : String(thrown);
        reply({ kind: 'failed', message });
      });
  });
}

function runJob(
  job: WorkerJob,
  subject: RandomSubject,
  options: VerifyRequest['options'],
): WorkerReply {
  switch (job.kind) {
    case 'search': {
      const { original, plan, functions, scope } = subject;
      const { commandSets } = options;
      // A safety violation ends the search, and is reported once its culprit is known.
      const onProgress = (soFar: ModelCheckResult): void => {
        if (soFar.verdict !== 'violated') reply({ kind: 'searching', soFar });
      };
      const result = modelCheck(original, plan, { scope, functions, commandSets, onProgress });
      return { kind: 'searched', result: blameModelCheck(subject, commandSets, result) };
    }
    case 'run':
      return { kind: 'ran', index: job.index, outcome: runTask(subject, job.task) };
    case 'shrink': {
      const finding = minimizeFinding(subject, job.outcome);
      return {
        kind: 'shrunk',
        shown: finding === null ? null : randomCounterexample(subject, finding),
      };
    }
  }
}

function reply(message: WorkerReply): void {
  process.send?.(message);
}

if (process.argv[2] === WORKER_FLAG && process.send !== undefined) {
  process.once('message', serve);
  process.once('disconnect', () => process.exit());
}
