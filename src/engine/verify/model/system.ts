/**
 * The transition system of one program. It interns local states and inputs, and caches each
 * process's step for a local state and a batch, so that global states share that work.
 */
import { defined, invariant } from '../../../base/assert.ts';
import { compareNumbers } from '../../../base/order.ts';
import type { Channel } from '../../../language/ir/program.ts';
import type { RuntimeFault } from '../../exec/fault.ts';
import type { NodeInput, NodeState, Outgoing } from '../../exec/node-state.ts';
import { type Fact, keyOfFact } from '../../exec/value.ts';
import { BatchMemo } from './caches.ts';
import type { ClientInterface } from './client-interface.ts';
import type { Engine, Place } from './engine.ts';
import { type GlobalState, stopped, unused } from './global-state.ts';
import type { Derivation, Emission, InputInfo, LocalStep } from './local-steps.ts';
import { Interner } from './packed-numbers.ts';
import type { Scope } from './scope.ts';
import { mergeSorted } from './sorted-lists.ts';

interface LocalState {
  readonly process: number;
  readonly state: NodeState | null;
  /** True if the process has crashed in mid-step and will restart with `state`. */
  readonly crashing: boolean;
  /** True if the crash lost a flush, in a member that has other processes. */
  readonly lostFlush?: boolean;
}

export type SystemLimits = Pick<Scope, 'settleTicksMax' | 'reductions'>;

/** The capacity of each step cache, in entries. */
const cacheCapacity = 500_000;

/** The work of executing a tick and interning its state, relative to a cached step. */
const tickWork = 20;

/** Stands for the sending member in a message from a client. */
const clientGroup = -1;

export class System {
  /** Describes the faults that the steps so far have skipped. */
  readonly skipped: Set<string> = new Set();
  readonly engine: Engine;
  readonly clients: ClientInterface;
  readonly #limits: SystemLimits;
  readonly #inputs = new Interner<InputInfo>();
  readonly #locals = new Interner<LocalState>();
  readonly #derivations: Derivation[] = [{ kind: 'fresh' }];
  readonly #streams = new Interner<string>();
  readonly #steps = new BatchMemo<LocalStep>(cacheCapacity);
  readonly #stages = new BatchMemo<readonly LocalStep[]>(cacheCapacity);
  readonly #ownInputs = new Map<number, readonly number[]>();
  /** The number of transitions that searches have generated, counting repeats. */
  stepsMet = 0;
  /** A deterministic measure of effort. A cached step counts 1, and an executed tick more. */
  work = 0;
  /** The invariants whose body has matched in a run that was checked. */
  readonly matched: Set<string> = new Set();

