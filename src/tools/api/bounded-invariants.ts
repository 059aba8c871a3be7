/**
 * Bounded model checking of declared invariants for which no inductive proof was found. It covers
 * the default scope if that fits the state limit, and otherwise falls back to a delay-bounded
 * search. It can refute an invariant but never proves one.
 */

import { counted } from '../../base/counted.ts';
import { defaultScope } from '../../engine/verify/model/scope.ts';
import type { ExhaustiveReport } from '../../engine/verify/search/model-check.ts';
import { defaultVerifyOptions } from '../../engine/verify/verify.ts';
import type { Invariant, Program } from '../../language/ir/program.ts';
import { missingFunctions } from './external-functions.ts';
import { verifyInWorkers } from './verify-pool.ts';

/** The state limit, which takes under a minute to reach. */
const statesMax = 40_000;

/** The bounds of the search, as reported in `prove --json`. */
export interface SearchedRuns {
  readonly parameters: Readonly<Record<string, number>>;
  readonly commands: number;
  readonly faults: number;
  readonly states: number;
  /** True if every run within the bounds was explored. */
  readonly complete: boolean;
  /** The delay bound that was fully explored, or null if none was. */
  readonly delays: number | null;
}

export interface BoundedResult {
  readonly verdict: 'refuted' | 'unknown';
  /** A sentence that describes the violation, or the runs that had none. */
  readonly text: string;
  /** Null if no run was searched. */
  readonly searched: SearchedRuns | null;
}

/**
 * Checks all invariants in one search, and repeats it without any that were violated. Invariants
 * still undecided when `signal` aborts are missing from the result.
 */
export async function modelCheckInvariants(
  program: Program,
  invariants: readonly Invariant[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Invariant, BoundedResult>> {
  const found = new Map<Invariant, BoundedResult>();
  const reason = whyNotCheckable(program);
  if (reason !== null) {
    return new Map(
      invariants.map((each) => [each, { verdict: 'unknown', text: reason, searched: null }]),
    );
  }
  const { functions: _, ...defaults } = defaultVerifyOptions;
  const scope = { ...defaultScope, statesMax, statesPerSearchMax: statesMax };
  const options = { ...defaults, scope, seeds: 0, comparedSeeds: 0 };
  let remaining = invariants;
  while (remaining.length > 0 && !signal.aborted) {
    const subject = { ...program, invariants: remaining };
    const outcome = await verifyInWorkers(
      { original: subject, plan: subject, options, modelCheck: true, functionsFile: null },
      { workers: 1, signal, onProgress: () => undefined },
    );
    const result = outcome.kind === 'finished' ? outcome.result : null;
    const report = result?.exhaustive ?? null;
    if (report === null) break;
    const isViolated = report.invariants.some(({ verdict }) => verdict === 'violated');
    const searched = runsOf(program, report);
    const claim = result?.counterexample?.claim;
    for (const each of remaining) {
      const { verdict, denial = false } =
        report.invariants.find(({ name }) => name === each.name) ?? {};
      if (!isViolated) found.set(each, notViolated(searched, verdict === 'held' || denial));
      else if (verdict === 'violated') found.set(each, violated(claim, searched));
    }
    remaining = remaining.filter((each) => !found.has(each));
  }
  return found;
}

function whyNotCheckable(program: Program): string | null {
  if (program.workload === null) return 'not model-checked, because the program has no workload';
  return missingFunctions(program, {}) === null
    ? null
    : 'not model-checked, because the program has extern functions';
}

function runsOf({ parameters }: Program, report: ExhaustiveReport): SearchedRuns {
  const { commands, faults, states, complete, near, scope } = report;
  const isKnown = (name: string): boolean => parameters.some((each) => each.name === name);
  return {
    parameters: Object.fromEntries(
      Object.entries(scope.parameters).filter(([name]) => isKnown(name)),
    ),
    commands,
    faults,
    states: states + (near?.states ?? 0),
    complete,
    delays: near?.delays ?? null,
  };
}

function violated(claim: string | undefined, searched: SearchedRuns): BoundedResult {
  return { verdict: 'refuted', text: claim ?? 'violated in a run', searched };
}

function notViolated(searched: SearchedRuns, isTested: boolean): BoundedResult {
  const { parameters, commands, faults, states, complete, delays } = searched;
  if (commands === 0 || states === 0) {
    const text = 'not model-checked, because the search ran no command';
    return { verdict: 'unknown', text, searched: null };
  }
  const sizes = Object.entries(parameters).map(([name, value]) => `${name} = ${value}`);
  const bound = [...sizes, counted(commands, 'command'), counted(faults, 'fault')].join(', ');
  let limit = '';
  if (!complete) {
    limit = delays === null ? ' that were searched' : ` and at most ${counted(delays, 'delay')}`;
  }
  const outcome = isTested ? 'not violated' : 'not tested, because the body never matched';
  const text = `${outcome} in the runs with ${bound}${limit}; ${counted(states, 'state')} searched`;
  return { verdict: 'unknown', text, searched };
}
