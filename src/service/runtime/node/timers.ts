/**
 * Periodic timers and `after D since r` timeouts, on a monotonic clock.
 *
 * A fact expires about D after it was armed. A periodic timer fires after a random delay of 0.5 to
 * 1.5 periods. Without this jitter, nodes that start together would stay in lockstep, and two
 * proposers would always stand for election at once. Within those bounds, the clock may move a timer
 * to the wake-up of another one.
 */

import type { Prng } from '../../../base/prng.ts';
import type { ArmedFact } from '../../../engine/exec/evaluator.ts';
import type { NodeCode } from '../../../engine/exec/node-code.ts';
import { type Fact, keyOfFact } from '../../../engine/exec/value.ts';
import type { Clock } from '../../wire/stream.ts';
import { Queue } from './queue.ts';

export interface TimerEvents {
  readonly onTimer: (timer: string) => void;
  /**
   * Reports facts whose timeout has passed. The receiver must skip those that are no longer armed.
   */
  readonly onExpired: (expired: readonly ArmedFact[]) => void;
}

/** The periodic timers may have a slower clock than the delays. */
export interface TimerClocks {
  readonly delays: Clock;
  readonly periods: Clock;
}

interface Timeout {
  readonly fact: Fact;
  readonly key: string;
  readonly due: number;
}

/** The pending timeouts of one `after D since r`. */
interface Site {
  readonly delayMs: number;
  /** Sorted by due time, because all entries have the same delay. */
  readonly queue: Queue<Timeout>;
  /**
   * The latest due time by fact key. It identifies stale queue entries of a fact that was armed
   * again.
   */
  readonly due: Map<string, number>;
  cancel: (() => void) | null;
}

export class Timers {
  readonly #clocks: TimerClocks;
  readonly #events: TimerEvents;
  readonly #code: NodeCode;
  readonly #sites: readonly Site[];
  readonly #prng: Prng;
  readonly #cancels = new Map<string, () => void>();
  #isStopped = false;

  constructor(code: NodeCode, clocks: TimerClocks, prng: Prng, events: TimerEvents) {
    this.#clocks = clocks;
    this.#prng = prng;
    this.#events = events;
    this.#code = code;
    this.#sites = code.sites.map(({ delayMs }) => ({
      delayMs,
      queue: new Queue(),
      due: new Map(),
      cancel: null,
    }));
  }

  /** Each periodic timer first waits for `skipped` periods. */
  start(skipped = 0): void {
    for (const [timer, { periodMs }] of this.#code.timers) {
      this.#scheduleTimer(timer, periodMs, skipped * periodMs);
    }
  }

  arm({ site, fact }: ArmedFact): void {
    const state = this.#sites[site];
    if (state === undefined || this.#isStopped) return;
    const key = keyOfFact(fact);
    const due = this.#clocks.delays.now() + state.delayMs;
    state.due.set(key, due);
    state.queue.push({ fact, key, due });
    state.cancel ??= this.#clocks.delays.after(state.delayMs, () => this.#expire(site, state));
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels.values()) cancel();
    for (const site of this.#sites) site.cancel?.();
  }

  #scheduleTimer(timer: string, periodMs: number, extraMs = 0): void {
    const delayMs = periodMs / 2 + this.#prng.below(Math.max(1, Math.round(periodMs)));
    const slackMs = Math.floor(periodMs / 2 - Math.abs(delayMs - periodMs));
    const fire = (): void => {
      this.#events.onTimer(timer);
      if (!this.#isStopped) this.#scheduleTimer(timer, periodMs);
    };
    this.#cancels.set(
      timer,
      this.#clocks.periods.after(Math.max(1, delayMs + extraMs), fire, Math.max(0, slackMs)),
    );
  }

  #expire(at: number, site: Site): void {
    site.cancel = null;
    if (this.#isStopped) return;
    const now = this.#clocks.delays.now();
    const expired: ArmedFact[] = [];
    let timeout = site.queue.first;
    while (timeout !== undefined && timeout.due <= now) {
      if (site.due.get(timeout.key) === timeout.due) {
        site.due.delete(timeout.key);
        expired.push({ site: at, fact: timeout.fact });
      }
      site.queue.shift();
      timeout = site.queue.first;
    }
    if (timeout !== undefined) {
      const remainingMs = Math.max(1, timeout.due - now);
      site.cancel = this.#clocks.delays.after(remainingMs, () => this.#expire(at, site));
    }
    if (expired.length > 0) this.#events.onExpired(expired);
  }
}
