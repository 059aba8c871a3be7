/**
 * Searches the original depth first for a run with one long history of the plan.
 *
 * Unlike the searches of the model checker (specification.ts), `searchAllRuns` does not bound timer
 * firings, losses or the size of a batch. Its answer `no` therefore holds for a history of any
 * length, with the given crashes and duplicates. If the runs are too many, the answer is `unknown`.
 */
import { at } from '../../../base/assert.ts';
import type { CrashTarget } from '../model/crash.ts';
import { type GlobalState, GlobalStateTable } from '../model/global-state.ts';
import type { HistoryEvent } from '../model/history-event.ts';
import { mergeSorted, without } from '../model/sorted-lists.ts';
import { type System, withMessage } from '../model/system.ts';
import {
  firstEager,
  type Transition,
  transitionsOf,
  transitionsWithin,
} from '../model/transitions.ts';
import { fairRun } from './fair-run.ts';

/** What a run of the original must match. */
export interface HistoryGoal {
  readonly events: readonly HistoryEvent[];
  /**
   * If not null, the run must also be complete: it has no other output, delivers every message, and
   * produces no output in this many rounds of timers.
   */
  readonly quietRounds: number | null;
}

export interface HistoryAnswer {
  /** `fails` means that the original can stop with a runtime error, after which anything goes. */
  readonly kind: 'yes' | 'fails' | 'no' | 'unknown';
  /** The length of the longest prefix of the history that was matched. */
  readonly matched: number;
}

/** The part of the original's runs that a search follows. */
export interface Strategy {
  /**
   * Yields the successors of a state that has matched `position` events. It is resumed only after
   * the last successor has been searched. `depthOf` gives the index of a state on the current path,
   * or -1.
   */
  readonly successors: (
    state: GlobalState,
    position: number,
    depthOf: (next: GlobalState) => number,
  ) => Iterable<GlobalState>;
  /** The number of outputs beyond the history that a run may have. Clients never received them. */
  readonly unseenMax: number;
  /** Returns the messages that a complete run would still have to deliver. */
  readonly undelivered: (state: GlobalState) => readonly number[];
}

/** Follows a strategy until the goal is met or `System.work` has grown by `work`. */
export function searchHistory(
  system: System,
  { events, quietRounds }: HistoryGoal,
  { successors, unseenMax, undelivered }: Strategy,
  work: number,
): HistoryAnswer {
  const workMax = system.work + work;
  const table = new GlobalStateTable(system.engine.places.length);
  const keyOf = (state: GlobalState, position: number): number =>
    table.idOf(state) * (events.length + 1) + position;
  const outputs = events.flatMap((event) => (event.kind === 'output' ? [event.output] : []));
  outputs.sort((a, b) => a - b);
  const seen = new Set<number>();
  const onPath = new Map<number, number>();
  // The bottom frame has no state of its own, and so a key that no state has.
  const stack: { key: number; position: number; rest: Iterator<GlobalState> }[] = [
    { key: -1, position: 0, rest: [system.start()].values() },
  ];
  let matched = 0;
  for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
    if (system.work > workMax) return { kind: 'unknown', matched };
    const next = top.rest.next();
    if (next.done === true) {
      onPath.delete(top.key);
      stack.pop();
      continue;
    }
    system.work += 2;
    if (system.clients.includesFailure(next.value.emitted)) return { kind: 'fails', matched };
    const unseen = without(next.value.emitted, outputs);
    if (unseen.length > unseenMax) continue;
    // Without a limit, unseen outputs do not matter, and forgetting them merges states.
    const forgets = unseen.length > 0 && unseenMax === Number.POSITIVE_INFINITY;
    const emitted = forgets ? without(next.value.emitted, unseen) : next.value.emitted;
    const { state, position } = advanced(system, { ...next.value, emitted }, top.position, events);
    matched = Math.max(matched, position);
    const key = keyOf(state, position);
    if (seen.has(key)) continue;
    seen.add(key);
    if (position === events.length) {
      if (quietRounds === null) return { kind: 'yes', matched };
      const isDrained = undelivered(state).length === 0;
      const drained = { ...state, flight: [], queued: [] };
      if (isDrained && fairRun(system, drained, quietRounds) !== 'no')
        return { kind: 'yes', matched };
    }
    onPath.set(key, onPath.size);
    const rest = successors(state, position, (each) => onPath.get(keyOf(each, position)) ?? -1);
    stack.push({ key, position, rest: rest[Symbol.iterator]() });
  }
  return { kind: 'no', matched };
}

