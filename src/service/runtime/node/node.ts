/**
 * The event loop of one node, independent of processes and sockets
 * (docs/reference/runtime.md).
 *
 * Inputs queue in an inbox and are evaluated in batches, and the messages of a batch are written
 * together. The node enforces write-ahead logging: a message leaves only after all earlier ticks
 * are durable.
 */

import type { Prng } from '../../../base/prng.ts';
import {
  type ArmedFact,
  type BatchEvaluator,
  CompiledEvaluator,
  type EvaluatorFactory,
  type TickOutcome,
} from '../../../engine/exec/evaluator.ts';
import {
  type ClausePlaces,
  commandFault,
  describeFault,
  type RuntimeFault,
} from '../../../engine/exec/fault.ts';
import type { NodeCode } from '../../../engine/exec/node-code.ts';
import type { NodeInput, Outgoing } from '../../../engine/exec/node-state.ts';
import {
  linkedNodes,
  nameInGroup,
  type Topology,
  type TopologyNode,
} from '../../../engine/exec/topology.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { isDrainChannel } from '../../../language/ir/buckets.ts';
import { isFaultChannel } from '../../../language/ir/rejection.ts';
import { programCodecs } from '../../wire/program-codecs.ts';
import type { Probe, Reply, Signal } from '../../wire/signals.ts';
import type { Address, Clock, Dial, Stream, StreamEvents } from '../../wire/stream.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { Durability, DurableLog } from '../log/durable-log.ts';
import type { Image } from '../log/log-files.ts';
import type { Logger } from '../logger.ts';
import type { Marks } from '../marks.ts';
import { type Counters, type NodeStatus, reportFault, type Timings } from '../status.ts';
import { InboundConnections } from '../transport/inbound.ts';
import { Link } from '../transport/link.ts';
import { Admission } from './admission.ts';
import { BatchSizer } from './batch-sizer.ts';
import { type Batching, Dispatcher } from './dispatcher.ts';
import { Drain } from './drain.ts';
import { Hibernation, hasSlowTimers, mayHibernate } from './hibernation.ts';
import { MemberLease } from './member-lease.ts';
import { Membership, type VolumeStore } from './membership.ts';
import { Queue } from './queue.ts';
import { Timers } from './timers.ts';
import { membersAmong, type OnWaveDone, Waves } from './waves.ts';

/** The reason why a node ended itself. `runner.ts` decides what follows. */
export type EndReason =
  /** See `RunnerFailure`. */
  | 'program'
  | 'limit'
  | 'disk'
  /** A peer knows a later folder of this node. */
  | 'outdated'
  /** Another process of the member has restarted. */
  | 'sibling'
  /** A fault or a backlog that is gone with the volatile state. */
  | 'recoverable';

export interface NodeOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly code: NodeCode;
  readonly places?: ClausePlaces | undefined;
  /** Replaces the compiled code, for tests. */
  readonly makeEvaluator?: EvaluatorFactory | undefined;
  readonly plan: string;
  readonly volume: VolumeStore;
  readonly marks: Marks;
  readonly durability: Durability;
  readonly restartsAlone: boolean;
  readonly counters: Counters;
  /** The slots of the commands that a replica has rejected. They outlast a restart in place. */
  readonly rejected: readonly Fact[];
  readonly onRejected: (slot: Fact) => void;
  readonly timings: Timings;
  readonly batching: Batching;
  /** Null if the role has no durable relation. */
  readonly log: DurableLog | null;
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  /** Returns the milliseconds since 1970. */
  readonly wallClockMs: () => number;
  readonly dial: Dial;
  readonly prng: Prng;
  /** Schedules a call for after the pending network input has been read, as `setImmediate` does. */
  readonly defer: (call: () => void) => void;
  /** Called after the node has stopped sending and receiving for good. */
  readonly onEnded: (reason: EndReason, message: string) => void;
  /** Called when the node starts to evaluate, and when a link opens or is lost. */
  readonly onChange: () => void;
  readonly logger: Logger;
}

/** Messages that wait for the log. */
interface HeldMessages {
  /** The messages may leave once this tick is durable. */
  readonly tick: number;
  readonly outbox: readonly Outgoing[];
  readonly onSent?: () => void;
}

