import { at } from '../../base/assert.ts';

/** A clock that steps back by more than this has been corrected. Less may be a slow handshake. */
const correctionMinMs = 10_000;

/** If the first node is that far from the local clock, the others get this long to outvote it. */
const votingMs = 500;

/**
 * Request ids without a session: microseconds since 1970 on the median clock of the nodes. Programs
 * order writes by them, so they must not depend on the clock of a client
 * (docs/reference/clients.md#clocks).
 *
 * Each handshake bounds a node's clock (Cristian, "Probabilistic clock synchronization", 1989).
 */
export class ClockIds {
  readonly #localMs: () => number;
  /** By node: how far its clock was ahead of the local one at the last handshake. */
  readonly #offsetsMs = new Map<string, number>();
  #offsetMs: number | null = null;
  #votingEndsAtMs = 0;
  #last = 0;

  /** `localMs` returns the milliseconds since 1970. It may be wrong, but must never jump. */
  constructor(localMs: () => number) {
    this.#localMs = localMs;
  }

  /** Takes the time that a node has read within the last `roundTripMs`. An older node sends none. */
  readonly observe = (node: string, nodeMs: number | undefined, roundTripMs: number): void => {
    const leastMs = nodeMs === undefined ? 0 : nodeMs - this.#localMs();
    // A clock within the bounds is better than the estimate. Nodes round their time by up to 1 ms.
    const agrees = leastMs <= 1 && leastMs + roundTripMs >= -1;
    if (this.#offsetMs === null && Math.abs(leastMs) > correctionMinMs)
      this.#votingEndsAtMs = this.#localMs() + votingMs;
    this.#offsetsMs.set(node, agrees ? 0 : leastMs);
    // One wrong clock must not decide, so the local one breaks a tie.
    const votes = [...this.#offsetsMs.values(), ...(this.#offsetsMs.size % 2 === 0 ? [0] : [])];
    votes.sort((a, b) => a - b);
    const medianMs = at(votes, (votes.length - 1) / 2);
    // Ids from the wrong time would keep beating the writes of all clients that start later.
    if (medianMs < (this.#offsetMs ?? medianMs) - correctionMinMs) this.#last = 0;
    this.#offsetMs = medianMs;
  };

  /** Returns an id above all since the last correction, or null while the time is not known. */
  readonly next = (): number | null => {
    if (this.#offsetMs === null || this.#localMs() < this.#votingEndsAtMs) return null;
    const nowMs = Math.floor(this.#localMs() + this.#offsetMs);
    // The last three digits count the calls, so that `by (id)` spreads them evenly.
    this.#last = Math.max(this.#last + 1, nowMs * 1000 + ((this.#last + 1) % 1000));
    return this.#last;
  };
}
