/**
 * Runs verification on a pool of worker processes. The random runs start first, so that an
 * interrupted job has checked something. A second worker model-checks the plan meanwhile, and a
 * single worker does so afterwards. Results are merged in run order, so they do not depend on the
 * number of workers.
 */
import { defined } from '../../base/assert.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Counterexample } from '../../engine/verify/counterexample.ts';
import { randomCounterexample } from '../../engine/verify/random/random-counterexample.ts';
import type { RandomFinding, RandomTask } from '../../engine/verify/random/random-run.ts';
import {
  mergeOutcomes,
  randomTasks,
  type TaskOutcome,
} from '../../engine/verify/random/random-testing.ts';
import type { ModelCheckResult } from '../../engine/verify/search/model-check.ts';
import { combineResults, type VerificationResult } from '../../engine/verify/verify.ts';
import {
  startWorker,
  type VerifyRequest,
  type WorkerHandle,
  type WorkerReply,
} from './verify-worker.ts';

export type PoolOutcome =
  | { readonly kind: 'finished'; readonly result: VerificationResult }
  /** The signal aborted verification. */
  | {
      readonly kind: 'stopped';
      /** The violation that was found until then, if any. */
      readonly found: RandomFinding | Counterexample | null;
      /** Covers the work done. It replays a violation in this process, which may take any time. */
      readonly resultSoFar: (functions: ExternalFunctions) => VerificationResult;
    }
  /** A worker died, for example from lack of memory. `how` is its signal or exit status. */
  | { readonly kind: 'died'; readonly how: string };

export interface VerifyProgress {
  /** Null until the model checker has reported progress. */
  readonly search: {
    readonly done: number;
    readonly planned: number;
    readonly states: number;
  } | null;
  readonly runs: number;
  readonly runsPlanned: number;
  readonly isShrinking: boolean;
}

export interface PoolOptions {
  /** The maximum number of worker processes to start. */
  readonly workers: number;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: VerifyProgress) => void;
}

/** Verifies a plan in worker processes. Rejects only on an internal error of a worker. */
export function verifyInWorkers(
  request: VerifyRequest,
  options: PoolOptions,
): Promise<PoolOutcome> {
  return new Promise((resolve, reject) => {
    const pool = new WorkerPool(request, options, { resolve, reject });
    pool.start();
  });
}

interface Settlers {
  readonly resolve: (outcome: PoolOutcome) => void;
  readonly reject: (error: Error) => void;
}

class WorkerPool {
  readonly #request: VerifyRequest;
  readonly #options: PoolOptions;
  readonly #settlers: Settlers;
  readonly #tasks: readonly RandomTask[];
  readonly #outcomes: (TaskOutcome | undefined)[] = [];
  readonly #workers: WorkerHandle[] = [];
  #nextRun = 0;
  #isSearching = false;
  #search: ModelCheckResult | null = null;
  #isSearched: boolean;
  /** The index of the earliest run with a violation so far. Later runs are ignored. */
  #runsEnd: number;
  #isShrinking = false;
  #counterexample: Counterexample | null = null;
  #isShrunk = false;
  #isOver = false;

  constructor(request: VerifyRequest, options: PoolOptions, settlers: Settlers) {
    this.#request = request;
    this.#options = options;
    this.#settlers = settlers;
    this.#tasks = randomTasks(request.plan, request.options);
    this.#runsEnd = this.#tasks.length;
    this.#isSearched = !request.modelCheck;
  }

