/**
 * The interface between the runtime and the evaluator. It turns a batch of inputs into a sequence
 * of ticks, each with its messages and its durable changes.
 *
 * An input with a fast path gets a tick of its own. Other inputs go through full ticks,
 * followed by empty ticks until the node settles. A message may depend on the durable changes of
 * all earlier ticks, but never on those of its own tick.
 */
import { FactSet } from './fact-set.ts';
import type { RuntimeFault } from './fault.ts';
import { Machine, skippedMax } from './machine.ts';
import { initialState, restart } from './node.ts';
import type { NodeCode, RejectionCode } from './node-code.ts';
import type { DiskChange, NodeInput, NodeState, Outgoing } from './node-state.ts';
import { SettlingWatch } from './settling.ts';
import type { Fact } from './value.ts';

export interface TickOutcome {
  readonly outbox: readonly Outgoing[];
  /** The changes to each durable relation, or null if the tick writes nothing. */
  readonly changes: readonly DiskChange[] | null;
}

export interface BatchOutcome {
  readonly ticks: readonly TickOutcome[];
  /** The first few faults that the process survived. */
  readonly skipped: readonly RuntimeFault[];
  /**
   * The fault that ended the batch, or null. The evaluator must not be used after it, not even for a
   * snapshot. `ticks` holds the ticks before the fault. If faults are skipped, it ends before the
   * input that led to the fault, so that a restart does not find the cause on disk.
   */
  readonly fault: RuntimeFault | null;
  /** The slot of the command that caused `fault`. The replica must reject it after its restart. */
  readonly rejected?: Fact;
  /** With `ownMax`: how many own messages the process has taken, and those that it has not. */
  readonly own?: { readonly taken: number; readonly left: readonly NodeInput[] };
}

/** The outcome of a batch so far. */
interface Progress {
  readonly ticks: TickOutcome[];
  readonly skipped: RuntimeFault[];
  rejected?: Fact;
}

/** A fact whose timeout has started. `site` indexes `NodeCode.sites`. */
export interface ArmedFact {
  readonly site: number;
  readonly fact: Fact;
}

/** The code that a node runs: compiled from the program, or written by hand for comparison. */
export interface BatchEvaluator {
  /**
   * With `ownMax`, the messages of the process to itself may be kept out of the outboxes. They then
   * queue behind the inputs, and it takes up to that many of them too.
   */
  readonly evaluate: (inputs: readonly NodeInput[], ownMax?: number) => BatchOutcome;
  /** Returns the facts of each durable relation, including changes that are not flushed yet. */
  readonly durableFacts: () => readonly (readonly Fact[])[];
  /** Returns the timeouts that started since the previous call. */
  readonly newlyArmed: () => readonly ArmedFact[];
  readonly isArmed: (site: number, fact: Fact) => boolean;
}

/** Creates the evaluator of a process. The parameters are those of `CompiledEvaluator`. */
export type EvaluatorFactory = (
  code: NodeCode,
  me: number,
  recovered: readonly (readonly Fact[])[] | null,
  rejected?: readonly Fact[],
) => BatchEvaluator;

/** A full tick costs at least as much as this many fast-path ticks. */
const fullTickCost = 8;

/**
 * This many inputs in a row may lack a fast path before inputs share full ticks. Timers and the
 * messages that they cause come in such bursts, and must not take the commands behind them along.
 */
const missesTolerated = 8;

/**
 * A process handles this many inputs before it loads specialized code, so that start-up does not
 * pay for it. The state that must be moved is still small then.
 */
const coldInputs = 2048;

/** Runs the compiled code of a role. */
export class CompiledEvaluator implements BatchEvaluator {
  readonly code: NodeCode;
  #fullTicks = 0;
  #machine: Machine;
  /** The number of inputs left until the code may be specialized. */
  #coldInputs = coldInputs;
  /** The number of full ticks since the last long run on the fast path. */
  #misses = 0;
  /** Timeouts that started since the last call of `newlyArmed`. */
  #armed: ArmedFact[] = [];
  /**
   * The first tick is logged even if it changes nothing, so that a restart is never mistaken for a
   * first start.
   */
  #hasLoggedTick: boolean;
  readonly #rejected: readonly Fact[];

  /**
   * `recovered` holds the facts of each durable relation as read from disk, or null on the first
   * start. `rejected` holds the slots of the commands that a replica must reject.
   */
  constructor(
    code: NodeCode,
    me: number,
    recovered: readonly (readonly Fact[])[] | null,
    rejected: readonly Fact[] = [],
  ) {
    this.code = code;
    this.#rejected = rejected;
    this.#machine = new Machine(code, me);
    this.#hasLoggedTick = recovered !== null || code.durable.length === 0;
    const state = recovered === null ? initialState(code, me) : recoveredState(code, me, recovered);
    const slot = code.rejection?.rejected;
    const carried =
      slot === undefined ? state.carried : state.carried.with(slot, FactSet.of(rejected));
    this.#machine.load({ ...state, carried });
  }

