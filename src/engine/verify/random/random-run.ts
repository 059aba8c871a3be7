/**
 * Simulates one random run and checks it for invariants, declared dependencies, linearizability and
 * liveness.
 */

import type { Program } from '../../../language/ir/program.ts';
import { withoutEventualProperties } from '../../../language/ir/schema.ts';
import { describeConflict } from '../../../language/plan/describe.ts';
import type { BrokenDependencyText } from '../../../language/plan/document.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { describeBrokenDependency } from '../../sim/dependency-monitor.ts';
import type { EventualOutcome } from '../../sim/eventual-monitor.ts';
import { crashesTolerated } from '../../sim/fault-injector.ts';
import { type FaultName, harshFaultRates } from '../../sim/faults.ts';
import type { InputLog } from '../../sim/input-log.ts';
import { withSmallConstants } from '../../sim/shrink.ts';
import {
  defaultSimulationLimits,
  defaultSimulationOptions,
  type SimulationResult,
  simulate,
} from '../../sim/simulate.ts';
import { withFewerKeys } from '../../sim/workload.ts';
import { type Counterexample, type Culprit, invariantClaim } from '../counterexample.ts';
import type { HistoryCheck } from '../history/role-history.ts';
import type { Scope } from '../model/scope.ts';
import { checkSimulatedHistory } from './observed-history.ts';

/**
 * Simulated microseconds without a response after which a command counts as unanswered. This allows
 * for many timeouts and retries.
 */
const idleUsMax = 8_000_000;

/**
 * Ticks without input within which a process must settle. With the simulator's own limit, each run
 * of a program that never settles would take seconds.
 */
const settleTicksMax = 10_000;

/** The number of keys in the workload. It is small so that commands conflict. */
export const hotKeys = 3;

export interface RandomRun {
  readonly seed: number;
  readonly commands: number;
  /** Null uses the simulator's default. */
  readonly clients: number | null;
  readonly faults: readonly FaultName[];
  /** The indices of the drawn faults that are injected. Null injects all of them. */
  readonly keptFaults: readonly number[] | null;
  /** Whether the constants of the templates are small. */
  readonly shrinks?: boolean;
  /** Whether the evaluator of deployed nodes is checked too. */
  readonly checksEvaluator?: boolean;
}

/**
 * A run and what to check in it.
 *
 * - `assumed` runs the original and checks the declared dependencies that proofs assume.
 * - `checked` runs the plan and checks invariants, dependencies, linearizability and liveness.
 * - `compared` and `raced` are whole rounds of scheduled runs (scheduled-runs.ts). They use only
 *   the seed and the number of commands.
 */
export interface RandomTask {
  readonly kind: 'assumed' | 'checked' | 'compared' | 'raced';
  readonly run: RandomRun;
}

export interface RandomFinding {
  readonly kind: 'violated' | 'stalls';
  /**
   * Identifies the violated property, such as `invariant agreement`. Shrinking must preserve it.
   */
  readonly what: string;
  readonly claim: string;
  readonly culprit: Culprit;
  readonly task: RandomTask;
  /** The counterexample of a scheduled run. Null for a simulated run, which can be replayed. */
  readonly shown: Counterexample | null;
}

/** The counters of one run, or their sums over many. */
export interface RunCounts {
  readonly commands: number;
  readonly answered: number;
  /**
   * Histories found linearizable. `linearizabilityUnknown` counts those that exceeded the work
   * limit.
   */
  readonly linearizable: number;
  readonly linearizabilityUnknown: number;
}

export interface RandomOutcome extends RunCounts {
  readonly task: RandomTask;
  /** The client channels on which a command was sent. */
  readonly channels: readonly string[];
  /** The names of the violated invariants, and of those that were tested. */
  readonly broken: readonly string[];
  readonly matched: readonly string[];
  readonly eventually: readonly EventualOutcome[];
  readonly dependencies: readonly BrokenDependencyText[];
  readonly finding: RandomFinding | null;
  /**
   * The number of ticks until an invariant or dependency was violated or a runtime error occurred,
   * or null.
   */
  readonly shownAfter: number | null;
  /** The number of faults drawn. */
  readonly faults: number;
}

export interface RandomSubject {
  readonly original: Program;
  readonly plan: Program;
  readonly functions: ExternalFunctions;
  readonly scope: Scope;
}

