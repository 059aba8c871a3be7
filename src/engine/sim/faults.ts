/**
 * The simulator's fault model: kinds of faults, their rates, and the filter that is used to
 * minimize failing runs. Messages are always delayed; all other faults are enabled by name.
 */

import { err, ok, type Result } from '../../base/result.ts';

export const faultNames = [
  /** Messages on lossy channels are dropped. */
  'loss',
  /** Messages on duplicating channels are delivered twice. */
  'duplicate',
  /** Messages overtake each other, unless their channel is ordered. */
  'reorder',
  /** All processes of a member stop permanently. At most `f` members crash in a run. */
  'crash',
  /**
   * A member stops, then recovers from its durable state as a new incarnation. In half of all
   * crashes and restarts one of its processes dies first, and the others go on for a while.
   */
  'restart',
  /** A single process restarts, if that is safe (see `restartsAlone`). */
  'part-restart',
  /** The network temporarily splits the members into two groups. */
  'partition',
  /** Like `partition`, but messages still pass in one direction. */
  'one-way',
] as const;

export type FaultName = (typeof faultNames)[number];

/** A network partition between two groups of members, each named `role:number`. */
export interface Partition {
  readonly members: readonly string[];
  readonly others: readonly string[];
  /** What `members` can no longer do with respect to `others`. */
  readonly blocks: 'both' | 'sending' | 'receiving';
  readonly lastsUs: number;
}

/** A partition that a caller chooses, with its start in microseconds of simulated time. */
export interface ScheduledPartition extends Partition {
  readonly atUs: number;
}

/** Parses a list such as `loss,crash`, `none` or `all`. The error is the first unknown name. */
export function parseFaults(list: string): Result<readonly FaultName[], string> {
  return parseNameList(list, faultNames);
}

/**
 * Parses a comma-separated list of names, `none` or `all`, and returns the names in the order of
 * `known`. The error is the first unknown name.
 */
export function parseNameList<T extends string>(
  list: string,
  known: readonly T[],
): Result<readonly T[], string> {
  const words = list
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
  if (words.length === 1 && words[0] === 'none') return ok([]);
  if (words.length === 1 && words[0] === 'all') return ok(known);
  const names = new Set<string>(known);
  const unknown = words.find((word) => !names.has(word));
  if (unknown !== undefined) return err(unknown);
  return ok(known.filter((name) => words.includes(name)));
}

/** Fault probabilities per message, and durations in microseconds of simulated time. */
export interface FaultRates {
  readonly loss: number;
  readonly duplicate: number;
  /** The longest message delay. With `reorder`, some messages take up to `slowUs`. */
  readonly delayUs: number;
  readonly slowUs: number;
  /** Mean time between two crashes, restarts or partitions of the same kind. */
  readonly betweenUs: number;
  /** Mean duration of a restart or a partition. */
  readonly lastsUs: number;
  /** The most crashes, restarts or partitions of each kind in one run. */
  readonly eachMax: number;
}

export const defaultFaultRates: FaultRates = {
  loss: 0.05,
  duplicate: 0.05,
  delayUs: 2_000,
  slowUs: 20_000,
  betweenUs: 400_000,
  lastsUs: 300_000,
  eachMax: 4,
};

/** Frequent faults that outlast time-outs, so that even short runs include leader changes. */
export const harshFaultRates: FaultRates = {
  ...defaultFaultRates,
  loss: 0.1,
  betweenUs: 150_000,
  lastsUs: 500_000,
  eachMax: 8,
};

/**
 * Numbers the faults of a run and suppresses those that are not listed in `keptFaults`. A failing
 * run is minimized by suppressing most faults, and replayed by listing the rest. Callers still make
 * the random draws for a suppressed fault, so that the other faults move as little as possible.
 */
export class FaultFilter {
  readonly #names: Set<FaultName>;
  /** Numbers of the faults to admit, or null to admit all. */
  readonly #kept: ReadonlySet<number> | null;
  #count = 0;

  constructor(options: {
    readonly faults: readonly FaultName[];
    readonly keptFaults: readonly number[] | null;
  }) {
    this.#names = new Set(options.faults);
    this.#kept = options.keptFaults === null ? null : new Set(options.keptFaults);
  }

  /** The number of faults drawn so far, including suppressed ones. */
  get count(): number {
    return this.#count;
  }

  isEnabled(name: FaultName): boolean {
    return this.#names.has(name);
  }

  disableAll(): void {
    this.#names.clear();
  }

  /** Numbers the next fault. Returns false if it is suppressed. */
  admitNext(): boolean {
    const number = this.#count++;
    return this.#kept === null || this.#kept.has(number);
  }
}
