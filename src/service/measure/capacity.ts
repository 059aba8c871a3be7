/**
 * Measures capacity: the commands per second that a program serves with one core per process.
 *
 * Every process is throttled to the same fraction of a core, small enough that the machine can give
 * it to all of them at once. The busiest process then saturates its share as it would saturate a
 * machine, and capacity is the measured throughput divided by the share (ADR 22). Several programs
 * are measured in alternating windows, so that changes in the machine's speed affect them alike.
 */

import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { retryMsOf } from '../../engine/sim/workload.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { groupsOf, machinesOf, partitionsOf } from '../../language/ir/size.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import type { ThrottleSetting } from '../runtime/throttle.ts';
import { systemClock } from '../wire/event-loop.ts';
import { targetLeader } from './leader-search.ts';
import type { HistoryVerdict, RetryPolicy } from './load-protocol.ts';
import {
  type Launcher,
  launchFixed,
  type SystemUnderTest,
  startSystem,
  stopSystem,
} from './system-under-test.ts';
import {
  MeasurementFailure,
  measureWindow,
  type WindowMetrics,
  type WindowOptions,
} from './window.ts';

/** The `warmupMs` of a comparison, unless the user sets it. */
export const defaultWarmupMs = 35_000;

export interface CapacitySettings {
  /** The fraction of a core per process. Null chooses the largest that the machine can give. */
  readonly share: number | null;
  /** The number of closed-loop clients. Null chooses enough to saturate each program. */
  readonly clients: number | null;
  /**
   * The longest unthrottled run of a program before it is measured. Each process has its own code
   * to compile, so a program with more processes than the average gets more, in proportion.
   */
  readonly warmupMs: number;
  readonly windowMs: number;
  /** The number of windows per program. */
  readonly rounds: number;
  /** No round after the sixth starts if the run would then take longer than this. */
  readonly budgetMs: number;
  /** True if latency is measured too: with one client, and at several loads below saturation. */
  readonly measuresLatency: boolean;
  /** True if the clients are too few to saturate any process, and are meant to be. */
  readonly isLatencyBound?: boolean;
  /** True if the programs are not compared with each other, so each serves only its own clients. */
  readonly areUnrelated?: boolean;
  /** The folder receives the logs and data of each program in a subfolder of its name. */
  readonly deployment: DeploymentOptions;
  /** Returns the options that differ for the program with this name. */
  readonly overrides?: (name: string) => Partial<DeploymentOptions>;
  /** By the name of a program. The others get a fixed deployment. */
  readonly launchers?: ReadonlyMap<string, Launcher>;
}

/** The machine that runs the measurement. */
export interface Host {
  readonly cores: number;
  /** Returns the total busy time of all cores in milliseconds, since an arbitrary origin. */
  readonly machineBusyMs: () => number;
  /** Kills all processes when it aborts. The windows that are complete by then are returned. */
  readonly signal: AbortSignal;
  /** Receives the step that begins, and an estimate of the time until the run ends. */
  readonly onStep: (text: string, remainingMs: number) => void;
  /**
   * May limit a system by other means, to validate the throttle. It returns the share that the
   * processes then have, or null to leave the system to the throttle.
   */
  readonly limit?: (system: SystemUnderTest, share: number) => number | null;
}

/** The measurements of one program. */
export interface Trial {
  /** The first window with answers, which has little state, few clients and unoptimized code. */
  cold: WindowMetrics | null;
  /** The last window of the warm-up, in which all processes competed for the cores. */
  unthrottled: WindowMetrics | null;
  /** A window with one client and no throttle. */
  unloaded: WindowMetrics | null;
  /** Throttled windows below saturation, by ascending number of clients. */
  readonly sweep: WindowMetrics[];
  /** Throttled windows at saturation, one per round. */
  readonly windows: WindowMetrics[];
  history: HistoryVerdict | null;
}

export interface CapacityRun extends Pick<CapacitySettings, 'isLatencyBound'> {
  /** The fraction of a core that each process had. */
  readonly share: number;
  /** One entry per program, in the given order. */
  readonly trials: readonly Trial[];
}

/**
 * Starts the programs, measures them, checks their client histories, and stops every process.
 *
 * @throws MeasurementFailure if a process cannot start or dies, unless the signal has aborted.
 */
export async function measureCapacity(
  programs: ReadonlyMap<string, Program>,
  settings: CapacitySettings,
  host: Host,
): Promise<CapacityRun> {
  // Each program listens for the signal, so that an interruption kills its processes.
  setMaxListeners(0, host.signal);
  const run = new Run(programs, settings, host);
  try {
    await run.measure();
  } catch (thrown) {
    if (!(thrown instanceof MeasurementFailure && host.signal.aborted)) throw thrown;
  } finally {
    await Promise.all(run.systems.map(stopSystem));
  }
  return { share: run.share, trials: run.trials, isLatencyBound: settings.isLatencyBound ?? false };
}

