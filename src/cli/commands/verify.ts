/**
 * `optimize verify PLAN`: checks that a plan refines its original, by model checking and random
 * simulation. It does not rely on the optimizer or its proofs.
 */

import { availableParallelism } from 'node:os';
import { missingFunctions } from '../../api/external-functions.ts';
import { verifyInWorkers } from '../../api/verify-pool.ts';
import type { Scope } from '../../verify/model/scope.ts';
import { defaultVerifyOptions, type VerificationResult } from '../../verify/verify.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { errorDocument, inputError, reportFailure } from '../failure.ts';
import { readPlanOnly } from '../input/read-plan.ts';
import { readScope, type ScopeFlags, withSends } from '../options/scope.ts';
import { readFunctionsFlag, readInteger } from '../options/values.ts';
import { verifyReport } from '../report/verify-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';
import { verifyProgressView } from '../terminal/verify-progress.ts';

export interface VerifyFlags extends ScopeFlags {
  readonly exhaustive: boolean;
  readonly send?: string;
  readonly states?: string;
  readonly seeds: string;
  readonly seed: string;
  readonly workers?: string;
  readonly functions?: string;
  readonly verbose: boolean;
  readonly json: boolean;
}

/** The default state limit, which takes seconds to reach. */
const quickStates = 40_000;

/** The state limit with `--exhaustive`, which takes minutes and a few gigabytes to reach. */
const exhaustiveStates = 10_000_000;

/** The average number of steps of the original that may be explored per state of the plan. */
const stepsPerState = 50;

const workersMax = 64;

export async function verifyCommand(
  { terminal }: Context,
  file: string,
  flags: VerifyFlags,
): Promise<ExitStatus> {
  const seeds = readInteger('--seeds', flags.seeds, 0, 1_000_000);
  const seed = readInteger('--seed', flags.seed, 0);
  const defaultStates = flags.exhaustive ? exhaustiveStates : quickStates;
  const states = readInteger('--states', flags.states ?? String(defaultStates), 1, 1_000_000_000);
  const workers = readInteger(
    '--workers',
    flags.workers ?? String(Math.min(availableParallelism(), workersMax)),
    1,
    workersMax,
  );
  const bounds = readScope(flags);
  const functions = await readFunctionsFlag(flags.functions);
  if (
    seeds.kind === 'err' ||
    seed.kind === 'err' ||
    states.kind === 'err' ||
    workers.kind === 'err' ||
    bounds.kind === 'err' ||
    functions.kind === 'err'
  ) {
    const errors = [seeds, seed, states, workers, bounds, functions].flatMap((each) =>
      each.kind === 'err' ? each.error : [],
    );
    return reportFailure(terminal, inputError(...errors), flags.json);
  }
  const plan = await readPlanOnly(file, 'verify', 'to-verify');
  if (plan.kind === 'err') return reportFailure(terminal, plan.error, flags.json);
  const missing = missingFunctions(plan.value.program, functions.value);
  if (missing !== null) return reportFailure(terminal, inputError(missing), flags.json);
  const named = withSends(bounds.value, plan.value.original, flags.send);
  if (named.kind === 'err') return reportFailure(terminal, inputError(...named.error), flags.json);
  const scope = withStates(named.value, states.value);
  const { functions: _, ...defaults } = defaultVerifyOptions;
  const compared = Math.min(defaults.comparedSeeds, seeds.value);
  const interrupt = watchInterrupts(terminal, null, 'reporting the verdict so far');
  const view = verifyProgressView(terminal);
  terminal.err.write(`verifying ${plan.value.file} against ${plan.value.document.program.name}\n`);
  const outcome = await verifyInWorkers(
    {
      original: plan.value.original,
      plan: plan.value.program,
      options: {
        ...defaults,
        scope,
        seeds: seeds.value,
        comparedSeeds: compared,
        seed: seed.value,
      },
      modelCheck: true,
      functionsFile: flags.functions ?? null,
    },
    {
      workers: workers.value,
      functions: functions.value,
      signal: interrupt.signal,
      onProgress: view.show,
    },
  );
  interrupt.dispose();
  view.end();
  if (outcome.kind === 'died') {
    const message = `a verification process died (${outcome.how}) before there was a verdict`;
    terminal.err.write(`${message}\n`);
    if (flags.json) terminal.out.write(errorDocument([], message));
    return EXIT.environment;
  }
  const { result } = outcome;
  if (flags.json) terminal.out.write(`${JSON.stringify(result, null, 2)}\n`);
  else {
    const subject = { file, original: plan.value.document.program.name, verbose: flags.verbose };
    terminal.out.write(verifyReport(result, subject, terminal.out));
  }
  return interrupt.status() ?? statusOf(result, flags.exhaustive);
}

function withStates(scope: Scope, states: number): Scope {
  const originalStepsMax = stepsPerState * states;
  return { ...scope, statesMax: states, statesPerSearchMax: states, originalStepsMax };
}

function statusOf(
  { verdict, exhaustive }: VerificationResult,
  requiresComplete: boolean,
): ExitStatus {
  switch (verdict) {
    case 'refines':
      return EXIT.yes;
    case 'no-violation-found':
      return requiresComplete && exhaustive?.complete !== true ? EXIT.unknown : EXIT.yes;
    case 'unknown':
      return EXIT.unknown;
    case 'stalls':
    case 'violated':
      return EXIT.no;
  }
}
