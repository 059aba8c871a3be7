/**
 * The simulated network. It draws the delay, loss and duplication of each message from the
 * channel's flags and the enabled faults.
 */
import { Prng } from '../../base/prng.ts';
import type { ChannelFlags } from '../../language/ir/program.ts';
import type { FaultFilter, FaultRates } from './faults.ts';

export interface Link {
  readonly channel: string;
  readonly flags: ChannelFlags;
  /** Name of the sending process or client. */
  readonly from: string;
  readonly to: string;
  /**
   * The time in microseconds at which the partition between sender and receiver heals, or null if
   * they are connected.
   */
  readonly cutUntil: number | null;
}

/** The outcome of a send. `times` has the arrival time of each copy, in microseconds. */
export type Delivery =
  | { readonly kind: 'arrives'; readonly times: readonly number[] }
  | { readonly kind: 'lost' };

export class Network {
  readonly #prng: Prng;
  /**
   * Draws the delays of messages whose fault is suppressed, which leaves the main stream unchanged.
   */
  readonly #sparePrng = Prng.fromSeed(0);
  readonly #faults: FaultFilter;
  readonly #rates: FaultRates;
  /** The last arrival time by channel, sender and receiver, which keeps links FIFO. */
  readonly #lastArrival = new Map<string, number>();

  constructor(prng: Prng, faults: FaultFilter, rates: FaultRates) {
    this.#prng = prng;
    this.#faults = faults;
    this.#rates = rates;
  }

  /**
   * Draws the outcome of one send. During a partition, lossy channels drop and the others delay.
   */
  deliveryOf(link: Link, now: number): Delivery {
    const { flags, cutUntil } = link;
    if (cutUntil !== null && flags.lossy) return { kind: 'lost' };
    const start = cutUntil === null ? now : Math.max(now, cutUntil);
    if (flags.lossy && this.#faults.isEnabled('loss') && this.#prng.chance(this.#rates.loss)) {
      if (this.#faults.admitNext()) return { kind: 'lost' };
      return { kind: 'arrives', times: [this.#arrival(link, start, this.#sparePrng)] };
    }
    const times = [this.#arrival(link, start, this.#prng)];
    const mayDuplicate = flags.duplicating && this.#faults.isEnabled('duplicate');
    if (mayDuplicate && this.#prng.chance(this.#rates.duplicate)) {
      const copy = this.#arrival(link, start, this.#prng);
      if (this.#faults.admitNext()) times.push(copy);
    }
    return { kind: 'arrives', times };
  }

  #arrival(link: Link, start: number, prng: Prng): number {
    const reorders = this.#faults.isEnabled('reorder') && !link.flags.ordered;
    // Only one message in five is slow, which keeps the amount of reordering realistic.
    const slow = reorders && prng.chance(0.2);
    const delay = prng.below(slow ? this.#rates.slowUs : this.#rates.delayUs);
    const isDelaySuppressed = slow && !this.#faults.admitNext();
    const arrival =
      start + 1 + (isDelaySuppressed ? this.#sparePrng.below(this.#rates.delayUs) : delay);
    if (reorders) return arrival;
    const key = `${link.channel} ${link.from} ${link.to}`;
    const inOrder = Math.max(arrival, this.#lastArrival.get(key) ?? 0);
    this.#lastArrival.set(key, inOrder);
    return inOrder;
  }
}
