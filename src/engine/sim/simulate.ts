/**
 * Deterministic simulation testing: runs a program or a plan under injected faults, monitors its
 * invariants and dependencies, and reports the outcome.
 */

import { runToCompletion, type TimeSliced } from '../../base/time-slice.ts';
import type { Program } from '../../language/ir/program.ts';
import { eventualProperties } from '../../language/ir/schema.ts';
import type { Rejection } from '../../language/ir/sessions.ts';
import type { RuntimeFault } from '../exec/fault.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Machine } from '../exec/machine.ts';
import { type ExecLimits, simulatedLimits } from '../exec/node-code.ts';
import type { Value } from '../exec/value.ts';
import { thrownIn, watchingErrors } from './class-errors.ts';
import { type BrokenDependency, DependencyMonitor } from './dependency-monitor.ts';
import { deploy, type Process } from './deployment.ts';
import { EvaluatorMonitor } from './evaluator-monitor.ts';
import { type ClientFact, EventualMonitor, type EventualOutcome } from './eventual-monitor.ts';
import { ExecutionMonitor } from './execution-monitor.ts';
import {
  defaultFaultRates,
  type FaultName,
  type FaultRates,
  type ScheduledPartition,
} from './faults.ts';
import { healAndCheck } from './heal.ts';
import type { History } from './history.ts';
import type { InputLog } from './input-log.ts';
import {
  InvariantMonitor,
  type InvariantOutcome,
  invariantOutcomes,
  type Violation,
} from './invariant-monitor.ts';
import { SimulationRecorder } from './record-simulation.ts';
import type { RunRecord } from './run-record.ts';
import { Simulator, type SimulatorCounters, type SimulatorObserver } from './simulator.ts';
import type { TraceEvent } from './trace.ts';

export interface SimulationOptions {
  readonly seed: number;
  readonly commands: number;
  /** The number of clients. Null uses the workload's number, but at most 8. */
  readonly clients: number | null;
  readonly faults: readonly FaultName[];
  /** Numbers of the faults to admit (see `FaultFilter`), or null to admit all. */
  readonly keptFaults: readonly number[] | null;
  /** The only member that may crash, restart or be isolated, as `role:number`. Null allows any. */
  readonly victim: string | null;
  /** Network partitions that occur besides the random faults. */
  readonly partitions: readonly ScheduledPartition[];
  readonly functions: ExternalFunctions;
  readonly rates: FaultRates;
  /**
   * `joint` models the runtime. With `separate`, the other processes of a member keep their state
   * when one of them dies, which is incorrect.
   */
  readonly incarnations: 'joint' | 'separate';
  readonly limits: SimulationLimits;
  /** Whether the result has a `run`. That takes time. */
  readonly records: boolean;
  /** Whether the evaluator of deployed nodes is checked too. That takes time. */
  readonly checksEvaluator: boolean;
  /** An empty log for the run to fill, or null. */
  readonly log: InputLog | null;
  /** Called after every tick, for checks that invariants cannot express. */
  readonly onTick: ((process: Process, machine: Machine) => void) | null;
}

export interface SimulationLimits {
  readonly exec: ExecLimits;
  /**
   * The most ticks, summed over all processes. Long chains of ticks without input do not count.
   * Between two answers, they may take `chainsMax` times `exec.settleTicksMax` ticks.
   */
  readonly ticksMax: number;
  /** Whether exceeding `exec.settleTicksMax` is a fault. Otherwise it only ends the run. */
  readonly mustSettle: boolean;
  /** The run ends after this many simulated microseconds without an answer to any client. */
  readonly idleUsMax: number;
  /**
   * Late messages are still delivered for this many simulated microseconds after the last answer.
   */
  readonly drainUsMax: number;
  /** The number of most recent events that a trace keeps. */
  readonly traceMax: number;
}

export const defaultSimulationLimits: SimulationLimits = {
  exec: simulatedLimits,
  ticksMax: 500_000,
  mustSettle: false,
  idleUsMax: 20_000_000,
  drainUsMax: 2_000_000,
  traceMax: 400,
};

