/**
 * Executes a script on the model checker's transition system, with a randomized priority scheduler.
 * Local steps are cached there, so a short run costs a fraction of a millisecond.
 *
 * The scheduler follows probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010), with
 * causal chains of messages in place of threads (Ozkan et al., OOPSLA 2018). A message inherits the
 * priority of the step that sent it, so a chain runs ahead until a random change point lowers its
 * priority. A few long delays then occur together, which independent short delays rarely achieve.
 * Priorities are virtual times: the earliest is the highest. Many runs also delay a minority of
 * each broadcast, so that successive quorums overlap as little as possible.
 */
import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { compareNumbers } from '../../../base/order.ts';
import { Prng } from '../../../base/prng.ts';
import type { CrashTarget } from '../model/crash.ts';
import type { GlobalState } from '../model/global-state.ts';
import { newOutputs } from '../model/history-event.ts';
import { mergeSorted } from '../model/sorted-lists.ts';
import { heads, type System, withMessage } from '../model/system.ts';
import {
  canDuplicate,
  type Transition,
  transitionsConsuming,
  transitionsCrashing,
} from '../model/transitions.ts';
import type { Script, ScriptedCommand } from './script.ts';

export interface ScheduledRun {
  readonly start: GlobalState;
  readonly transitions: readonly Transition[];
  /** The commands that were sent, in order and without retries. */
  readonly commands: readonly ScriptedCommand[];
  /** The number of commands that got a response. */
  readonly answered: number;
}

export function lastState({ start, transitions }: ScheduledRun): GlobalState {
  return transitions.at(-1)?.next ?? start;
}

export interface SchedulerOptions {
  readonly restarts: readonly CrashTarget[];
  /** Once `System.work` exceeds this, only the first `commandsMin` commands are still sent. */
  readonly workMax: number;
  /** If true, a sequential client lets a few rounds of timers fire before each command. */
  readonly awaitsDelays?: boolean;
}

/** Executes the script until nothing is left to do, or until a runtime error. */
export function schedule(system: System, script: Script, options: SchedulerOptions): ScheduledRun {
  return new Scheduler(system, script, options).run();
}

/**
 * A run is cut off after this many steps in which no command is sent or answered. Messages may
 * circulate forever, and make the state grow with every step.
 */
const stepsWithoutProgressMax = 1_000;

/** Even a program with expensive steps gets runs of this many commands. */
const commandsMin = 12;

/** The rounds of timers that a client waits for a response before it retries or gives up. */
const patienceRounds = 4;
const retriesMax = 2;

/** The priority of a lost message, which stays in flight. */
const never = Number.POSITIVE_INFINITY;

/** A command that its client has not finished with. */
interface OpenCommand {
  readonly command: ScriptedCommand;
  attempts: number;
  /** The priority of the next attempt, or `never` while the client waits. */
  due: number;
}

class Scheduler {
  readonly #system: System;
  readonly #script: Script;
  readonly #options: SchedulerOptions;
  readonly #prng: Prng;
  readonly #transitions: Transition[] = [];
  readonly #unsent: ScriptedCommand[];
  readonly #sent: ScriptedCommand[] = [];
  #open: OpenCommand[] = [];
  /** The priorities of the messages in flight. */
  readonly #due = new Map<number, number>();
  #state: GlobalState;
  #now = 0;
  #answered = 0;
  #idleRounds = 0;
  /** The timers that have yet to fire in the current round. */
  #round: number[] = [];
  #restartAfter: number | null = null;

  constructor(system: System, script: Script, options: SchedulerOptions) {
    this.#system = system;
    this.#script = script;
    this.#options = options;
    this.#prng = Prng.fromSeed(script.seed);
    this.#unsent = [...script.commands];
    this.#state = system.start();
  }

