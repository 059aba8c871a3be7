/**
 * How much a search may still do. Work is counted in edges looked at, so that equal runs stop at the same
 * place; whoever also has a clock or a signal is asked now and then.
 */
export class Budget {
  #left: number;
  #untilAsked = pollEvery;
  #isStopped = false;
  readonly #isOver: () => boolean;

  constructor(steps: number, isOver: () => boolean = () => false) {
    this.#left = steps;
    this.#isOver = isOver;
  }

  /** Takes steps that are done anyway. */
  spend(steps: number): void {
    this.#left -= steps;
    this.#untilAsked -= steps;
    if (this.#untilAsked > 0 || this.#isStopped) return;
    this.#untilAsked = pollEvery;
    this.#isStopped = this.#isOver();
  }

  get isSpent(): boolean {
    return this.#left <= 0 || this.#isStopped;
  }
}

const pollEvery = 50_000;