/** After about this many commands, V8 has optimized all code, including that of checkpoints. */
const warmupCommands = 1_200_000;
const warmupTiming = { rampMs: 0, windowMs: 2_000 };
/** Code that runs once per batch or per checkpoint gets hot only in windows with few clients. */
const lightClients = 16;
const rampMs = 700;
/** An estimate of the time that a window spends on readings and on its last commands. */
const drainMs = 600;
const unloadedMs = 1_000;
const sweepMs = 1_200;
const sweepTiming = { rampMs, windowMs: sweepMs };
/** The loads below saturation, as divisors of the number of clients. */
const sweepDivisors = [64, 16, 4];
/** Fewer rounds cannot be trimmed, so a single stalled window could decide the verdict. */
const roundsMin = 6;
/** The window of a round may grow this often, to outlast a pause. */
const roundExtensionsMax = 3;
/** Estimates for the progress display. */
const startMs = 4_000;
const checkMs = 5_000;

/** The part of the machine that a run may use. Above it, processes wait too long for a core. */
const machineUsageMax = 0.7;

/** The most throttled windows with which one program corrects the share. */
const correctionsMax = 4;

/** The real latency that the default number of clients aims at. Windows must be much longer. */
const latencyMs = 400;
const firstClients = 64;
const clientsMax = 4096;
/** A client abandons a request once both the real and the slowed clock have advanced this far. */
const timeoutMs = { real: 20_000, slowed: 3_000 };

type WindowTiming = Pick<WindowOptions, 'rampMs' | 'windowMs' | 'extensionsMax'>;

class Run {
  readonly systems: SystemUnderTest[] = [];
  readonly trials: readonly Trial[];
  share = 1;
  readonly #programs: ReadonlyMap<string, Program>;
  readonly #settings: CapacitySettings;
  readonly #host: Host;
  readonly #began = systemClock.now();
  /** The longest warm-up of each program. One with more processes has more code to compile. */
  readonly #warmupsMs: readonly number[];
  /** The estimated duration of the steps that have not begun. */
  #plannedMs: number;
  /** The most clients of any window so far. State may grow with them, so all programs serve them all. */
  #population = 1;
  /** Each program's highest commands per CPU second of its busiest process, since it was warm. */
  readonly #capacities: number[] = [];

  constructor(programs: ReadonlyMap<string, Program>, settings: CapacitySettings, host: Host) {
    this.#programs = programs;
    this.#settings = settings;
    this.#host = host;
    this.trials = [...programs].map(() => {
      return {
        cold: null,
        unthrottled: null,
        unloaded: null,
        sweep: [],
        windows: [],
        history: null,
      };
    });
    const { warmupMs, rounds, measuresLatency } = settings;
    const latency = measuresLatency ? unloadedMs + sweepDivisors.length * (rampMs + sweepMs) : 0;
    const sizes = Array.from(programs.values(), machinesOf);
    const meanSize = sum(sizes) / sizes.length;
    this.#warmupsMs = sizes.map((size) => warmupMs * Math.max(1, size / meanSize));
    const eachMs = startMs + latency + rounds * this.#roundMs;
    this.#plannedMs = programs.size * eachMs + sum(this.#warmupsMs) + checkMs;
  }

