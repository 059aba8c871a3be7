/**
 * Random testing of a plan at full size: simulated runs with seeded faults (random-run.ts), and
 * rounds of scheduled runs that are compared with the original (scheduled-runs.ts).
 *
 * A run depends only on its task, so runs can execute in any process and in any order. The report
 * merges them in task order up to the first finding, and is therefore independent of the
 * scheduling.
 */

import { sum } from '../../../base/collections.ts';
import type { Program } from '../../../language/ir/program.ts';
import { eventualProperties } from '../../../language/ir/schema.ts';
import type { BrokenDependencyText } from '../../../language/plan/document.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { type EventualOutcome, mergeEventual } from '../../sim/eventual-monitor.ts';
import type { FaultName } from '../../sim/faults.ts';
import { type InvariantOutcome, invariantOutcomes } from '../../sim/invariant-monitor.ts';
import { smallConstants } from '../../sim/shrink.ts';
import { blameRound, simulationBlamesOriginal } from '../culprit.ts';
import { defaultScope, type Scope } from '../model/scope.ts';
import { minimizeFinding } from './minimize.ts';
import {
  checkRandomRun,
  isInScope,
  type RandomFinding,
  type RandomOutcome,
  type RandomSubject,
  type RandomTask,
  type RunCounts,
} from './random-run.ts';
import { noRuns, type RoundCounts, roundTask, runRound } from './scheduled-runs.ts';