export const defaultSimulationOptions: SimulationOptions = {
  seed: 0,
  commands: 100,
  clients: null,
  faults: [],
  keptFaults: null,
  victim: null,
  partitions: [],
  functions: {},
  rates: defaultFaultRates,
  incarnations: 'joint',
  limits: defaultSimulationLimits,
  records: false,
  checksEvaluator: false,
  log: null,
  onTick: null,
};

export interface InvariantVerdict extends Omit<InvariantOutcome, 'verdict'> {
  /** `vacuous` means that the run did not test the invariant, because no facts matched its body. */
  readonly verdict: 'held' | 'violated' | 'vacuous';
  readonly violation: Violation | null;
  /** Simulated time of the violation in microseconds, or null if the invariant held. */
  readonly at: number | null;
}

/**
 * The reason why a run ended. `ticks` means that a limit on ticks was reached, and `fault` that the
 * program exceeded another limit.
 */
export type SimulationStop =
  /** Every command was answered, and the system became quiescent or `drainUsMax` passed. */
  | 'done'
  /** No event is scheduled, but some commands are unanswered. */
  | 'stuck'
  /** No client received an answer for `idleUsMax`. */
  | 'idle'
  | 'ticks'
  /** The caller interrupted the run. */
  | 'interrupted'
  | 'fault';

/** A failure of what every program must satisfy, whatever it declares. */
export interface Defect {
  readonly kind: 'evaluator' | 'execution' | 'javascript';
  /** Starts with a capital, and has no final full stop. */
  readonly message: string;
}

/** The outcome of one run. */
export interface SimulationResult {
  /** The program that ran, and the number of its clients. */
  readonly subject: { readonly program: Program; readonly clients: number };
  readonly seed: number;
  readonly stop: SimulationStop;
  readonly history: History;
  /** One verdict per declared invariant, in program order. */
  readonly invariants: readonly InvariantVerdict[];
  /** One outcome per eventual property, in program order. */
  readonly eventually: readonly EventualOutcome[];
  /** The violated invariants whose conclusion became true later in the run. */
  readonly metLate: readonly string[];
  /**
   * Declared keys and dependencies that the run broke. Proofs about the program assume that they
   * hold.
   */
  readonly brokenDependencies: readonly BrokenDependency[];
  /**
   * Event counts; the numbers of commands requested, issued and answered; and the simulated
   * duration in microseconds.
   */
  readonly figures: SimulatorCounters & {
    readonly commands: number;
    readonly issued: number;
    readonly answered: number;
    readonly simulatedUs: number;
  };
  /** The answered commands whose answer was `session_error`, by reason. */
  readonly rejected: Readonly<Record<Rejection, number>>;
  /** Why replicas have rejected commands, timers included. Each clause appears once. */
  readonly commandFaults: readonly RuntimeFault[];
  /** The first defect, or null. */
  readonly defect: Defect | null;
  /** The message of each call of a class that threw. */
  readonly thrown: readonly string[];
  /** The number of inputs on which the evaluator of deployed nodes was compared with full ticks. */
  readonly evaluated: number;
  /** The ids of the `once` requests, in the order in which they were first executed. */
  readonly executed: readonly Value[];
  /** Ids of commands that were sent and never answered. */
  readonly unanswered: readonly number[];
  /** The first violation of each violated invariant or eventual property. */
  readonly violations: readonly Violation[];
  /** What ended the run if `stop` is `fault`. Otherwise the first fault that was skipped, if any. */
  readonly fault: RuntimeFault | null;
  /**
   * The events before the first failure (a violation, broken dependency or runtime fault), or null
   * if there was none.
   */
  readonly trace: readonly TraceEvent[] | null;
  /** The last events of the run. */
  readonly lastEvents: readonly TraceEvent[];
  /** The last steps up to the first failure, or else up to the end. Null without `records`. */
  readonly run: RunRecord | null;
  /**
   * The number of ticks, over all processes, up to the first failure, or null if there was none.
   */
  readonly shownAfter: number | null;
  /** The simulated time of the first failure in microseconds, or null. */
  readonly failedAt: number | null;
}

/** The evaluator keeps every tick of a batch, so it is not checked on longer chains. */
const deployedLimits = { onFault: 'skip', settleTicksMax: 10_000 } as const;

const recordedStepsMax = 10_000;

