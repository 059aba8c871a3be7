/**
 * Time dilation for benchmarks. A throttled process may use only a fraction of a core, and
 * its clock runs slower. It then behaves like a process with a slow machine of its own, although it
 * shares a few cores with many others.
 */

import type { Clock } from '../wire/stream.ts';

export interface ThrottleSetting {
  /** The fraction of a core that the process may use, above 0. Null removes the limit. */
  readonly share: number | null;
  /** The real milliseconds that one millisecond on the process's clock takes. */
  readonly timeFactor: number;
}

/**
 * The most real time for which an unused share is kept. A machine cannot save idle time at all, but
 * a process must be able to make up for its waits in the operating system's run queue.
 */
const creditMs = 100;

/** A shorter pause would cost a notable part of the CPU time that it pays for. */
const pauseMinMs = 2;

/** A token bucket for CPU time, and the slowed clock that goes with it. */
export class Throttle {
  readonly #real: Clock;
  readonly #cpuMs: () => number;
  #setting: ThrottleSetting = { share: null, timeFactor: 1 };
  /** The time on the real and on the slowed clock when the setting last changed. */
  #realThen = 0;
  #slowThen = 0;
  /** The CPU time that has been charged, and the real time by which the share covers it. */
  #chargedMs = 0;
  #coveredAt = 0;

  /** `cpuMs` returns the CPU time of the whole process so far, in milliseconds. */
  constructor(real: Clock, cpuMs: () => number) {
    this.#real = real;
    this.#cpuMs = cpuMs;
  }

  readonly clock: Clock = {
    now: () => this.#slowThen + (this.#real.now() - this.#realThen) / this.#setting.timeFactor,
    after: (delayMs, call, slackMs = 0) => {
      const { timeFactor } = this.#setting;
      return this.#real.after(delayMs * timeFactor, call, slackMs * timeFactor);
    },
  };

  set(setting: ThrottleSetting): void {
    this.#slowThen = this.clock.now();
    this.#realThen = this.#real.now();
    this.#setting = setting;
    this.#chargedMs = this.#cpuMs();
    this.#coveredAt = this.#realThen;
  }

  /**
   * Charges the CPU time used since the last call. Returns the real milliseconds for which the
   * process must now do nothing at all, or 0.
   */
  charge(): number {
    const { share } = this.#setting;
    if (share === null) return 0;
    const now = this.#real.now();
    const cpuMs = this.#cpuMs();
    const usedMs = cpuMs - this.#chargedMs;
    this.#chargedMs = cpuMs;
    const earliestStart = now - usedMs - creditMs;
    this.#coveredAt = Math.max(this.#coveredAt, earliestStart) + usedMs / share;
    const pauseMs = this.#coveredAt - now;
    return pauseMs < pauseMinMs ? 0 : pauseMs;
  }
}
