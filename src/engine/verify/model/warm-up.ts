/**
 * Deterministic prefixes that move a program past its start-up, so that a small scope covers the
 * handling of commands. They depend only on logical members, so a plan and its original warm up
 * alike.
 *
 * `warmUp` fires the timers of member 0 of each role and delivers all messages, for several rounds.
 * This elects a stable leader. `advanceToTimeout` then fires the other members' timers for as long
 * as they change state without sending, so that one more firing starts a leader change. With more
 * than one leader term, that change takes place and member 1 leads next. This exposes bugs in the
 * state that a leader keeps from an earlier term.
 */
import { defined } from '../../../base/assert.ts';
import type { Place } from './engine.ts';
import { type GlobalState, stopped, unused } from './global-state.ts';
import { type LocalRun, sendsNothing } from './local-steps.ts';
import type { Scope } from './scope.ts';
import { type System, withoutMessage } from './system.ts';

/** The maximum number of deliveries after one timer firing. */
const deliveriesMax = 2_000;

/**
 * A state of the warm-up, with the local runs that produced it. The warm-up uses none of the
 * search's budget.
 */
export interface WarmUpState {
  readonly state: GlobalState;
  readonly runs: readonly LocalRun[];
}

export type WarmUpOptions = Pick<Scope, 'warmUpRounds' | 'turns'>;

/** Returns every state of the warm-up, starting with the initial state. */
export function warmUp(
  system: System,
  { warmUpRounds, turns }: WarmUpOptions,
): readonly WarmUpState[] {
  let path = [start(system)];
  for (let term = 0; term < turns; term++) {
    if (term > 0) path = advanceToTimeout(system, path, term - 1);
    for (let round = 0; round < warmUpRounds; round++) {
      for (const [process, place] of system.engine.places.entries()) {
        if (!isMemberIndex(place, term)) continue;
        for (const timer of place.timers) fire(system, path, process, timer);
      }
    }
  }
  return path.map(withFreshBudget);
}

/** Returns whether the process belongs to the member with this index in its role. */
function isMemberIndex({ origin }: Place, member: number): boolean {
  return origin.endsWith(` ${member}`);
}

function start(system: System): WarmUpState {
  const runs = [...system.engine.places.keys()].map((process): LocalRun => {
    return { process, local: system.fresh(process), batch: [], ticks: null };
  });
  return { state: system.start(), runs };
}

function withFreshBudget({ state, runs }: WarmUpState): WarmUpState {
  return { state: { ...state, used: unused }, runs };
}

/**
 * Extends the path until the timers of all members except those with index `leader` are about to
 * send.
 */
export function advanceToTimeout(
  system: System,
  path: readonly WarmUpState[],
  leader: number,
): WarmUpState[] {
  const longer = [...path];
  for (const [process, place] of system.engine.places.entries()) {
    if (isMemberIndex(place, leader)) continue;
    for (let round = 0; round < waitingRoundsMax; round++) {
      const { state } = last(longer);
      const local = defined(state.nodes[process], 'a process of the global state');
      const silent = system.ownInputs(process, local).find((input) => {
        if (system.input(input).kind !== 'timer') return false;
        const step = system.advance(process, local, [input]);
        return sendsNothing(step) && step.next !== local;
      });
      if (silent === undefined) break;
      appendStep(system, longer, state, process, silent);
    }
  }
  return longer.map(withFreshBudget);
}

/** The maximum number of silent timer firings per process. */
const waitingRoundsMax = 8;

/** Fires a timer, and delivers messages until none is in flight. */
function fire(system: System, path: WarmUpState[], process: number, timer: string): void {
  const local = defined(last(path).state.nodes[process], 'a process of the global state');
  const input = system.ownInputs(process, local).find((id) => {
    const info = system.input(id);
    return info.kind === 'timer' && info.timer === timer;
  });
  if (input === undefined) return;
  appendStep(system, path, last(path).state, process, input);
  for (let delivered = 0; delivered < deliveriesMax; delivered++) {
    const { state } = last(path);
    const next = state.flight[0] ?? state.queued[0];
    if (next === undefined) return;
    appendStep(system, path, withoutMessage(state, next), system.input(next).process, next);
  }
}

function appendStep(
  system: System,
  path: WarmUpState[],
  state: GlobalState,
  process: number,
  input: number,
): void {
  const local = defined(state.nodes[process], 'a process of the global state');
  if (local === stopped) {
    path.push({ state, runs: [] });
    return;
  }
  const batch = [input];
  const step = system.advance(process, local, batch);
  const next = system.applied(state, process, step.next, step);
  path.push({ state: next, runs: [{ process, local, batch, ticks: null }] });
}

function last(path: readonly WarmUpState[]): WarmUpState {
  return defined(path.at(-1), 'the path has its start');
}