  /** The duration of one program's part of a round. */
  get #roundMs(): number {
    return rampMs + this.#settings.windowMs + drainMs;
  }

  async measure(): Promise<void> {
    const { measuresLatency, share } = this.#settings;
    for (const [name, program] of this.#programs) await this.#start(name, program);
    await this.#warmUp();
    if (measuresLatency) await this.#singleClient();
    const warmups = this.trials.flatMap(({ unthrottled }) => unthrottled ?? []);
    this.share = share ?? Math.min(...warmups.map((window) => shareFor(window, this.#host.cores)));
    for (const system of this.systems) this.#throttle(system);
    if (share === null) for (const index of this.systems.keys()) await this.#lowerShare(index);
    if (measuresLatency) await this.#sweep();
    await this.#rounds();
    this.#step('check the client histories', checkMs);
    await Promise.all([...this.systems.keys()].map((index) => this.#check(index)));
  }

  #step(text: string, durationMs: number): void {
    if (this.#host.signal.aborted) throw new MeasurementFailure('interrupted');
    const leftMs = this.#settings.budgetMs - (systemClock.now() - this.#began);
    this.#host.onStep(text, Math.max(durationMs, Math.min(leftMs, this.#plannedMs)));
    this.#plannedMs -= durationMs;
  }

  async #start(name: string, program: Program): Promise<void> {
    this.#step(`start the ${name}`, startMs);
    const deployment = { ...this.#settings.deployment, ...this.#settings.overrides?.(name) };
    // The final audit needs one client per key.
    const keys = Math.min(program.workload?.keys ?? 0, deployment.clients);
    const clients = Math.max(this.#settings.clients ?? clientsMax, keys);
    const folder = join(deployment.folder, name);
    const system = await startSystem(`the ${name}`, program, {
      launch: this.#settings.launchers?.get(name) ?? launchFixed,
      deployment: { ...deployment, clients: Math.max(clients, deployment.clients), folder },
      retryPolicy: retryPolicyOf(program, 1),
      clients,
      records: true,
      signal: this.#host.signal,
    });
    if (typeof system === 'string') throw new MeasurementFailure(system);
    this.systems.push(system);
    this.#dilate(system, { share: null, timeFactor: crowdingOf(system, this.#host.cores) });
  }

  /**
   * Runs the programs unthrottled, until each has answered enough commands or used up its time. They
   * take turns, so that each meets the clients that another adds to the population.
   */
  async #warmUp(): Promise<void> {
    let waiting = this.systems.map(({ program }, index) => ({
      index,
      commands: warmupCommands * entryPartitions(program),
      ms: at(this.#warmupsMs, index),
    }));
    this.#step('warm up', sum(this.#warmupsMs));
    for (const system of this.systems) await targetLeader(system);
    while (waiting.length > 0) {
      for (const left of waiting) {
        const began = systemClock.now();
        left.commands -= await this.#warmUpOnce(left.index);
        left.ms -= systemClock.now() - began;
      }
      waiting = waiting.filter(
        ({ commands, ms }) => commands > 0 && ms > 2 * warmupTiming.windowMs,
      );
    }
    const mute = this.systems.find((_, index) => at(this.trials, index).cold === null);
    if (mute !== undefined) throw new MeasurementFailure(`${mute.name} answered no command`);
  }

  /** Runs a window with few clients and a saturated one. Returns the answers of the latter. */
  async #warmUpOnce(index: number): Promise<number> {
    const system = at(this.systems, index);
    const trial = at(this.trials, index);
    let clients = Math.min(firstClients, this.#settings.clients ?? firstClients);
    if (trial.unthrottled !== null) {
      clients = this.#clientsFor(trial.unthrottled.throughput);
      await this.#window(system, { clients: Math.min(clients, lightClients), ...warmupTiming });
    }
    const window = await this.#window(system, { clients, ...warmupTiming });
    if (window.commands > 0) trial.cold ??= window;
    trial.unthrottled = window;
    this.#capacities[index] = capacityIn(window);
    return window.commands;
  }

  async #singleClient(): Promise<void> {
    for (const [index, system] of this.systems.entries()) {
      this.#step(`latency of ${system.name} with one client`, unloadedMs);
      const options = { clients: 1, population: 1, rampMs: 0, windowMs: unloadedMs };
      at(this.trials, index).unloaded = await this.#window(system, options);
    }
  }

  /**
   * Lowers the share until the program saturates it. A process that waits for a core or for the load
   * generator has small batches, so the warm-up overrates its CPU time per command, and the share.
   */
  async #lowerShare(index: number): Promise<void> {
    for (let left = correctionsMax; left > 0; left--) {
      const window = await this.#saturate(index, sweepTiming);
      const fitting = shareFor(window, this.#host.cores);
      if (window.commands === 0 || !(fitting > 0 && fitting < 0.9 * this.share)) return;
      this.share = fitting;
      for (const system of this.systems) this.#throttle(system);
    }
  }

  /** Applies Little's law to the expected real commands per second. */
  #clientsFor(throughput: number): number {
    const inFlight = Math.max(1, (throughput * latencyMs) / 1000);
    const powerOfTwo = 2 ** Math.round(Math.log2(inFlight));
    return this.#settings.clients ?? Math.min(clientsMax, Math.max(16, powerOfTwo));
  }

  #saturatingClients(index: number): number {
    return this.#clientsFor(at(this.#capacities, index) * this.share);
  }

  /**
   * Measures a throttled window at saturation, and lets it raise the clients of the next one. With
   * too few clients, a process spends its whole share on small batches, and only looks saturated.
   */
  async #saturate(index: number, timing: WindowTiming): Promise<WindowMetrics> {
    const clients = this.#saturatingClients(index);
    const window = await this.#window(at(this.systems, index), { clients, ...timing });
    this.#capacities[index] = Math.max(at(this.#capacities, index), capacityIn(window));
    return window;
  }

  #throttle(system: SystemUnderTest): void {
    const hostShare = this.#host.limit?.(system, this.share) ?? null;
    const needsThrottle = hostShare === null && this.share < 1;
    const timeFactor = 1 / (hostShare ?? this.share);
    this.#dilate(system, { share: needsThrottle ? this.share : null, timeFactor });
  }

  /** Slows the clocks of the processes and of their clients alike. */
  #dilate({ supervisor, load, program }: SystemUnderTest, setting: ThrottleSetting): void {
    supervisor.throttle(setting);
    load.setRetryPolicy(retryPolicyOf(program, setting.timeFactor));
  }

  async #window(
    system: SystemUnderTest,
    options: Omit<WindowOptions, 'machineBusyMs'>,
  ): Promise<WindowMetrics> {
    const { machineBusyMs } = this.#host;
    this.#population = Math.max(this.#population, options.clients);
    const population = this.#settings.areUnrelated ? options.clients : this.#population;
    const window = await measureWindow(system, { population, machineBusyMs, ...options });
    // Retries suggest that the leader has changed.
    if (window.retried > 0) await targetLeader(system);
    return window;
  }

  async #sweep(): Promise<void> {
    for (const divisor of sweepDivisors) {
      for (const [index, system] of this.systems.entries()) {
        const clients = Math.floor(this.#saturatingClients(index) / divisor);
        this.#step(`latency of ${system.name} at 1/${divisor} of the clients`, rampMs + sweepMs);
        if (clients === 0) continue;
        at(this.trials, index).sweep.push(await this.#window(system, { clients, ...sweepTiming }));
      }
    }
  }

  /** The order alternates (A B, B A, ...), so that a steady drift cancels. */
  async #rounds(): Promise<void> {
    const { rounds, windowMs, budgetMs } = this.#settings;
    const order = [...this.systems.entries()];
    for (let round = 1; round <= rounds; round++) {
      const endMs = systemClock.now() - this.#began + order.length * this.#roundMs + checkMs;
      if (round > roundsMin && endMs > budgetMs) return;
      for (const [index, system] of order) {
        this.#step(`round ${round} of ${rounds}: ${system.name}`, this.#roundMs);
        const timing = { rampMs, windowMs, extensionsMax: roundExtensionsMax };
        at(this.trials, index).windows.push(await this.#saturate(index, timing));
      }
      order.reverse();
    }
  }

  /** Reads every key once more to expose lost writes, then checks the client history. */
  async #check(index: number): Promise<void> {
    const { load } = at(this.systems, index);
    const name = at([...this.#programs.keys()], index);
    load.start({ kind: 'audit' });
    await load.drain();
    const history = await load.check(join(this.#settings.deployment.folder, `${name}.jsonl`));
    if (history === null) throw new MeasurementFailure(load.failure ?? 'the check failed');
    at(this.trials, index).history = history;
  }
}

/** Returns the commands per CPU second of the busiest process, or 0 if no process has reported. */
function capacityIn({ throughput, busiestCores }: WindowMetrics): number {
  return busiestCores > 0 ? throughput / busiestCores : 0;
}

/** Returns the number of partitions or groups among which the commands are divided. */
function entryPartitions(program: Program): number {
  const requests = program.channels.filter(({ from }) => roleNamed(program, from)?.external);
  const groups = program.roles.map(({ name }) => groupsOf(program, name));
  return Math.max(...groups, ...requests.map(({ to }) => partitionsOf(program, to)));
}

function retryPolicyOf(program: Program, timeFactor: number): RetryPolicy {
  const retryMs = retryMsOf(program);
  return {
    retryMs: retryMs === null ? null : retryMs * timeFactor,
    timeoutMs: Math.max(timeoutMs.real, timeoutMs.slowed * timeFactor),
  };
}

/**
 * Returns the factor by which processes that compete for the cores are slowed at worst. Without
 * slower timers, they would suspect each other.
 */
function crowdingOf({ program }: SystemUnderTest, cores: number): number {
  return Math.max(1, ((program.hosts?.length ?? machinesOf(program)) + 1) / cores);
}

/**
 * Returns the largest share at which a program and its load generator fit on the machine. When the
 * busiest process uses its whole share, the others use a part of theirs, as they did in `window`.
 */
export function shareFor(
  { busiestCores, totalCores, generatorCores }: WindowMetrics,
  cores: number,
): number {
  const forAll = (machineUsageMax * cores * busiestCores) / (totalCores + generatorCores);
  const forGenerator = (machineUsageMax * busiestCores) / generatorCores;
  return Math.min(machineUsageMax, forAll, forGenerator);
}
