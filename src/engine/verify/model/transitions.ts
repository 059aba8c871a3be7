/**
 * The successor function of the model checker: the enabled transitions of a global state, in a
 * deterministic order.
 */
import { at } from '../../../base/assert.ts';
import { getOrCompute } from './caches.ts';
import { bitOf, type SendChoice } from './client-interface.ts';
import { applyCrash, type CrashTarget, dropUndeliverable, isWholeMember } from './crash.ts';
import { type GlobalState, stopped, type Used } from './global-state.ts';
import { type InputInfo, sendsNothing } from './local-steps.ts';
import { mergeSorted } from './sorted-lists.ts';
import { subsetsUpTo } from './subsets.ts';
import { heads, type System, streamOf } from './system.ts';

/** The maximum numbers of timer firings and faults in one run. */
export interface Bounds {
  readonly firings: number;
  /** Firings of per-fact timers. */
  readonly expiries: number;
  /** The member whose periodic timers may fire. Null allows all members. */
  readonly firingMember: string | null;
  readonly duplicates: number;
  readonly losses: number;
  readonly crashes: number;
  /** The maximum number of messages and timers that one tick consumes. */
  readonly batch: number;
}

/** What clients, timers and faults may do in a search. */
export interface Environment {
  readonly bounds: Bounds;
  readonly crashes: readonly CrashTarget[];
  /**
   * The commands that clients may send. It is empty for the original, whose commands come from the
   * plan's history.
   */
  readonly choices: readonly SendChoice[];
  /**
   * If true, losing an unordered message is an explicit transition. By default the message just
   * stays in flight, which clients cannot distinguish from a loss.
   */
  readonly losesInFlight?: boolean;
  /**
   * Selects the messages that a lossy stream may drop without limit. They cannot just stay in
   * flight, because they would block their stream.
   */
  readonly free?: (message: InputInfo, state: GlobalState) => boolean;
}

export const noDuplicate = -1;

/** The label of a transition: a process consumes a batch, a message is lost, or a crash occurs. */
type Move =
  | {
      readonly kind: 'take';
      readonly process: number;
      readonly inputs: readonly number[];
      /** The message that leaves a duplicate in flight, or `noDuplicate`. */
      readonly duplicated: number;
      /** The crash that interrupts this step before the process settles, or null. */
      readonly crash: CrashTarget | null;
      /** The number of ticks executed before that crash. Null if the process settles. */
      readonly ticks: number | null;
    }
  | { readonly kind: 'lose'; readonly input: number }
  | { readonly kind: 'crash'; readonly target: CrashTarget };

export interface Transition {
  readonly move: Move;
  readonly next: GlobalState;
  /**
   * The commands that clients send in this step. A command is consumed at the moment it is sent.
   */
  readonly sends: readonly number[];
}

/** Maps each transition of a run, together with the state before it. */
export function mapSteps<T>(
  start: GlobalState,
  transitions: readonly Transition[],
  map: (before: GlobalState, transition: Transition) => T,
): readonly T[] {
  return transitions.map((step, index) => map(transitions[index - 1]?.next ?? start, step));
}

export interface Transitions {
  readonly list: readonly Transition[];
  /** True if a bound suppressed a transition. */
  readonly bounded: boolean;
}

/**
 * Returns the enabled transitions. If a message can be delivered eagerly, only its transitions are
 * returned.
 */
export function transitionsOf(
  system: System,
  state: GlobalState,
  environment: Environment,
): Transitions {
  const eager = firstEager(system, state, environment.crashes);
  if (eager === null) return transitionsWithin(system, state, environment, state.nodes.keys());
  const context = contextOf(system, state, environment);
  take(context, eager.process, [{ input: eager.input, from: 'flight', choice: null }]);
  lose(context, eager.input, 'flight');
  return context;
}

