/**
 * The load profiler, which counts the work that one workload command causes on each process.
 *
 * Commands run one at a time, without faults or delay, and each message gets its own tick. Timers
 * fire at their declared periods against a nominal command rate, so a heartbeat has the weight that
 * it would have in a busy system. Counting starts after a first command has been answered (so a
 * leader has been elected) and a warm-up has run.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { compareStrings } from '../../../base/order.ts';
import { Prng } from '../../../base/prng.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { runToCompletion, type TimeSliced } from '../../../base/time-slice.ts';
import { namesReadBy } from '../../../language/ir/clause.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { BrokenDependencyText } from '../../../language/plan/document.ts';
import {
  type CriticalPath,
  type LoadProfile,
  peakRequests,
} from '../../../language/plan/load-profile.ts';
import type { RuntimeFault } from '../../exec/fault.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import type { ArmedTimer } from '../../exec/machine.ts';
import { defaultExecLimits } from '../../exec/node-code.ts';
import type { NodeInput } from '../../exec/node-state.ts';
import { keyOfFact } from '../../exec/value.ts';
import { type ClientMessage, Clients } from '../clients.ts';
import { Cluster, type SentMessage, type TickOutput } from '../cluster.ts';
import {
  type BrokenDependency,
  DependencyMonitor,
  describeBrokenDependency,
} from '../dependency-monitor.ts';
import { type Deployment, deployTimeSliced, type Process } from '../deployment.ts';
import { EventQueue } from '../event-queue.ts';
import { retryMsOf } from '../workload.ts';
import { LoadCounter } from './load-counter.ts';
import { countTicks, type Started } from './saturated-run.ts';

export interface LoadOptions {
  /** The number of commands to count. */
  readonly commands: number;
  /** The number of uncounted commands between the first answer and the count. */
  readonly warmup: number;
  /** The most clients of the workload that take part. */
  readonly clientsMax: number;
  readonly seed: number;
  readonly functions: ExternalFunctions;
  /** Commands per second of simulated time, which determines the timers' share of the work. */
  readonly nominalRate: number;
  /**
   * Whether to add the counts of a saturated run, for which every role is compiled a second time.
   */
  readonly saturates: boolean;
  /** Whether many clients send at once, so that batchers have something to batch. */
  readonly hasBursts: boolean;
  readonly limits: LoadLimits;
}

export interface LoadLimits {
  /** The most messages between processes that one command, burst or timer may cause. */
  readonly messagesMax: number;
  /** The most timers that may fire while one command is pending. */
  readonly timersMax: number;
  /**
   * The work budget, in clauses summed over all ticks. Once it is spent, each phase of the run
   * stops after one command.
   */
  readonly workMax: number;
}

/** A load profile, with the caveats of the run that produced it. */
export interface MeasuredLoad extends LoadProfile {
  /** Declared dependencies that the run broke. */
  readonly brokenDependencies: readonly BrokenDependencyText[];
  /** The number of commands that were skipped because of the work budget or an interruption. */
  readonly commandsLeftOut: number;
  /** True if the program was too large to run, and the profile comes from `nominalLoad`. */
  readonly isNominal: boolean;
}

export const defaultLoadOptions: LoadOptions = {
  commands: 60,
  warmup: 10,
  clientsMax: 16,
  seed: 0,
  functions: {},
  // The rate of the systems that the cost model is fitted to.
  nominalRate: 50_000,
  saturates: false,
  hasBursts: false,
  limits: { messagesMax: 100_000, timersMax: 2_000, workMax: 5_000_000 },
};

/**
 * Profiles a program, or returns the runtime fault that stopped it. A program without a workload
 * has a profile without traffic.
 */
export function measureLoad(
  program: Program,
  options: LoadOptions,
): Result<MeasuredLoad, RuntimeFault> {
  return runToCompletion(measureLoadTimeSliced(program, options));
}

/**
 * The time-sliced form of `measureLoad`. A slice compiles a role, starts a process or delivers some
 * messages. After an interruption, each remaining phase runs one command.
 */