export interface RunLimits {
  /** Ticks after which the run is cut off. Null uses the simulator's default. */
  readonly ticksMax: number | null;
  /**
   * `thorough` confirms a liveness violation against several seeds of the original, and `quick`
   * against one.
   */
  readonly care: 'thorough' | 'quick';
}

const thorough: RunLimits = { ticksMax: null, care: 'thorough' };

/**
 * Returns whether a scope includes a kind of fault. An eventual property holds only under assumptions
 * about faults, so it is checked only in runs whose faults are in the scope.
 */
export function isInScope(fault: FaultName, { losses, duplicates, crashes }: Scope): boolean {
  if (fault === 'reorder') return true;
  if (fault === 'duplicate') return duplicates > 0;
  const isLoss = fault === 'loss' || fault === 'partition' || fault === 'one-way';
  return (isLoss ? losses : crashes) > 0;
}

/** Runs one simulated task. The outcome depends only on the arguments. */
export function checkRandomRun(
  subject: RandomSubject,
  task: RandomTask,
  limits: RunLimits = thorough,
): RandomOutcome {
  const declared = task.kind === 'assumed' ? subject.original : subject.plan;
  const runsPlan = task.kind === 'checked';
  const heals = runsPlan && task.run.faults.every((each) => isInScope(each, subject.scope));
  // A shrunk program has no eventual properties, and is cached by the identity of `declared`.
  const program = heals || task.run.shrinks ? declared : withoutEventualProperties(declared);
  const result = simulateRun(program, task.run, subject.functions, { ticksMax: limits.ticksMax });
  const { figures, shownAfter } = result;
  const { found, linearizable } = checkSimulation(subject, task, result, limits);
  const sends = result.history.filter(({ kind }) => kind === 'send');
  const violated = result.invariants.filter(({ verdict }) => verdict === 'violated');
  const tested = result.invariants.filter(({ verdict }) => verdict !== 'vacuous');
  const owner = runsPlan ? 'plan' : 'original';
  const culprit = found?.what === 'evaluator' ? 'compart' : owner;
  return {
    task,
    commands: runsPlan ? figures.issued : 0,
    answered: runsPlan ? figures.answered : 0,
    linearizable: linearizable === 'linearizable' ? 1 : 0,
    linearizabilityUnknown: linearizable === 'unknown' ? 1 : 0,
    channels: runsPlan ? [...new Set(sends.map(({ channel }) => channel))] : [],
    broken: runsPlan ? violated.map(({ name }) => name) : [],
    matched: runsPlan ? tested.map(({ name }) => name) : [],
    eventually: result.eventually,
    dependencies: result.brokenDependencies.map(describeBrokenDependency),
    finding: found === null ? null : { ...found, culprit, task, shown: null },
    // Only a whole history is checked, even if its cause has shown earlier.
    shownAfter: linearizable === 'violated' ? null : shownAfter,
    faults: figures.faults,
  };
}

/** Simulates a run. `sim` reproduces it with the flags that the counterexample prints. */
export function simulateRun(
  program: Program,
  run: RandomRun,
  functions: ExternalFunctions,
  { ticksMax = null, log = null }: { ticksMax?: number | null; log?: InputLog | null } = {},
): SimulationResult {
  const exec = { ...defaultSimulationLimits.exec, settleTicksMax };
  const usual = { ...defaultSimulationLimits, exec, mustSettle: true, idleUsMax };
  const limits = ticksMax === null ? usual : { ...usual, ticksMax };
  const options = {
    ...defaultSimulationOptions,
    ...run,
    rates: harshFaultRates,
    limits,
    functions,
    records: log !== null,
    log,
  };
  const sized = run.shrinks ? withSmallConstants(program, run.seed) : program;
  return simulate(withFewerKeys(sized, hotKeys), options);
}

interface CheckResult {
  readonly found: Pick<RandomFinding, 'kind' | 'what' | 'claim'> | null;
  readonly linearizable: HistoryCheck['kind'] | null;
}