  /** The full ticks so far, and the blocks that the current code has run if it counts them. */
  get counts(): { readonly fullTicks: number } & Pick<Machine, 'blocks' | 'clauseBlocks'> {
    const { blocks, clauseBlocks } = this.#machine;
    return { fullTicks: this.#fullTicks, blocks, clauseBlocks };
  }

  /** Returns the names of the relations that carry at least this many facts. */
  relationsWith(factsMin: number): readonly string[] {
    const names = this.code.names.slice(0, this.code.relationCount);
    return names.filter((_, slot) => this.#machine.carriedCount(slot) >= factsMin);
  }

  /** Continues from the state of a process that has run for a long time. */
  resume(state: NodeState): void {
    this.#machine.load(state);
    this.#coldInputs = 0;
    this.#hasLoggedTick = true;
  }

  /**
   * Evaluates inputs one at a time on the fast path where possible. An input without a fast path
   * gets a full tick of its own, so that the following inputs can use the fast path again. If that
   * keeps happening, exponentially more inputs share each full tick, unless the role is sequential.
   * `steps` receives the inputs of each tick that has some.
   */
  evaluate(
    given: readonly NodeInput[],
    ownMax?: number,
    steps?: (readonly NodeInput[])[],
  ): BatchOutcome {
    this.#specialize(given.length);
    const queue = ownMax === undefined || this.code.ownChannels.size === 0 ? null : [...given];
    const inputs = queue ?? given;
    const end = given.length + (ownMax ?? 0);
    const machine = this.#machine;
    const progress: Progress = { ticks: [], skipped: [] };
    const { ticks, skipped } = progress;
    let fault = inputs.length === 0 ? this.#settle([], progress) : null;
    let safeTicks = 0;
    let at = 0;
    if (queue !== null) this.#queueOwn(ticks, 0, queue, 0);
    while (at < Math.min(inputs.length, end) && fault === null) {
      safeTicks = ticks.length;
      const queued = inputs.length;
      const taken = machine.runFastPath(inputs, at, queue, end);
      if (taken === 0) {
        const batch = inputs.slice(at, Math.min(end, at + this.#sizeAfterMiss()));
        fault = this.#settle(this.#withoutCancelled(batch), progress);
        steps?.push(batch);
        at += batch.length;
      } else {
        steps?.push(...inputs.slice(at, at + taken).map((input) => [input]));
        at += taken;
        if (taken >= fullTickCost) this.#misses = 0;
        this.#recordFastPathRun(ticks);
        if (!machine.settled) fault = this.#settle([], progress);
      }
      if (queue !== null) this.#queueOwn(ticks, safeTicks, queue, queue.length - queued);
    }
    machine.forgetSaved();
    if (fault !== null && this.code.limits.onFault !== 'stop') {
      return { ...progress, ticks: ticks.slice(0, safeTicks), fault };
    }
    this.#logFirstTick(ticks);
    if (queue === null || fault !== null) return { ticks, skipped, fault };
    return { ticks, skipped, fault, own: { taken: at - given.length, left: queue.slice(at) } };
  }

  /** Counts an input without a fast path, and returns how many inputs share its full tick. */
  #sizeAfterMiss(): number {
    this.#misses += 1;
    const excess = Math.max(0, this.#misses - missesTolerated);
    return this.code.isSequential ? 1 : fullTickCost ** excess;
  }

  #logFirstTick(ticks: TickOutcome[]): void {
    if (!this.#hasLoggedTick && ticks.every(({ changes }) => changes === null)) {
      ticks.push({ outbox: [], changes: [] });
    }
    this.#hasLoggedTick = true;
  }

  /**
   * Moves the own messages of the ticks from index `from` to the queue. The fast path has already
   * appended the first `queued` of them. They need not wait for the disk, because a crash loses them.
   */
  #queueOwn(ticks: TickOutcome[], from: number, queue: NodeInput[], queued: number): void {
    const { me } = this.#machine;
    const { ownChannels } = this.code;
    let seen = 0;
    for (const [offset, { outbox, changes }] of ticks.slice(from).entries()) {
      const others: Outgoing[] = [];
      for (const message of outbox) {
        const { channel, destination, fact } = message;
        if (destination !== me || !ownChannels.has(channel)) others.push(message);
        else if (++seen > queued) queue.push({ kind: 'message', channel, fact });
      }
      if (others.length < outbox.length) ticks[from + offset] = { outbox: others, changes };
    }
  }

  /** Drops the expiries whose facts the earlier inputs of a batch have removed. */
  #withoutCancelled(inputs: readonly NodeInput[]): readonly NodeInput[] {
    if (this.code.sites.length === 0) return inputs;
    return inputs.filter((each) => each.kind !== 'expiry' || this.isArmed(each.site, each.fact));
  }

  /** Moves the state to the code without latch guards, once they hold and the process is busy. */
  #specialize(inputs: number): void {
    const machine = this.#machine;
    const { latched } = machine.code;
    if (latched === null || this.code.rejection !== null) return;
    this.#coldInputs -= inputs;
    if (this.#coldInputs > 0 || !machine.settled) return;
    if (latched.slots.some((slot) => machine.carriedCount(slot) === 0)) return;
    this.#machine = new Machine(latched.compile(), machine.me);
    this.#machine.load(machine.save());
  }

  /**
   * Records a run of fast-path ticks. Its later messages may depend on its durable changes, so they
   * count as a later tick.
   */
  #recordFastPathRun(ticks: TickOutcome[]): void {
    const { fastPathOutbox: sentBefore, earlySendCount: sentEarly, sent, settled } = this.#machine;
    const changes = this.#machine.fastPathDiskChanges();
    if (changes.length === 0) ticks.push({ outbox: sentBefore, changes: null });
    else {
      ticks.push({ outbox: sentBefore.slice(0, sentEarly), changes });
      ticks.push({ outbox: sentBefore.slice(sentEarly), changes: null });
    }
    if (settled) ticks.push({ outbox: sent, changes: null });
  }

