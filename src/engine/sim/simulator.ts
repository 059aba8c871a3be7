/**
 * The discrete-event simulator: processes, clients and a network on a clock of whole microseconds.
 * Every choice that the language leaves open (delays, batches, timers, faults) is drawn from one
 * seed.
 *
 * Messages that reach a process before it wakes up form one batch, unless its role is sequential. A
 * timer fires at any time up to twice its period, so that no run depends on synchronized clocks.
 */

import { assertNever, defined } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import type { Channel } from '../../language/ir/program.ts';
import { isFaultChannel } from '../../language/ir/rejection.ts';
import type { RuntimeFault } from '../exec/fault.ts';
import { commandFault } from '../exec/fault.ts';
import type { ArmedTimer, Machine } from '../exec/machine.ts';
import type { NodeInput, NodeState } from '../exec/node-state.ts';
import { type Fact, keyOfFact } from '../exec/value.ts';
import { type ClientMessage, Clients } from './clients.ts';
import { Cluster, type Reaction, type SentMessage } from './cluster.ts';
import type { Deployment, Process } from './deployment.ts';
import { EventQueue, type Message, type SimulationEvent } from './event-queue.ts';
import { FaultInjector } from './fault-injector.ts';
import {
  FaultFilter,
  type FaultName,
  type FaultRates,
  type Partition,
  type ScheduledPartition,
} from './faults.ts';
import type { InputLog } from './input-log.ts';
import { Network } from './network.ts';
import { describePartition, Trace } from './trace.ts';
import { retryMsOf } from './workload.ts';

export interface SimulatorOptions {
  readonly seed: number;
  readonly clients: number;
  readonly commands: number;
  readonly faults: readonly FaultName[];
  /** Numbers of the faults to admit (see `FaultFilter`), or null to admit all. */
  readonly keptFaults: readonly number[] | null;
  /** The only member that may crash, restart or be isolated, as `role:number`. Null allows any. */
  readonly victim: string | null;
  readonly partitions: readonly ScheduledPartition[];
  readonly rates: FaultRates;
  readonly incarnations: 'joint' | 'separate';
  /** The longest time that a process waits for more input before it ticks, in microseconds. */
  readonly batchUs: number;
  readonly traceMax: number;
}

/** Callbacks for every tick and every sent message, in order. */
export interface SimulatorObserver {
  /** Called while the machine is in the state that the tick produced. */
  readonly onTick: (process: Process, machine: Machine) => void;
  /** `group` is that of the sender, and 0 for a client. */
  readonly onSend: (channel: string, destination: number, fact: Fact, group: number) => void;
  /** Called for a fault after which the run goes on. */
  readonly onSkip?: (fault: RuntimeFault) => void;
  /** Called before a process ticks with a batch. */
  readonly onBatch?: (process: Process, inputs: readonly NodeInput[]) => void;
  /** Called before the first tick of a process, also after a restart. */
  readonly onBoot?: (process: Process, machine: Machine) => void;
  /** Called when a process has settled after a batch. */
  readonly onSettled?: (process: Process, inputs: readonly NodeInput[]) => void;
  /** Receives the inputs of each tick, and each crash. */
  readonly log?: InputLog | null;
}

/**
 * Event counts of a run. `sent`, `delivered`, `lost` and `duplicated` count messages, and `timers`
 * counts timer firings and expiries.
 */
export interface SimulatorCounters {
  readonly ticks: number;
  readonly sent: number;
  readonly delivered: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly timers: number;
  readonly crashes: number;
  readonly restarts: number;
  readonly partitions: number;
  /**
   * Losses, duplicates, slow messages, crashes, restarts and partitions, including suppressed ones.
   */
  readonly faults: number;
}

/** The firing of a periodic or per-fact timer. */
export type TimerEvent = Extract<SimulationEvent, { kind: 'timer' | 'expiry' }>;

const shortChainTicks = 100;