function checkSimulation(
  subject: RandomSubject,
  { kind, run }: RandomTask,
  result: SimulationResult,
  limits: RunLimits,
): CheckResult {
  const nothing: CheckResult = { found: null, linearizable: null };
  const violated = (what: string, claim: string): CheckResult => {
    return { ...nothing, found: { kind: 'violated', what, claim } };
  };
  if (kind === 'assumed') return { ...nothing, found: brokenDependency('original', result) };
  const [broken] = result.violations;
  if (broken !== undefined)
    return violated(`invariant ${broken.invariant}`, invariantClaim(broken));
  if (result.fault?.kind === 'tick-limit') {
    const cause = `${result.fault.node} has not settled after ${settleTicksMax} ticks without input`;
    return violated('fault', `A process fails: ${cause}.`);
  }
  if (result.fault !== null) {
    const event = result.stop === 'fault' ? 'A process fails' : 'A clause faults';
    return violated('fault', `${event}: ${result.fault.message}.`);
  }
  const dependency = brokenDependency('plan', result);
  if (dependency !== null) return { ...nothing, found: dependency };
  const { defect } = result;
  const defective = defect && violated(defect.kind, `${defect.message}.`);
  // A truncated run is incomplete, so neither linearizability nor liveness is checked.
  if (limits.ticksMax !== null && result.stop === 'ticks') return defective ?? nothing;
  const linear = checkSimulatedHistory(subject.original, result, subject.functions);
  const counted: CheckResult = { ...nothing, linearizable: linear?.kind ?? null };
  if (linear?.kind === 'violated' && !originalAlsoLosesWrites(subject, run)) {
    const claim = `The history is not linearizable: ${linear.problem}.`;
    return { ...violated('linearizability', claim), linearizable: 'violated' };
  }
  if (defective !== null) return defective;
  if (!stalls(subject, run, result, limits)) return counted;
  const claim = 'A command is never answered, and the original answers every one.';
  return { ...counted, found: { kind: 'stalls', what: 'an answer', claim } };
}

function stalls(
  subject: RandomSubject,
  run: RandomRun,
  result: SimulationResult,
  limits: RunLimits,
): boolean {
  if (result.unanswered.length === 0 && result.stop === 'done') return false;
  // Other clients may wait for ever for a command that has expired, such as the release of a lock.
  if (run.shrinks && result.rejected.expired > 0) return false;
  // The specification of a group never crashes, but a log with f = 0 promises only safety after a crash.
  const hasNoSpare = subject.original.groups !== undefined && crashesTolerated(subject.plan) === 0;
  if (hasNoSpare && result.figures.crashes > 0) return false;
  const same = simulateRun(subject.original, run, subject.functions);
  if (same.unanswered.length > 0 || same.stop !== 'done') return false;
  return limits.care === 'quick' || originalAlwaysAnswers(subject, run);
}

function brokenDependency(
  owner: 'original' | 'plan',
  result: SimulationResult,
): CheckResult['found'] {
  const [first] = result.brokenDependencies.map(describeBrokenDependency);
  if (first === undefined) return null;
  const { relation, dependency } = first;
  return {
    kind: 'violated',
    what: `${dependency} of ${relation}`,
    claim: `The ${owner} breaks the declared ${dependency} of ${relation}: ${describeConflict(first)}.`,
  };
}

/** Returns whether a run of the original violates the property `what` of a finding. */
export function violatesAlone(subject: RandomSubject, run: RandomRun, what: string): boolean {
  const { original, functions } = subject;
  const result = simulateRun(original, run, functions);
  switch (what) {
    case 'an answer':
      return result.stop !== 'done';
    case 'fault':
      return result.fault !== null;
    case 'execution':
    case 'javascript':
      return result.defect?.kind === what;
    case 'linearizability':
      return checkSimulatedHistory(original, result, functions)?.kind === 'violated';
    default:
      return (
        result.violations.some(({ invariant }) => what === `invariant ${invariant}`) ||
        (!what.startsWith('invariant ') && result.brokenDependencies.length > 0)
      );
  }
}

/**
 * Returns whether the original is also non-linearizable under these crash faults, in any of 20
 * seeds. A member without durable state loses acknowledged writes when it restarts, which is not
 * the plan's fault.
 */
function originalAlsoLosesWrites({ original, functions }: RandomSubject, run: RandomRun): boolean {
  if (!run.faults.some((fault) => fault === 'restart' || fault === 'crash')) return false;
  return Array.from({ length: 20 }, (_, at) => run.seed + at).some((seed) => {
    const same = simulateRun(original, { ...run, seed, keptFaults: null }, functions);
    return checkSimulatedHistory(original, same, functions)?.kind === 'violated';
  });
}

/** Returns whether the original answers every command under these faults, in 5 more seeds. */
function originalAlwaysAnswers({ original, functions }: RandomSubject, run: RandomRun): boolean {
  return Array.from({ length: 5 }, (_, at) => run.seed + 1000 + at).every((seed) => {
    const { stop } = simulateRun(original, { ...run, seed, keptFaults: null }, functions);
    return stop === 'done';
  });
}