  /** Runs a full tick with `inputs`, then empty ticks until the node is settled. */
  #settle(inputs: readonly NodeInput[], progress: Progress): RuntimeFault | null {
    const machine = this.#machine;
    const watch = new SettlingWatch(machine);
    const { rejection } = this.code;
    // Commands have built the saved state step by step, so the limits do not apply to restoring it.
    const isServing = rejection === null || machine.carriedCount(rejection.serving) > 0;
    machine.isLimited = isServing || inputs.length === 0;
    let input = inputs;
    for (let count = 1; ; count++) {
      this.#fullTicks += 1;
      const result = machine.tick(input);
      if (result.kind === 'fault') {
        if (rejection === null) return this.#isolate(result.fault, input, progress);
        const isOfCommand = isServing && rejection.clauses.has(result.fault.clause ?? '');
        return isOfCommand ? this.#reject(result.fault, input, rejection, progress) : result.fault;
      }
      if (result.skipped.length > 0) report(result.skipped, progress);
      const changes = machine.diskChanges();
      progress.ticks.push({
        outbox: result.outbox,
        changes: changes.length === 0 ? null : changes,
      });
      if (this.code.sites.length > 0) this.#armed.push(...machine.newlyArmed());
      if (machine.settled) return null;
      const fault = watch.faultAfter(count);
      if (fault !== null) return fault;
      input = [];
    }
  }

  /**
   * Repeats a failed tick with one input at a time, and discards each input that fails alone.
   * Bisection would need fewer ticks, but more of them would fail, and those are the slow ones.
   */
  #isolate(
    fault: RuntimeFault,
    inputs: readonly NodeInput[],
    progress: Progress,
  ): RuntimeFault | null {
    const [first] = inputs;
    if (first === undefined || this.code.limits.onFault === 'stop') return fault;
    if (inputs.length === 1) {
      const message = `${fault.message}, so ${describeInput(first)} was discarded`;
      report([{ ...fault, message }], progress);
      // This reloads the state, and fails if the input was not the cause.
      return this.#settle([], progress);
    }
    for (const input of inputs) {
      const fatal = this.#settle([input], progress);
      if (fatal !== null) return fatal;
    }
    return null;
  }

  /** Records the slot of the command whose tick has failed. The replica must then restart. */
  #reject(
    fault: RuntimeFault,
    inputs: readonly NodeInput[],
    { next, executed }: RejectionCode,
    progress: Progress,
  ): RuntimeFault {
    // A command starts in a tick with input.
    const { carried } = this.#machine.save();
    const [slot] = carried[inputs.length > 0 ? next : executed]?.values() ?? [];
    if (slot === undefined || FactSet.of(this.#rejected).has(slot)) return fault;
    progress.rejected = slot;
    return { ...fault, message: `${fault.message}, so the command was rejected` };
  }

  durableFacts(): readonly (readonly Fact[])[] {
    return this.#machine.durableFacts();
  }

  newlyArmed(): readonly ArmedFact[] {
    const armed = this.#armed;
    if (armed.length > 0) this.#armed = [];
    return armed;
  }

  isArmed(site: number, fact: Fact): boolean {
    return this.#machine.isArmed(site, fact);
  }

  /** Returns the number of facts and aggregate groups held in memory. */
  records(): number {
    return this.#machine.records();
  }
}

function report(faults: readonly RuntimeFault[], { skipped }: Progress): void {
  skipped.push(...faults.slice(0, skippedMax - skipped.length));
}

function describeInput(input: NodeInput): string {
  if (input.kind === 'message') return `a message on \`${input.channel}\``;
  return input.kind === 'timer' ? `the timer \`${input.timer}\`` : 'an expired timeout';
}

/** Returns the state of a process that restarts with these facts on disk. */
function recoveredState(
  code: NodeCode,
  me: number,
  recovered: readonly (readonly Fact[])[],
): NodeState {
  const disk = code.durable.map(({ slot }, at) =>
    FactSet.of(recovered[at] ?? [], code.merging[slot] ?? null),
  );
  const fresh = initialState(code, me);
  const crashed: NodeState = { ...fresh, disk, diskBefore: disk, phase: 'running' };
  return restart(code, crashed, { lastFlush: 'kept' });
}
