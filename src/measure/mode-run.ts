/**
 * Runs one benchmark mode. It starts the original and the optimized program as processes, measures
 * them in alternating windows (A B B A A B ...) to cancel drift, checks the client histories, and
 * stops every process.
 */
import { join } from 'node:path';
import { err, ok, type Result } from '../base/result.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Program } from '../ir/program.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import {
  cappedRate,
  defaultCpuShare,
  jitWarmupCommands,
  jitWarmupTrialsMax,
} from './capped-mode.ts';
import { type CappedGroups, openGroups } from './cgroups.ts';
import { checkHistory } from './history-check.ts';
import type { Load, RetryPolicy } from './load-protocol.ts';
import {
  type BenchMode,
  type ModeResult,
  type Predicted,
  ratioOf,
  type SideResult,
  type SweepPoint,
  sideResult,
} from './mode-result.ts';
import {
  clientsFor,
  findPace,
  stretchRetryPolicy,
  timerScaleFor,
  tooFast,
  trialMs,
  widened,
} from './paced-mode.ts';
import { type BothSides, type Side, sides } from './sides.ts';
import { killSystem, type SystemUnderTest, startSystem, stopSystem } from './system-under-test.ts';
import { compareMessages, mostMessages, pacedBottleneck, type Visits } from './visits.ts';
import { measurementWarnings } from './warnings.ts';
import { measureWindow, type WindowMetrics } from './window.ts';

/** The settings shared by all benchmark modes. */
export interface LoadSettings {
  /** Virtual microseconds per message in paced mode. Null chooses a pace by a trial run. */
  readonly paceUs: number | null;
  /**
   * The fraction of a core per process in capped mode. Null derives it from the number of cores.
   */
  readonly share: number | null;
  /**
   * The number of clients. Null uses the workload's number in wall-clock mode, and enough to
   * saturate the system in the other modes.
   */
  readonly clients: number | null;
  /** Commands per second for an open loop, or null for a closed loop. */
  readonly perSecond: number | null;
  readonly windowMs: number;
  readonly warmupMs: number;
  readonly repeats: number;
  /**
   * Client counts to measure after the main windows, for a throughput-latency curve. May be empty.
   */
  readonly sweep: readonly number[];
  readonly seed: number;
  readonly functions: ExternalFunctions;
  readonly functionsFile: string | null;
}

export interface ModeRequest extends LoadSettings {
  readonly mode: BenchMode;
  readonly programs: BothSides<Program>;
  /** The cost model's predictions. Paced mode derives its own from `visits`. */
  readonly predicted: BothSides<Predicted>;
  /** Messages per command, by role. */
  readonly visits: BothSides<readonly Visits[]>;
  readonly batching: 'tick' | 'none';
  readonly durability: DeploymentOptions['durability'];
  /** The directory for client histories and for the logs and data of the processes. */
  readonly folder: string;
  /** The number of cores of the machine. */
  readonly cores: number;
  /** Returns the total busy time of all cores in milliseconds, since an arbitrary origin. */
  readonly machineBusyMs: () => number;
  readonly deployment: (program: Program) => Omit<DeploymentOptions, 'folder'>;
  /** Overrides the entry module of the load generator's process. */
  readonly loadEntry?: string;
}

/** Callbacks for progress reporting and cancellation. */
export interface ModeHooks {
  /** Receives a one-line description of the current step. */
  readonly onStep: (text: string) => void;
  readonly onWindow: (side: Side, round: number, metrics: WindowMetrics) => void;
  /** Called before the first measurement, and again whenever the pace changes. */
  readonly onPredicted: (predicted: BothSides<Predicted>, paceUs: number | null) => void;
  /** Receives a function that kills all processes immediately. */
  readonly onKill: (kill: () => void) => void;
  readonly isStopped: () => boolean;
}

/**
 * Runs the mode that `request` describes. The error is a message about the environment, such as a
 * process that died. The value is null if the run was stopped before both sides had a window.
 */