export function* measureLoadTimeSliced(
  program: Program,
  options: LoadOptions,
): TimeSliced<Result<MeasuredLoad, RuntimeFault>> {
  const { functions, saturates, hasBursts } = options;
  const few = Math.max(1, Math.min(program.workload?.clients ?? 1, options.clientsMax));
  const clients = hasBursts ? clientsPerBurst : few;
  const limits = defaultExecLimits;
  const deployment = yield* deployTimeSliced(program, {
    clients,
    functions,
    measure: true,
    limits,
  });
  const run = new LoadRun(deployment, options);
  yield* run.boot();
  yield* run.commands(1);
  yield* run.chooseMember();
  yield* run.commands(options.warmup);
  const pathsOfWarmup = run.paths;
  if (hasBursts) yield* run.bursts(clients);
  else yield* run.fill(fillingCommands(program));
  run.startCounting();
  const isDivided = hasBursts || program.roles.some(({ groups }) => groups !== undefined);
  const wanted = Math.max(options.commands, isDivided ? clientsPerBurst : 0);
  const { issued, answered } = yield* hasBursts ? run.bursts(wanted) : run.commands(wanted);
  if (run.fault !== null) return err(run.fault);
  const isInterrupted = yield;
  const isUsable = saturates && answered === issued && !isInterrupted;
  const path = mostFrequent(hasBursts ? pathsOfWarmup : run.paths);
  const saturation = isUsable && (yield* saturatedCounts(deployment, run, cohortOn(path), options));
  return ok({
    commands: issued,
    answered,
    ...run.counter.members(issued),
    keys: run.counter.keys(),
    ...(saturation && { saturation }),
    path,
    brokenDependencies: run.brokenDependencies.map(describeBrokenDependency),
    commandsLeftOut: wanted - issued,
    isNominal: false,
  });
}

/** Enough for a batch to cost little beside its commands, and for two groups to get about equal shares. */
const clientsPerBurst = 300;
/** The work of a saturated run, or of filling the keys, in multiples of `workMax`. */
const extraWorkFactor = 4;

/**
 * Returns the further commands after which most keys have a value, as in a running service. A read of an
 * empty key is cheaper. They are at most one burst, so that all designs are counted in the same state.
 */
function fillingCommands({ workload }: Program): number {
  const { keys = 0, commands = [] } = workload ?? {};
  return commands.length > 1 ? Math.min(3 * keys, clientsPerBurst) : 0;
}

function* saturatedCounts(
  { program, clients: few }: Deployment,
  run: LoadRun,
  cohort: number,
  { functions, limits: { workMax } }: LoadOptions,
): ReturnType<typeof countTicks> {
  const read = new Set(program.roles.flatMap(({ clauses }) => clauses.flatMap(namesReadBy)));
  // The work of a program that lists its clients depends on their number.
  const isFixed = program.roles.some(
    ({ name, external, size }) => external && (size !== null || read.has(name)),
  );
  const affordable = Math.ceil((extraWorkFactor * workMax) / run.workPerCommand);
  const many = run.isOverBudget ? Math.min(cohort, affordable) : cohort;
  const limits = { ...defaultExecLimits, onFault: 'skip' } as const;
  const clients = isFixed ? few : many;
  const options = { clients, functions, measure: false, countsBlocks: true, limits };
  return yield* countTicks(yield* deployTimeSliced(program, options), run.started());
}

/** The most processes at which the requests queue at a time. */
const queuesMax = 4;

/** Spreads the requests over the processes on their path. More partitions get smaller batches, not fewer. */
function cohortOn(path: CriticalPath | null): number {
  return Math.ceil(peakRequests / Math.min(queuesMax, path?.processes.length ?? 1));
}

/** The chain of messages that led from a client's command to a message. */
interface CausalChain {
  readonly channels: readonly string[];
  readonly processes: readonly string[];
  readonly flushes: number;
}

interface InFlightMessage {
  readonly sent: Pick<SentMessage, 'channel' | 'fact' | 'address'>;
  readonly cause: CausalChain;
}

const messagesPerSlice = 200;

/** The number of commands that `chooseMember` sends to each member. */
const trialCommands = 3;

/** One profiling run: a cluster on a network that delivers every message instantly. */
class LoadRun {
  fault: RuntimeFault | null = null;
  counter: LoadCounter;
  paths: CriticalPath[] = [];
  readonly brokenDependencies: BrokenDependency[] = [];
  readonly #dependencies: DependencyMonitor;
  readonly #options: LoadOptions;
  readonly #cluster: Cluster;
  readonly #clients: Clients;
  readonly #clientCount: number;
  readonly #events = new EventQueue();
  readonly #armed = new Set<string>();
  readonly #retryUs: number | null;
  #inFlight: InFlightMessage[] = [];
  #issued = 0;
  #stratum = 0;
  #dueUs = 0;
  #work = 0;
  #workMax: number;
  #member = 0;

