/**
 * Finds a history of the plan in the original by using the plan's run as a hint. Each member of the
 * original first tries to consume its inputs in the order and the batches in which the plan's
 * member did, and backtracks when an output differs.
 *
 * Every step is a legal step of the original, so a match is certain. A failure shows nothing.
 */
import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { compareNumbers, sortedBy } from '../../../base/order.ts';
import { channelNamed } from '../../../language/ir/schema.ts';
import { keyOfFact } from '../../exec/value.ts';
import { getOrCompute } from '../model/caches.ts';
import type { CrashTarget } from '../model/crash.ts';
import { originsOf, processesOfMembers } from '../model/faults.ts';
import type { GlobalState } from '../model/global-state.ts';
import { mergeSorted } from '../model/sorted-lists.ts';
import type { System } from '../model/system.ts';
import {
  canDuplicate,
  type Transition,
  transitionsConsuming,
  transitionsCrashing,
} from '../model/transitions.ts';
import type { Systems } from '../search/configuration.ts';
import {
  type HistoryAnswer,
  type HistoryGoal,
  type Strategy,
  searchHistory,
} from './history-search.ts';

/** What a run of the plan did, in terms of the original. Times are indices of the plan's steps. */
export interface Hints {
  /** The times at which each input was consumed, by `inputKey`. */
  readonly times: ReadonlyMap<string, readonly number[]>;
  readonly crashes: readonly { readonly time: number; readonly target: CrashTarget }[];
  /** The number of times that a member consumed a duplicable message again. */
  readonly repeats: number;
}

/**
 * Projects a run of the plan onto the original. With `forwarded`, a message counts as consumed when
 * its member last passes the same fact on internally, which is how a relay behaves.
 */
export function hintsOf(
  systems: Systems,
  transitions: readonly Transition[],
  moment: 'received' | 'forwarded',
): Hints {
  const { plan } = systems;
  const times = new Map<string, number[]>();
  const counts = new Map<number, number>();
  // For each fact that a member has received: where its time is stored, so that it can be moved.
  const holders = new Map<string, { readonly list: number[]; readonly index: number }>();
  const consumed = new Set<string>();
  let repeats = 0;
  for (const [time, { move }] of transitions.entries()) {
    for (const input of move.kind === 'take' ? move.inputs : []) {
      const info = plan.input(input);
      const key = inputKey(plan, input);
      const count = (counts.get(input) ?? 0) + 1;
      counts.set(input, count);
      if (canDuplicate(info) && consumed.has(key)) repeats++;
      consumed.add(key);
      const list = getOrCompute(times, key, () => []);
      // The copies of a broadcast to all partitions are one message of the original.
      if (count <= list.length) continue;
      list.push(time);
      if (moment === 'received' || info.kind !== 'message') continue;
      const fact = `${plan.place(info.process).origin} ${count} ${keyOfFact(info.fact)}`;
      const holder = holders.get(fact);
      if (holder !== undefined && info.internal) holder.list[holder.index] = time;
      else holders.set(fact, { list, index: list.length - 1 });
    }
  }
  return { times, crashes: crashesOf(systems, transitions), repeats };
}

/** Maps each crash of the plan to a crash of the corresponding members of the original. */
function crashesOf(
  { original, plan }: Systems,
  transitions: readonly Transition[],
): Hints['crashes'] {
  return transitions.flatMap(({ move }, time) => {
    if (move.kind !== 'crash') return [];
    const processes = processesOfMembers(original, originsOf(plan, move.target.processes));
    return processes.length > 0 ? [{ time, target: { processes, how: move.target.how } }] : [];
  });
}

const keyCaches = new WeakMap<System, string[]>();

/** Names an input in a way that a plan and its original share. */
function inputKey(system: System, input: number): string {
  const cache = keyCaches.get(system) ?? [];
  keyCaches.set(system, cache);
  const known = cache[input];
  if (known !== undefined) return known;
  const info = system.input(input);
  const { origin } = system.place(info.process);
  const name = info.kind === 'message' ? info.channel.name : '';
  const key = `${origin} ${name} ${info.kind === 'timer' ? info.timer : keyOfFact(info.fact)}`;
  cache[input] = key;
  return key;
}

/** Searches the runs of the original that are close to the hints. */
export function replayWithHints(
  systems: Systems,
  goal: HistoryGoal,
  hints: Hints,
  work: number,
): HistoryAnswer {
  return searchHistory(systems.original, goal, new HintedStrategy(systems, hints), work);
}

/** An input that the original could consume, with the time at which the plan did. */
interface Candidate {
  readonly input: number;
  readonly process: number;
  readonly time: number;
  /** True for a message that is no longer in flight, so that the network must duplicate it. */
  readonly isDuplicate: boolean;
}

/** The times of inputs without a hint. Those that the plan cannot have go first. */
const beforeAllHints = -1;
const afterAllHints = Number.POSITIVE_INFINITY;