export async function runMode(
  request: ModeRequest,
  hooks: ModeHooks,
): Promise<Result<ModeResult | null, string>> {
  const groups = request.mode === 'capped' ? openGroups(`compart-bench-${process.pid}`) : null;
  if (groups?.kind === 'err') return groups;
  const started: SystemUnderTest[] = [];
  hooks.onKill(() => {
    for (const each of started) killSystem(each);
  });
  try {
    for (const side of sides) {
      if (hooks.isStopped()) return ok(null);
      hooks.onStep(`start ${side}`);
      const system = await startSide(side, request);
      if (typeof system === 'string') return err(system);
      started.push(system);
    }
    const [original, optimized] = started;
    if (original === undefined || optimized === undefined) return ok(null);
    return await new ModeRun({ original, optimized }, request, hooks).measure(
      groups?.value ?? null,
    );
  } finally {
    await Promise.all(started.map(stopSystem));
    if (groups !== null) groups.value.remove();
  }
}

async function startSide(side: Side, request: ModeRequest): Promise<SystemUnderTest | string> {
  const { programs, mode, folder, batching, durability, functions, functionsFile } = request;
  const program = programs[side];
  const clients = Math.max(
    request.clients ?? 0,
    ...request.sweep,
    request.perSecond === null ? 512 : 4096,
    program.workload?.keys ?? 0,
  );
  const own = request.deployment(program);
  return startSystem(side, program, {
    deployment: {
      ...own,
      clients,
      batching,
      durability,
      functions,
      functionsFile,
      seed: request.seed,
      folder: join(folder, `${mode}-${side}`),
      paceUs: null,
    },
    retryPolicy: retryPolicyOf(program),
    clients,
    historyFile: historyFile(request, side),
    ...(request.loadEntry === undefined ? {} : { loadEntry: request.loadEntry }),
  });
}

const timeoutMs = 30_000;
/** Enough clients to saturate a process that runs for a tenth of the time. */
const cappedClients = 512;
function historyFile({ folder, mode }: ModeRequest, side: Side): string {
  return join(folder, `${mode}-${side}.jsonl`);
}

/** The minimum number of commands per client in a paced window. */
const roundsMin = 4;

function retryPolicyOf(program: Program): RetryPolicy {
  return { retryMs: program.workload?.retryMs ?? null, timeoutMs };
}

class ModeRun {
  readonly #both: BothSides<SystemUnderTest>;
  readonly #request: ModeRequest;
  readonly #hooks: ModeHooks;
  #paceUs: number | null = null;

  constructor(both: BothSides<SystemUnderTest>, request: ModeRequest, hooks: ModeHooks) {
    this.#both = both;
    this.#request = request;
    this.#hooks = hooks;
  }