/** Returns every step of the given processes and every fault, without eager delivery. */
export function transitionsWithin(
  system: System,
  state: GlobalState,
  environment: Environment,
  processes: Iterable<number>,
): Transitions {
  const context = contextOf(system, state, environment);
  const waiting = waitingInputs(context);
  for (const process of processes) {
    const local = at(state.nodes, process);
    if (system.isCrashing(local)) continue;
    const inputs = waiting.get(process) ?? [];
    const isInternal = ({ input }: Waiting): boolean => {
      const info = system.input(input);
      return info.kind === 'message' && info.internal;
    };
    const isCutOff = system.hasLostFlush(state, process);
    takeBatches(context, process, isCutOff ? inputs.filter(isInternal) : inputs);
  }
  for (const input of heads(system, state.queued)) lose(context, input, 'queue');
  if (environment.losesInFlight === true) {
    for (const input of new Set(state.flight)) lose(context, input, 'flight');
  }
  for (const target of environment.crashes) crash(context, target);
  return context;
}

/**
 * Returns the ample set of a closed set of processes (ample-sets.ts): all their steps, and the loss
 * of each message pending there.
 */
export function transitionsAt(
  system: System,
  state: GlobalState,
  environment: Environment,
  { processes, isFree }: Chosen,
): Transitions {
  const context = contextOf(system, state, environment);
  const waiting = waitingInputs(context);
  for (const process of processes) {
    const here = waiting.get(process) ?? [];
    takeBatches(context, process, here);
    for (const { input, from } of here) {
      if (from !== 'flight') continue;
      if (isFree(input)) loseForFree(context, input, from);
      else lose(context, input, from);
    }
  }
  for (const input of heads(system, state.queued)) {
    if (processes.includes(system.input(input).process)) lose(context, input, 'queue');
  }
  return context;
}

/**
 * Returns the ample set of one message (ample-sets.ts). Its delivery comes first, followed by its
 * duplication and its loss.
 */
export function transitionsTaking(
  system: System,
  state: GlobalState,
  environment: Environment,
  message: { readonly input: number; readonly isFree: boolean },
): Transitions {
  const context = contextOf(system, state, environment);
  const { input, isFree } = message;
  const from = streamOf(system, input) < 0 ? 'flight' : 'queue';
  const waiting: Waiting = { input, from, choice: null };
  take(context, system.input(input).process, [waiting]);
  if (from === 'flight' && isFree) loseForFree(context, input, from);
  else lose(context, input, from);
  return context;
}

/** No bound applies to the steps that a caller chooses itself, and nothing is duplicated. */
function chosenContext(system: System, state: GlobalState, crash: CrashTarget | null): Context {
  const environment = { bounds: unbounded, crashes: crash === null ? [] : [crash], choices: [] };
  return contextOf(system, state, environment);
}

function contextOf(system: System, state: GlobalState, environment: Environment): Context {
  return { system, state, environment, list: [], bounded: false };
}

const unbounded: Bounds = {
  firings: Number.POSITIVE_INFINITY,
  expiries: Number.POSITIVE_INFINITY,
  firingMember: null,
  duplicates: 0,
  losses: 0,
  crashes: Number.POSITIVE_INFINITY,
  batch: Number.POSITIVE_INFINITY,
};

/**
 * Returns the step in which a process consumes these pending inputs, followed by each way in which
 * `crash` can interrupt it. Returns nothing if a stream or a sequential role forbids the batch, or
 * if timers have no effect.
 */
export function transitionsConsuming(
  system: System,
  state: GlobalState,
  process: number,
  inputs: readonly number[],
  crash: CrashTarget | null,
): readonly Transition[] {
  if (inputs.length > 1 && system.place(process).sequential) return [];
  const context = chosenContext(system, state, crash);
  const batch = inputs.map((input): Waiting => {
    if (system.input(input).kind !== 'message') return { input, from: 'own', choice: null };
    return { input, from: streamOf(system, input) < 0 ? 'flight' : 'queue', choice: null };
  });
  if (state.queued.length === 0 || isPossible(context, batch)) take(context, process, batch);
  return context.list;
}