/** A call that is due when `inputs` inputs have been evaluated, and their messages have left. */
interface Marker {
  readonly inputs: number;
  readonly call: () => void;
}

/** With `batching: none`, the number of inputs evaluated before yielding to the network. */
const unbatchedMax = 64;

/**
 * The timers of a log's first member start earlier, so that it wins the election as placement expects. The
 * hosts of a new group are busy linking their code, so its first election can take seconds.
 */
const headStartPeriods = { first: 12, later: 2 };

function hasEffect({ outbox, changes }: TickOutcome): boolean {
  return outbox.length > 0 || changes !== null;
}

export class Node {
  readonly #options: NodeOptions;
  readonly #counters: Counters;
  readonly #membership: Membership;
  readonly #evaluator: BatchEvaluator;
  readonly #timers: Timers;
  /** Null if the program never hibernates. */
  readonly #hibernation: Hibernation | null;
  readonly #yieldsFirst: boolean;
  readonly #inbound: InboundConnections;
  /** Indexed by node; null for nodes that this one never sends to. */
  readonly #links: readonly (Link | null)[];
  readonly #peerLinks: readonly Link[];
  readonly #dispatcher: Dispatcher;
  readonly #inbox = new Queue<NodeInput>();
  readonly #markers = new Queue<Marker>();
  readonly #lease: MemberLease;
  readonly #waves: Waves;
  /** Null unless a move must wait for the messages within this group. */
  readonly #drain: Drain | null;
  readonly #admission: Admission;
  readonly #sizer: BatchSizer;
  readonly #sharesMember: boolean;
  #expired: ArmedFact[] = [];
  #held: HeldMessages[] = [];
  #isScheduled = false;
  #phase: 'waiting' | 'running' | 'stopping' | 'ended' = 'waiting';
  #idleRounds = 0;
  #isPolling = false;
  #isAnnouncing = false;
  #wasPaused = false;
  #lastWave = 0;
  #requestsSeen = 0;
  #addresses: readonly (Address | null)[] | null = null;
  #isDialing = false;
  /** True once the node has waited `connectMs` for its links. */
  #hasWaitedForLinks = false;
  #hasEvaluatedInput = false;
  /** The time at which the current flush began, or null. */
  #flushBegan: number | null = null;
  /** The number of flushes at the previous ping, or null if the log was idle then. */
  #flushesAtPing: number | null = null;
  #onStopped: (() => void) | null = null;

