/**
 * The independence check of partial-order reduction (ample-sets.ts): decides whether a message
 * commutes with everything that its receiver can do before consuming it. It explores every local
 * state that the receiver can reach through its timers and the inputs that may arrive, and every
 * batch in each. The answer is no if a work limit is exceeded.
 */
import { defined } from '../../../../base/assert.ts';
import { sortedBy } from '../../../../base/order.ts';
import { BatchMemo } from '../../model/caches.ts';
import { stopped } from '../../model/global-state.ts';
import type { Emission, InputInfo } from '../../model/local-steps.ts';
import { mergeSorted, sameNumbers } from '../../model/sorted-lists.ts';
import { subsetsUpTo } from '../../model/subsets.ts';
import { type System, streamOf } from '../../model/system.ts';
import type { Multiset, Multisets } from './multisets.ts';
import { type Edge, SendBounds } from './send-bounds.ts';

/**
 * The work limit of one process, in batches. Each global state of the search adds
 * `batchesPerGlobalState`.
 */
const initialBatches = 3_000;
const batchesPerGlobalState = 4;

/**
 * The work limit of one query, in batches. A larger query would cover most of its process's
 * behaviour.
 */
const batchesPerQuery = 500;

/** The capacity of the commutation cache, in entries. */
const cacheCapacity = 500_000;

/**
 * Cache key markers for a message that follows the batch or is part of it. They cannot collide with
 * input ids.
 */
const apart = -1;
const together = -2;

/**
 * The maximum number of batches in one local state. With three inputs per tick, it is cubic in the
 * pending inputs.
 */
const batchesPerLocalState = 100;

/**
 * A query: can `process` consume `message` first, given its other inputs and its remaining timer
 * firings?
 */
export interface CommutativityQuery {
  readonly process: number;
  readonly local: number;
  readonly message: number;
  /** The other messages that may arrive. */
  readonly others: Multiset;
  readonly firings: number;
  readonly expiries: number;
}

/** A batch that the process may consume before the message, or that includes it. */
export interface Batch {
  readonly local: number;
  readonly inputs: readonly number[];
}

interface Following {
  readonly batches: readonly Batch[];
  /** The successors that do not consume the message. */
  readonly edges: readonly Edge<CommutativityQuery>[];
}

export class CommutativityChecker {
  readonly #system: System;
  readonly #multisets: Multisets;
  readonly #batchMax: number;
  /** Keyed by query. */
  readonly #following = new Map<string, Following>();
  readonly #refuted = new Set<string>();
  readonly #confirmed = new Set<string>();
  readonly #reported = new Set<string>();
  /** Whether a message and a batch commute in a local state. */
  readonly #same = new BatchMemo<boolean>(cacheCapacity);
  readonly #sends: SendBounds<CommutativityQuery, string>;
  /** The number of batches examined for each process. */
  readonly #spent: number[] = [];
  #globalStates = 0;

  constructor(system: System, multisets: Multisets, batchMax: number) {
    this.#system = system;
    this.#multisets = multisets;
    this.#batchMax = batchMax;
    const edges = (query: CommutativityQuery): Following['edges'] =>
      this.#following.get(keyOf(query))?.edges ?? [];
    this.#sends = new SendBounds(multisets, { keyOf, edges });
  }

  /** Raises the work limit for one more global state. */
  allowMore(): void {
    this.#globalStates++;
  }