  constructor(engine: Engine, clients: ClientInterface, limits: SystemLimits) {
    this.engine = engine;
    this.clients = clients;
    this.#limits = limits;
    const none = this.#locals.idOf('stopped', () => ({
      process: -1,
      state: null,
      crashing: true,
    }));
    invariant(none === stopped, 'the stopped state has the first id');
  }

  get reduces(): boolean {
    return this.#limits.reductions !== 'none';
  }

  get settleTicksMax(): number {
    return this.#limits.settleTicksMax;
  }

  place(process: number): Place {
    return defined(this.engine.places[process], 'a process of the system');
  }

  input(id: number): InputInfo {
    return this.#inputs.at(id);
  }

  localState(id: number): NodeState | null {
    return this.#locals.at(id).state;
  }

  #liveState(id: number): NodeState {
    return defined(this.localState(id), 'a stopped process takes no step');
  }

  /** Returns the input that a client's send becomes, or null if its address does not exist. */
  inputOfSend(send: number): number | null {
    const { command, member } = this.clients.send(send);
    const { client, channel, fact } = command;
    const target = this.engine.route({ channel, destination: member, fact });
    if (target.kind !== 'process') return null;
    return this.#messageTo(target, `client:${client}`, clientGroup, fact);
  }

  /** Returns the local state before the first tick. */
  fresh(process: number): number {
    return this.#localOf(process, this.engine.initial(process), { kind: 'fresh' });
  }

  processOf(local: number): number {
    return this.#locals.at(local).process;
  }

  derivationOf(local: number): Derivation {
    return defined(this.#derivations[local], 'a known local state');
  }

  /** Returns the initial global state, in which every process has settled without any input. */
  start(): GlobalState {
    let globalState: GlobalState = {
      nodes: this.engine.places.map(() => stopped),
      used: unused,
      sent: 0,
      flight: [],
      queued: [],
      emitted: [],
    };
    for (const process of this.engine.places.keys()) {
      const fresh = this.fresh(process);
      const step = this.advance(process, fresh, []);
      globalState = this.applied(globalState, process, step.next, step);
    }
    return globalState;
  }

  /** Returns the global state after `process` moves to the local state `next` and sends `sent`. */
  applied(globalState: GlobalState, process: number, next: number, sent: Emission): GlobalState {
    const nodes = globalState.nodes.slice();
    nodes[process] = next;
    let { flight, queued } = globalState;
    if (sent.flight.length > 0) flight = mergeSorted(flight, sent.flight);
    for (const id of sent.queued) queued = insertQueued(this, queued, id);
    // The fields are listed explicitly, because object spread took a sixth of the search time here.
    return {
      nodes,
      used: globalState.used,
      sent: globalState.sent,
      flight,
      queued,
      emitted: this.withOutputs(globalState.emitted, sent.outputs),
    };
  }

  /**
   * Returns the timers and pending expiries that can fire in a local state. A crashed process has
   * none.
   */
  ownInputs(process: number, local: number): readonly number[] {
    const known = this.#ownInputs.get(local);
    if (known !== undefined) return known;
    const result = this.#makeOwnInputs(process, local);
    this.#ownInputs.set(local, result);
    return result;
  }

  /** Consumes the batch and ticks until the process settles. */
  advance(process: number, local: number, batch: readonly number[]): LocalStep {
    this.work++;
    return this.#steps.of(local, batch, () => this.#compute(process, local, batch));
  }

  /**
   * Returns the intermediate results of `advance` after each tick but the last. These are the
   * points at which a crash can interrupt the step. A step that does not settle has none, because
   * its fault decides the comparison.
   */
  stages(process: number, local: number, batch: readonly number[]): readonly LocalStep[] {
    return this.#stages.of(local, batch, () => this.#computeStages(process, local, batch));
  }

  /**
   * Returns whether the process has crashed in mid-step and has not restarted yet. Other processes
   * can meanwhile consume what it sent.
   */
  isCrashing(local: number): boolean {
    return this.#locals.at(local).crashing;
  }

  /** Returns whether any process has crashed in mid-step and has not restarted yet. */
  hasPendingCrash({ nodes }: GlobalState): boolean {
    return nodes.some((local) => local !== stopped && this.isCrashing(local));
  }

  /**
   * Returns whether a process of this one's member has crashed and lost its last flush.
   * Until it restarts, the member then takes only its own messages
   * (docs/explanations/arguments.md#real-crashes).
   */
  hasLostFlush({ nodes, used }: GlobalState, process: number): boolean {
    if (used.crashes === 0) return false;
    return this.#processesOfSameMember(process).some((other) => {
      const local = nodes[other] ?? stopped;
      return local !== stopped && this.#locals.at(local).lostFlush === true;
    });
  }

  #processesOfSameMember(process: number): readonly number[] {
    return this.engine.deployment.domains[this.place(process).group]?.nodes ?? [];
  }

  /** Returns the local state after a crash in mid-step. `flush` is the fate of the last write. */
  crashing(process: number, local: number, flush: 'kept' | 'lost'): number {
    const state = this.#liveState(local);
    const afterRestart = this.engine.restart(process, state, flush);
    const key = this.engine.states.keyOf(afterRestart);
    const lostFlush =
      this.#processesOfSameMember(process).length > 1 &&
      key !== this.engine.states.keyOf(this.engine.restart(process, state, 'kept'));
    const text = `crashing ${process} ${lostFlush} ${key}`;
    return this.#locals.idOf(text, () => {
      this.#derivations.push({ kind: 'crashing', from: local, flush });
      return { process, state: this.engine.states.shared(afterRestart), crashing: true, lostFlush };
    });
  }

  /** Restarts the process from its disk and ticks until it settles. */
  restarted(process: number, local: number): LocalStep {
    return this.advance(process, this.afterRestart(process, local), []);
  }

  /** Returns the local state after a restart, before the first tick. */
  afterRestart(process: number, local: number): number {
    const state = this.#liveState(local);
    const restarted = this.isCrashing(local) ? state : this.engine.restart(process, state, 'kept');
    return this.#localOf(process, restarted, { kind: 'restarted', from: local });
  }

  /** Returns the local state after one tick, or `stopped` on a runtime error. */
  ticked(process: number, local: number, batch: readonly number[]): number {
    const state = this.#liveState(local);
    const inputs = batch.map((id) => this.nodeInput(id));
    const result = this.engine.step(process, state, inputs);
    if (result.kind === 'fault') return stopped;
    return this.#localOf(process, result.state, { kind: 'tick', from: local, batch });
  }

  /** Interns a message, whether or not any run has sent it. */
  messageFrom(
    sender: { readonly name: string; readonly group: number },
    message: { readonly process: number; readonly channel: Channel; readonly fact: Fact },
  ): number {
    return this.#messageTo(message, sender.name, sender.group, message.fact);
  }

  timerOf(process: number, timer: string): number {
    return this.#inputs.idOf(`timer ${process} ${timer}`, () => ({
      kind: 'timer',
      process,
      timer,
    }));
  }

  expiryOf(process: number, site: number, fact: Fact): number {
    const key = `expiry ${process} ${site} ${keyOfFact(fact)}`;
    return this.#inputs.idOf(key, () => ({ kind: 'expiry', process, site, fact }));
  }

  #compute(process: number, local: number, batch: readonly number[]): LocalStep {
    const sent: SendBuffer = { flight: [], queued: [], outputs: [] };
    const state = this.#settle(process, local, batch, sent);
    if (state === null) return stepTo(stopped, sent);
    return stepTo(this.#localOf(process, state, { kind: 'settled', from: local, batch }), sent);
  }

  #computeStages(process: number, local: number, batch: readonly number[]): readonly LocalStep[] {
    const sent: SendBuffer = { flight: [], queued: [], outputs: [] };
    const stages: LocalStep[] = [];
    let from = local;
    this.#settle(process, local, batch, sent, (state) => {
      const taken = stages.length === 0 ? batch : nothing;
      from = this.#localOf(process, state, { kind: 'tick', from, batch: taken });
      stages.push(stepTo(from, sent));
    });
    return stages.length > this.settleTicksMax ? [] : stages;
  }

  /**
   * Ticks until the process settles and returns its state, or null on a runtime error.
   * `onIntermediate` receives the state after each earlier tick.
   */
  #settle(
    process: number,
    local: number,
    batch: readonly number[],
    sent: SendBuffer,
    onIntermediate: (state: NodeState) => void = () => {},
  ): NodeState | null {
    const { role } = this.place(process);
    let state = this.#liveState(local);
    for (let tick = 0; tick <= this.settleTicksMax; tick++) {
      this.work += tickWork;
      const inputs = tick === 0 ? batch.map((id) => this.nodeInput(id)) : [];
      const result = this.engine.step(process, state, inputs);
      if (result.kind === 'fault') return this.#failed(role, result.fault.kind, sent);
      for (const each of result.skipped) this.#skip(process, each, sent);
      const fault = this.#gather(process, result.outbox, sent);
      if (fault !== null) return this.#failed(role, fault.kind, sent);
      state = result.state;
      if (state.settled) return state;
      onIntermediate(state);
    }
    // Nothing is claimed beyond a limit, and the messages of so many ticks would swamp the search.
    for (const list of [sent.flight, sent.queued, sent.outputs]) list.length = 0;
    const cause = `tick-limit: not settled after ${this.settleTicksMax} ticks without input`;
    return this.#failed(role, cause, sent);
  }

  #skip(process: number, { message }: RuntimeFault, sent: SendBuffer): void {
    const fault = `${message} in ${this.place(process).role}`;
    this.skipped.add(fault);
    sent.skipped ??= fault;
  }

  /** An exceeded limit stops the process and appears in the client history. */
  #failed(role: string, cause: string, sent: SendBuffer): null {
    sent.outputs.push(this.clients.failureOf(role, cause));
    return null;
  }

  #gather(process: number, outbox: readonly Outgoing[], sent: SendBuffer): RuntimeFault | null {
    for (const message of outbox) {
      const target = this.engine.route(message, process);
      if (target.kind === 'fault') {
        if (target.fault.kind === 'message-too-large') return target.fault;
        this.#skip(process, target.fault, sent);
        continue;
      }
      if (target.kind === 'client') {
        const { channel } = target;
        sent.outputs.push(
          this.clients.outputOf(channel.name, message.destination, message.fact, channel.flags),
        );
        continue;
      }
      const sender = this.place(process);
      const id = this.#messageTo(target, sender.label, sender.group, message.fact);
      if (target.channel.flags.ordered) sent.queued.push(id);
      else sent.flight.push(id);
    }
    return null;
  }

  #messageTo(
    target: { readonly process: number; readonly channel: Channel },
    sender: string,
    group: number,
    fact: Fact,
  ): number {
    const { process, channel } = target;
    const place = this.place(process);
    const internal = place.group === group;
    const eager = this.reduces && place.eager.has(channel.name);
    const streamName = `${channel.name} ${sender} ${process}`;
    const stream = channel.flags.ordered ? this.#streams.idOf(streamName, () => streamName) : -1;
    const key = `${channel.name} ${process} ${group} ${stream} ${keyOfFact(fact)}`;
    const make = (): InputInfo =>
      ({
        kind: 'message',
        process,
        channel,
        fact,
        stream,
        from: group,
        sender,
        internal,
        eager,
      }) as const;
    return this.#inputs.idOf(key, make);
  }

  #makeOwnInputs(process: number, local: number): readonly number[] {
    const state = this.localState(local);
    if (state === null || this.isCrashing(local)) return [];
    const ids = this.place(process).timers.map((timer) => this.timerOf(process, timer));
    for (const [site, facts] of state.armed.entries()) {
      for (const fact of facts.values()) ids.push(this.expiryOf(process, site, fact));
    }
    return ids.sort((a, b) => a - b);
  }

  nodeInput(id: number): NodeInput {
    const info = this.input(id);
    if (info.kind === 'timer') return { kind: 'timer', timer: info.timer };
    if (info.kind === 'expiry') return { kind: 'expiry', site: info.site, fact: info.fact };
    return { kind: 'message', channel: info.channel.name, fact: info.fact };
  }

  #localOf(process: number, state: NodeState, derivation: Derivation): number {
    const text = `${process} ${this.engine.states.keyOf(state)}`;
    return this.#locals.idOf(text, () => {
      this.#derivations.push(derivation);
      return { process, state: this.engine.states.shared(state), crashing: false };
    });
  }

  /**
   * Adds outputs to the ascending list `emitted`. A repeated output is dropped unless its channel
   * is a bag.
   */
  withOutputs(emitted: readonly number[], outputs: readonly number[]): readonly number[] {
    const fresh = outputs.filter(
      (id, at) =>
        this.clients.output(id).bag || (!emitted.includes(id) && outputs.indexOf(id) === at),
    );
    return fresh.length === 0 ? emitted : mergeSorted(emitted, fresh);
  }
}