/** Returns the transition in which the target crashes, or completes its crash in mid-step. */
export function transitionsCrashing(
  system: System,
  state: GlobalState,
  target: CrashTarget,
): readonly Transition[] {
  const context = chosenContext(system, state, target);
  crash(context, target);
  return context.list;
}

/** Drops a message without counting it against the loss bound. */
function loseForFree(context: Context, input: number, from: 'flight' | 'queue'): void {
  const next = withoutBatch(context.system, context.state, [{ input, from, choice: null }]);
  context.list.push({ move: { kind: 'lose', input }, next, sends: [] });
}

interface Chosen {
  readonly processes: readonly number[];
  readonly isFree: (input: number) => boolean;
}

interface Context {
  readonly system: System;
  readonly state: GlobalState;
  readonly environment: Environment;
  readonly list: Transition[];
  bounded: boolean;
}

/** An input that a process can consume. `choice` is an unsent command, `own` a timer or expiry. */
interface Waiting {
  readonly input: number;
  readonly from: 'flight' | 'queue' | 'choice' | 'own';
  readonly choice: SendChoice | null;
}

function waitingInputs(context: Context): ReadonlyMap<number, readonly Waiting[]> {
  const { system, state, environment } = context;
  const waiting = new Map<number, Waiting[]>();
  const add = (process: number, each: Waiting): void => {
    getOrCompute(waiting, process, () => []).push(each);
  };
  for (const [index, input] of state.flight.entries()) {
    if (input === state.flight[index - 1]) continue;
    add(system.input(input).process, { input, from: 'flight', choice: null });
  }
  for (const input of state.queued) {
    add(system.input(input).process, { input, from: 'queue', choice: null });
  }
  for (const choice of environment.choices) {
    if (bitOf(state.sent, choice) === 0) continue;
    const input = system.inputOfSend(choice.send);
    if (input !== null) add(system.input(input).process, { input, from: 'choice', choice });
  }
  for (const [process, local] of state.nodes.entries()) {
    for (const input of system.ownInputs(process, local)) {
      add(process, { input, from: 'own', choice: null });
    }
  }
  return waiting;
}

function takeBatches(context: Context, process: number, waiting: readonly Waiting[]): void {
  const { sequential } = context.system.place(process);
  const batchMax = sequential ? 1 : context.environment.bounds.batch;
  if (waiting.length > batchMax && !sequential) context.bounded = true;
  for (const batch of subsetsUpTo(waiting, batchMax)) {
    if (!hasCopies(batch) && isPossible(context, batch)) take(context, process, batch);
  }
}

/**
 * Copies of one message never share a batch, because they would merge into one fact, which equals
 * the loss of a copy.
 */
function hasCopies(batch: readonly Waiting[]): boolean {
  const inputs = new Set(batch.map((each) => each.input));
  return inputs.size < batch.length;
}

function mayCrash({ state, environment }: Context, process: number): boolean {
  const { crashes, bounds } = environment;
  return (
    state.used.crashes < bounds.crashes && crashes.some((each) => each.processes.includes(process))
  );
}

/**
 * Returns whether a batch respects stream order and the timer bounds, and sends no command too
 * often.
 */
function isPossible(context: Context, batch: readonly Waiting[]): boolean {
  if (exceedsTimerBounds(context, batch)) {
    context.bounded = true;
    return false;
  }
  return !sendsTooOften(context, batch) && keepsStreamOrder(context, batch);
}

function exceedsTimerBounds(context: Context, batch: readonly Waiting[]): boolean {
  const { system, state } = context;
  const { bounds } = context.environment;
  let { firings, expiries } = state.used;
  for (const { input } of batch) {
    const { kind, process } = system.input(input);
    if (kind === 'expiry') expiries++;
    if (kind !== 'timer') continue;
    const { firingMember } = bounds;
    if (firingMember !== null && system.place(process).origin !== firingMember) return true;
    firings++;
  }
  return firings > bounds.firings || expiries > bounds.expiries;
}

