/**
 * The mutable state of one process. A tick updates it in place, at a cost proportional to the
 * change. The state can be saved as an immutable value and loaded again (node.ts).
 *
 * An incremental tick joins new facts with old ones, so it may exceed a limit on work that the
 * facts of the tick alone do not need. A failed tick is therefore retried from the carried facts,
 * and only a second failure is a fault of the program.
 */
import { at, defined, invariant } from '../../base/assert.ts';
import type { Kernel } from './codegen/kernel.ts';
import { Meter } from './codegen/runtime/meter.ts';
import { EMPTY, FactSet, type Merging } from './fact-set.ts';
import { asUndefined, EvaluationAbort, type RuntimeFault } from './fault.ts';
import type { NodeCode } from './node-code.ts';
import type { DiskChange, NodeInput, NodeState, Outgoing, TickStats } from './node-state.ts';
import { compareFacts, type Fact } from './value.ts';

export type MachineResult =
  | {
      readonly kind: 'ticked';
      /** The messages of the tick, without duplicates and in a deterministic order. */
      readonly outbox: readonly Outgoing[];
      /** Null unless the code was compiled to measure. */
      readonly stats: TickStats | null;
      /** The first few faults that the tick skipped. */
      readonly skipped: readonly RuntimeFault[];
      /** Null unless the input was rejected after a look ahead. */
      readonly rejection: RejectedInput | null;
    }
  /** The machine keeps the state of its last successful tick. */
  | { readonly kind: 'fault'; readonly fault: RuntimeFault };

export interface ArmedTimer {
  readonly site: number;
  readonly fact: Fact;
}

/** The number of skipped faults that a tick or a batch reports. */
export const skippedMax = 16;

/** A tick number that is before all changes, and not adjacent to any tick. */
const unknown = -2;

/** A look ahead gives up after this many ticks, because the role may never settle. */
const lookAheadTicksMax = 1024;

/** The fact that makes a role reject its input, with its relation and the cause. */
export interface RejectedInput {
  readonly slot: number;
  readonly fact: Fact;
  readonly fault: RuntimeFault;
}

const noFaults: readonly RuntimeFault[] = [];

/** Runs the compiled code of a role as member `me`. */
export class Machine {
  readonly code: NodeCode;
  readonly me: number;
  /** While this is false, full ticks ignore the limits on facts. */
  isLimited = true;
  readonly #kernel: Kernel;
  readonly #meter: Meter;
  #phase: NodeState['phase'] = 'fresh';
  #settled = false;
  /** A state that must be loaded into the kernel before the next tick, or null. */
  #pending: NodeState | null;
  /** The state that was last saved or loaded, and the kernel's tick number at that time. */
  #known: NodeState;
  #knownAt = 0;
  #generation = 0;
  /** Whether the last tick was the process's first. */
  #wasFresh = true;
  #skipped = noFaults;
  /** The copy that looks ahead. If it is in step, it has the state in which this machine settles. */
  #copy: Machine | null = null;
  #isCopyInStep = false;
  #rejection: RejectedInput | null = null;

  constructor(code: NodeCode, me: number) {
    this.code = code;
    this.me = me;
    this.#meter = new Meter(code.isEventClause);
    this.#kernel = code.kernel(me, this.#meter, (thrown) => this.#onFault(thrown));
    this.#known = freshState(code, me);
    this.#pending = this.#known;
  }

  /** The blocks of code that have run, if the code counts them. */
  get blocks(): number {
    return this.#meter.blocks;
  }

