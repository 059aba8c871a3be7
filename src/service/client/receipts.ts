/**
 * Tells a service which stored replies it may drop (docs/reference/clients.md#sessions).
 *
 * A reply replaces the previous one of its client id, so a busy id needs no receipt. A receipt costs
 * a log entry, and is sent only for a large reply that no other has followed. It has no answer. It is
 * repeated only if calls were retried meanwhile, which shows that the service has lost requests.
 */
import type { Clock } from '../wire/stream.ts';

/** A smaller reply takes no more room than its session does. */
const replyBytesMin = 256;
/** The time from a reply to its receipt, and between two copies of that. */
const delayMs = 2000;
const copiesMax = 3;
/** Receipts leave in small bursts, so that they hold up no calls at a node. */
const burstMax = 16;
const burstMs = 100;

export interface ReceiptsOptions {
  readonly clock: Clock;
  /** Sends `session_ack`. Returns false if the service cannot be reached. */
  readonly send: (client: number, id: number) => boolean;
  /** Returns the number of times that a call was sent again. */
  readonly retries: () => number;
}

interface Receipt {
  readonly id: number;
  readonly dueAt: number;
  /** The copies so far, and the number of retries when the last one left. Null before the first. */
  readonly sent: { readonly copies: number; readonly retries: number } | null;
}

export class Receipts {
  readonly #options: ReceiptsOptions;
  /** By client id, in the order in which they are due. */
  readonly #queue = new Map<number, Receipt>();
  #cancelTimer: (() => void) | null = null;

  constructor(options: ReceiptsOptions) {
    this.#options = options;
  }

  /** Notes that a client id has got a reply of `bytes` to its request `id`. */
  note(client: number, id: number, bytes: number): void {
    if (bytes < replyBytesMin) return;
    const { clock } = this.#options;
    this.#queue.delete(client);
    this.#queue.set(client, { id, dueAt: clock.now() + delayMs, sent: null });
    this.#cancelTimer ??= clock.after(delayMs, () => this.#sendBurst());
  }

  /** Sends the outstanding receipts at once, because no later burst can. */
  close(): void {
    this.#cancelTimer?.();
    for (const [client, { id, sent }] of this.#queue) {
      if (sent === null) this.#options.send(client, id);
    }
  }

  #sendBurst(): void {
    const { clock, send } = this.#options;
    const now = clock.now();
    const retries = this.#options.retries();
    let room = burstMax;
    for (const [client, { id, dueAt, sent }] of this.#queue) {
      if (dueAt > now || room === 0) break;
      // No call was retried since the last copy, so that one has most likely arrived.
      if (sent?.retries === retries) {
        this.#queue.delete(client);
        continue;
      }
      if (!send(client, id)) break;
      room -= 1;
      this.#queue.delete(client);
      const copies = (sent?.copies ?? 0) + 1;
      if (copies < copiesMax)
        this.#queue.set(client, { id, dueAt: now + delayMs, sent: { copies, retries } });
    }
    const [first] = this.#queue.values();
    this.#cancelTimer =
      first === undefined
        ? null
        : clock.after(Math.max(burstMs, first.dueAt - now), () => this.#sendBurst());
  }
}
