/**
 * Random testing of a plan at full size, with seeded fault injection. Each run is checked as
 * described in random-run.ts.
 *
 * A run depends only on its task, so runs can execute in any process and in any order. The report
 * merges them in task order up to the first finding, and is therefore independent of the
 * scheduling.
 */
import type { ExternalFunctions } from '../../exec/functions.ts';
import type { Program } from '../../ir/program.ts';
import type { BrokenDependencyText } from '../../plan/document.ts';
import type { FaultName } from '../../sim/faults.ts';
import type { InvariantOutcome } from '../../sim/invariant-monitor.ts';
import type { Scope } from '../model/scope.ts';
import { minimizeFinding } from './minimize.ts';
import {
  checkRandomRun,
  type RandomFinding,
  type RandomOutcome,
  type RandomSubject,
  type RandomTask,
  type RunCounts,
} from './random-run.ts';

export interface RandomOptions {
  readonly seeds: number;
  /** The first seed. Later runs use consecutive seeds. */
  readonly seed: number;
  readonly commands: number;
  /**
   * The number of short runs whose history is searched for in the original. Each has
   * `comparedCommands` commands.
   */
  readonly comparedSeeds: number;
  readonly comparedCommands: number;
  readonly functions: ExternalFunctions;
  readonly scope: Scope;
}

/** The fault mixes, which are assigned to seeds round-robin. */
const mixes: readonly (readonly FaultName[])[] = [
  [],
  ['reorder'],
  ['reorder', 'duplicate'],
  ['loss', 'duplicate', 'reorder'],
  ['loss', 'duplicate', 'reorder', 'restart', 'part-restart'],
  ['loss', 'duplicate', 'reorder', 'crash', 'partition'],
];

export interface RandomReport extends RunCounts {
  readonly seeds: number;
  readonly invariants: readonly InvariantOutcome[];
  /**
   * The declared keys and functional dependencies that a run violated. The proofs assume that there
   * are none.
   */
  readonly brokenDependencies: readonly BrokenDependencyText[];
}

export interface RandomTestResult {
  readonly report: RandomReport;
  readonly finding: RandomFinding | null;
}

/** Runs the tasks in this process, stops at the first finding, and shrinks it. */
export function testRandomly(
  original: Program,
  plan: Program,
  options: RandomOptions,
): RandomTestResult {
  const { functions, scope } = options;
  const subject: RandomSubject = { original, plan, functions, scope };
  const outcomes: RandomOutcome[] = [];
  for (const task of randomTasks(options)) {
    const outcome = checkRandomRun(subject, task);
    outcomes.push(outcome);
    if (outcome.finding !== null) break;
  }
  const { report, found } = mergeOutcomes(plan, outcomes);
  return { report, finding: found === null ? null : minimizeFinding(subject, found) };
}

/**
 * Lists all tasks in order: the `assumed` runs (short ones first, one per fault mix), the `checked`
 * runs, and the `compared` runs.
 */
export function randomTasks(
  options: Omit<RandomOptions, 'functions' | 'scope'> & {
    readonly scope: Pick<Scope, 'clients'>;
  },
): readonly RandomTask[] {
  const { seeds, seed, commands, comparedSeeds, comparedCommands, scope } = options;
  const all = { clients: null, keptFaults: null };
  const assumed = [Math.min(4, commands), commands].flatMap((size) =>
    mixes.slice(0, seeds).map((faults, index): RandomTask => {
      return { kind: 'assumed', run: { seed: seed + index, commands: size, ...all, faults } };
    }),
  );
  const checked = Array.from({ length: seeds }, (_, index): RandomTask => {
    const faults = mixes[(seed + index) % mixes.length] ?? [];
    return { kind: 'checked', run: { seed: seed + index, commands, ...all, faults } };
  });
  const compared = Array.from({ length: comparedSeeds }, (_, index): RandomTask => {
    const faults = mixes[index % 3] ?? [];
    const { clients } = scope;
    const run = { seed: seed + index, commands: comparedCommands, clients, faults };
    return { kind: 'compared', run: { ...run, keptFaults: null } };
  });
  return [...assumed, ...checked, ...compared];
}

/**
 * Merges outcomes, given in task order, into a report. Outcomes after the first finding are
 * ignored.
 */
export function mergeOutcomes(
  plan: Program,
  outcomes: readonly RandomOutcome[],
): { readonly report: RandomReport; readonly found: RandomOutcome | null } {
  const end = outcomes.findIndex((each) => each.finding !== null);
  const counted = end < 0 ? outcomes : outcomes.slice(0, end + 1);
  const sum = (of: (outcome: RandomOutcome) => number): number =>
    counted.reduce((total, each) => total + of(each), 0);
  const broken = new Set(counted.flatMap((each) => each.broken));
  const dependencies = new Map<string, BrokenDependencyText>();
  for (const each of counted.flatMap(({ dependencies: found }) => found)) {
    const key = `${each.relation} ${each.dependency}`;
    if (!dependencies.has(key)) dependencies.set(key, each);
  }
  const report: RandomReport = {
    seeds: sum(({ task }) => (task.kind === 'assumed' ? 0 : 1)),
    commands: sum((each) => each.commands),
    answered: sum((each) => each.answered),
    linearizable: sum((each) => each.linearizable),
    linearizabilityUnknown: sum((each) => each.linearizabilityUnknown),
    compared: sum((each) => each.compared),
    comparedUnknown: sum((each) => each.comparedUnknown),
    invariants: plan.invariants.map(({ name }) => ({
      name,
      verdict: broken.has(name) ? ('violated' as const) : ('held' as const),
    })),
    brokenDependencies: [...dependencies.values()],
  };
  return { report, found: end < 0 ? null : (outcomes[end] ?? null) };
}