  commutes(query: CommutativityQuery): boolean {
    const key = keyOf(query);
    if (this.#refuted.has(key)) return false;
    if (this.#confirmed.has(key)) return true;
    const reached = new Map<string, Reached>([[key, { query, from: null }]]);
    const refuted = this.#refutedAmong(reached);
    if (refuted !== null) {
      // Every query on the path to the refuted one fails with it.
      let onPath: string | null = refuted;
      while (onPath !== null) {
        this.#refuted.add(onPath);
        onPath = reached.get(onPath)?.from ?? null;
      }
      return false;
    }
    for (const each of reached.keys()) this.#confirmed.add(each);
    return true;
  }

  /**
   * Bounds what the process can send before it consumes the message. Returns null if the message
   * does not commute.
   */
  sendsBefore(query: CommutativityQuery): Multiset | null {
    if (!this.commutes(query)) return null;
    return this.#sends.from(query, () => this.#sends.anyNumberFrom(query));
  }

  /**
   * Yields the batches that the process can consume up to the message, skipping queries reported by
   * earlier calls.
   */
  *batchesBefore(query: CommutativityQuery): Generator<Batch> {
    const reached = [query];
    for (const each of reached) {
      const key = keyOf(each);
      const following = this.#following.get(key);
      if (following === undefined || this.#reported.has(key)) continue;
      this.#reported.add(key);
      yield* following.batches;
      for (const { to } of following.edges) reached.push(to);
    }
  }

  #batchMaxAt(process: number): number {
    return this.#system.place(process).sequential ? 1 : this.#batchMax;
  }

  /** Counts the batches that can be formed from this many inputs, as a sum of binomials. */
  #batchesOf(process: number, inputs: number): number {
    let batches = 0;
    for (let size = 1, ways = inputs; size <= this.#batchMaxAt(process); size++) {
      batches += ways;
      ways = (ways * (inputs - size)) / (size + 1);
    }
    return batches;
  }

  #exceedsLimits({ process, others }: CommutativityQuery): boolean {
    const spentMax = initialBatches + batchesPerGlobalState * this.#globalStates;
    if ((this.#spent[process] ?? 0) > spentMax) return true;
    const inputs = this.#multisets.distinct(others).length + 1;
    return this.#batchesOf(process, inputs) > batchesPerLocalState;
  }

  /**
   * Explores the local states reachable without the message, breadth first. Returns the key of the
   * first query that fails, or null if none does.
   */
  #refutedAmong(reached: Map<string, Reached>): string | null {
    let spentMax: number | null = null;
    for (const [key, { query }] of reached) {
      if (this.#confirmed.has(key)) continue;
      const spent = this.#spent[query.process] ?? 0;
      spentMax ??= spent + batchesPerQuery;
      if (this.#refuted.has(key) || spent > spentMax || this.#exceedsLimits(query)) return key;
      const following = this.#followingOf(query);
      if (following === null) return key;
      this.#following.set(key, following);
      for (const { to } of following.edges) {
        const next = keyOf(to);
        if (!reached.has(next)) reached.set(next, { query: to, from: key });
      }
    }
    return null;
  }

  /** Expands a query by every batch. Returns null if a batch does not commute with the message. */
  #followingOf(query: CommutativityQuery): Following | null {
    const system = this.#system;
    const { process, local, message } = query;
    if (system.localState(local) === null) return null;
    const waiting = this.#othersAt(query).filter((input) => input !== message);
    const all = [message, ...waiting].sort((a, b) => a - b);
    const batches: Batch[] = [];
    const edges: Edge<CommutativityQuery>[] = [];
    for (const inputs of subsetsUpTo(all, this.#batchMaxAt(process))) {
      this.#spent[process] = (this.#spent[process] ?? 0) + 1;
      if (isOvertaken(system, message, inputs)) continue;
      const rest = inputs.filter((input) => input !== message);
      const firings = query.firings - this.#count(rest, 'timer');
      const expiries = query.expiries - this.#count(rest, 'expiry');
      if (firings < 0 || expiries < 0) continue;
      const hasMessage = rest.length < inputs.length;
      const cacheKey = [message, hasMessage ? together : apart, ...rest];
      const isSame = this.#same.of(local, cacheKey, () => this.#isSame(query, inputs, rest));
      if (!isSame) return null;
      batches.push({ local, inputs });
      if (hasMessage) continue;
      const { next, flight, queued } = system.advance(process, local, rest);
      const others = this.#remaining(query.others, rest);
      const to = { ...query, local: next, others, firings, expiries };
      edges.push({ to, sends: this.#multisets.of([...flight, ...queued]) });
    }
    return { batches, edges };
  }

  /**
   * Returns whether consuming the message before the rest of the batch gives the same state and the
   * same messages.
   */
  #isSame(
    { process, local, message }: CommutativityQuery,
    inputs: readonly number[],
    rest: readonly number[],
  ): boolean {
    const system = this.#system;
    if (rest.length === 0) return system.advance(process, local, inputs).next !== stopped;
    const messageFirst = runInSequence(system, process, local, [message], rest);
    const messageLater =
      rest.length < inputs.length
        ? system.advance(process, local, inputs)
        : runInSequence(system, process, local, rest, [message]);
    if (messageFirst === null || messageLater === null) return false;
    return messageFirst.next !== stopped && haveSameEffect(system, messageLater, messageFirst);
  }

  #remaining(others: Multiset, taken: readonly number[]): Multiset {
    const messages = taken.filter((input) => this.#system.input(input).kind === 'message');
    const left = this.#multisets.without(others, messages);
    return defined(left, 'a batch contains only available messages');
  }

  /** Returns the inputs that may be pending besides the message. */
  #othersAt(query: CommutativityQuery): readonly number[] {
    return [...this.#multisets.distinct(query.others), ...ownInputsLeft(this.#system, query)];
  }

  #count(inputs: readonly number[], kind: InputInfo['kind']): number {
    return inputs.filter((input) => this.#system.input(input).kind === kind).length;
  }
}

/** Returns the timers and expiries of a process that the bounds still allow to fire. */
export function ownInputsLeft(
  system: System,
  { process, local, firings, expiries }: Omit<CommutativityQuery, 'message' | 'others'>,
): readonly number[] {
  const leftOf = (id: number): number => (system.input(id).kind === 'timer' ? firings : expiries);
  return system.ownInputs(process, local).filter((id) => leftOf(id) > 0);
}

/** Returns whether the batch has a later message of the same stream without the message itself. */
function isOvertaken(system: System, message: number, inputs: readonly number[]): boolean {
  const stream = streamOf(system, message);
  if (stream < 0 || inputs.includes(message)) return false;
  return inputs.some((input) => streamOf(system, input) === stream);
}

/** What a process sends, and the local state in which it ends. */
type Effect = Emission & { readonly next: number };

/**
 * Runs two batches in sequence and combines their effects. Returns null if the second cannot follow
 * the first.
 */
function runInSequence(
  system: System,
  process: number,
  local: number,
  first: readonly number[],
  second: readonly number[],
): Effect | null {
  const one = system.advance(process, local, first);
  if (system.localState(one.next) === null) return null;
  // The first batch may have cancelled an expiry of the second.
  const own = system.ownInputs(process, one.next);
  const possible = second.every((id) => system.input(id).kind !== 'expiry' || own.includes(id));
  if (!possible) return null;
  const two = system.advance(process, one.next, second);
  return {
    next: two.next,
    flight: mergeSorted(one.flight, two.flight),
    queued: [...one.queued, ...two.queued],
    outputs: mergeSorted(one.outputs, two.outputs),
  };
}

/** Returns whether two steps reach the same local state and send the same messages and outputs. */
function haveSameEffect(system: System, a: Effect, b: Effect): boolean {
  return (
    a.next === b.next &&
    sameNumbers(a.flight, b.flight) &&
    sameNumbers(byStream(system, a.queued), byStream(system, b.queued)) &&
    sameNumbers(system.withOutputs([], a.outputs), system.withOutputs([], b.outputs))
  );
}

/** Sorts by stream, because only the order within a stream is observable. */
function byStream(system: System, queued: readonly number[]): readonly number[] {
  return queued.length < 2 ? queued : sortedBy(queued, (id) => streamOf(system, id));
}

/** A query, with the key of the query that led to it. */
interface Reached {
  readonly query: CommutativityQuery;
  readonly from: string | null;
}

function keyOf({ local, message, others, firings, expiries }: CommutativityQuery): string {
  return `${local} ${message} ${others} ${firings} ${expiries}`;
}