/** Consumes the events that need no step: sends, and outputs that the state has already sent. */
function advanced(
  system: System,
  from: GlobalState,
  start: number,
  events: readonly HistoryEvent[],
): { readonly state: GlobalState; readonly position: number } {
  let state = from;
  let position = start;
  for (let event = events[position]; event !== undefined; event = events[++position]) {
    if (event.kind === 'send') {
      const input = system.inputOfSend(event.send);
      if (input !== null) state = withMessage(system, state, input);
    } else {
      const first = state.emitted.indexOf(event.output);
      if (first < 0 || state.emitted[first + event.count - 1] !== event.output) break;
    }
  }
  return { state, position };
}

/** The faults that the original may suffer. */
export interface FaultAllowance {
  readonly crashes: readonly CrashTarget[];
  /** Returns the number of duplicates allowed so far, given the number of events matched. */
  readonly duplicates: (position: number) => number;
}

/** A process with more pending inputs has too many batches to enumerate. */
const pendingMax = 9;

/** Searches every run of the original that could match the goal. */
export function searchAllRuns(
  system: System,
  goal: HistoryGoal,
  { crashes, duplicates }: FaultAllowance,
  work: number,
): HistoryAnswer {
  // Periodic timers can send any number of copies of a message. More copies than duplicates can
  // explain stand for an unlimited supply, which only adds runs and so keeps the answer `no` sound.
  const manyCopies = duplicates(goal.events.length) + 3;
  const hasTimers = system.engine.places.some(({ timers }) => timers.length > 0);
  const unlimitedIn = ({ flight }: GlobalState): readonly number[] =>
    hasTimers ? flight.filter((input, index) => flight[index + manyCopies - 1] === input) : [];
  const copiesOf = (inputs: readonly number[]): readonly number[] =>
    inputs.flatMap((input) => Array.from({ length: manyCopies }, () => input));
  const limitedInFlight = (state: GlobalState, unlimited: readonly number[]): readonly number[] =>
    unlimited.length === 0
      ? state.flight
      : state.flight.filter((input) => !unlimited.includes(input));
  const isComplete = goal.quietRounds !== null;
  let isTruncated = false;
  /** For each state on the current path, whether it follows only an eager delivery. */
  const isEager: boolean[] = [];
  function* successors(
    state: GlobalState,
    position: number,
    depthOf: (next: GlobalState) => number,
  ): Iterable<GlobalState> {
    if (mostPending(system, state) > pendingMax) {
      isTruncated = true;
      return;
    }
    const timers = { firings: pendingMax, expiries: pendingMax, firingMember: null };
    const faults = { duplicates: duplicates(position), losses: 0, crashes: crashes.length };
    const bounds = { ...timers, ...faults, batch: pendingMax };
    const environment = { bounds, crashes, choices: [], free: () => !isComplete };
    const before = unlimitedIn(state);
    const normalized = ({ next }: Transition): GlobalState => {
      const unlimited = [...new Set([...before, ...unlimitedIn(next)])].sort((a, b) => a - b);
      const flight = mergeSorted(limitedInFlight(next, unlimited), copiesOf(unlimited));
      return { ...next, flight, used: { ...next.used, firings: 0, expiries: 0 } };
    };
    let list = transitionsOf(system, state, environment).list.map(normalized);
    // A cycle of eager deliveries would postpone the other messages forever.
    const closesCycle = (depth: number): boolean => depth >= 0 && !isEager.includes(false, depth);
    const hasEager = firstEager(system, state, crashes) !== null;
    const isCyclic = hasEager && list.map(depthOf).some(closesCycle);
    if (isCyclic) {
      list = transitionsWithin(system, state, environment, state.nodes.keys()).list.map(normalized);
    }
    isEager.push(hasEager && !isCyclic);
    yield* list;
    isEager.pop();
  }
  const strategy: Strategy = {
    successors,
    unseenMax: isComplete ? 0 : Number.POSITIVE_INFINITY,
    undelivered: (state) => [...limitedInFlight(state, unlimitedIn(state)), ...state.queued],
  };
  const answer = searchHistory(system, goal, strategy, work);
  return answer.kind === 'no' && isTruncated ? { ...answer, kind: 'unknown' } : answer;
}

/** Returns the largest number of inputs that are pending at one process. */
function mostPending(system: System, { nodes, flight, queued }: GlobalState): number {
  const counts = nodes.map((local, process) => system.ownInputs(process, local).length);
  for (const input of [...new Set(flight), ...queued]) {
    const { process } = system.input(input);
    counts[process] = at(counts, process) + 1;
  }
  return Math.max(0, ...counts);
}