/** Returns whether two commands of the batch would consume the same bit of `GlobalState.sent`. */
function sendsTooOften({ state }: Context, batch: readonly Waiting[]): boolean {
  let bits = 0;
  for (const { choice } of batch) {
    const bit = choice === null ? 0 : bitOf(state.sent, choice);
    if ((bits & bit) !== 0) return true;
    bits |= bit;
  }
  return false;
}

/** Returns whether each ordered message of the batch comes with all earlier ones of its stream. */
function keepsStreamOrder({ system, state }: Context, batch: readonly Waiting[]): boolean {
  const inputs = batch.map(({ input }) => input);
  return inputs.every((id) => {
    const stream = streamOf(system, id);
    if (stream < 0) return true;
    const before = state.queued.slice(0, Math.max(state.queued.indexOf(id), 0));
    return before.every((other) => streamOf(system, other) !== stream || inputs.includes(other));
  });
}

function take(context: Context, process: number, batch: readonly Waiting[]): void {
  const { system, state, environment } = context;
  const local = at(state.nodes, process);
  const inputs = inputsOf(batch);
  const step = system.advance(process, local, inputs);
  const hasNoEffect = step.next === local && sendsNothing(step);
  if (hasNoEffect && batch.every(({ from }) => from === 'own')) return;
  const before = withoutBatch(system, state, batch);
  const sends = sendsOf(batch);
  const add = (next: GlobalState, duplicated: number): void => {
    const move: Move = { kind: 'take', process, inputs, duplicated, crash: null, ticks: null };
    context.list.push({ move, next: dropUndeliverable(system, next), sends });
  };
  const next = system.applied(before, process, step.next, step);
  add(next, noDuplicate);
  for (const { input } of batch) {
    if (!canDuplicate(system.input(input))) continue;
    if (state.used.duplicates >= environment.bounds.duplicates) {
      context.bounded = true;
      continue;
    }
    const used = { ...next.used, duplicates: next.used.duplicates + 1 };
    add({ ...next, used, flight: mergeSorted(next.flight, [input]) }, input);
  }
  crashDuring(context, process, batch);
}

function inputsOf(batch: readonly Waiting[]): readonly number[] {
  return batch.map((each) => each.input).sort((a, b) => a - b);
}

function sendsOf(batch: readonly Waiting[]): readonly number[] {
  return batch.map(({ choice }) => choice?.send).filter((send) => send !== undefined);
}

/**
 * Adds the transitions in which the process consumes the batch and crashes after one of its ticks.
 */
function crashDuring(context: Context, process: number, batch: readonly Waiting[]): void {
  const { system, state, environment, list } = context;
  if (!mayCrash(context, process)) return;
  const local = at(state.nodes, process);
  const inputs = inputsOf(batch);
  const before = withoutBatch(system, state, batch);
  for (const target of environment.crashes.filter((each) => each.processes.includes(process))) {
    for (const [tick, stage] of system.stages(process, local, inputs).entries()) {
      const fails = { crash: target, ticks: tick + 1 };
      const move: Move = { kind: 'take', process, inputs, duplicated: noDuplicate, ...fails };
      const add = (after: GlobalState): void => {
        list.push({ move, next: dropUndeliverable(system, after), sends: sendsOf(batch) });
      };
      if (target.how === 'stop') {
        add(applyCrash(system, system.applied(before, process, stopped, stage), target));
        continue;
      }
      // The restart is a later transition. Until then, others can consume what the process sent.
      for (const flush of ['kept', 'lost'] as const) {
        const crashing = system.crashing(process, stage.next, flush);
        const after = system.applied(before, process, crashing, stage);
        add({ ...after, used: { ...after.used, crashes: after.used.crashes + 1 } });
      }
    }
  }
}

