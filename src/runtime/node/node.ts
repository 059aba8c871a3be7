/**
 * The event loop of one node, independent of processes and sockets (docs/runtime.md).
 *
 * Inputs queue in an inbox and are evaluated in batches, and the messages of a batch are written
 * together. The node enforces write-ahead logging: a message leaves only after all earlier ticks
 * are durable.
 */
import type { Prng } from '../../base/prng.ts';
import { describeFault } from '../../exec/fault.ts';
import type { NodeCode } from '../../exec/node-code.ts';
import type { NodeInput, Outgoing } from '../../exec/node-state.ts';
import { peersOf, type Topology, type TopologyNode } from '../../exec/topology.ts';
import type { Fact } from '../../exec/value.ts';
import { programCodecs } from '../../wire/program-codecs.ts';
import type { Address, Clock, Dial, Stream, StreamEvents } from '../../wire/stream.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { OpenLog } from '../log/durable-log.ts';
import type { NodeStatus } from '../status.ts';
import { type Counters, newCounters } from '../status.ts';
import { InboundConnections } from '../transport/inbound.ts';
import { Link } from '../transport/link.ts';
import { type Batching, Dispatcher } from './dispatcher.ts';
import {
  type ArmedFact,
  type BatchEvaluator,
  CompiledEvaluator,
  type EvaluatorFactory,
} from './evaluator.ts';
import { Inbox } from './inbox.ts';
import { Timers } from './timers.ts';

/** The reason why a node stopped itself. */
export type FatalKind =
  /** The program failed, for example in a function, with a bad address, or by never settling. */
  | 'program'
  /** The process reached the limit on ticks without input. The program may well be correct. */
  | 'limit'
  /** A write or flush failed. */
  | 'disk'
  /** The backlog for one peer exceeded `queueMaxBytes`. */
  | 'overload';

export interface NodeOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly code: NodeCode;
  /** Replaces the compiled code, for comparisons. */
  readonly makeEvaluator?: EvaluatorFactory | undefined;
  readonly plan: string;
  readonly incarnation: number;
  readonly life: number;
  readonly batching: Batching;
  /** Null if the role has no durable relation. */
  readonly log: OpenLog | null;
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  readonly dial: Dial;
  readonly prng: Prng;
  /** Schedules a call for after the pending network input has been read, as `setImmediate` does. */
  readonly defer: (call: () => void) => void;
  /** Called after the node has stopped sending and receiving for good. */
  readonly onFatal: (kind: FatalKind, message: string) => void;
  readonly onConnected: () => void;
  readonly logLine: (text: string) => void;
}

/** Messages that wait for the log. */
interface HeldMessages {
  /** The messages may leave once this tick is durable. */
  readonly tick: number;
  readonly outbox: readonly Outgoing[];
}

/** With `batching: none`, the number of inputs evaluated before yielding to the network. */
const unbatchedMax = 64;

export class Node {
  readonly #options: NodeOptions;
  readonly #counters: Counters = newCounters();
  readonly #evaluator: BatchEvaluator;
  readonly #timers: Timers;
  readonly #inbound: InboundConnections;
  /** Indexed by node; null for nodes that this one never sends to. */
  readonly #links: readonly (Link | null)[];
  readonly #peerLinks: readonly Link[];
  readonly #dispatcher: Dispatcher;
  readonly #inbox = new Inbox();
  readonly #sharesMember: boolean;
  #expired: ArmedFact[] = [];
  #held: HeldMessages[] = [];
  #isScheduled = false;
  #phase: 'waiting' | 'running' | 'stopping' | 'ended' = 'waiting';
  #idleRounds = 0;
  #isPolling = false;
  #onStopped: (() => void) | null = null;

