/**
 * The work budget of a search. Work is counted in steps, roughly one per edge visited, so that
 * equal runs stop at the same point. A deadline or signal can be polled through `shouldStop`.
 */
export class Budget {
  #remaining: number;
  #untilPoll = pollEvery;
  #isStopped = false;
  readonly #shouldStop: () => boolean;

  constructor(steps: number, shouldStop: () => boolean = () => false) {
    this.#remaining = steps;
    this.#shouldStop = shouldStop;
  }

  /** Charges for work. It never interrupts; callers check `isSpent`. */
  spend(steps: number): void {
    this.#remaining -= steps;
    this.#untilPoll -= steps;
    if (this.#untilPoll > 0 || this.#isStopped) return;
    this.#untilPoll = pollEvery;
    this.#isStopped = this.#shouldStop();
  }

  get isSpent(): boolean {
    return this.#remaining <= 0 || this.#isStopped;
  }
}

/** The number of steps between calls of `shouldStop`. */
const pollEvery = 50_000;