  /** `recovered` is null on the first start. It is no option, because those stay in memory. */
  constructor(options: NodeOptions, recovered: Image | null) {
    const { topology, identity, code, log, clock } = options;
    this.#options = options;
    this.#counters = options.counters;
    this.#sizer = new BatchSizer(options.limits);
    this.#membership = new Membership({
      ...options,
      onChange: () => this.#advance(),
      onSiblingRestarted: ({ name }) => this.abort('sibling', `${name} has restarted`),
      onOutdated: (reason) => this.abort('outdated', reason),
    });
    this.#sharesMember = topology.domains[identity.domain]?.nodes.length !== 1;
    this.#evaluator =
      options.makeEvaluator?.(code, identity.member, recovered, options.rejected) ??
      new CompiledEvaluator(code, identity.member, recovered, options.rejected);
    const floodAwake = (): void => {
      for (const link of this.#peerLinks) link.signal({ kind: 'awake' });
    };
    this.#hibernation = mayHibernate(topology.program) ? new Hibernation(clock, floodAwake) : null;
    const slowClock = hasSlowTimers(topology.program, identity.role) ? this.#hibernation : null;
    this.#yieldsFirst = slowClock !== null && identity.member > 0;
    const clocks = { delays: clock, periods: slowClock ?? clock };
    this.#timers = new Timers(code, clocks, options.prng.split(), {
      onTimer: (timer) => {
        // Queued timer events would make every timeout expire at once after the pause.
        if (!this.#lease.isPaused) this.#enqueue({ kind: 'timer', timer });
      },
      onExpired: (expired) => {
        this.#hibernation?.noteActivity();
        this.#expired.push(...expired);
        this.#schedule();
      },
    });
    const codecs = programCodecs(topology);
    const drains = topology.program.channels.filter(isDrainChannel).map(({ name }) => name);
    this.#drain = drains.length === 0 ? null : this.#newDrain();
    const onMessage = (channel: string, fact: Fact): void => {
      const input = { kind: 'message', channel, fact } as const;
      if (this.#drain === null || !drains.includes(channel)) this.#enqueue(input);
      else this.#drain.await(this.#membership.self.life, () => this.#enqueue(input));
    };
    this.#inbound = new InboundConnections({
      ...options,
      codecs,
      membership: this.#membership,
      // The peer is evidently back, so the link to it need not wait for its backoff.
      onPeer: (peer) => this.#dial(peer),
      isSwamped: ({ index }) => this.#links[index]?.isSwamped === true,
      onMessage,
      onMark: ({ index }, mark) => {
        options.marks.set(index, mark);
        this.#shareMarksSoon();
      },
      onRequest: (channel, fact, bytes) =>
        this.#admission.offer({ kind: 'message', channel, fact }, bytes),
      onSignal: (signal, reply) => this.#handleSignal(signal, reply),
    });
    const peers = new Set(linkedNodes(topology, identity).map(({ index }) => index));
    this.#links = topology.nodes.map((each) => (peers.has(each.index) ? this.#linkTo(each) : null));
    this.#peerLinks = this.#links.filter((link) => link !== null);
    const faultChannels = new Set(
      topology.program.channels.filter(isFaultChannel).map(({ name }) => name),
    );
    this.#dispatcher = new Dispatcher({
      ...options,
      codecs,
      links: this.#links,
      clients: this.#inbound,
      toSelf: (channel, fact, clause) => {
        if (faultChannels.has(channel)) this.#reportCommandFault(commandFault(clause, fact));
        else onMessage(channel, fact);
      },
      onFault: (message) => {
        if (!this.#survive(message)) this.abort('program', message);
        return !this.#isEnded();
      },
    });
    this.#waves = new Waves(
      topology.nodes.flatMap((to) => {
        const link = this.#links[to.index] ?? null;
        return link === null ? [] : [{ to, link }];
      }),
      this.#counters,
    );
    const hasReplies = [...topology.channels.values()].some(({ toClients }) => toClients);
    this.#lease = new MemberLease({
      ...options,
      send: (node, ping) => this.#links[node]?.signal(ping),
      isStalled: () => this.#isDiskStalled(),
      onRenewed: () => this.#schedule(),
    });
    this.#admission = new Admission({
      ...options,
      admit: (request) => this.#enqueue(request),
      measure: (requests, onDone) => {
        this.#lastWave += 1;
        const { life } = this.#membership.self;
        const id = { origin: identity.index, life, number: this.#lastWave };
        const began = clock.now();
        this.#probe({ kind: 'probe', ...id, depth: 0, requests }, (hasReplied) => {
          options.timings.quota(clock.now() - began);
          onDone(hasReplied || !hasReplies);
        });
      },
    });
    log?.start({
      onFlushed: (tick) => this.#handleFlushed(tick),
      onFailed: (problem) => this.abort('disk', `writing to disk failed: ${problem}`),
      image: () => this.#evaluator.durableFacts(),
    });
  }

  /**
   * Sets the addresses of the other nodes. An address is null while it is unknown. The node starts
   * after the first call, as soon as `membership.ts` allows it.
   */
  setPeers(addresses: readonly (Address | null)[]): void {
    const isFirst = this.#addresses === null;
    this.#addresses = addresses;
    for (const peer of this.#options.topology.nodes) this.#dial(peer);
    if (isFirst) this.#housekeep();
    this.#advance();
  }

  accept(stream: Stream, identities: readonly string[] | null): StreamEvents {
    if (!this.#isEnded()) return this.#inbound.accept(stream, identities);
    stream.close();
    return { onBytes: () => undefined, onClosed: () => undefined };
  }

  /** Ends the node at once, as a crash would, and calls `onEnded`. */
  abort(reason: EndReason, message: string): void {
    if (this.#isEnded()) return;
    this.#close();
    this.#options.onEnded(reason, message);
    this.#onStopped?.();
  }

  /**
   * Stops gracefully: ignores clients and timers, drains pending work for at most `drainMs`, then
   * calls `onStopped`.
   */
  stop(onStopped: () => void): void {
    if (this.#phase === 'ended') {
      onStopped();
      return;
    }
    const wasRunning = this.#phase === 'running';
    this.#onStopped = onStopped;
    this.#phase = 'stopping';
    this.#timers.stop();
    this.#lease.stop();
    this.#schedule();
    this.#inbound.pauseReading('clients');
    this.#options.clock.after(this.#options.limits.drainMs, () => this.#end());
    if (wasRunning) this.#poll();
    else this.#end();
  }

  status(): NodeStatus {
    return {
      counters: this.#counters,
      inbox: this.#inbox.size + this.#admission.waiting,
      queued: this.#peerLinks.reduce((sum, link) => sum + link.queued, this.#inbound.queued),
      held: this.#held.reduce((sum, { outbox }) => sum + outbox.length, 0),
      connections: this.#inbound.connections,
      connected: this.#isConnected(),
      waitsFor: this.#waitsFor(),
      incarnation: this.#membership.self.incarnation,
      starts: this.#options.volume.read().starts,
    };
  }

  #isConnected(): boolean {
    return this.#peerLinks.every((link) => link.isOpen);
  }

  /**
   * A node is ready if its member runs, it keeps up with its input, and it reaches at least half of
   * the members of each role and group that it sends to.
   */
  #waitsFor(): string | null {
    const { topology, clock, volume } = this.#options;
    if (this.#phase === 'stopping' || this.#phase === 'ended') return 'a restart';
    if (!this.#membership.isAssembled || this.#lease.isPaused) return 'the rest of its member';
    if (!this.#membership.hasJoined) {
      return volume.read().isCopy
        ? 'all of its peers to check that its folder is the latest'
        : 'a majority of its peers to record its new folder';
    }
    if (this.#phase === 'waiting') return 'its links to open';
    if (this.#sizer.isBehind(this.#inbox.size, clock.now())) return 'its backlog to clear';
    const away = topology.nodes.filter(({ index }) => this.#links[index]?.isOpen === false);
    const scarce = away.find((node) => 2 * membersAmong(away, node) > topology.members(node.role));
    if (scarce === undefined) return null;
    return `half of the members of ${nameInGroup(topology.program, scarce.role, scarce.group)}`;
  }

  #dial(peer: TopologyNode): void {
    const address = this.#addresses?.[peer.index] ?? null;
    if (address !== null && this.#membership.mayDial(peer))
      this.#links[peer.index]?.connectTo(address);
  }

  /** Takes the next steps towards evaluation, if their conditions hold. */
  #advance(): void {
    const { topology, clock, limits, logger, volume, onChange } = this.#options;
    const membership = this.#membership;
    if (this.#phase !== 'waiting' || this.#addresses === null || !membership.isAssembled) return;
    if (!this.#isDialing) {
      this.#isDialing = true;
      for (const peer of topology.nodes) this.#dial(peer);
      this.#lease.start();
      clock.after(limits.connectMs, () => {
        this.#hasWaitedForLinks = true;
        this.#advance();
      });
    }
    if (!membership.hasJoined || !(this.#hasWaitedForLinks || this.#isConnected())) return;
    this.#phase = 'running';
    logger.info({ incarnation: membership.self.incarnation }, 'running');
    // The initial facts hold in this tick.
    this.#evaluate([]);
    if (this.#isEnded()) return;
    this.#flush();
    const headStart = volume.read().starts === 1 ? headStartPeriods.first : headStartPeriods.later;
    this.#timers.start(this.#yieldsFirst ? headStart : 0);
    this.#schedule();
    onChange();
  }

  #newDrain(): Drain {
    return new Drain({
      ...this.#options,
      send: ({ index }, flush) => this.#links[index]?.signal(flush),
      afterInputs: (call) => this.#afterInputs(call),
    });
  }

  #linkTo(identity: TopologyNode): Link {
    const { role, member, part } = this.#options.identity;
    const membership = this.#membership;
    const link: Link = new Link({
      ...this.#options,
      from: () => ({ kind: 'node', role, member, part, ...membership.self }),
      to: identity.name,
      prng: this.#options.prng.split(),
      checkWelcome: (process) => membership.checkWelcome(identity, process),
      onRefused: (refused) => membership.handleRefused(identity, refused),
      onChange: () => {
        this.#hibernation?.noteLinkChange();
        if (link.isOpen) {
          membership.handleAccepted(identity);
          this.#lease.handleOpen(identity.index);
        }
        this.#advance();
        this.#options.onChange();
      },
      onReply: (reply) => {
        if (reply.kind === 'echo') this.#waves.handleEcho(identity, reply);
        else if (reply.kind === 'flushed') this.#drain?.handleFlushed(identity, reply);
        else {
          this.#lease.handlePong(identity.index);
          this.#waves.handlePong(identity);
        }
      },
    });
    return link;
  }

  #handleSignal(signal: Signal, reply: (reply: Reply) => void): void {
    if (signal.kind === 'awake') {
      this.#hibernation?.handleSignal();
      return;
    }
    if (signal.kind === 'ping') {
      this.#membership.handlePing();
      const isRunning = this.#lease.handlePing(signal);
      if (isRunning) reply({ kind: 'pong' });
      return;
    }
    if (signal.kind === 'flush') {
      this.#drain?.handleFlush(signal, (wasActive) =>
        reply({ ...signal, kind: 'flushed', wasActive }),
      );
      return;
    }
    if (!this.#lease.isPaused) reply({ kind: 'pong' });
    this.#probe(signal, (hasReplied) => reply({ ...signal, kind: 'echo', hasReplied }));
  }

  /** Passes a probe on behind the messages that the inputs received so far will cause. */
  #probe(probe: Probe, onDone: OnWaveDone): void {
    this.#afterInputs(() => this.#waves.handleProbe(probe, onDone));
  }

  #afterInputs(call: () => void): void {
    this.#markers.push({ inputs: this.#inbox.taken + this.#inbox.size, call });
    this.#schedule();
  }

  /** Calls the markers that are due, or queues them behind the messages that wait for the log. */
  #passMarkers(): void {
    for (let next = this.#markers.first; next !== undefined; next = this.#markers.first) {
      if (next.inputs > this.#inbox.taken) return;
      this.#markers.shift();
      const last = this.#held.at(-1);
      if (last === undefined) next.call();
      else this.#held.push({ tick: last.tick, outbox: [], onSent: next.call });
    }
  }

  /** Returns true if one flush has lasted since the previous call. It holds up all messages. */
  #isDiskStalled(): boolean {
    const log = this.#options.log;
    const before = this.#flushesAtPing;
    this.#flushesAtPing = log === null || log.isIdle ? null : this.#counters.flushes;
    return before !== null && before === this.#flushesAtPing;
  }

  #enqueue(input: NodeInput): void {
    this.#inbox.push(input);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#phase === 'ended') return;
    this.#isScheduled = true;
    this.#options.defer(() => this.#processInbox());
  }

  #processInbox(): void {
    this.#isScheduled = false;
    if (this.#phase === 'ended') return;
    const { isPaused } = this.#lease;
    if (isPaused && !this.#wasPaused) this.#counters.pauses += 1;
    this.#wasPaused = isPaused;
    if (isPaused || this.#phase === 'waiting') {
      this.#applyBackPressure();
      return;
    }
    this.#idleRounds = 0;
    // Expiries get their own tick, because a message in the same tick could delete the fact.
    if (this.#expired.length > 0) this.#expire();
    if (this.#isEnded()) return;
    const isUnbatched = this.#options.batching === 'none';
    const { clock, timings } = this.#options;
    const size = isUnbatched ? 1 : this.#sizer.next(this.#inbox.size);
    const batchesMax = isUnbatched ? unbatchedMax : 1;
    for (let batches = 0; batches < batchesMax && this.#inbox.size > 0; batches++) {
      const batch = this.#inbox.take(size);
      this.#count(batch);
      const began = clock.now();
      const evaluated = this.#evaluate(batch, isUnbatched ? 0 : this.#sizer.ownMax);
      if (this.#isEnded()) return;
      const tookMs = clock.now() - began;
      timings.batch(tookMs);
      this.#admission.noteBatch(tookMs);
      this.#sizer.record(evaluated, tookMs, began + tookMs);
    }
    this.#passMarkers();
    this.#flush();
    this.#applyBackPressure();
    if (this.#inbox.size > 0 || this.#expired.length > 0) this.#schedule();
  }

  #count(batch: readonly NodeInput[]): void {
    this.#counters.batches += 1;
    this.#drain?.count(batch);
    for (const { kind } of batch) if (kind === 'timer') this.#counters.timers += 1;
    const { fromClients } = this.#counters;
    if (fromClients > this.#requestsSeen) this.#hibernation?.noteActivity();
    this.#requestsSeen = fromClients;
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

  /** Evaluates inputs and up to `ownMax` own messages. Returns the number of both. */
  #evaluate(inputs: readonly NodeInput[], ownMax = 0): number {
    const log = this.#options.log;
    this.#hasEvaluatedInput ||= inputs.length > 0;
    const { ticks, fault, skipped, rejected, own } = this.#evaluator.evaluate(inputs, ownMax);
    if (rejected !== undefined) this.#options.onRejected(rejected);
    const evaluated = inputs.length + (own?.taken ?? 0);
    for (const input of own?.left ?? []) this.#enqueue(input);
    for (const each of skipped) this.#survive(this.#describe(each));
    this.#counters.ticks += ticks.length;
    this.#sendAndLog(ticks);
    if (this.#isEnded()) return evaluated;
    const armed = this.#evaluator.newlyArmed();
    for (const each of armed) this.#timers.arm(each);
    if (armed.length > 0 || log?.isIdle === false) this.#hibernation?.noteActivity();
    if (fault !== null) {
      this.#handleFault(fault);
      return evaluated;
    }
    if (log?.isIdle === false) this.#flushBegan ??= this.#options.clock.now();
    log?.commit();
    return evaluated;
  }

  #sendAndLog(ticks: readonly TickOutcome[]): void {
    const log = this.#options.log;
    // The marks of peers are written before the messages behind them have any lasting effect.
    if (ticks.some(hasEffect) && !this.#writeMarks(false)) return;
    for (const { outbox, changes } of ticks) {
      // The other processes of a member outlive this one for a while. They must never act on a
      // tick whose flush may still be lost (docs/explanations/arguments.md#real-crashes).
      if (changes !== null && this.#sharesMember) log?.append(changes);
      const needed = log?.appended ?? 0;
      if (log === null || (this.#held.length === 0 && needed <= log.flushed)) {
        this.#dispatcher.send(outbox);
      } else if (outbox.length > 0) this.#held.push({ tick: needed, outbox });
      if (changes !== null && !this.#sharesMember) log?.append(changes);
      if (this.#isEnded()) return;
    }
  }

  #describe(fault: RuntimeFault): string {
    const { identity, places } = this.#options;
    return describeFault({ ...fault, node: identity.name }, places);
  }

  /** Ends the node after a fault that the evaluator could not skip. */
  #handleFault(fault: RuntimeFault): void {
    const text = this.#describe(fault);
    // A fault without any input would recur after a restart.
    if (this.#hasEvaluatedInput && this.#survive(text)) this.abort('recoverable', text);
    else this.abort(fault.kind === 'tick-limit' ? 'limit' : 'program', text);
  }

  #reportCommandFault(fault: RuntimeFault): void {
    if (fault.kind === 'replica-diverged') this.#options.counters.hasDiverged = true;
    reportFault(this.#options, this.#describe(fault));
  }

  /** Reports a fault of the program. Returns false if the node must stop because of it. */
  #survive(fault: string): boolean {
    if (this.#options.limits.exec.onFault === 'stop') return false;
    reportFault(this.#options, fault);
    return true;
  }

  #handleFlushed(tick: number): void {
    const { clock, timings, log, marks, identity, volume, durability } = this.#options;
    const now = clock.now();
    this.#counters.flushes += 1;
    timings.flush(now - (this.#flushBegan ?? now));
    this.#flushBegan = tick === log?.appended ? null : now;
    marks.set(identity.index, { life: volume.read().life, tick });
    if (!this.#writeMarks(durability === 'each')) return;
    this.#release(tick);
    this.#shareMarksSoon();
  }

  /** Returns false if the marks could not be written. The node has then ended. */
  #writeMarks(isFlushed: boolean): boolean {
    const { marks } = this.#options;
    try {
      marks.write();
      if (isFlushed) marks.flush();
      return true;
    } catch (thrown) {
      if (!(thrown instanceof Error)) throw thrown;
      this.abort('disk', `writing to disk failed: ${thrown.message}`);
      return false;
    }
  }

  /**
   * Writes the marks that nothing has depended on. Tells the last durable tick also to the peers that
   * get no messages, such as a standby leader.
   */
  #shareMarksSoon(): void {
    if (this.#isAnnouncing) return;
    this.#isAnnouncing = true;
    const announce = (): void => {
      this.#isAnnouncing = false;
      if (this.#isEnded() || !this.#writeMarks(false)) return;
      for (const link of this.#peerLinks) link.announce();
      this.#flush();
    };
    const { clock, limits } = this.#options;
    clock.after(0.75 * limits.announceMs, announce, 0.25 * limits.announceMs);
  }

  /** Sends, in their original order, the messages that waited for `tick` to be durable. */
  #release(tick: number): void {
    if (this.#isEnded() || this.#held.length === 0) return;
    let count = 0;
    for (const { tick: needed, outbox, onSent } of this.#held) {
      if (needed > tick) break;
      count += 1;
      this.#dispatcher.send(outbox);
      if (this.#isEnded()) return;
      onSent?.();
    }
    this.#held.splice(0, count);
    this.#flush();
  }

  #flush(): void {
    if (this.#isEnded()) return;
    for (const link of this.#peerLinks) link.flush();
    this.#inbound.flush();
  }

  /** Pauses or resumes reading according to the backlogs. Clients are paused first. */
  #applyBackPressure(): void {
    const { limits, log } = this.#options;
    const queued = this.#peerLinks.reduce((longest, link) => Math.max(longest, link.stranded), 0);
    if (queued > limits.queueMaxBytes) {
      this.abort('recoverable', `${queued} bytes are queued for a peer that does not read`);
      return;
    }
    // The inbox and the log drain without help from any peer, so pausing all peers cannot deadlock.
    // `waiting` is a multiple of the high-water mark.
    const waiting = Math.max(
      (this.#inbox.size + this.#held.length) / limits.inboxHigh,
      (log?.pendingBytes ?? 0) / limits.logHighBytes,
    );
    const { isPaused } = this.#lease;
    const isHigh =
      waiting > 1 ||
      this.#admission.isFull ||
      this.#peerLinks.some((link) => link.backlog > limits.queueHighBytes) ||
      isPaused ||
      this.#phase === 'stopping';
    // The exception is the inbox of a paused node, which waits for a ping.
    const all = isPaused || this.#phase === 'waiting' ? 'outsiders' : 'all';
    const clients = isHigh ? 'clients' : 'none';
    this.#inbound.pauseReading(waiting > 4 ? all : clients);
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
    void this.#options.marks.flushInBackground();
    for (const link of this.#peerLinks) link.housekeep();
    this.#applyBackPressure();
    const { clock, limits } = this.#options;
    clock.after(limits.housekeepingMs, () => this.#housekeep(), limits.housekeepingMs / 10);
  }

  #isDrained(): boolean {
    const isDurable = this.#options.log?.isIdle !== false && this.#held.length === 0;
    const isSent = this.#peerLinks.every((link) => link.isDrained) && this.#inbound.queued === 0;
    const inputs = this.#admission.waiting + this.#inbox.size + this.#expired.length;
    return isDurable && isSent && inputs === 0;
  }

  #end(): void {
    if (this.#isEnded() || !this.#writeMarks(true)) return;
    this.#close();
    this.#options.log?.close();
    this.#onStopped?.();
  }

  #close(): void {
    this.#phase = 'ended';
    this.#timers.stop();
    this.#lease.stop();
    for (const link of this.#peerLinks) link.close();
    this.#inbound.close();
  }
}
