/**
 * Schedules the work of all nodes and clients of one thread (ADR 67). A wake-up finds cold caches, and
 * costs more than the tick that follows it. So the work shares as few turns of the event loop as it can.
 */

import { performance as thread } from 'node:perf_hooks';
import type { Clock } from './stream.ts';

/** Deferred calls that keep causing others yield to the network after this time. */
const turnMs = 1;

let deferred: (() => void)[] = [];
let isScheduled = false;

/**
 * Makes a call once the pending network input has been read, as `setImmediate` does. A call that
 * another deferred call schedules runs in the same turn.
 */
export function defer(call: () => void): void {
  deferred.push(call);
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(runDeferred);
}

function runDeferred(): void {
  const endMs = performance.now() + turnMs;
  do {
    const calls = deferred;
    deferred = [];
    for (const call of calls) call();
  } while (deferred.length > 0 && performance.now() < endMs);
  isScheduled = deferred.length > 0;
  if (isScheduled) setImmediate(runDeferred);
}

/** The time for which the event loop had been idle when `spendIdleTime` last succeeded. */
let spentIdleMs = 0;

/**
 * Allows a call that blocks for `ms`, if the thread has been idle for that long since the last such call.
 * A busy thread thus never blocks.
 */
export function spendIdleTime(ms: number): boolean {
  const idleMs = thread.nodeTiming.idleTime;
  if (idleMs - spentIdleMs < ms) return false;
  spentIdleMs = idleMs;
  return true;
}

/** The timers with slack, and the earliest time of each. */
const flexible = new Map<() => void, number>();

/** The real clock. When a timer with slack must fire, all others that may fire do so too. */
export const systemClock: Clock = {
  now: () => performance.now(),
  after: (delayMs, call, slackMs = 0) => {
    if (slackMs === 0) {
      const timer = setTimeout(call, delayMs);
      return () => clearTimeout(timer);
    }
    const cancel = (): void => {
      clearTimeout(latest);
      flexible.delete(fire);
    };
    const fire = (): void => {
      cancel();
      call();
    };
    const fireAll = (): void => {
      fire();
      const now = performance.now();
      for (const [other, earliestMs] of flexible) if (earliestMs <= now) other();
    };
    const latest = setTimeout(fireAll, delayMs + slackMs);
    flexible.set(fire, performance.now() + delayMs - slackMs);
    return cancel;
  },
};