/** A shared empty list. It saves memory, because most cached steps send nothing. */
const nothing: readonly number[] = [];

interface SendBuffer {
  readonly flight: number[];
  readonly queued: number[];
  readonly outputs: number[];
  skipped?: string;
}

function stepTo(next: number, { flight, queued, outputs, skipped }: SendBuffer): LocalStep {
  return {
    next,
    skipped,
    flight: flight.length === 0 ? nothing : flight.toSorted(compareNumbers),
    queued: queued.length === 0 ? nothing : queued.slice(),
    outputs: outputs.length === 0 ? nothing : outputs.toSorted(compareNumbers),
  };
}

/** Inserts an ordered message after the last message of its stream. Streams are sorted by id. */
export function insertQueued(
  system: System,
  queued: readonly number[],
  id: number,
): readonly number[] {
  const stream = streamOf(system, id);
  let at = queued.length;
  while (at > 0 && streamOf(system, queued[at - 1] as number) > stream) at--;
  return [...queued.slice(0, at), id, ...queued.slice(at)];
}

/** Puts a message in flight. */
export function withMessage(system: System, state: GlobalState, id: number): GlobalState {
  return streamOf(system, id) >= 0
    ? { ...state, queued: insertQueued(system, state.queued, id) }
    : { ...state, flight: mergeSorted(state.flight, [id]) };
}

/** Returns the FIFO stream of an input, or -1 if it is not an ordered message. */
export function streamOf(system: System, id: number): number {
  const info = system.input(id);
  return info.kind === 'message' ? info.stream : -1;
}

/** Returns the messages that are first in their stream. */
export function heads(system: System, queued: readonly number[]): readonly number[] {
  return queued.filter(
    (id, at) => at === 0 || streamOf(system, queued[at - 1] as number) !== streamOf(system, id),
  );
}

/** Removes one copy of a message that is in flight or queued. */
export function withoutMessage(state: GlobalState, input: number): GlobalState {
  const list = state.flight.includes(input) ? 'flight' : 'queued';
  return { ...state, [list]: state[list].toSpliced(state[list].indexOf(input), 1) };
}
