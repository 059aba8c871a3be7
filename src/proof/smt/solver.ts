/**
 * The solver interface, backed by Z3 in worker threads. Queries wait in one queue. The first query
 * starts a thread, and more threads start only under load. Replies are cached.
 */

import { availableParallelism } from 'node:os';
import { type Answer, type Query, refute } from './instantiate/refute.ts';
import type { Obligation } from './obligation.ts';
import { ReplyCache } from './reply-cache.ts';
import { readVerdict } from './smtlib/response.ts';
import { defaultRlimit, scriptCharactersMax, smtScript, valuesQuery } from './smtlib/script.ts';
import { createPool, type Pool } from './thread-pool.ts';
import { readValidity, type Validity, validityJob, validityStrategies } from './validity.ts';
import type { Verdict } from './verdict.ts';
import { engineName, type Job, type Reply } from './z3-thread.ts';

export interface SolverOptions {
  /** The maximum number of threads. The default is the number of cores, up to 2. */
  readonly workersMax?: number;
  /** The solver's deterministic budget for one check. */
  readonly rlimit?: number;
  /**
   * The wall-clock limit per check, in milliseconds. Exceeding it gives `unknown`, which is not
   * cached.
   */
  readonly wallMs?: number;
}

export interface CheckOptions {
  readonly signal?: AbortSignal;
}

export interface ValidityOptions extends CheckOptions {
  /** Whether to report the hypotheses that the proof used. */
  readonly withCore?: boolean;
  /** True to try only the fastest strategy. */
  readonly isQuick?: boolean;
  /** The part of the solver's budget that an attempt may use, from 0 to 1. The default is 1. */
  readonly budgetShare?: number;
}

export interface Solver {
  /** The solver's name and version, as recorded in proofs. */
  readonly engine: string;
  readonly check: (obligation: Obligation, options?: CheckOptions) => Promise<Verdict>;
  /** Checks obligations concurrently, and returns the verdicts in the same order. */
  readonly checkMany: (
    obligations: readonly Obligation[],
    options?: CheckOptions,
  ) => Promise<readonly Verdict[]>;
  /**
   * Checks an obligation with arbitrary quantifiers, which may end with `unknown`. It does not test
   * the hypotheses for vacuity, so they must be definitions or be established separately.
   */
  readonly checkValidity: (obligation: Obligation, options?: ValidityOptions) => Promise<Validity>;
  /** Checks a query whose quantifiers range over finite relations. */
  readonly checkFinite: (query: Query, options?: CheckOptions) => Promise<Answer>;
  /** Starts a thread before the first query. */
  readonly warm: () => Promise<void>;
  /** Stops all threads. Pending queries end with `unknown`. */
  readonly dispose: () => Promise<void>;
}

/** Creates a solver. The caller must call `dispose` when it is done. */
export function createSolver(options: SolverOptions = {}): Solver {
  const { rlimit = defaultRlimit, wallMs = 60_000 } = options;
  const cache = new ReplyCache();
  const pool = createPool({ threadsMax: options.workersMax ?? coresUsed(), wallMs });
  const check: Solver['check'] = (obligation, { signal } = {}) =>
    checkOne(obligation, { pool, cache, rlimit, signal });
  return {
    engine: engineName(),
    check,
    checkMany: (obligations, checkOptions) =>
      Promise.all(obligations.map((obligation) => check(obligation, checkOptions))),
    checkValidity: async (obligation, checkOptions = {}) => {
      const { signal, withCore = false, isQuick = false, budgetShare = 1 } = checkOptions;
      for (const strategy of isQuick ? validityStrategies.slice(0, 1) : validityStrategies) {
        const job = validityJob(obligation, {
          strategy,
          withCore,
          rlimit: Math.ceil(rlimit * budgetShare),
        });
        const reply = await solve(job, { pool, cache, rlimit, signal });
        if (reply.kind === 'stopped') break;
        const validity = readValidity(obligation, reply);
        if (validity.verdict !== 'unknown') return validity;
      }
      return { verdict: 'unknown', core: [] };
    },
    checkFinite: (query, { signal } = {}) =>
      pool.submit((ask) => refute(query, ask, 4 * rlimit), signal),
    warm: pool.warm,
    dispose: pool.dispose,
  };
}

interface Context {
  readonly pool: Pool;
  readonly cache: ReplyCache;
  readonly rlimit: number;
  readonly signal: AbortSignal | undefined;
}

async function checkOne(obligation: Obligation, context: Context): Promise<Verdict> {
  const job: Job = {
    script: smtScript(obligation, { withCore: true, rlimit: context.rlimit }),
    onSat: valuesQuery(obligation),
    onUnsat: '(get-unsat-core)\n',
  };
  const { length } = job.script;
  if (length > scriptCharactersMax) {
    return { kind: 'unknown', reason: `the query is too long (${length} characters)` };
  }
  const reply = await solve(job, context);
  return reply.kind === 'answered'
    ? readVerdict(obligation, reply.answer, reply.details)
    : withoutAnswer(reply);
}

async function solve(job: Job, { pool, cache, signal }: Context): Promise<Reply> {
  return cache.lookup(job, () => pool.submit((ask) => ask(job), signal));
}

function withoutAnswer(reply: Exclude<Reply, { kind: 'answered' }>): Verdict {
  return reply.kind === 'stopped'
    ? { kind: 'unknown', reason: reply.reason }
    : { kind: 'error', message: reply.message };
}

/** More than two threads contend for memory bandwidth and gain little. */
function coresUsed(): number {
  return Math.min(availableParallelism(), 2);
}