  /** By clause id: those of the blocks that belong to its own code. */
  get clauseBlocks(): ReadonlyMap<string, number> {
    return new Map(
      this.code.clauseIds.map((id, index) => [id, at(this.#meter.clauseBlocks, index)]),
    );
  }

  /** Whether an empty tick would change and send nothing. */
  get settled(): boolean {
    return this.#settled;
  }

  /**
   * Increases whenever the kernel is reloaded. Observers must then discard the deltas that they
   * have accumulated.
   */
  get generation(): number {
    return this.#generation;
  }

  /** Runs one full tick with these inputs. */
  tick(inbox: readonly NodeInput[]): MachineResult {
    invariant(inbox.length < 2 || !this.code.isSequential, 'a sequential role takes one input');
    this.#rejection = this.#lookAhead(inbox);
    return this.#tick(inbox);
  }

  /**
   * Runs the inputs on a copy, and returns a rejection if they fault. A deployed replica restarts
   * instead, but a simulation cannot take back the ticks that it has shown.
   */
  #lookAhead(inbox: readonly NodeInput[]): RejectedInput | null {
    const { gate } = this.code;
    if (gate === null || inbox.length === 0) return null;
    const fault = this.#runOnCopy(inbox);
    if (fault === null || fault.kind === 'tick-diverges') return null;
    const fact = gate.next === null ? [] : at(this.save().carried, gate.next).values()[0];
    return fact === undefined ? null : { slot: gate.rejected, fault, fact };
  }

  /** Runs a copy of this process on the inputs until it settles, and returns its fault, if any. */
  #runOnCopy(inbox: readonly NodeInput[]): RuntimeFault | null {
    this.#copy ??= new Machine(this.code, this.me);
    const copy = this.#copy;
    if (!this.#isCopyInStep || !this.#settled) copy.load(this.save());
    let result = copy.#tick(inbox);
    for (let ticks = 1; ticks < lookAheadTicksMax; ticks++) {
      if (result.kind === 'fault' || copy.settled) break;
      result = copy.#tick([]);
    }
    this.#isCopyInStep = result.kind === 'ticked' && copy.settled;
    return result.kind === 'fault' ? result.fault : null;
  }

  #tick(inbox: readonly NodeInput[]): MachineResult {
    let failed = this.#attempt(inbox);
    if (failed === null) return this.#finish(inbox);
    if (this.#pending === null) {
      const state = this.#export('before');
      this.#pending = state;
      failed = this.#attempt(inbox);
      if (failed === null) return this.#finish(inbox);
      this.#pending = state;
    }
    return { kind: 'fault', fault: failed };
  }

  /**
   * Handles the inputs from index `from` on the fast path, and returns how many it handled. Each
   * input stands for a tick of its own and the tick after it. Returns 0, with no visible effect, if
   * the machine is not settled or the first input has no fast path. `Kernel` explains `own` and `end`.
   */
  runFastPath(
    inputs: readonly NodeInput[],
    from: number,
    own: NodeInput[] | null = null,
    end: number = inputs.length,
  ): number {
    if (!this.#settled || this.#pending !== null) return 0;
    let taken = this.#run(inputs, from, own, end);
    if (taken === 0) {
      // Pending records may block the fast path. An empty tick clears them and changes nothing.
      if (this.#kernel.idle() || this.tick([]).kind === 'fault') return 0;
      taken = this.#run(inputs, from, own, end);
      if (taken === 0) return 0;
    }
    this.#wasFresh = false;
    this.#isCopyInStep = false;
    // If the last tick is still open, the next call of `tick` completes it.
    this.#settled = !this.#kernel.isTickOpen();
    return taken;
  }

  #run(inputs: readonly NodeInput[], from: number, own: NodeInput[] | null, end: number): number {
    try {
      this.#kernel.runFastPath(inputs, from, own, end);
    } catch (thrown) {
      // Leave the input to a full tick, which decides whether the failure is a real fault.
      if (faultOf(thrown, null) === null) throw thrown;
    }
    return this.#kernel.endFastPath();
  }

  /** The messages of the last fast-path run, except those of its last tick, which are in `sent`. */
  get fastPathOutbox(): readonly Outgoing[] {
    return this.#kernel.fastPathOutbox();
  }

  /** How many of `fastPathOutbox`, from the first, depend on no disk write of that run. */
  get earlySendCount(): number {
    return this.#kernel.earlySendCount();
  }

  /** The messages of the last tick. */
  get sent(): readonly Outgoing[] {
    return this.#kernel.sent();
  }

  /** Replaces the state. The kernel is reloaded lazily, at the next tick. */
  load(state: NodeState): void {
    invariant(state.me === this.me, 'a state of this member');
    this.#phase = state.phase;
    this.#settled = state.settled;
    this.#isCopyInStep = false;
    this.#pending = state;
  }

  /** Returns the state as a value, which shares unchanged relations with the previous one. */
  save(): NodeState {
    if (this.#pending !== null) return this.#pending;
    invariant(!this.#kernel.isTickOpen(), 'a state can be saved only between ticks');
    if (this.#knownAt === this.#kernel.now()) return this.#known;
    this.#known = this.#export('after');
    this.#knownAt = this.#kernel.now();
    return this.#known;
  }

  /** Returns the facts of each durable relation. Unlike `save`, it sorts and keeps nothing. */
  durableFacts(): readonly (readonly Fact[])[] {
    if (this.#pending !== null) return this.#pending.disk.map((facts) => facts.values());
    invariant(!this.#kernel.isTickOpen(), 'a state can be saved only between ticks');
    return this.code.durable.map(({ slot, stableSlot, carried }) =>
      this.#slot(carried ? slot : stableSlot).carried(),
    );
  }

  /** Frees the copy of the state that was last saved or loaded. The next `save` is then slower. */
  forgetSaved(): void {
    if (this.#knownAt === unknown) return;
    this.#known = freshState(this.code, this.me);
    this.#knownAt = unknown;
  }

  /** Whether the machine is known to be in this state, by object identity. */
  isAt(state: NodeState): boolean {
    if (this.#pending !== null) return this.#pending === state;
    return this.#knownAt === this.#kernel.now() && this.#known === state;
  }

  /** Returns the facts that a slot held in the last tick. */
  facts(slot: number): readonly Fact[] {
    return this.#pending === null ? this.#slot(slot).facts() : [];
  }

  /** Returns the facts inserted in the last tick. For an event, those are all of its facts. */
  added(slot: number): readonly Fact[] {
    return this.#pending === null ? this.#slot(slot).added() : [];
  }

  removed(slot: number): readonly Fact[] {
    return this.#pending === null ? this.#slot(slot).removed() : [];
  }

  /**
   * Returns the last tick's disk changes by durable relation, or an empty list if there are none.
   */
  diskChanges(): readonly DiskChange[] {
    return this.#pending === null ? this.#kernel.diskChanges(this.#kernel.now()) : [];
  }

  /** Returns the combined disk changes of the last fast-path run. Its last tick has none. */
  fastPathDiskChanges(): readonly DiskChange[] {
    return this.#kernel.diskChanges(this.#kernel.now() - 1);
  }

  /** Returns the armed timers, in canonical order. */
  armed(): readonly ArmedTimer[] {
    const pending = this.#pending;
    return this.code.sites.flatMap((_, site) => {
      const facts =
        pending === null ? this.#kernel.sites[site]?.facts(1) : pending.armed[site]?.values();
      return [...(facts ?? [])].sort(compareFacts).map((fact) => ({ site, fact }));
    });
  }

  /** Returns the facts that the last tick has carried into the next one. */
  carried(slot: number): readonly Fact[] {
    return this.#pending === null ? this.#slot(slot).carried() : [];
  }

  /** Returns the number of facts that are carried into the next tick. */
  carriedCount(slot: number): number {
    return this.#pending === null
      ? this.#slot(slot).carriedCount()
      : (this.#pending.carried[slot]?.size ?? 0);
  }

  /** Returns the number of facts that held in the last tick. */
  count(slot: number): number {
    return this.#pending === null ? this.#slot(slot).count() : 0;
  }

  /** Returns the number of records in all tables, as a measure of memory use. */
  records(): number {
    return this.#kernel.records();
  }

  /** Whether the last tick changed the slot's facts. */
  changed(slot: number): boolean {
    return this.#pending === null && this.#slot(slot).changed();
  }

  /** Returns the timers that the last tick armed, in canonical order. */
  newlyArmed(): readonly ArmedTimer[] {
    const armed = this.#kernel.armed();
    if (armed.length < 2) return armed;
    return armed.toSorted((a, b) => a.site - b.site || compareFacts(a.fact, b.fact));
  }

  isArmed(site: number, fact: Fact): boolean {
    if (this.#pending !== null) return this.#pending.armed[site]?.has(fact) === true;
    return this.#kernel.sites[site]?.has(fact) === true;
  }

  /**
   * Runs a tick up to its end phase, and returns the fault or null. After a fault the kernel can be
   * read, but must be reloaded before it ticks.
   */
  #attempt(inbox: readonly NodeInput[]): RuntimeFault | null {
    const kernel = this.#kernel;
    const pending = this.#pending;
    this.#skipped = noFaults;
    try {
      if (pending !== null) kernel.wipe();
      kernel.begin();
      if (pending !== null) {
        this.#fill(pending);
        this.#known = pending;
        this.#knownAt = kernel.now() - 1;
      }
      this.#pending = null;
      this.#deliver(inbox);
      kernel.run(this.#skipsRecursion(inbox), this.isLimited);
      return null;
    } catch (thrown) {
      const fault = faultOf(thrown, this.code.clauseIds[kernel.at()] ?? null);
      if (fault === null) throw thrown;
      if (pending !== null) this.#pending = pending;
      return fault;
    }
  }

  #onFault(thrown: unknown): void {
    const { onFault } = this.code.limits;
    if (onFault !== 'report' && onFault !== 'skip') throw thrown;
    const { kind, message } = asUndefined(thrown);
    if (this.#skipped.length >= skippedMax) return;
    const clause = this.code.clauseIds[this.#kernel.at()] ?? null;
    this.#skipped = [...this.#skipped, { kind, message, clause, node: null }];
  }

  /**
   * Returns true if a runaway recursion should derive nothing, and false if it should fail the tick.
   *
   * A tick with several inputs fails, so that the caller can repeat it with one input at a time. A
   * tick with one client request fails, so that the caller can discard the request. Any other input
   * may be a replicated command, which the replica would only ask for again.
   */
  #skipsRecursion(inbox: readonly NodeInput[]): boolean {
    const [input] = inbox;
    const isRequest = input?.kind === 'message' && this.code.requests.has(input.channel);
    return inbox.length < 2 && !isRequest;
  }

  #finish(inbox: readonly NodeInput[]): MachineResult {
    const kernel = this.#kernel;
    kernel.end();
    const outbox = kernel.sent();
    const isUnchanged = this.#phase === 'running' && !kernel.changed();
    const isEmptyTick = inbox.length === 0 && outbox.length === 0;
    this.#wasFresh = this.#phase === 'fresh';
    // The first tick changes `diskBefore` of a durable role, so the second tick is not a no-op.
    const isDiskSteady = !this.#wasFresh || this.code.durable.length === 0;
    // An unchanged state is settled if it was before, or if this tick had no input and no output.
    const isSeenSettled = isUnchanged && (this.#settled || isEmptyTick);
    this.#settled = (kernel.idle() && isDiskSteady) || isSeenSettled;
    this.#phase = 'running';
    const stats = this.code.measure ? this.#stats() : null;
    return { kind: 'ticked', outbox, stats, skipped: this.#skipped, rejection: this.#rejection };
  }

  #fill(state: NodeState): void {
    const { code } = this;
    if (code.measure) this.#meter.clear();
    this.#generation += 1;
    for (const { slot, facts } of code.staticFacts(this.me)) {
      for (const fact of facts.values()) this.#slot(slot).load(fact);
    }
    for (const [slot, facts] of state.carried.entries()) {
      for (const fact of facts.values()) this.#slot(slot).load(fact);
    }
    for (const [at, { stableSlot }] of code.durable.entries()) {
      if (!code.watched.has(stableSlot)) continue;
      for (const fact of state.disk[at]?.values() ?? []) this.#slot(stableSlot).load(fact);
    }
    for (const [at, facts] of state.held.entries()) {
      const held = defined(this.#kernel.held[at], 'states and code have one layout');
      for (const fact of facts.values()) held.load(fact);
    }
    for (const [at, site] of this.#kernel.sites.entries()) {
      for (const fact of state.armed[at]?.values() ?? []) site.load(fact, 1);
      for (const fact of state.expired[at]?.values() ?? []) site.load(fact, 2);
    }
  }

  #deliver(inbox: readonly NodeInput[]): void {
    const { code } = this;
    if (this.#phase !== 'running') {
      for (const { slot, durable, fact } of code.initial) {
        if (durable && this.#phase === 'restarted') continue;
        this.#slot(slot).input(fact(this.me));
      }
    }
    if (this.#rejection !== null) this.#slot(this.#rejection.slot).input(this.#rejection.fact);
    this.#kernel.deliver(inbox);
  }

  /** Builds the state `after` the current tick, or, during a tick, the state `before` it. */
  #export(tick: 'before' | 'after'): NodeState {
    const { code } = this;
    const kernel = this.#kernel;
    const known = this.#known;
    const now = tick === 'after' ? kernel.now() : kernel.now() - 1;
    if (this.#knownAt === now) return known;
    // A set that has not changed since the known state is reused.
    const share = (old: FactSet | undefined, flippedAt: number, facts: () => FactSet): FactSet =>
      old !== undefined && flippedAt <= this.#knownAt ? old : facts();
    const carriedOf = (slot: number, old: FactSet | undefined): FactSet => {
      const handle = this.#slot(slot);
      return share(old, handle.flippedAt(), () =>
        setOf(handle.carried(), code.merging[slot] ?? null),
      );
    };
    const carried = known.carried.map((old, slot) =>
      code.carried.has(slot) ? carriedOf(slot, old) : EMPTY,
    );
    const disk = code.durable.map(({ slot, stableSlot, carried: kept }, at) =>
      kept ? defined(carried[slot], 'a relation') : carriedOf(stableSlot, known.disk[at]),
    );
    return {
      me: this.me,
      carried,
      disk,
      diskBefore: this.#wasFresh ? null : this.#diskBefore(disk, now),
      held: kernel.held.map((held, at) =>
        share(known.held[at], held.flippedAt(), () => setOf(held.facts(), null)),
      ),
      armed: kernel.sites.map((site, at) =>
        share(known.armed[at], site.flippedAt(), () => setOf(site.facts(1), null)),
      ),
      expired: kernel.sites.map((site, at) =>
        share(known.expired[at], site.flippedAt(), () => setOf(site.facts(2), null)),
      ),
      phase: this.#phase,
      settled: this.#settled,
    };
  }

  /** Returns the disk contents before tick `now`. */
  #diskBefore(disk: readonly FactSet[], now: number): readonly FactSet[] {
    if (this.#knownAt === now - 1) return this.#known.disk;
    const changes = this.#kernel.diskChanges(now);
    return disk.map((facts, at) => {
      const { slot } = defined(this.code.durable[at], 'a durable relation');
      const { added, removed } = changes[at] ?? { added: [], removed: [] };
      if (added.length + removed.length === 0) return facts;
      const inserted = FactSet.of(added);
      const stayed = facts.values().filter((fact) => !inserted.has(fact));
      return setOf([...stayed, ...removed], this.code.merging[slot] ?? null);
    });
  }

  #stats(): TickStats {
    const derived = this.#meter.take();
    // A plain `persist` has no generated code. Its new derivations are the relation's insertions.
    for (const { slot, index } of this.code.persists) {
      const handle = this.#slot(slot);
      if (handle.changed()) derived[index] = handle.added().length;
    }
    return { derived, flushed: this.#kernel.flushed() };
  }

  #slot(slot: number): Kernel['slots'][number] {
    return defined(this.#kernel.slots[slot], 'states and code have one layout');
  }
}

/** Returns the state before the first tick. */
export function freshState(code: NodeCode, me: number): NodeState {
  const empty = (count: number): readonly FactSet[] => new Array<FactSet>(count).fill(EMPTY);
  return {
    me,
    carried: empty(code.relationCount),
    disk: empty(code.durable.length),
    diskBefore: null,
    held: empty(code.heldCount),
    armed: empty(code.sites.length),
    expired: empty(code.sites.length),
    phase: 'fresh',
    settled: false,
  };
}

/**
 * Builds a set in canonical order, so that a loaded machine's behaviour depends only on the state.
 * Empty sets share one object.
 */
function setOf(facts: readonly Fact[], merging: Merging | null): FactSet {
  return facts.length === 0 ? EMPTY : FactSet.of(facts.toSorted(compareFacts), merging);
}

function faultOf(thrown: unknown, clause: string | null): RuntimeFault | null {
  if (thrown instanceof EvaluationAbort) {
    return { kind: thrown.kind, message: thrown.message, clause, node: null };
  }
  // The program controls the nesting of expressions and the size of values, so both are its fault.
  if (thrown instanceof RangeError) {
    const isStack = thrown.message.includes('stack');
    const message = isStack ? 'an expression overflows the stack' : 'a value is too large';
    return { kind: 'expression', message, clause, node: null };
  }
  return null;
}