  constructor(deployment: Deployment, options: LoadOptions) {
    const { program, clients } = deployment;
    const commands = Number.POSITIVE_INFINITY;
    const retryMs = retryMsOf(program);
    this.#options = options;
    this.#workMax = options.limits.workMax;
    this.#dependencies = new DependencyMonitor(program, (broken) =>
      this.brokenDependencies.push(broken),
    );
    this.#clientCount = clients;
    this.#cluster = new Cluster(deployment);
    this.#clients = new Clients(program, { clients, commands }, Prng.fromSeed(options.seed));
    this.#retryUs = retryMs === null ? null : retryMs * 1000;
    // `startCounting` replaces this counter, so it needs no sizes of relations.
    this.counter = new LoadCounter(deployment, () => []);
  }

  get isOverBudget(): boolean {
    return this.#work > this.#workMax;
  }

  get workPerCommand(): number {
    return this.#work / this.#issued;
  }

  startCounting(): void {
    const carriedSizes = ({ index, code }: Process): readonly number[] =>
      Array.from({ length: code.relationCount }, (_, slot) =>
        code.carried.has(slot) ? this.#cluster.machine(index).carriedCount(slot) : 0,
      );
    this.counter = new LoadCounter(this.#cluster.deployment, carriedSizes);
    this.paths = [];
  }

  /** Returns what a saturated run needs to go on from here. */
  started(): Started {
    const { processes } = this.#cluster.deployment;
    return {
      states: processes.map(({ index }) => this.#cluster.machine(index).save()),
      member: this.#member,
      firstId: this.#issued,
      prng: Prng.fromState(this.#clients.prngState),
    };
  }

  /**
   * Directs all clients to the member that answers in the fewest hops, since the clients of a busy
   * system would have found the leader. Every member is tried with the same draws, so the commands
   * that are counted later do not depend on the number of members.
   */
  *chooseMember(): TimeSliced<void> {
    const rewind = this.#markDraws();
    let best = { member: 0, hops: Number.POSITIVE_INFINITY };
    for (let member = 0; member < this.#clients.membersMax; member++) {
      rewind();
      this.#clients.targetAll(member);
      this.paths = [];
      const { issued } = yield* this.commands(trialCommands);
      const longest = Math.max(...this.paths.map((path) => path.hops));
      const hops = this.paths.length < issued ? Number.POSITIVE_INFINITY : longest;
      if (hops < best.hops) best = { member, hops };
    }
    this.#member = best.member;
    this.#clients.targetAll(best.member);
  }

  /**
   * Runs commands that leave only their state. They have a budget of their own, and change no later draw.
   * No time passes, or a checkpoint of that state could fall among the few counted commands.
   */
  *fill(count: number): TimeSliced<void> {
    if (this.isOverBudget) return;
    const rewind = this.#markDraws();
    const left = this.#workMax - this.#work;
    this.#workMax = this.#work + extraWorkFactor * this.#options.limits.workMax;
    yield* this.commands(count, Infinity);
    this.#workMax = this.#work + left;
    rewind();
  }

  /** Returns a function after which the clients draw the same commands as they would now. */
  #markDraws(): () => void {
    const { prngState } = this.#clients;
    const stratum = this.#stratum;
    return () => {
      this.#clients.restorePrng(prngState);
      this.#stratum = stratum;
    };
  }

  *boot(): TimeSliced<void> {
    const { processes } = this.#cluster.deployment;
    for (const { index, code } of processes) {
      yield;
      this.#react(index, [], null);
      for (const [timer, { periodMs }] of code.timers) {
        // Stagger the phases, so that the timers of different members do not fire together.
        const phase = Math.floor((periodMs * 1000 * (index + 1)) / (processes.length + 1));
        this.#events.at(phase, { kind: 'timer', process: index, epoch: 0, timer });
      }
    }
    yield* this.#drain();
  }

  /**
   * Runs `count` commands in sequence, or fewer if the work budget is spent or the run is
   * interrupted. An unanswered command ends the phase, and the remaining ones count as unanswered.
   * `rate` is in commands per second of simulated time.
   */
  *commands(
    count: number,
    rate: number = this.#options.nominalRate,
  ): TimeSliced<{ readonly issued: number; readonly answered: number }> {
    const stepUs = Math.floor(1_000_000 / rate);
    const before = this.#clients.answered;
    const answeredSoFar = (): number => this.#clients.answered - before;
    for (let done = 0; done < count && this.fault === null; done++) {
      const isInterrupted = yield;
      const shouldStop = isInterrupted || this.isOverBudget;
      if (done > 0 && shouldStop) return { issued: done, answered: answeredSoFar() };
      this.#dueUs += stepUs;
      yield* this.#fireUntil(this.#dueUs);
      const client = this.#issued % this.#clientCount;
      const id = this.#issued++;
      const answeredBefore = this.#clients.answered;
      const message = this.#clients.issue(client, this.#events.now, this.#stratum++);
      // The workload has no command to issue, so all commands count as unanswered.
      if (message === null) return { issued: count, answered: 0 };
      yield* this.#post(message);
      const isAnswered = yield* this.#awaitAnswer(answeredBefore, client, id);
      if (!isAnswered) break;
    }
    return { issued: count, answered: answeredSoFar() };
  }

  /** Like `commands`, but all clients send before any message is delivered. */
  *bursts(count: number): TimeSliced<{ readonly issued: number; readonly answered: number }> {
    const before = this.#clients.answered;
    let issued = 0;
    while (issued < count && this.#clients.answered - before === issued) {
      const isInterrupted = yield;
      if (isInterrupted && issued > 0) break;
      for (let client = 0; client < this.#clientCount && issued < count; client++, issued++) {
        const message = this.#clients.issue(client, this.#events.now, this.#stratum++);
        if (message !== null) this.#send(message);
        this.#issued += 1;
      }
      yield* this.#drain();
      const isWaiting = () => this.#clients.answered - before < issued;
      for (let fired = 0; isWaiting() && fired < this.#options.limits.timersMax; fired++) {
        if (!(yield* this.#fireNext())) break;
      }
    }
    return { issued, answered: this.#clients.answered - before };
  }

  /** Fires timers and retries until the command is answered. Returns false if it never is. */
  *#awaitAnswer(answeredBefore: number, client: number, command: number): TimeSliced<boolean> {
    if (this.#retryUs !== null)
      this.#events.after(this.#retryUs, { kind: 'retry', client, command });
    for (let fired = 0; this.#clients.answered === answeredBefore; fired++) {
      if (fired >= this.#options.limits.timersMax) return false;
      const hasFired = yield* this.#fireNext();
      if (!hasFired) return false;
    }
    return true;
  }

  *#fireUntil(time: number): TimeSliced<void> {
    // A marker event advances the clock to `time`. It is never processed, so its kind is arbitrary.
    const mark = { kind: 'follow', process: 0 } as const;
    this.#events.at(time, mark);
    while (this.#events.peek() !== mark) {
      const hasFired = yield* this.#fireNext();
      if (!hasFired) return;
    }
    this.#events.next();
  }

  /** Processes the next event. Returns false if there is none, or after a runtime fault. */
  *#fireNext(): TimeSliced<boolean> {
    const event = this.#events.next();
    if (event === null || this.fault !== null) return false;
    if (event.kind === 'timer') {
      const { process, timer } = event;
      const { code } = this.#cluster.process(process);
      this.#react(process, [{ kind: 'timer', timer }], null);
      const periodUs = (code.timers.get(timer)?.periodMs ?? 0) * 1000;
      // With the extra microsecond, the clock advances whatever the period is.
      this.#events.after(periodUs + 1, event);
    } else if (event.kind === 'expiry') {
      const { process, site, fact } = event;
      this.#armed.delete(`${process} ${site} ${keyOfFact(fact)}`);
      if (!this.#cluster.machine(process).isArmed(site, fact)) return true;
      this.#react(process, [{ kind: 'expiry', site, fact }], null);
    } else if (event.kind === 'retry') {
      const { client, command } = event;
      const message = this.#clients.retry(client, command, this.#events.now);
      if (message !== null) yield* this.#post(message);
      if (message !== null && this.#retryUs !== null) this.#events.after(this.#retryUs, event);
    }
    yield* this.#drain();
    return true;
  }

  *#post(message: ClientMessage): TimeSliced<void> {
    this.#send(message);
    yield* this.#drain();
  }

  #send(message: ClientMessage): void {
    const { channels, resolve } = this.#cluster.deployment;
    const { destination, fact } = message;
    const channel = channels.get(message.channel)?.channel;
    const address = resolve(message.channel, destination, fact);
    if (address.kind === 'nowhere') this.fault = address.fault;
    if (channel === undefined || address.kind === 'nowhere') return;
    this.counter.recordKeys(channel.name, fact);
    this.#dependencies.afterSend(channel.name, fact, 0);
    const cause = { channels: [channel.name], processes: [], flushes: 0 };
    this.#inFlight.push({ sent: { channel, fact, address }, cause });
  }

  /** Delivers all messages in flight, breadth first and in the order in which they were sent. */
  *#drain(): TimeSliced<void> {
    let delivered = 0;
    // A message to a client causes no other, so it is no sign of a livelock.
    let toProcesses = 0;
    while (this.#inFlight.length > 0 && this.fault === null) {
      const batch = this.#inFlight;
      this.#inFlight = [];
      for (const { sent, cause } of batch) {
        delivered += 1;
        if (delivered % messagesPerSlice === 0) yield;
        if (sent.address.kind === 'client') this.#answer(sent, sent.address.client, cause);
        else {
          toProcesses += 1;
          this.#deliver(sent, sent.address.process, cause);
        }
      }
      if (toProcesses <= this.#options.limits.messagesMax) continue;
      const { messagesMax } = this.#options.limits;
      const message = `one command or timer caused more than ${messagesMax} messages`;
      this.fault = { kind: 'never-settles', message, clause: null, node: null };
    }
  }

  #deliver(sent: InFlightMessage['sent'], process: number, cause: CausalChain): void {
    this.counter.recordReceive(process, sent.channel.name, sent.fact);
    const input = { kind: 'message', channel: sent.channel.name, fact: sent.fact } as const;
    this.#react(process, [input], cause);
  }

  #answer(sent: InFlightMessage['sent'], client: number, cause: CausalChain): void {
    const { name } = sent.channel;
    const isAnswer = this.#clients.receive(client, name, sent.fact, this.#events.now);
    const hops = cause.channels.length;
    // A critical path has at least a request and an answer. A chain from a timer is empty.
    if (isAnswer && hops >= 2) this.paths.push({ hops, ...cause });
  }

  #react(index: number, inputs: readonly NodeInput[], cause: CausalChain | null): void {
    if (this.fault !== null) return;
    const process = this.#cluster.process(index);
    const ticks: TickOutput[] = [];
    const machine = this.#cluster.machine(index);
    const onTick = (tick: TickOutput): void => {
      ticks.push(tick);
      this.#work += process.code.clauseIds.length;
      this.#dependencies.afterTick(process, machine);
    };
    const reaction = this.#cluster.react(index, inputs, { ticksMax: null, onTick });
    if (reaction.fault !== null) {
      this.fault = reaction.fault;
      return;
    }
    this.counter.recordTicks(process, ticks);
    let flushed = 0;
    for (const tick of ticks) {
      for (const sent of tick.sent) {
        this.counter.recordSend(index, sent.channel.name, sent.clause, sent.fact);
        this.#dependencies.afterSend(sent.channel.name, sent.fact, process.group);
        this.#inFlight.push({ sent, cause: extendChain(cause, process, sent, flushed) });
      }
      if (tick.stats?.flushed === true) flushed += 1;
    }
    this.#arm(process, reaction.armed);
  }

  #arm(process: Process, armed: readonly ArmedTimer[]): void {
    for (const { site, fact } of armed) {
      const key = `${process.index} ${site} ${keyOfFact(fact)}`;
      if (this.#armed.has(key)) continue;
      this.#armed.add(key);
      const delayMs = process.code.sites[site]?.delayMs ?? 0;
      const event = { kind: 'expiry', process: process.index, epoch: 0, site, fact } as const;
      this.#events.after(delayMs * 1000, event);
    }
  }
}

function extendChain(
  cause: CausalChain | null,
  process: Process,
  sent: SentMessage,
  flushes: number,
): CausalChain {
  if (cause === null) return { channels: [], processes: [], flushes: 0 };
  // A chain that began with a timer stays empty, which is how `#answer` recognizes it.
  if (cause.channels.length === 0) return cause;
  // A message of a process to itself is no hop.
  const isOwn = sent.address.kind === 'process' && sent.address.process === process.index;
  if (isOwn) return { ...cause, flushes: cause.flushes + flushes };
  return {
    channels: [...cause.channels, sent.channel.name],
    processes: [...cause.processes, process.name],
    flushes: cause.flushes + flushes,
  };
}

/** Breaks a tie by the fewest hops, and then by the channels. */
function mostFrequent(paths: readonly CriticalPath[]): CriticalPath | null {
  const groups = groupBy(paths, ({ flushes, channels }) => `${flushes} ${channels.join(' ')}`);
  const counted = [...groups].map(([key, same]) => ({
    key,
    path: at(same, 0),
    count: same.length,
  }));
  counted.sort(
    (a, b) => b.count - a.count || a.path.hops - b.path.hops || compareStrings(a.key, b.key),
  );
  return counted[0]?.path ?? null;
}