  run(): ScheduledRun {
    const system = this.#system;
    const start = this.#state;
    for (let steps = 0; steps < stepsWithoutProgressMax; steps++) {
      if (system.clients.includesFailure(this.#state.emitted)) break;
      this.#openCommands();
      const progress = this.#sent.length + this.#answered;
      if (!this.#step()) break;
      if (this.#sent.length + this.#answered > progress) steps = 0;
    }
    const commands = this.#sent;
    return { start, transitions: this.#transitions, commands, answered: this.#answered };
  }

  /** Opens the next commands of the script, as long as their clients are free. */
  #openCommands(): void {
    const { isSequential } = this.#script.policy;
    for (let next = this.#unsent[0]; next !== undefined; next = this.#unsent[0]) {
      const { client } = next;
      if (this.#system.work > this.#options.workMax && this.#sent.length >= commandsMin) return;
      if (this.#open.some(({ command }) => isSequential || command.client === client)) return;
      this.#unsent.shift();
      this.#open.push({ command: next, attempts: 0, due: this.#commandPriority() });
    }
  }

  #commandPriority(): number {
    return this.#script.policy.isSequential ? this.#now + 1 : this.#priority({ isSlow: false });
  }

  /** Takes one step. Returns false if the run is over. */
  #step(): boolean {
    const pending = this.#pending();
    if (this.#happens(this.#script.policy.timer) && this.#fireAnyTimer()) return true;
    // The earliest message goes first, unless a command is due before it.
    let first: number | null = null;
    let due = never;
    for (const input of pending) {
      const priority = this.#due.get(input) ?? never;
      if (priority >= due) continue;
      first = input;
      due = priority;
    }
    let command: OpenCommand | null = null;
    for (const open of this.#open) {
      if (open.due >= due) continue;
      command = open;
      due = open.due;
    }
    if (command === null && first === null) return this.#wait();
    const isPatient = this.#options.awaitsDelays === true && this.#script.policy.isSequential;
    if (command !== null && isPatient && this.#fireInRounds()) return true;
    this.#now = Math.max(this.#now, due);
    const sends: number[] = [];
    const input = command === null ? first : this.#send(command, sends);
    if (input === null) return true;
    const { process } = this.#system.input(input);
    this.#take(process, this.#batchWith(input, pending, sends), sends);
    return true;
  }

  /** Returns the messages that can be delivered, and gives a priority to each new one. */
  #pending(): readonly number[] {
    const system = this.#system;
    const { flight, queued } = this.#state;
    const pending = queued.length === 0 ? flight : [...flight, ...heads(system, queued)];
    const fresh = pending.filter((input) => !this.#due.has(input));
    const { loss, bareMajority, delaysInternal } = this.#script.policy;
    const slow = fresh.length > 2 && this.#happens(bareMajority) ? this.#minorities(fresh) : [];
    for (const input of fresh) {
      const info = system.input(input);
      if (info.kind !== 'message') continue;
      const isLost = info.channel.flags.lossy && info.stream < 0 && this.#happens(loss);
      if (info.internal && !delaysInternal) this.#due.set(input, this.#now - 1);
      else this.#due.set(input, isLost ? never : this.#priority({ isSlow: slow.includes(input) }));
    }
    return pending;
  }

  /** Picks the largest minority of the messages of each channel. */
  #minorities(inputs: readonly number[]): readonly number[] {
    const byChannel = groupBy(inputs, (input) => {
      const info = this.#system.input(input);
      return info.kind === 'message' ? info.channel.name : '';
    });
    return [...byChannel.values()].flatMap((each) =>
      this.#prng.shuffle(each).slice(0, Math.floor((each.length - 1) / 2)),
    );
  }

  /** Draws a priority. Delays are log-uniform, so that some outlast whole chains of others. */
  #priority({ isSlow }: { readonly isSlow: boolean }): number {
    const { delay, starve } = this.#script.policy;
    if (delay === 0) return this.#now;
    const fraction = this.#prng.below(1024) / 1024;
    if (!isSlow && !this.#happens(delay)) return this.#now + fraction / 1024;
    const wait = 2 ** (4 * fraction);
    const isStarved = isSlow && this.#happens(starve);
    return this.#now + (isStarved ? 1024 * wait : wait);
  }

  /** Sends a command, and returns its message. Returns null if the receiver does not exist. */
  #send(open: OpenCommand, sends: number[]): number | null {
    const system = this.#system;
    const { command } = open;
    const member = (command.member + open.attempts) % system.engine.receivers(command.channel);
    const { client, channel, fact } = command;
    const send = system.clients.sendOf({ client, channel, fact, member }, member);
    open.attempts++;
    if (open.attempts === 1) {
      this.#sent.push(command);
      this.#restartAfter ??= command.restartAfter;
    }
    open.due = never;
    this.#idleRounds = 0;
    const input = system.inputOfSend(send);
    if (input === null) return null;
    sends.push(send);
    this.#state = withMessage(system, this.#state, input);
    return input;
  }

  /** Adds other messages and commands for the same process to a batch. */
  #batchWith(input: number, pending: readonly number[], sends: number[]): readonly number[] {
    const system = this.#system;
    const { batch } = this.#script.policy;
    const { process } = system.input(input);
    if (system.place(process).sequential || !this.#happens(batch)) return [input];
    const inputs = new Set([input]);
    for (const other of pending) {
      if (system.input(other).process !== process || this.#due.get(other) === never) continue;
      if (this.#happens(batch)) inputs.add(other);
    }
    for (const open of this.#open) {
      if (open.attempts > 0) continue;
      const { client, channel, fact, member } = open.command;
      const send = system.clients.sendOf({ client, channel, fact, member }, member);
      const other = system.inputOfSend(send);
      if (other === null || inputs.has(other) || system.input(other).process !== process) continue;
      this.#send(open, sends);
      inputs.add(other);
    }
    return [...inputs];
  }

  #fireAnyTimer(): boolean {
    const timers = this.#timers();
    if (timers.length === 0 || this.#open.length === 0) return false;
    const timer = this.#prng.pick(timers);
    this.#take(this.#system.input(timer).process, [timer], []);
    return true;
  }

  #timers(): number[] {
    return this.#state.nodes.flatMap((local, process) => this.#system.ownInputs(process, local));
  }

  /**
   * Handles a state without deliverable messages: timers fire in rounds, and then the waiting
   * clients retry or give up. Returns false if the run is over.
   */
  #wait(): boolean {
    if (this.#open.length === 0) return false;
    if (this.#fireInRounds()) return true;
    const retries = (this.#system.engine.program.workload?.retryMs ?? null) !== null;
    const isAwaited = ({ command }: OpenCommand): boolean => command.isAnswer !== null;
    const again = this.#open.filter(
      (open) => retries && isAwaited(open) && open.attempts <= retriesMax,
    );
    // A client of the workload sends nothing more until its command is answered.
    const givesUp = again.length < this.#open.length;
    if (givesUp && this.#script.followsWorkload && this.#open.some(isAwaited)) return false;
    this.#open = again;
    for (const open of again) open.due = this.#commandPriority();
    return true;
  }

  /** Fires the next timer. Returns false once `patienceRounds` rounds have passed since a command. */
  #fireInRounds(): boolean {
    const timers = this.#timers();
    this.#round = this.#round.filter((timer) => timers.includes(timer));
    if (this.#round.length === 0) {
      if (this.#idleRounds >= patienceRounds) return false;
      this.#idleRounds++;
      // A fixed order lets sequential runs share the cached steps of their start-up.
      const { isSequential } = this.#script.policy;
      this.#round = isSequential ? timers.toReversed() : [...this.#prng.shuffle(timers)];
    }
    const timer = this.#round.pop();
    if (timer === undefined) return false;
    this.#take(this.#system.input(timer).process, [timer], []);
    return true;
  }

  /** Consumes a batch, with a duplicate or a restart if one is due. */
  #take(process: number, inputs: readonly number[], sends: readonly number[]): void {
    const system = this.#system;
    const before = this.#state;
    const target = this.#dueRestart(process, inputs);
    const within = this.#script.policy.restarts === 'between steps' ? null : target;
    // The first transition completes the step. In the others, the restart interrupts it.
    const [whole, ...interrupted] = transitionsConsuming(system, before, process, inputs, within);
    if (whole === undefined) return;
    const isInterrupted = interrupted.length > 0 && this.#prng.chance(0.7);
    const { move, next } = isInterrupted ? this.#prng.pick(interrupted) : whole;
    for (const input of inputs) this.#due.delete(input);
    const first = at(inputs, 0);
    const mayDuplicate =
      move.kind === 'take' && target === null && canDuplicate(system.input(first));
    if (mayDuplicate && this.#happens(this.#script.policy.duplicate)) {
      const doubled = { ...next, flight: mergeSorted(next.flight, [first]) };
      this.#due.set(first, this.#priority({ isSlow: true }));
      this.#follow({ move: { ...move, duplicated: first }, next: doubled, sends });
    } else this.#follow({ move, next, sends });
    if (target === null) return;
    for (const restart of transitionsCrashing(system, this.#state, target)) this.#follow(restart);
  }

  /** Counts down to the next restart. It hits the process that takes the step. */
  #dueRestart(process: number, inputs: readonly number[]): CrashTarget | null {
    if (this.#restartAfter === null) return null;
    const isAtFlush = this.#script.policy.restarts === 'at a flush';
    if (isAtFlush && !this.#flushes(process, inputs)) return null;
    if (!isAtFlush && this.#restartAfter > 0) {
      this.#restartAfter--;
      return null;
    }
    this.#restartAfter = null;
    const targets = this.#options.restarts.filter(({ processes }) => processes.includes(process));
    return targets.length === 0 ? null : this.#prng.pick(targets);
  }

  #flushes(process: number, inputs: readonly number[]): boolean {
    const system = this.#system;
    const local = at(this.#state.nodes, process);
    const { next } = system.advance(process, local, inputs.toSorted(compareNumbers));
    const before = system.localState(local)?.disk ?? [];
    const after = system.localState(next)?.disk ?? [];
    // Equal fact sets are shared (state-store.ts).
    return before.some((facts, index) => facts !== after[index]);
  }

  #follow(transition: Transition): void {
    const { emitted } = this.#state;
    this.#transitions.push(transition);
    this.#state = transition.next;
    if (emitted === transition.next.emitted) return;
    for (const { output } of newOutputs(emitted, transition.next.emitted)) {
      const { client, channel, fact } = this.#system.clients.output(output);
      const index = this.#open.findIndex(
        ({ command, attempts }) =>
          attempts > 0 && command.client === client && (command.isAnswer?.(channel, fact) ?? true),
      );
      if (index < 0) continue;
      this.#open.splice(index, 1);
      this.#answered++;
    }
  }

  #happens(probability: number): boolean {
    return probability > 0 && (probability >= 1 || this.#prng.chance(probability));
  }
}