/** One simulated run. Call `start` once, then `advance` for each event. */
export class Simulator {
  readonly cluster: Cluster;
  readonly clients: Clients;
  readonly trace: Trace;
  /** By clause: why it has made replicas reject a command. Null stands for no clause. */
  readonly commandFaults: Map<string | null, RuntimeFault> = new Map();
  readonly #options: SimulatorOptions;
  readonly #observer: SimulatorObserver;
  readonly #events = new EventQueue();
  readonly #prng: Prng;
  readonly #network: Network;
  readonly #faults: FaultFilter;
  readonly #injector: FaultInjector;
  readonly #statuses: readonly ProcessStatus[];
  readonly #counters = { ticks: 0, sent: 0, delivered: 0, lost: 0, duplicated: 0, timers: 0 };
  /** The number of messages in flight plus inputs waiting in inboxes. */
  #pending = 0;
  #lastAnswer = 0;
  #chainTicks = 0;
  #chainTicksAtAnswer = 0;
  #fault: RuntimeFault | null = null;

  constructor(deployment: Deployment, options: SimulatorOptions, observer: SimulatorObserver) {
    const prng = Prng.fromSeed(options.seed);
    const faults = new FaultFilter(options);
    this.#faults = faults;
    this.#options = options;
    this.#observer = observer;
    this.#prng = prng.split();
    this.cluster = new Cluster(deployment);
    this.clients = new Clients(deployment.program, options, prng.split());
    this.trace = new Trace(options.traceMax);
    this.#network = new Network(prng.split(), faults, options.rates);
    this.#injector = new FaultInjector(deployment, faults, options, {
      faults: prng.split(),
      stagger: prng.split(),
    });
    this.#statuses = deployment.processes.map(initialStatus);
  }

  get now(): number {
    return this.#events.now;
  }

  get fault(): RuntimeFault | null {
    return this.#fault;
  }

  /** Microseconds since a client last received an answer. */
  get idleUs(): number {
    return this.#events.now - this.#lastAnswer;
  }

  /** True if no message is in flight and every inbox is empty. Timers may still be scheduled. */
  get isQuiescent(): boolean {
    return this.#pending === 0;
  }

  get ticks(): number {
    return this.#counters.ticks;
  }

  /** The ticks in long chains, which are those after the first `shortChainTicks` of a reaction. */
  get chainTicks(): number {
    return this.#chainTicks;
  }

  /** The ticks in long chains since a client last received an answer. */
  get idleChainTicks(): number {
    return this.#chainTicks - this.#chainTicksAtAnswer;
  }

  get counters(): SimulatorCounters {
    return { ...this.#counters, ...this.#injector.counts };
  }

  /** Starts every process and every client. */
  start(): void {
    for (const { index } of this.cluster.deployment.processes) this.#boot(index);
    for (let client = 0; client < this.#options.clients; client++) {
      this.#events.after(this.#prng.below(1000), { kind: 'issue', client });
    }
    for (const { fault, afterUs } of this.#injector.initialSchedule()) {
      this.#events.after(afterUs, { kind: 'inject', fault });
    }
    for (const partition of this.#options.partitions) {
      this.#events.at(partition.atUs, { kind: 'cut', partition });
    }
  }

  /** Processes the next event. Returns false if there is none, or after a runtime fault. */
  advance(): boolean {
    if (this.#fault !== null) return false;
    const event = this.#events.next();
    if (event === null) return false;
    this.#dispatch(event);
    return true;
  }

  /**
   * Stops the clients, the timers and new faults of members. Restarts and network partitions still
   * end. From now on, only `fire` fires a timer.
   */
  windDown(): void {
    this.#events.cancel(['issue', 'retry', 'inject', 'cut', 'timer', 'expiry']);
  }

  /** Makes the network deliver every further message once and in order. */
  endFaults(): void {
    this.#faults.disableAll();
  }

  /** Returns the timers that can fire. */
  timers(): readonly TimerEvent[] {
    return this.#statuses.flatMap(({ up, epoch }, process): readonly TimerEvent[] => {
      if (!up) return [];
      const machine = this.cluster.machine(process);
      const periodic = [...machine.code.timers.keys()];
      return [
        ...periodic.map((timer) => ({ kind: 'timer', process, epoch, timer }) as const),
        ...machine.armed().map((armed) => ({ kind: 'expiry', process, epoch, ...armed }) as const),
      ];
    });
  }

  fire(timer: TimerEvent): void {
    this.#dispatch(timer);
  }

  /** Returns the state of each process, or null if it is down. */
  states(): readonly (NodeState | null)[] {
    return this.#statuses.map(({ up }, index) => (up ? this.cluster.machine(index).save() : null));
  }

  #dispatch(event: SimulationEvent): void {
    const { now } = this.#events;
    switch (event.kind) {
      case 'arrive':
        this.#arrive(event.message);
        break;
      case 'wake':
        this.#wake(event.process, event.epoch);
        break;
      case 'timer':
        this.#fireTimer(event);
        break;
      case 'expiry':
        this.#expire(event);
        break;
      case 'issue':
        this.#sendFromClient(this.clients.issue(event.client, now));
        break;
      case 'retry':
        this.#sendFromClient(this.clients.retry(event.client, event.command, now));
        break;
      case 'inject':
        this.#injectFault(event.fault);
        break;
      case 'follow':
        this.#stop(event.process, { isStaggered: true });
        break;
      case 'restore':
        for (const domain of event.domains) this.cluster.newIncarnation(domain);
        this.#restore(event.processes);
        break;
      case 'cut':
        this.#cut(event.partition);
        break;
      case 'heal':
        this.trace.add({ kind: 'heal', at: now, ...describePartition(event.partition) });
        this.#injector.heal(event.partition);
        break;
      default:
        assertNever(event);
    }
  }

  #boot(process: number): void {
    const { code } = this.cluster.process(process);
    const { epoch } = this.#statusOf(process);
    this.#observer.onBoot?.(this.cluster.process(process), this.cluster.machine(process));
    this.#run(process, []);
    for (const [timer, { periodMs }] of code.timers) {
      const event = { kind: 'timer', process, epoch, timer } as const;
      this.#events.after(this.#randomDelayUs(periodMs), event);
    }
  }

  /** Draws a uniform delay of up to twice the period, in microseconds. */
  #randomDelayUs(periodMs: number): number {
    return 1 + this.#prng.below(Math.max(2 * periodMs * 1000, 1));
  }

  #run(index: number, inputs: readonly NodeInput[]): void {
    const reaction = this.#react(index, inputs, null);
    this.#chainTicks += Math.max(0, reaction.ticks - shortChainTicks);
    const unread = reaction.ticks === 0 ? inputs : [];
    if (reaction.fault !== null) this.#fail(index, unread, reaction.fault);
    else {
      this.#armExpiries(index, reaction.armed);
      this.#observer.onSettled?.(this.cluster.process(index), inputs);
    }
  }

  #fail(index: number, unread: readonly NodeInput[], fault: RuntimeFault): void {
    this.#fault = fault;
    this.#observer.log?.fail(this.cluster.process(index).name, this.now, unread, fault.message);
  }

  /** Ticks the process. The observer sees each tick before the messages that it sends. */
  #react(index: number, inputs: readonly NodeInput[], ticksMax: number | null): Reaction {
    const process = this.cluster.process(index);
    const machine = this.cluster.machine(index);
    this.#observer.onBatch?.(process, inputs);
    let unread = inputs;
    return this.cluster.react(index, inputs, {
      ticksMax,
      onTick: ({ sent, skipped, rejected }) => {
        this.#counters.ticks += 1;
        for (const fault of skipped) this.#observer.onSkip?.({ ...fault, node: process.name });
        if (rejected !== null) this.#noteRejection(rejected.clause, [rejected.message]);
        this.#observer.log?.tick(process.name, this.now, unread, sent);
        unread = [];
        this.#observer.onTick(process, machine);
        for (const each of sent) this.#post(process, each);
      },
    });
  }

  #armExpiries(index: number, armed: readonly ArmedTimer[]): void {
    const status = this.#statusOf(index);
    for (const { site, fact } of armed) {
      const key = `${site} ${keyOfFact(fact)}`;
      if (status.expiries.has(key)) continue;
      status.expiries.add(key);
      const delayMs = this.cluster.process(index).code.sites[site]?.delayMs ?? 0;
      const event = { kind: 'expiry', process: index, epoch: status.epoch, site, fact } as const;
      this.#events.after(this.#randomDelayUs(delayMs), event);
    }
  }

  #noteRejection(clause: string | null, cause: Fact): void {
    this.commandFaults.set(clause, commandFault(clause, cause));
  }

  #post(process: Process, sent: SentMessage): void {
    const { channel, fact, address } = sent;
    if (isFaultChannel(channel)) {
      this.#noteRejection(sent.clause, fact);
      return;
    }
    const incarnation = this.cluster.incarnation(process.domain);
    const from = { name: process.name, domain: process.domain, incarnation };
    this.#transmit(channel, fact, address, from);
    this.#observer.onSend(channel.name, sent.destination, fact, process.group);
  }

  #transmit(
    channel: Channel,
    fact: Fact,
    address: Message['address'],
    from: {
      readonly name: string;
      readonly domain: number | null;
      readonly incarnation: number;
    },
  ): void {
    const to = this.#nameOf(address);
    const target = address.kind === 'process' ? this.cluster.process(address.process).domain : null;
    const link = {
      channel: channel.name,
      flags: channel.flags,
      from: from.name,
      to,
      cutUntil: this.#injector.cutUntil(from.domain, target),
    };
    const delivery = this.#network.deliveryOf(link, this.#events.now);
    const id = this.#counters.sent++;
    const common = { at: this.#events.now, channel: channel.name, fact, message: id };
    this.trace.add({ kind: 'send', node: from.name, to, ...common });
    if (delivery.kind === 'lost') {
      this.#counters.lost += 1;
      const reason = link.cutUntil === null ? 'network' : 'partition';
      this.trace.add({ kind: 'lost', node: to, ...common, reason });
      return;
    }
    this.#counters.duplicated += delivery.times.length - 1;
    const { domain, incarnation } = from;
    const message = { id, channel, fact, from: from.name, domain, incarnation, address };
    for (const time of delivery.times) {
      this.#pending += 1;
      this.#events.at(time, { kind: 'arrive', message });
    }
  }

  #arrive(message: Message): void {
    const { channel, fact, address, id } = message;
    const common = { at: this.#events.now, channel: channel.name, fact, message: id };
    if (address.kind === 'client') {
      this.#pending -= 1;
      this.#counters.delivered += 1;
      this.trace.add({ kind: 'receive', node: `${channel.to}:${address.client}`, ...common });
      if (!this.clients.receive(address.client, channel.name, fact, this.#events.now)) return;
      this.#lastAnswer = this.#events.now;
      this.#chainTicksAtAnswer = this.#chainTicks;
      this.#events.after(1 + this.#prng.below(1000), { kind: 'issue', client: address.client });
      return;
    }
    const process = this.cluster.process(address.process);
    const status = this.#statusOf(process.index);
    const stale =
      message.domain === process.domain &&
      message.incarnation !== this.cluster.incarnation(process.domain);
    if (!status.up || stale) {
      this.#pending -= 1;
      this.#counters.lost += 1;
      const reason = status.up ? 'restarted' : 'down';
      this.trace.add({ kind: 'lost', node: process.name, ...common, reason });
      return;
    }
    this.#counters.delivered += 1;
    this.trace.add({ kind: 'receive', node: process.name, ...common });
    this.#enqueueInput(process.index, { kind: 'message', channel: channel.name, fact });
  }

  /**
   * Adds an input to the inbox and schedules a wake-up. The caller has counted it in `#pending`.
   */
  #enqueueInput(index: number, input: NodeInput): void {
    const status = this.#statusOf(index);
    status.inbox.push(input);
    if (status.isWakeScheduled) return;
    status.isWakeScheduled = true;
    const event = { kind: 'wake', process: index, epoch: status.epoch } as const;
    this.#events.after(this.#prng.below(this.#options.batchUs), event);
  }

  #wake(index: number, epoch: number): void {
    const status = this.#statusOf(index);
    if (epoch !== status.epoch) return;
    const inputs = takeInbox(status);
    this.#pending -= inputs.length;
    for (const batch of this.#batchesOf(index, inputs)) {
      if (this.#fault === null) this.#run(index, batch);
    }
  }

  #batchesOf(index: number, inputs: readonly NodeInput[]): readonly (readonly NodeInput[])[] {
    const { isSequential } = this.cluster.process(index).code;
    return isSequential ? inputs.map((input) => [input]) : [inputs];
  }

  #fireTimer(event: Extract<SimulationEvent, { kind: 'timer' }>): void {
    const { process, epoch, timer } = event;
    const status = this.#statusOf(process);
    if (epoch !== status.epoch || !status.up) return;
    const { code, name } = this.cluster.process(process);
    this.#counters.timers += 1;
    this.trace.add({ kind: 'timer', at: this.#events.now, node: name, name: timer, fact: [] });
    this.#pending += 1;
    this.#enqueueInput(process, { kind: 'timer', timer });
    this.#events.after(this.#randomDelayUs(code.timers.get(timer)?.periodMs ?? 0), event);
  }

  #expire(event: Extract<SimulationEvent, { kind: 'expiry' }>): void {
    const { process, epoch, site, fact } = event;
    const status = this.#statusOf(process);
    if (epoch !== status.epoch || !status.up) return;
    status.expiries.delete(`${site} ${keyOfFact(fact)}`);
    // The fact may have been removed in the meantime, which cancels its timer.
    if (!this.cluster.machine(process).isArmed(site, fact)) return;
    const { code, name } = this.cluster.process(process);
    this.#counters.timers += 1;
    const relation = code.sites[site]?.relation ?? '';
    this.trace.add({ kind: 'expiry', at: this.#events.now, node: name, name: relation, fact });
    // An expiry bypasses the inbox, because a tick in between could remove its fact.
    this.#run(process, [{ kind: 'expiry', site, fact }]);
  }

  #sendFromClient(message: ClientMessage | null): void {
    if (message === null) return;
    const { client, destination, fact, command } = message;
    const { program, channels, resolve } = this.cluster.deployment;
    const channel = channels.get(message.channel)?.channel;
    const address = resolve(message.channel, destination, fact);
    if (channel === undefined) return;
    if (address.kind === 'nowhere') {
      this.#fault = address.fault;
      return;
    }
    const from = { name: `${channel.from}:${client}`, domain: null, incarnation: 0 };
    this.#transmit(channel, fact, address, from);
    this.#observer.onSend(channel.name, destination, fact, 0);
    const retryMs = retryMsOf(program);
    if (retryMs === null) return;
    this.#events.after(retryMs * 1000, { kind: 'retry', client, command });
  }

  #injectFault(fault: FaultName): void {
    const isUp = (process: number): boolean => this.#statusOf(process).up;
    const injected = this.#injector.inject(fault, isUp);
    if (injected === null) return;
    const isStaggered = injected.survivors.length > 0;
    const restartsSeparately = isStaggered && this.#options.incarnations === 'separate';
    const followers = restartsSeparately ? [] : injected.survivors;
    for (const process of injected.stop) this.#stop(process, { isStaggered });
    for (const { process, forUs } of followers)
      this.#events.after(forUs, { kind: 'follow', process });
    if (injected.partition !== null) this.#cut(injected.partition);
    if (injected.lastsUs > 0) {
      const processes = [...injected.stop, ...followers.map(({ process }) => process)];
      const domains = restartsSeparately ? [] : injected.domains;
      this.#events.after(injected.lastsUs, { kind: 'restore', processes, domains });
    }
    if (injected.nextAfterUs !== null)
      this.#events.after(injected.nextAfterUs, { kind: 'inject', fault });
  }

  #cut(partition: Partition): void {
    this.#injector.cut(partition, this.now);
    this.trace.add({ kind: 'isolate', at: this.now, ...describePartition(partition) });
    this.#events.after(partition.lastsUs, { kind: 'heal', partition });
  }

  /**
   * Stops a process. In a member of several processes, a message waits for the flush of its own tick
   * (docs/explanations/arguments.md#real-crashes). A staggered stop relies on that, so it loses no
   * flush of a tick that was seen.
   */
  #stop(index: number, { isStaggered }: { readonly isStaggered: boolean }): void {
    const status = this.#statusOf(index);
    const process = this.cluster.process(index);
    this.trace.add({ kind: 'crash', at: this.#events.now, node: process.name });
    // A crash may interrupt a reaction after any tick, and the last flush may or may not survive.
    const state = this.cluster.machine(index).save();
    const lastFlush = isStaggered || this.#prng.chance(0.5) ? 'kept' : 'lost';
    const [batch = []] = this.#batchesOf(index, status.inbox);
    this.#pending -= status.inbox.length;
    const isInReaction = batch.length > 0 && this.#prng.chance(0.5);
    const interrupted = isInReaction ? this.#runUntilCrash(index, batch, state) : null;
    this.cluster.restartProcess(index, interrupted ?? state, lastFlush);
    this.#observer.log?.crash(process.name, this.now, lastFlush);
    stopProcess(status);
  }

  /**
   * Runs a random prefix of a reaction, whose messages are still sent, and returns the state at the
   * crash. An unobserved dry run finds the reaction's length first. Returns null after a runtime
   * fault.
   */
  #runUntilCrash(index: number, batch: readonly NodeInput[], before: NodeState): NodeState | null {
    const machine = this.cluster.machine(index);
    const dryRun = this.cluster.react(index, batch, { ticksMax: null, onTick: () => undefined });
    if (dryRun.fault !== null) {
      this.#fail(index, batch, dryRun.fault);
      return null;
    }
    const last = this.#prng.below(dryRun.ticks);
    machine.load(before);
    this.#react(index, batch, last + 1);
    return machine.save();
  }

  #restore(processes: readonly number[]): void {
    for (const index of processes) {
      const status = this.#statusOf(index);
      if (status.up) continue;
      status.up = true;
      const node = this.cluster.process(index).name;
      this.trace.add({ kind: 'restart', at: this.#events.now, node });
      this.#boot(index);
    }
  }

  #nameOf(address: Message['address']): string {
    return address.kind === 'client'
      ? `client:${address.client}`
      : this.cluster.process(address.process).name;
  }

  #statusOf(index: number): ProcessStatus {
    return defined(this.#statuses[index], 'a process of the deployment');
  }
}

/** The simulator's bookkeeping for a process, apart from the process's own state. */
interface ProcessStatus {
  up: boolean;
  /** Incremented at each crash, which invalidates the events scheduled before it. */
  epoch: number;
  inbox: NodeInput[];
  isWakeScheduled: boolean;
  /** Keys of the scheduled expiries. */
  readonly expiries: Set<string>;
}

function initialStatus(): ProcessStatus {
  return { up: true, epoch: 0, inbox: [], isWakeScheduled: false, expiries: new Set() };
}

/** Empties the inbox and returns its contents. The next input schedules a new wake-up. */
function takeInbox(status: ProcessStatus): readonly NodeInput[] {
  const inputs = status.inbox;
  status.inbox = [];
  status.isWakeScheduled = false;
  return inputs;
}

function stopProcess(status: ProcessStatus): void {
  status.up = false;
  status.epoch += 1;
  status.inbox = [];
  status.isWakeScheduled = false;
  status.expiries.clear();
}
