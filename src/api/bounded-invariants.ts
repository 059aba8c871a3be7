/**
 * Declared invariants that no proof was found for, in runs up to a bound: those of the judge's scope if it was searched to its end,
 * else those that are nearest to a fair one. What no run violates is seen and not proved: a search has one run to each state.
 */

import { missingFunctions } from '../cli/external-functions.ts';
import { counted } from '../cli/terminal/figures.ts';
import type { Invariant, Program } from '../ir/program.ts';
import { defaultScope } from '../verify/model/scope.ts';
import type { ExhaustiveReport } from '../verify/search/exhaustive.ts';
import { defaultVerifyOptions } from '../verify/verify.ts';
import { judge } from './verify-pool.ts';

/** Enough to be done within a minute. */
const statesMax = 40_000;

/** What was searched, as documents have it. */
export interface SearchedRuns {
  readonly parameters: Readonly<Record<string, number>>;
  readonly commands: number;
  readonly faults: number;
  readonly states: number;
  /** Every run of the scope was searched. */
  readonly complete: boolean;
  /** Else every run with so many delays at most; null: not even those without any. */
  readonly delays: number | null;
}

export interface Bounded {
  readonly verdict: 'refuted' | 'unknown';
  /** In which runs it isn't violated, or how it is. */
  readonly text: string;
  readonly searched: SearchedRuns | null;
}

/** One search for all of them; again without those that it found violated. */
export async function searchInvariants(
  program: Program,
  invariants: readonly Invariant[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Invariant, Bounded>> {
  const found = new Map<Invariant, Bounded>();
  const reason = reasonAgainst(program);
  if (reason !== null) {
    return new Map(
      invariants.map((each) => [each, { verdict: 'unknown', text: reason, searched: null }]),
    );
  }
  for (let left = invariants; left.length > 0 && !signal.aborted; ) {
    const asked = { ...program, invariants: left };
    const { functions: _, ...standard } = defaultVerifyOptions;
    const scope = { ...defaultScope, statesMax, statesPerSearchMax: statesMax };
    const options = { ...standard, scope, seeds: 0, comparedSeeds: 0 };
    const judged = await judge(
      { original: asked, plan: asked, options, isSearched: true, functionsFile: null },
      { workers: 1, functions: {}, signal, onProgress: () => undefined },
    );
    const result = judged.kind === 'judged' ? judged.result : null;
    const report = result?.exhaustive ?? null;
    if (report === null) break;
    const broken = new Set(
      report.invariants.flatMap(({ name, verdict }) => (verdict === 'violated' ? [name] : [])),
    );
    const searched = runsOf(program, report);
    for (const each of left) {
      if (broken.size > 0 && !broken.has(each.name)) continue;
      found.set(
        each,
        broken.has(each.name) ? violated(result?.counterexample?.claim, searched) : held(searched),
      );
    }
    left = left.filter((each) => !found.has(each));
  }
  return found;
}

function reasonAgainst(program: Program): string | null {
  if (program.workload === null) return 'not searched in runs, for want of a workload';
  return missingFunctions(program, {}) === null
    ? null
    : 'not searched in runs, for want of functions that the program declares only';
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

function violated(claim: string | undefined, searched: SearchedRuns): Bounded {
  return { verdict: 'refuted', text: claim ?? 'violated in a run', searched };
}

function held(searched: SearchedRuns): Bounded {
  const { parameters, commands, faults, states, complete, delays } = searched;
  const sizes = Object.entries(parameters).map(([name, value]) => `${name} = ${value}`);
  const bound = [...sizes, counted(commands, 'command'), counted(faults, 'fault')].join(', ');
  const within =
    complete || delays === null ? bound : `${bound} and at most ${counted(delays, 'delay')}`;
  const which = complete || delays !== null ? '' : ' that were searched';
  const text = `not violated in the runs with ${within}${which}; ${counted(states, 'state')} searched`;
  return { verdict: 'unknown', text, searched };
}
