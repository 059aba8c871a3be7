/**
 * Request ids without a session: microseconds since 1970 on the latest clock of the nodes. Programs
 * order writes by them, so they must not depend on the clock of a client (docs/clients.md#clocks).
 *
 * Each handshake bounds a node's clock (Cristian, "Probabilistic clock synchronization", 1989).
 */
export class ClockIds {
  readonly #localMs: () => number;
  #offsetMs: number | null = null;
  #last = 0;

  /** `localMs` returns the milliseconds since 1970. It may be wrong, but must never jump. */
  constructor(localMs: () => number) {
    this.#localMs = localMs;
  }

  /** Takes the time that a node has read within the last `roundTripMs`. An older node sends none. */
  readonly observe = (nodeMs: number | undefined, roundTripMs: number): void => {
    const leastMs = nodeMs === undefined ? 0 : nodeMs - this.#localMs();
    // A clock within the bounds is better than the estimate. Nodes round their time by up to 1 ms.
    const agrees = leastMs <= 1 && leastMs + roundTripMs >= -1;
    this.#offsetMs = Math.max(this.#offsetMs ?? -Infinity, agrees ? 0 : leastMs);
  };

  /** Returns an id above all earlier ones, or null before the first handshake. */
  readonly next = (): number | null => {
    if (this.#offsetMs === null) return null;
    const nowMs = Math.floor(this.#localMs() + this.#offsetMs);
    // The last three digits count the calls, so that `by (id)` spreads them evenly.
    this.#last = Math.max(this.#last + 1, nowMs * 1000 + ((this.#last + 1) % 1000));
    return this.#last;
  };
}