  /** `groups` is null except in capped mode. */
  async measure(groups: CappedGroups | null): Promise<Result<ModeResult | null, string>> {
    const { mode, batching, durability, perSecond, predicted, visits } = this.#request;
    if (mode === 'paced') {
      const problem = await this.#findPace();
      if (problem !== null) return err(problem);
    } else this.#hooks.onPredicted(predicted, null);
    if (mode === 'wall' && this.#request.warmupMs > 0) {
      const warmedUp = await this.#warmUpBoth();
      if (typeof warmedUp === 'string') return err(warmedUp);
    }
    const share = groups === null ? null : await this.#cap(groups);
    if (typeof share === 'string') return err(share);
    const windows = await this.#rounds();
    if (typeof windows === 'string') return err(windows);
    if (sides.some((side) => windows[side].length === 0)) return ok(null);
    const sweep = await this.#sweep();
    if (typeof sweep === 'string') return err(sweep);
    const results: SideResult[] = [];
    for (const side of sides) {
      const result = await this.#finish(side, windows[side], sweep[side]);
      if (typeof result === 'string') return err(result);
      results.push(result);
    }
    const [original, optimized] = results;
    if (original === undefined || optimized === undefined) return ok(null);
    const ratio = ratioOf(original, optimized);
    const clients = { original: this.#clients('original'), optimized: this.#clients('optimized') };
    const found = {
      mode,
      batching,
      durability,
      perSecond,
      clients,
      paceUs: this.#paceUs,
      share,
      messages: compareMessages(visits),
      original,
      optimized,
    };
    return ok({
      ...found,
      ratio,
      doubts: measurementWarnings({ ...found, ratio }, this.#request.cores),
    });
  }

  /** Sets the requested pace or finds one. Returns an error message, or null on success. */
  async #findPace(): Promise<string | null> {
    const { paceUs, visits, cores, machineBusyMs } = this.#request;
    if (paceUs !== null) {
      this.#setPace(paceUs);
      return null;
    }
    this.#hooks.onStep('find a pace that the machine can sustain');
    const system = this.#both.optimized;
    const messages = mostMessages(visits.optimized);
    const found = await findPace(system, messages, {
      cores,
      clients: this.#clients('optimized'),
      machineBusyMs,
      isStopped: this.#hooks.isStopped,
    });
    if (typeof found === 'string') return found;
    this.#setPace(found);
    return null;
  }

  #setPace(paceUs: number): void {
    this.#paceUs = paceUs;
    const predicted = this.#predicted();
    this.#slowDown({
      original: predicted.original.throughput,
      optimized: predicted.optimized.throughput,
    });
    this.#hooks.onPredicted(predicted, paceUs);
  }

  /**
   * Warms up both sides, then limits every process to the same fraction of a core. Returns that
   * fraction or an error message.
   */
  async #cap(groups: CappedGroups): Promise<number | string> {
    const share = this.#request.share ?? defaultCpuShare(this.#both, this.#request.cores);
    const warmedUp = await this.#warmUpBoth();
    if (typeof warmedUp === 'string') return warmedUp;
    const perSecond = { original: 0, optimized: 0 };
    for (const side of sides) {
      const rate = cappedRate(warmedUp[side], share);
      if (rate === null && !this.#hooks.isStopped())
        return `the ${side} program answered no commands`;
      perSecond[side] = rate ?? 1;
    }
    this.#slowDown(perSecond);
    for (const side of sides) {
      for (const { pid } of this.#both[side].supervisor.nodes) {
        if (pid !== null) groups.limit(pid, share);
      }
    }
    return share;
  }

  async #warmUpBoth(): Promise<BothSides<WindowMetrics> | string> {
    const original = await this.#warmUp('original');
    if (typeof original === 'string') return original;
    const optimized = await this.#warmUp('optimized');
    return typeof optimized === 'string' ? optimized : { original, optimized };
  }

  /**
   * Runs one side at full speed to warm up the JIT compiler. Returns the metrics of the last trial
   * or an error message.
   */
  async #warmUp(side: Side): Promise<WindowMetrics | string> {
    const note = this.#request.mode === 'capped' ? ', not capped yet' : '';
    this.#hooks.onStep(`warm ${side} up${note}`);
    const clients = Math.max(cappedClients, this.#clients(side));
    const load: Load = { kind: 'closed', clients, commands: null };
    let answered = 0;
    for (let trials = 1; ; trials++) {
      const metrics = await this.#window(side, load, trialMs, 0);
      if (typeof metrics === 'string' || this.#hooks.isStopped()) return metrics;
      answered += metrics.commands;
      if (answered >= jitWarmupCommands || trials === jitWarmupTrialsMax) return metrics;
    }
  }

  /** Stretches protocol timers and client timeouts to suit the expected commands per second. */
  #slowDown(perSecond: BothSides<number>): void {
    const latencies = sides.map((side) => (this.#clients(side) / perSecond[side]) * 1000);
    const timerScale = timerScaleFor(Math.max(...latencies));
    for (const side of sides) {
      const { supervisor, load, program } = this.#both[side];
      supervisor.setPace(this.#paceUs, timerScale);
      load.setRetryPolicy(stretchRetryPolicy(retryPolicyOf(program), perSecond[side]));
    }
  }

  #predicted(): BothSides<Predicted> {
    const { visits, predicted } = this.#request;
    const paceUs = this.#paceUs;
    if (paceUs === null) return predicted;
    const of = (side: Side): Predicted => {
      const { role, throughput } = pacedBottleneck(visits[side], paceUs);
      // Only the bottleneck has a long queue, so Little's law gives the latency.
      const latencyMs = (this.#clients(side) / throughput) * 1000;
      return { throughput, bottleneck: role, latencyMs };
    };
    return { original: of('original'), optimized: of('optimized') };
  }

  #clients(side: Side): number {
    const { clients, mode } = this.#request;
    const { program, supervisor } = this.#both[side];
    if (clients !== null) return clients;
    const declared = program.workload?.clients ?? 1;
    switch (mode) {
      case 'paced':
        return clientsFor(supervisor.nodes.length);
      case 'capped':
        return Math.max(cappedClients, declared);
      case 'wall':
        return declared;
    }
  }

  #load(side: Side): Load {
    const { perSecond } = this.#request;
    const clients = this.#clients(side);
    if (perSecond === null) return { kind: 'closed', clients, commands: null };
    const seconds = (this.#warmupMs(side) + this.#windowMs(side) + 500) / 1000;
    return { kind: 'open', clients: 4096, perSecond, seconds };
  }

  #warmupMs(side: Side): number {
    const { warmupMs } = this.#request;
    const { latencyMs = 0 } = this.#predicted()[side];
    return this.#paceUs === null ? warmupMs : Math.max(warmupMs, 4 * latencyMs);
  }

  /** Paced clients proceed in lockstep, so a window spans a whole number of their round trips. */
  #windowMs(side: Side): number {
    const { windowMs } = this.#request;
    const { latencyMs = 0 } = this.#predicted()[side];
    if (this.#paceUs === null || latencyMs === 0) return windowMs;
    return Math.max(roundsMin, Math.ceil(windowMs / latencyMs)) * latencyMs;
  }

  #window(
    side: Side,
    load: Load,
    windowMs: number,
    warmupMs = this.#warmupMs(side),
  ): Promise<WindowMetrics | string> {
    const { isStopped } = this.#hooks;
    const { machineBusyMs } = this.#request;
    return measureWindow(this.#both[side], {
      load,
      warmupMs,
      windowMs,
      machineBusyMs,
      isStopped,
    });
  }

  async #rounds(): Promise<BothSides<readonly WindowMetrics[]> | string> {
    const { repeats, cores } = this.#request;
    let windows: Record<Side, WindowMetrics[]> = { original: [], optimized: [] };
    for (let round = 0; round < repeats && !this.#hooks.isStopped(); round++) {
      const order = round % 2 === 0 ? sides : [...sides].reverse();
      for (const side of order) {
        const windowMs = this.#windowMs(side);
        const metrics = await this.#window(side, this.#load(side), windowMs);
        if (typeof metrics === 'string') return metrics;
        if (this.#hooks.isStopped()) break;
        const paceUs = this.#paceUs;
        const reason = paceUs === null ? null : tooFast(metrics, { windowMs, paceUs, cores });
        if (reason !== null) {
          const problem = this.#widen(reason);
          if (problem !== null) return problem;
          windows = { original: [], optimized: [] };
          round = -1;
          break;
        }
        windows[side].push(metrics);
        this.#hooks.onWindow(side, round, metrics);
      }
    }
    return windows;
  }

  /**
   * Switches to a slower pace. Returns an error message if the pace was given explicitly or is at
   * its limit.
   */
  #widen(reason: string): string | null {
    const wider = this.#request.paceUs === null ? widened(this.#paceUs ?? 0) : null;
    if (wider === null) return `the machine is too slow for this pace: ${reason}`;
    this.#hooks.onStep(`${reason}; restarting with ${wider} µs per message`);
    this.#setPace(wider);
    return null;
  }

  async #sweep(): Promise<BothSides<readonly SweepPoint[]> | string> {
    const points: Record<Side, SweepPoint[]> = { original: [], optimized: [] };
    for (const clients of this.#request.sweep) {
      for (const side of sides) {
        if (this.#hooks.isStopped()) return points;
        this.#hooks.onStep(`${side} with ${clients} clients`);
        const load = { kind: 'closed', clients, commands: null } as const;
        const metrics = await this.#window(side, load, this.#request.windowMs);
        if (typeof metrics === 'string') return metrics;
        const { throughput, latencyMs } = metrics;
        if (latencyMs !== null) points[side].push({ clients, throughput, ...latencyMs });
      }
    }
    return points;
  }

  /** Reads every key once more to expose lost writes, then checks the side's client history. */
  async #finish(
    side: Side,
    windows: readonly WindowMetrics[],
    sweep: readonly SweepPoint[],
  ): Promise<SideResult | string> {
    const system = this.#both[side];
    const { load, program } = system;
    this.#hooks.onStep(`check the client history of the ${side} program`);
    load.start({ kind: 'audit' });
    await load.drain();
    const reading = await load.read();
    await load.stop();
    if (reading === null) return load.failure ?? 'the load generator exited';
    const history = checkHistory(
      historyFile(this.#request, side),
      reading.totals,
      program.history !== null,
    );
    const predicted = this.#predicted()[side];
    const record = { side, predicted, windows, totals: reading.totals, history, sweep };
    return sideResult(record, this.#paceUs);
  }
}
