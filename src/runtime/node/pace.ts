/**
 * Pacing for the paced benchmark mode (docs/bench.md). Each message received or sent costs a fixed
 * virtual time, so that many processes on few cores show the throughput of their topology and not
 * that of the cores.
 *
 * The virtual clock may lag the real one by up to `creditMs`, so a descheduled process can catch
 * up. Time lost beyond that is counted in `lostMs`.
 */

import type { Clock } from '../../wire/stream.ts';

/** The maximum lag before a process loses capacity. */
const creditMs = 1000;

/** The minimum sleep, because waking up for each message would cost more than the message. */
const napMs = 4;

export class Pace {
  readonly #now: () => number;
  readonly #slow: SlowClock;
  #paceMs: number;
  /** The virtual time until which the process is busy. */
  #busyUntil = 0;
  /** True if input has been waiting since the virtual clock was last updated. */
  #isWaiting = false;
  lostMs = 0;

  constructor(clock: Clock, paceUs: number | null) {
    this.#now = clock.now;
    this.#slow = new SlowClock(clock);
    this.#paceMs = (paceUs ?? 0) / 1000;
  }

  /** The clock for timers, which is slowed down along with the messages. */
  get clock(): Clock {
    return this.#slow;
  }

  set(paceUs: number | null, timerScale: number): void {
    this.#slow.setFactor(timerScale);
    this.#paceMs = (paceUs ?? 0) / 1000;
    this.#busyUntil = this.#now();
    this.#isWaiting = false;
  }

  /** Records that an input arrived in an empty inbox, which ends the idle period. */
  arrive(): void {
    if (this.#paceMs === 0) return;
    this.#busyUntil = Math.max(this.#busyUntil, this.#now() - creditMs);
    this.#isWaiting = true;
  }

  /** Returns the time to sleep before the next message, or 0. */
  waitMs(): number {
    if (this.#paceMs === 0) return 0;
    const debt = this.#busyUntil - this.#now();
    return debt > 0 ? Math.max(debt, napMs) : 0;
  }

  /** Returns the number of messages that may be processed now, at least one. */
  room(): number {
    if (this.#paceMs === 0) return Number.POSITIVE_INFINITY;
    const behind = this.#now() - this.#busyUntil;
    if (this.#isWaiting && behind > creditMs) {
      this.lostMs += behind - creditMs;
      this.#busyUntil += behind - creditMs;
    }
    this.#isWaiting = false;
    return Math.max(1, Math.floor(Math.min(behind, creditMs) / this.#paceMs));
  }

  charge(messages: number): void {
    if (this.#paceMs === 0 || messages === 0) return;
    this.#busyUntil = Math.max(this.#busyUntil, this.#now() - creditMs) + messages * this.#paceMs;
    this.#isWaiting = true;
  }
}

/** A clock on which one second takes `factor` real seconds. */
class SlowClock implements Clock {
  readonly #clock: Clock;
  #factor = 1;
  /** The time on both clocks when the factor was last set. */
  #realThen = 0;
  #slowThen = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly now = (): number => this.#slowThen + (this.#clock.now() - this.#realThen) / this.#factor;

  readonly after = (delayMs: number, call: () => void): (() => void) =>
    this.#clock.after(delayMs * this.#factor, call);

  setFactor(factor: number): void {
    this.#slowThen = this.now();
    this.#realThen = this.#clock.now();
    this.#factor = factor;
  }
}