/** Each recorded step costs time in proportion to the state, which longer runs may let grow. */
const commandsWithStatesMax = 1000;

/** Returns the number of clients in a run whose options leave it open. */
export function defaultClients({ workload }: Program): number {
  return Math.min(workload?.clients ?? 1, 8);
}

/** Simulates one run. The result depends only on the program and the options. */
export function simulate(program: Program, options: SimulationOptions): SimulationResult {
  return runToCompletion(simulateTimeSliced(program, options));
}

/** The time-sliced form of `simulate`, which can be interrupted. */
export function* simulateTimeSliced(
  program: Program,
  options: SimulationOptions,
): TimeSliced<SimulationResult> {
  const clients = options.clients ?? defaultClients(program);
  const { limits, functions } = options;
  const brokenDependencies: BrokenDependency[] = [];
  const dependencies = new DependencyMonitor(program, (broken) => brokenDependencies.push(broken));
  let defect: Defect | null = null;
  const noteDefect = (kind: Defect['kind'], message: string | null): void => {
    // An impure function or a broken key explains any difference between two evaluations.
    if (message === null || brokenDependencies.length > 0) return;
    defect ??= { kind, message };
    markFailure();
  };
  const common = { clients, functions: dependencies.watching(functions), measure: false };
  const deployment = deploy(program, {
    ...common,
    functions: watchingErrors(program, common.functions, (each) => noteDefect('javascript', each)),
    limits: limits.exec,
  });
  const deployed = { ...common, limits: { ...limits.exec, ...deployedLimits } };
  const evaluator = options.checksEvaluator
    ? new EvaluatorMonitor(deploy(program, deployed))
    : null;
  const executions = new ExecutionMonitor(program);
  const matched = new Set<string>();
  const monitor = new InvariantMonitor(deployment, functions, matched);
  const eventual = new EventualMonitor(deployment, functions);
  const clientFacts: ClientFact[] = [];
  const violations: { readonly violation: Violation; readonly at: number }[] = [];
  let trace: readonly TraceEvent[] | null = null;
  let shownAfter: number | null = null;
  let failedAt: number | null = null;
  let recorded: RunRecord | null = null;
  const hasEventual = eventualProperties(program).length > 0;
  const lastEvents = (): readonly TraceEvent[] => simulator.trace.last();
  // Only the first failure is kept, so each of these values is set once.
  const markFailure = (): void => {
    trace ??= lastEvents();
    shownAfter ??= simulator.ticks;
    failedAt ??= simulator.now;
    recorded ??= recorder?.finish() ?? null;
  };
  const recordViolations = (found: readonly Violation[]): void => {
    for (const violation of found) violations.push({ violation, at: simulator.now });
    if (found.length > 0) markFailure();
  };
  let skipped: RuntimeFault | null = null;
  const observer: SimulatorObserver = {
    log: options.log,
    onSkip: (fault) => {
      skipped ??= fault;
      markFailure();
    },
    onBoot: (process, machine) => {
      executions.boot(process);
      evaluator?.boot(process, machine);
    },
    onSettled: (process, inputs) => {
      noteDefect(
        'execution',
        executions.afterBatch(process, simulator.cluster.machine(process.index)),
      );
      noteDefect('evaluator', evaluator?.afterBatch(process, inputs) ?? null);
    },
    onTick: (process, machine) => {
      recordViolations(monitor.afterTick(process, machine));
      dependencies.afterTick(process, machine);
      if (brokenDependencies.length > 0) markFailure();
      noteDefect('execution', executions.afterTick(process, machine));
      options.onTick?.(process, machine);
    },
    onBatch: ({ member }, inputs) => {
      for (const input of inputs) {
        if (input.kind !== 'message' || !eventual.reads.has(input.channel)) continue;
        clientFacts.push({ ...input, receiver: member });
      }
    },
    onSend: (channel, destination, fact, group) => {
      const isRead = eventual.reads.has(channel);
      if (isRead && deployment.resolve(channel, destination, fact).kind === 'client') {
        clientFacts.push({ channel, receiver: destination, fact });
      }
      recordViolations(monitor.afterSend(channel, destination, fact));
      dependencies.afterSend(channel, fact, group);
      if (brokenDependencies.length > 0) markFailure();
    },
  };
  const settings = { ...options, clients, batchUs: 500, traceMax: limits.traceMax };
  const simulator = new Simulator(deployment, settings, observer);
  const hasStates = options.commands <= commandsWithStatesMax;
  const recorder = options.records
    ? new SimulationRecorder(simulator.cluster, recordedStepsMax, hasStates)
    : null;
  simulator.trace.listener = (event) => {
    recorder?.add(event);
    options.log?.add(event);
  };
  simulator.start();
  const ended = yield* run(simulator, limits);
  const heals = hasEventual && ['done', 'stuck', 'idle'].includes(ended);
  const eventually = heals
    ? yield* healAndCheck(simulator, eventual, clientFacts)
    : eventual.unchecked;
  // An eventual property fails only at the end, so a replay must not be cut off.
  if (eventually.violations.length > 0) shownAfter ??= limits.ticksMax;
  recordViolations(eventually.violations);
  const stopWhileHealing = heals ? faultStop(simulator, limits) : null;
  const stop = stopWhileHealing ?? ended;
  const fault = stop === 'fault' ? simulator.fault : skipped;
  if (fault !== null) markFailure();
  return {
    subject: { program, clients },
    seed: options.seed,
    stop,
    history: simulator.clients.history,
    invariants: invariantOutcomes(program, {
      violated: violations.map(({ violation }) => violation.invariant),
      matched,
    }).map((outcome) => verdictOf(outcome, violations)),
    eventually: eventually.outcomes,
    metLate: violations.flatMap(({ violation }) =>
      monitor.isMetLate(violation) ? [violation.invariant] : [],
    ),
    violations: violations.map(({ violation }) => violation),
    brokenDependencies,
    figures: {
      ...simulator.counters,
      commands: options.commands,
      issued: simulator.clients.issued,
      answered: simulator.clients.answered,
      simulatedUs: simulator.now,
    },
    rejected: simulator.clients.rejected,
    commandFaults: [...simulator.commandFaults.values()],
    defect,
    thrown: thrownIn(program, simulator.clients.history),
    evaluated: evaluator?.compared ?? 0,
    executed: [...executions.order],
    unanswered: simulator.clients.unanswered(),
    fault,
    trace,
    lastEvents: lastEvents(),
    run: recorded ?? recorder?.finish() ?? null,
    shownAfter,
    failedAt,
  };
}