function isHinted({ time }: Candidate): boolean {
  return time > beforeAllHints && time < afterAllHints;
}

class HintedStrategy implements Strategy {
  readonly unseenMax: number;
  readonly #original: System;
  readonly #plan: System;
  readonly #hints: Hints;
  /** How often the current path has consumed each input, by `inputKey`. */
  readonly #used = new Map<string, number>();
  /** The duplicable messages that the current path has consumed and that the plan saw again. */
  readonly #repeatable: number[] = [];

  constructor({ original, plan }: Systems, hints: Hints) {
    this.#original = original;
    this.#plan = plan;
    this.#hints = hints;
    // A crash of the plan can lose an output on its way between two processes of a member.
    this.unseenMax = 3 * hints.crashes.length;
  }

  readonly undelivered = ({ flight, queued }: GlobalState): readonly number[] => [
    ...flight,
    ...queued,
  ];

  readonly successors = (state: GlobalState): Iterable<GlobalState> => this.#successors(state);

  *#successors(state: GlobalState): Iterable<GlobalState> {
    const system = this.#original;
    const candidates = this.#candidates(state);
    const crash = this.#hints.crashes[state.used.crashes];
    const crashed = (from: GlobalState): readonly GlobalState[] =>
      crash === undefined
        ? []
        : transitionsCrashing(system, from, crash.target).map(({ next }) => next);
    const isCrashNext = crash !== undefined && crash.time < (candidates[0]?.time ?? afterAllHints);
    if (isCrashNext) yield* crashed(state);
    for (const batch of batchesOf(candidates)) {
      const { process, time } = at(batch, 0);
      const copies = batch.flatMap(({ input, isDuplicate }) => (isDuplicate ? [input] : []));
      const flight = mergeSorted(state.flight, copies.sort(compareNumbers));
      // `sent` is otherwise unused here. It tells apart equal states at different hints.
      const sent = state.sent + batch.filter(isHinted).length;
      const inputs = batch.map(({ input }) => input);
      const target = crash?.target.processes.includes(process) === true ? crash.target : null;
      const from = { ...state, flight, sent };
      const [whole, ...cut] = transitionsConsuming(system, from, process, inputs, target);
      const steps = whole === undefined ? [] : [whole.next];
      const interrupted = cut.flatMap(({ next }) => crashed(next));
      const crashesRightAfter = crash?.time === time + 1;
      this.#count(inputs, 1);
      yield* crashesRightAfter ? [...interrupted, ...steps] : [...steps, ...interrupted];
      this.#count(inputs, -1);
    }
    if (!isCrashNext) yield* crashed(state);
  }

  #count(inputs: readonly number[], change: 1 | -1): void {
    for (const input of inputs) {
      const key = inputKey(this.#original, input);
      this.#used.set(key, (this.#used.get(key) ?? 0) + change);
      const isRepeated = (this.#hints.times.get(key)?.length ?? 0) > 1;
      if (!isRepeated || !canDuplicate(this.#original.input(input))) continue;
      if (change > 0) this.#repeatable.push(input);
      else this.#repeatable.pop();
    }
  }

  /** Returns the inputs that the original could consume, earliest first. */
  #candidates({ nodes, flight, queued }: GlobalState): readonly Candidate[] {
    const system = this.#original;
    const pending = new Set([...flight, ...queued]);
    const timers = nodes.flatMap((local, process) => system.ownInputs(process, local));
    const candidates: Candidate[] = [];
    for (const input of new Set([...pending, ...timers, ...this.#repeatable])) {
      const info = system.input(input);
      const key = inputKey(system, input);
      const hinted = this.#hints.times.get(key)?.[this.#used.get(key) ?? 0];
      if (hinted === undefined && !pending.has(input)) continue;
      const isDuplicate = info.kind === 'message' && !pending.has(input);
      const time = hinted ?? (this.#hasCounterpart(input) ? afterAllHints : beforeAllHints);
      candidates.push({ input, process: info.process, time, isDuplicate });
    }
    return sortedBy(candidates, ({ time }) => time);
  }

  /** Returns whether the plan has the message's channel, with all its columns. */
  #hasCounterpart(input: number): boolean {
    const info = this.#original.input(input);
    if (info.kind !== 'message') return true;
    const channel = channelNamed(this.#plan.engine.program, info.channel.name);
    return channel?.columns.length === info.channel.columns.length;
  }
}

/** Yields the hinted batches, each followed by its single inputs, and then all inputs at once. */
function* batchesOf(candidates: readonly Candidate[]): Iterable<readonly Candidate[]> {
  for (const batch of groupBy(candidates, ({ process, time }) => `${process} ${time}`).values()) {
    if (batch.length > 1 && isHinted(at(batch, 0))) yield batch;
    for (const single of batch) yield [single];
  }
  for (const batch of groupBy(candidates, ({ process }) => process).values()) {
    if (batch.length > 1) yield batch;
  }
}