function withoutBatch(system: System, state: GlobalState, batch: readonly Waiting[]): GlobalState {
  const flight = state.flight.slice();
  const queued = state.queued.slice();
  let { firings, expiries } = state.used;
  let { sent } = state;
  for (const { input, from, choice } of batch) {
    if (from === 'flight') flight.splice(flight.indexOf(input), 1);
    else if (from === 'queue') queued.splice(queued.indexOf(input), 1);
    else if (choice !== null) sent |= bitOf(state.sent, choice);
    else if (system.input(input).kind === 'timer') firings++;
    else expiries++;
  }
  const { duplicates, losses, crashes } = state.used;
  const used = { firings, expiries, duplicates, losses, crashes };
  return { nodes: state.nodes, used, sent, flight, queued, emitted: state.emitted };
}

export function canDuplicate(info: InputInfo): boolean {
  return info.kind === 'message' && info.channel.flags.duplicating && info.stream < 0;
}

function lose(context: Context, input: number, from: 'flight' | 'queue'): void {
  const { system, state, environment } = context;
  const info = system.input(input);
  if (info.kind !== 'message') return;
  // Streams within a member lose nothing while the member lives, and everything when it crashes.
  const isDown = (target: CrashTarget): boolean =>
    target.processes.includes(info.process) &&
    !(info.internal && isWholeMember(system, target, info.from));
  // After its receiver has crashed, a stream may lose any pending message, even if it is reliable.
  const isCut = state.used.crashes > 0 && environment.crashes.some(isDown);
  const isFree = (): boolean =>
    info.channel.flags.lossy && environment.free?.(info, state) === true;
  if (from === 'queue' && (isCut || isFree())) {
    loseForFree(context, input, from);
    return;
  }
  if (!info.channel.flags.lossy) return;
  if (state.used.losses >= environment.bounds.losses) {
    if (from === 'queue') context.bounded = true;
    return;
  }
  const used: Used = { ...state.used, losses: state.used.losses + 1 };
  const rest = withoutBatch(system, state, [{ input, from, choice: null }]);
  context.list.push({ move: { kind: 'lose', input }, next: { ...rest, used }, sends: [] });
}

function crash(context: Context, target: CrashTarget): void {
  const { system, state, environment } = context;
  const isPending = (local: number): boolean => local !== stopped && system.isCrashing(local);
  // A crash in mid-step has already been counted, and this transition only completes it.
  const midCrash = target.processes.some((process) => isPending(at(state.nodes, process)));
  if (!midCrash && state.used.crashes >= environment.bounds.crashes) return;
  if (target.processes.every((process) => state.nodes[process] === stopped)) return;
  const after = applyCrash(system, state, target);
  const next = midCrash ? { ...after, used: state.used } : after;
  const move: Move = { kind: 'crash', target };
  context.list.push({ move, next: dropUndeliverable(system, next), sends: [] });
}

/**
 * Finds a message that can be delivered at once without losing a history (eager-channels.ts).
 * Returns null if there is none.
 */
export function firstEager(
  system: System,
  state: GlobalState,
  crashes: readonly CrashTarget[],
): { readonly process: number; readonly input: number } | null {
  for (const input of state.flight) {
    const info = system.input(input);
    if (info.kind !== 'message' || !info.eager) continue;
    const { process } = info;
    if (system.isCrashing(at(state.nodes, process))) continue;
    if (crashes.some((target) => mayLose(system, target, info))) continue;
    return { process, input };
  }
  return null;
}

/**
 * Returns whether the crash could lose the message, which an eager delivery would rule out. A crash
 * affects the messages to the crashed process and those sent by its member (faults.ts).
 */
function mayLose(
  system: System,
  target: CrashTarget,
  message: Extract<InputInfo, { readonly kind: 'message' }>,
): boolean {
  return (
    target.processes.includes(message.process) ||
    target.processes.some((process) => system.place(process).group === message.from)
  );
}