  constructor(options: NodeOptions) {
    const { topology, identity, code, log, clock } = options;
    this.#options = options;
    this.#sharesMember = topology.domains[identity.domain]?.nodes.length !== 1;
    const recovered = log?.image ?? null;
    this.#evaluator =
      options.makeEvaluator?.(code, identity.member, recovered) ??
      new CompiledEvaluator(code, identity.member, recovered);
    this.#timers = new Timers(code, clock, options.prng.split(), {
      onTimer: (timer) => this.#enqueue({ kind: 'timer', timer }),
      onExpired: (expired) => {
        this.#expired.push(...expired);
        this.#schedule();
      },
    });
    const codecs = programCodecs(topology);
    const onMessage = (channel: string, fact: Fact): void =>
      this.#enqueue({ kind: 'message', channel, fact });
    this.#inbound = new InboundConnections({
      ...options,
      codecs,
      counters: this.#counters,
      onMessage,
    });
    const peers = new Set(peersOf(topology, identity).map(({ index }) => index));
    this.#links = topology.nodes.map((each) => (peers.has(each.index) ? this.#linkTo(each) : null));
    this.#peerLinks = this.#links.filter((link) => link !== null);
    this.#dispatcher = new Dispatcher({
      ...options,
      codecs,
      links: this.#links,
      clients: this.#inbound,
      toSelf: onMessage,
    });
    log?.log.start({
      onFlushed: (tick) => this.#release(tick),
      onFailed: (problem) => this.#fatal('disk', `writing to disk failed: ${problem}`),
      image: () => this.#evaluator.durableFacts(),
    });
  }

  get isConnected(): boolean {
    return this.#peerLinks.every((link) => link.isOpen);
  }

  /** Updates the addresses of the other nodes. An address is null while it is unknown. */
  setPeers(addresses: readonly (Address | null)[]): void {
    for (const [index, link] of this.#links.entries()) {
      const address = addresses[index];
      if (link !== null && address !== undefined && address !== null) link.connectTo(address);
    }
  }

  accept(stream: Stream): StreamEvents {
    return this.#inbound.accept(stream);
  }

  /**
   * Runs the first tick, in which the initial facts hold, then starts timers and message
   * processing.
   */
  start(): void {
    this.#phase = 'running';
    this.#evaluate([]);
    this.#flush();
    this.#timers.start();
    this.#housekeep();
    this.#schedule();
  }

  /**
   * Stops gracefully: ignores clients and timers, drains pending work for at most `drainMs`, then
   * calls `onStopped`.
   */
  stop(onStopped: () => void): void {
    if (this.#phase === 'ended') return;
    const wasRunning = this.#phase === 'running';
    this.#onStopped = onStopped;
    this.#phase = 'stopping';
    this.#timers.stop();
    this.#inbound.pauseReading('clients');
    this.#options.clock.after(this.#options.limits.drainMs, () => this.#end());
    if (wasRunning) this.#poll();
    else this.#end();
  }

  status(): NodeStatus {
    const { log } = this.#options;
    return {
      counters: this.#counters,
      inbox: this.#inbox.size,
      queued: this.#peerLinks.reduce((sum, link) => sum + link.queued, this.#inbound.queued),
      held: this.#held.reduce((sum, { outbox }) => sum + outbox.length, 0),
      flushes: log?.log.flushes ?? 0,
      connections: this.#inbound.connections,
      connected: this.isConnected,
    };
  }

  #linkTo(identity: TopologyNode): Link {
    const { role, member, part } = this.#options.identity;
    const { incarnation, life } = this.#options;
    return new Link({
      ...this.#options,
      from: { kind: 'node', role, member, part, incarnation, life },
      to: identity.name,
      counters: this.#counters,
      prng: this.#options.prng.split(),
      onChange: () => {
        if (this.isConnected) this.#options.onConnected();
      },
    });
  }

  #enqueue(input: NodeInput): void {
    this.#inbox.push(input);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#phase === 'waiting' || this.#phase === 'ended') return;
    this.#isScheduled = true;
    this.#options.defer(() => this.#processInbox());
  }

  #processInbox(): void {
    this.#isScheduled = false;
    if (this.#phase === 'ended') return;
    this.#idleRounds = 0;
    // Expiries get their own tick, because a message in the same tick could delete the fact.
    if (this.#expired.length > 0) this.#expire();
    const isUnbatched = this.#options.batching === 'none';
    const size = isUnbatched ? 1 : this.#options.limits.batchMax;
    for (
      let batches = isUnbatched ? unbatchedMax : 1;
      batches > 0 && this.#inbox.size > 0;
      batches--
    ) {
      const batch = this.#inbox.take(size);
      this.#count(batch);
      this.#evaluate(batch);
      if (this.#isEnded()) return;
    }
    this.#flush();
    this.#applyBackPressure();
    if (this.#inbox.size > 0 || this.#expired.length > 0) this.#schedule();
  }

  #count(batch: readonly NodeInput[]): void {
    for (const { kind } of batch) if (kind === 'timer') this.#counters.timers += 1;
  }

  #expire(): void {
    const expired = this.#expired;
    this.#expired = [];
    const groups = this.#options.batching === 'none' ? expired.map((each) => [each]) : [expired];
    for (const group of groups) {
      const due = group.filter(({ site, fact }) => this.#evaluator.isArmed(site, fact));
      this.#counters.timers += due.length;
      if (due.length > 0 && !this.#isEnded()) {
        this.#evaluate(due.map(({ site, fact }) => ({ kind: 'expiry', site, fact })));
      }
    }
  }

  #isEnded(): boolean {
    return this.#phase === 'ended';
  }

  #evaluate(inputs: readonly NodeInput[]): void {
    const log = this.#options.log?.log;
    const { ticks, fault } = this.#evaluator.evaluate(inputs);
    this.#counters.ticks += ticks.length;
    for (const { outbox, changes } of ticks) {
      // The other processes of a member outlive this one for a while. They must never act on a
      // tick whose flush may still be lost (docs/theory.md#faults).
      if (changes !== null && this.#sharesMember) log?.append(changes);
      const needed = log?.appended ?? 0;
      if (log === undefined || (this.#held.length === 0 && needed <= log.flushed)) {
        this.#sendAll(outbox);
      } else if (outbox.length > 0) this.#held.push({ tick: needed, outbox });
      if (changes !== null && !this.#sharesMember) log?.append(changes);
      if (this.#isEnded()) return;
    }
    for (const armed of this.#evaluator.newlyArmed()) this.#timers.arm(armed);
    if (fault !== null) {
      const text = describeFault({ ...fault, node: this.#options.identity.name });
      this.#fatal(fault.kind === 'tick-limit' ? 'limit' : 'program', text);
      return;
    }
    log?.commit();
  }

  /** Sends, in their original order, the messages that waited for `tick` to be durable. */
  #release(tick: number): void {
    if (this.#isEnded() || this.#held.length === 0) return;
    let count = 0;
    for (const { tick: needed, outbox } of this.#held) {
      if (needed > tick) break;
      count += 1;
      this.#sendAll(outbox);
      if (this.#isEnded()) return;
    }
    this.#held.splice(0, count);
    this.#flush();
  }

  #sendAll(outbox: readonly Outgoing[]): void {
    const problem = this.#dispatcher.send(outbox);
    if (problem !== null) this.#fatal('program', problem);
  }

  #flush(): void {
    if (this.#isEnded()) return;
    for (const link of this.#peerLinks) link.flush();
    this.#inbound.flush();
  }

  /** Pauses or resumes reading according to the backlogs. Clients are paused first. */
  #applyBackPressure(): void {
    const { limits, log } = this.#options;
    const queued = this.#peerLinks.reduce((longest, link) => Math.max(longest, link.queued), 0);
    if (queued > limits.queueMaxBytes) {
      this.#fatal('overload', `${queued} bytes are queued for one peer`);
      return;
    }
    // The inbox and the log drain without help from any peer, so pausing all peers cannot deadlock.
    const waiting = Math.max(
      (this.#inbox.size + this.#held.length) / limits.inboxHigh,
      (log?.log.pendingBytes ?? 0) / limits.logHighBytes,
    );
    const isHigh = waiting > 1 || queued > limits.queueHighBytes || this.#phase === 'stopping';
    this.#inbound.pauseReading(waiting > 4 ? 'all' : isHigh ? 'clients' : 'none');
    if (isHigh) this.#poll();
  }

  /** Checks the backlogs again soon, because they shrink without any event at this node. */
  #poll(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#options.clock.after(this.#options.limits.pollMs, () => {
      this.#isPolling = false;
      if (this.#isEnded()) return;
      this.#applyBackPressure();
      if (this.#phase === 'stopping' && this.#isDrained()) this.#idleRounds += 1;
      if (this.#idleRounds > 2) this.#end();
    });
  }

  #housekeep(): void {
    if (this.#isEnded()) return;
    this.#inbound.housekeep();
    for (const link of this.#peerLinks) link.housekeep();
    this.#applyBackPressure();
    this.#options.clock.after(this.#options.limits.housekeepingMs, () => this.#housekeep());
  }

  #isDrained(): boolean {
    const isDurable = this.#options.log?.log.isIdle !== false && this.#held.length === 0;
    const isSent = this.#peerLinks.every((link) => link.isDrained) && this.#inbound.queued === 0;
    return isDurable && isSent && this.#inbox.size === 0 && this.#expired.length === 0;
  }

  #end(): void {
    if (this.#isEnded()) return;
    this.#close();
    this.#options.log?.log.close();
    this.#onStopped?.();
  }

  #fatal(kind: FatalKind, message: string): void {
    if (this.#isEnded()) return;
    this.#close();
    this.#options.onFatal(kind, message);
  }

  #close(): void {
    this.#phase = 'ended';
    this.#timers.stop();
    for (const link of this.#peerLinks) link.close();
    this.#inbound.close();
  }
}