export interface RandomOptions {
  /** The number of random runs. */
  readonly seeds: number;
  /** The first seed. Later runs use consecutive seeds. */
  readonly seed: number;
  readonly commands: number;
  /**
   * The number of rounds of scheduled runs. Each has a fixed amount of work, and one long run of up
   * to `comparedCommands` commands.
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
  ['loss', 'duplicate', 'reorder', 'crash', 'partition', 'one-way'],
];

/**
 * The size of a crowded run. With the usual few clients, a batch rarely holds more than one command.
 * These runs have no faults, because the retries of so many clients overload the simulated replicas.
 */
const crowded = { clients: 256, commands: 512, faults: [], keptFaults: null } as const;

/** A program that sends batches gets one crowded run for this many other runs. */
const seedsPerCrowded = 15;

/** A run with small constants. Retries reach forgotten sessions, and restarts read checkpoints. */
const shrunk = {
  shrinks: true,
  commands: 60,
  faults: ['loss', 'duplicate', 'reorder', 'restart'],
} as const;

/** A program with templates gets one such run for this many others. One in four finds a wrong floor. */
const seedsPerShrunk = 4;

/** One run in this many checks the evaluator. It is coprime to the number of mixes, to meet them all. */
const runsPerEvaluated = 5;

/** A `raced` round is as much work as this many `compared` ones, and is run once for that many. */
const comparedPerRaced = 4;

/** The outcome of a task of any kind. */
export type TaskOutcome = RandomOutcome & RoundCounts;

export interface RandomReport extends RunCounts, RoundCounts {
  /** The number of simulated runs and rounds. */
  readonly seeds: number;
  /** The number of simulated runs of the plan. */
  readonly simulated: number;
  /** How many of them had small constants, and how many checked the evaluator of deployed nodes. */
  readonly shrunk: number;
  readonly evaluated: number;
  /** The client channels on which the plan was sent a command. */
  readonly channels: readonly string[];
  readonly invariants: readonly InvariantOutcome[];
  /** Present if a run checked eventual properties. */
  readonly eventually?: readonly EventualOutcome[];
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
  const outcomes: TaskOutcome[] = [];
  for (const task of randomTasks(plan, options)) {
    const outcome = runTask(subject, task);
    outcomes.push(outcome);
    if (outcome.finding !== null) break;
  }
  const { report, found } = mergeOutcomes(plan, outcomes);
  return { report, finding: found === null ? null : minimizeFinding(subject, found) };
}

/** Runs one task and names the culprit of its finding. The outcome is deterministic. */
export function runTask(subject: RandomSubject, task: RandomTask): TaskOutcome {
  if (task.kind === 'compared' || task.kind === 'raced') return runRoundTask(subject, task);
  const outcome = { ...noRuns, ...checkRandomRun(subject, task) };
  const { finding } = outcome;
  if (finding?.culprit !== 'plan' || !simulationBlamesOriginal(subject, finding.what, task.run)) {
    return outcome;
  }
  return { ...outcome, finding: { ...finding, culprit: 'original' } };
}

function runRoundTask(subject: RandomSubject, task: RandomTask): TaskOutcome {
  const { found, ...counts } = runRound(subject, task);
  const unsimulated = { commands: 0, answered: 0, linearizable: 0, linearizabilityUnknown: 0 };
  const outcome = {
    ...counts,
    ...unsimulated,
    task,
    dependencies: [],
    shownAfter: null,
    faults: 0,
  };
  if (found === null) return { ...outcome, broken: [], finding: null };
  const { what } = found;
  const shown = blameRound(subject, what, found.shown);
  const { claim, culprit } = shown;
  const kind = shown.kind === 'stalls' ? 'stalls' : 'violated';
  const names = subject.plan.invariants.map(({ name }) => name);
  const broken = names.filter((name) => what === `invariant ${name}`);
  return { ...outcome, broken, finding: { kind, what, claim, culprit, task, shown } };
}

/**
 * Lists all tasks in order: the `assumed` runs (short ones first, one per fault mix), the `checked`
 * runs, and the `compared` and `raced` rounds.
 */
export function randomTasks(
  program: Program,
  options: Omit<RandomOptions, 'functions' | 'scope'> & { readonly scope?: Scope | null },
): readonly RandomTask[] {
  const { workload, invariants } = program;
  // The simulator's clients need a workload.
  const seeds = workload === null ? 0 : options.seeds;
  const { seed, commands, comparedSeeds, comparedCommands } = options;
  const all = { clients: null, keptFaults: null };
  const assumed = (size: number): readonly RandomTask[] =>
    mixes.slice(0, seeds).map((faults, index) => {
      return { kind: 'assumed', run: { seed: seed + index, commands: size, ...all, faults } };
    });
  const checked = Array.from({ length: seeds }, (_, index): RandomTask => {
    const faults = mixes[(seed + index) % mixes.length] ?? [];
    return { kind: 'checked', run: { seed: seed + index, commands, ...all, faults } };
  });
  // A run with faults beyond the scope is repeated without them, for the eventual properties.
  const narrowed = checked.flatMap(({ kind, run }): readonly RandomTask[] => {
    const faults = run.faults.filter((each) => isInScope(each, options.scope ?? defaultScope));
    const isNeeded = faults.length < run.faults.length && eventualProperties(program).length > 0;
    return isNeeded ? [{ kind, run: { ...run, faults } }] : [];
  });
  const crowds = Array.from(
    { length: sendsBatches(program) ? Math.floor(seeds / seedsPerCrowded) : 0 },
    (_, index): RandomTask => ({ kind: 'checked', run: { ...crowded, seed: seed + index } }),
  );
  const small = Array.from(
    { length: smallConstants(program).size > 0 ? Math.floor(seeds / seedsPerShrunk) : 0 },
    (_, index): RandomTask => ({ kind: 'checked', run: { ...shrunk, ...all, seed: seed + index } }),
  );
  const simulated = [checked, narrowed, crowds, small].flatMap((tasks) =>
    tasks.map(({ kind, run }, index) => ({
      kind,
      run: { ...run, checksEvaluator: index % runsPerEvaluated === 0 },
    })),
  );
  const rounds = (kind: 'compared' | 'raced', length: number): readonly RandomTask[] =>
    Array.from({ length }, (_, index) => roundTask(kind, seed + index, comparedCommands));
  const raced = invariants.length === 0 ? 0 : Math.floor(comparedSeeds / comparedPerRaced);
  return [
    ...assumed(Math.min(4, commands)),
    ...assumed(commands),
    ...simulated,
    ...rounds('compared', comparedSeeds),
    ...rounds('raced', raced),
  ];
}

function sendsBatches({ channels }: Program): boolean {
  const types = channels.flatMap(({ columns }) => columns.map(({ type }) => type));
  return types.some((type) => type.kind === 'string' && type.packs !== undefined);
}

/**
 * Merges outcomes, given in task order, into a report. Outcomes after the first finding are
 * ignored.
 */
export function mergeOutcomes(
  plan: Program,
  outcomes: readonly TaskOutcome[],
): { readonly report: RandomReport; readonly found: RandomOutcome | null } {
  const end = outcomes.findIndex((each) => each.finding !== null);
  const counted = end < 0 ? outcomes : outcomes.slice(0, end + 1);
  const total = (of: (outcome: TaskOutcome) => number): number => sum(counted.map(of));
  const dependencies = new Map<string, BrokenDependencyText>();
  for (const each of counted.flatMap(({ dependencies: found }) => found)) {
    const key = `${each.relation} ${each.dependency}`;
    if (!dependencies.has(key)) dependencies.set(key, each);
  }
  const eventually = mergeEventual(counted.flatMap((each) => each.eventually));
  const report: RandomReport = {
    seeds: total(({ task }) => Number(task.kind !== 'assumed')),
    simulated: total(({ task }) => Number(task.kind === 'checked')),
    shrunk: total(({ task }) => Number(task.run.shrinks === true)),
    evaluated: total(({ task }) => Number(task.run.checksEvaluator === true)),
    channels: [...new Set(counted.flatMap((each) => each.channels))].sort(),
    commands: total((each) => each.commands),
    answered: total((each) => each.answered),
    linearizable: total((each) => each.linearizable),
    linearizabilityUnknown: total((each) => each.linearizabilityUnknown),
    scheduled: total((each) => each.scheduled),
    compared: total((each) => each.compared),
    comparedUnknown: total((each) => each.comparedUnknown),
    comparedCommandsMax: counted.reduce((max, each) => Math.max(max, each.comparedCommandsMax), 0),
    skippedFaults: [...new Set(counted.flatMap((each) => each.skippedFaults))].sort(),
    originalFails: total((each) => each.originalFails),
    originalFaults: [...new Set(counted.flatMap((each) => each.originalFaults))].sort(),
    invariants: invariantOutcomes(plan, {
      violated: counted.flatMap((each) => each.broken),
      matched: new Set(counted.flatMap((each) => each.matched)),
    }),
    ...(eventually.length > 0 && { eventually }),
    brokenDependencies: [...dependencies.values()],
  };
  return { report, found: end < 0 ? null : (outcomes[end] ?? null) };
}
