/** Chooses how many inputs a node evaluates together, and knows whether the node keeps up. */

import { ownPerInput } from '../../../engine/exec/node-code.ts';
import type { RuntimeLimits } from '../limits.ts';

/** A slow batch, perhaps one with a garbage collection, does not shrink the next below this size. */
const batchMin = 16;

type Limits = Pick<RuntimeLimits, 'batchMax' | 'batchMs' | 'inboxHigh' | 'behindMs'>;

export class BatchSizer {
  readonly #limits: Limits;
  /** The number of inputs that take `batchMs`, at the speed of the last batch. */
  #affordable = Number.POSITIVE_INFINITY;
  #behindUntilMs = Number.NEGATIVE_INFINITY;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /**
   * Returns the largest size of the next batch, when `backlog` inputs wait.
   *
   * A full tick can take time in proportion to the node's state, however few inputs it has. Smaller
   * batches would then only make the backlog grow. So a batch takes a share of the backlog that
   * rises with the backlog, up to all of it at `inboxHigh`.
   */
  next(backlog: number): number {
    const { batchMax, inboxHigh } = this.#limits;
    const share = Math.min(1, backlog / inboxHigh);
    return Math.max(Math.min(batchMax, this.#affordable), Math.ceil(share * backlog));
  }

  /**
   * The most messages to itself that the node takes after a batch. They have not waited in the inbox,
   * and each pause for the network costs as much as a hundred of them.
   */
  get ownMax(): number {
    return Math.min(ownPerInput * this.#limits.batchMax, this.#affordable);
  }

  /** Records that a batch of `size` inputs took `tookMs`, and ended at `nowMs`. */
  record(size: number, tookMs: number, nowMs: number): void {
    const { batchMs, inboxHigh, behindMs } = this.#limits;
    this.#affordable = Math.max(batchMin, Math.ceil((batchMs * size) / tookMs));
    if (size > inboxHigh) this.#behindUntilMs = nowMs + behindMs;
  }

  /** Returns true if the backlog is above `inboxHigh`, or was within the last `behindMs`. */
  isBehind(backlog: number, nowMs: number): boolean {
    return backlog > this.#limits.inboxHigh || nowMs < this.#behindUntilMs;
  }
}