/** Ticks between two checks for an interruption, which is a few tens of milliseconds. */
const ticksPerSlice = 2000;

/** A command may pass through several processes, each with a chain of the greatest length. */
const chainsMax = 8;

function* run(simulator: Simulator, limits: SimulationLimits): TimeSliced<SimulationStop> {
  let sliceEnd = ticksPerSlice;
  for (;;) {
    if (simulator.ticks >= sliceEnd) {
      sliceEnd = simulator.ticks + ticksPerSlice;
      if (yield) return 'interrupted';
    }
    const failed = faultStop(simulator, limits);
    if (failed !== null) return failed;
    if (simulator.ticks - simulator.chainTicks >= limits.ticksMax) return 'ticks';
    if (simulator.idleChainTicks > chainsMax * limits.exec.settleTicksMax) return 'ticks';
    if (simulator.clients.isDone && (simulator.isQuiescent || simulator.idleUs > limits.drainUsMax))
      return 'done';
    if (simulator.idleUs > limits.idleUsMax) return 'idle';
    if (simulator.advance()) continue;
    return simulator.clients.isDone ? 'done' : 'stuck';
  }
}

function faultStop({ fault }: Simulator, { mustSettle }: SimulationLimits): SimulationStop | null {
  if (fault === null) return null;
  return fault.kind === 'tick-limit' && !mustSettle ? 'ticks' : 'fault';
}

function verdictOf(
  outcome: InvariantOutcome,
  violations: readonly { readonly violation: Violation; readonly at: number }[],
): InvariantVerdict {
  const { name, verdict } = outcome;
  const found = violations.find(({ violation }) => violation.invariant === name);
  const place = found ?? { violation: null, at: null };
  return { ...outcome, verdict: verdict === 'not-tested' ? 'vacuous' : verdict, ...place };
}