  start(): void {
    const { signal, workers } = this.#options;
    signal.addEventListener('abort', this.#stop, { once: true });
    const jobs = this.#tasks.length + (this.#isSearched ? 0 : 1);
    const count = Math.max(1, Math.min(workers, jobs));
    for (let at = 0; at < count; at++) {
      const worker = startWorker(this.#request, {
        onReply: (reply) => this.#onReply(at, reply),
        onDeath: (how) => this.#finish({ kind: 'died', how }),
      });
      this.#workers.push(worker);
    }
    for (const at of this.#workers.keys()) this.#assignJob(at);
    this.#report();
  }

  readonly #stop = (): void => {
    const { original, plan } = this.#request;
    const finding = this.#merged().found?.finding ?? null;
    const resultSoFar = (functions: ExternalFunctions): VerificationResult => {
      if (this.#isShrunk || finding === null) return this.#result(this.#counterexample);
      // Shrinking has not finished, so the violation is shown as it was found.
      return this.#result(randomCounterexample({ original, plan, functions }, finding));
    };
    const found = finding ?? this.#search?.counterexample ?? null;
    this.#finish({ kind: 'stopped', found, resultSoFar });
  };

  #onReply(at: number, reply: WorkerReply): void {
    if (this.#isOver) return;
    switch (reply.kind) {
      case 'searching':
        this.#search = reply.soFar;
        this.#report();
        return;
      case 'searched':
        this.#search = reply.result;
        this.#isSearched = true;
        break;
      case 'ran':
        this.#outcomes[reply.index] = reply.outcome;
        if (reply.outcome.finding !== null) this.#runsEnd = Math.min(this.#runsEnd, reply.index);
        break;
      case 'shrunk':
        this.#counterexample = reply.shown;
        this.#isShrunk = true;
        break;
      case 'failed':
        this.#close();
        this.#settlers.reject(new Error(reply.message));
        return;
    }
    this.#report();
    this.#assignJob(at);
  }

  #assignJob(at: number): void {
    const worker = defined(this.#workers[at], 'a process of the pool');
    const found = this.#areRunsDone() ? this.#outcomes[this.#runsEnd] : undefined;
    const isRunWaiting = this.#nextRun < this.#runsEnd;
    const needsSearch = !this.#isSearched && found?.finding?.kind !== 'violated';
    // The first worker does the random runs before the search.
    const maySearch = at > 0 || !isRunWaiting;
    if (found !== undefined && !this.#isShrinking) {
      this.#isShrinking = true;
      worker.send({ kind: 'shrink', outcome: found });
      this.#report();
    } else if (needsSearch && !this.#isSearching && maySearch) {
      this.#isSearching = true;
      worker.send({ kind: 'search' });
    } else if (isRunWaiting) {
      const index = this.#nextRun++;
      worker.send({ kind: 'run', index, task: defined(this.#tasks[index], 'a task of the list') });
    } else if (!needsSearch && this.#areRunsDone() && (found === undefined || this.#isShrunk)) {
      this.#finish({ kind: 'finished', result: this.#result(this.#counterexample) });
    }
  }

  /** Tests whether all runs before the earliest violation have finished. */
  #areRunsDone(): boolean {
    for (let index = 0; index < this.#runsEnd; index++) {
      if (this.#outcomes[index] === undefined) return false;
    }
    return true;
  }

  #merged(): ReturnType<typeof mergeOutcomes> {
    const done = this.#outcomes.filter((each) => each !== undefined);
    return mergeOutcomes(this.#request.plan, done);
  }

  #result(shown: Counterexample | null): VerificationResult {
    const { options } = this.#request;
    const hasRuns = options.seeds + options.comparedSeeds > 0;
    const random = hasRuns ? { report: this.#merged().report, shown } : null;
    return combineResults(this.#request, this.#search, random);
  }

  #report(): void {
    const report = this.#search?.report ?? null;
    this.#options.onProgress({
      search: report && {
        done: report.searches,
        planned: report.searchesPlanned,
        states: report.states,
      },
      runs: this.#outcomes.filter((each) => each !== undefined).length,
      runsPlanned: this.#tasks.length,
      isShrinking: this.#isShrinking && !this.#isShrunk,
    });
  }

  #finish(outcome: PoolOutcome): void {
    if (this.#isOver) return;
    this.#close();
    this.#settlers.resolve(outcome);
  }

  #close(): void {
    this.#isOver = true;
    this.#options.signal.removeEventListener('abort', this.#stop);
    for (const worker of this.#workers) worker.kill();
  }
}
