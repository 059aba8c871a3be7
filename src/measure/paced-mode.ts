/**
 * Chooses and validates the pace of paced mode, in which every message costs a fixed virtual time.
 * The pace must be slow enough that the machine's cores are never the bottleneck. Paced mode
 * confirms message counts; it does not measure speed.
 */

import type { RetryPolicy } from './load-protocol.ts';
import type { SystemUnderTest } from './system-under-test.ts';
import { measureWindow, type WindowMetrics } from './window.ts';

/** The fraction of the machine that all processes together may use. */
export const busyMax = 0.6;
/** The fraction of the machine that the choice of pace aims for. */
const busyAim = 0.4;
/** The fraction of a window that a process may lose because it was not scheduled. */
const lostMax = 0.02;

/** Commands per second during the trial. */
const trialRate = 100;
/** The duration of a trial. */
export const trialMs = 2_000;
/** The longest command latency that the timers of an unpaced program are designed for. */
const ordinaryMs = 40;
const paceMinUs = 20;
const paceMaxUs = 200_000;

export interface PaceOptions {
  readonly cores: number;
  readonly clients: number;
  readonly machineBusyMs: () => number;
  readonly isStopped: () => boolean;
}

/**
 * Returns a pace in microseconds per message, or an error message. `messages` is the number of
 * messages per command at the busiest process.
 */
export async function findPace(
  system: SystemUnderTest,
  messages: number,
  { cores, clients, machineBusyMs, isStopped }: PaceOptions,
): Promise<number | string> {
  const trialUs = rounded(1e6 / (trialRate * messages));
  system.supervisor.setPace(trialUs, timerScaleFor((clients / trialRate) * 1000));
  const metrics = await measureWindow(system, {
    load: { kind: 'closed', clients, commands: null },
    warmupMs: trialMs,
    windowMs: trialMs,
    machineBusyMs,
    isStopped,
  });
  if (typeof metrics === 'string') return metrics;
  // A trial that falls short of its rate means that the machine has other work.
  const slow = Math.max(1, trialRate / Math.max(1, metrics.throughput));
  const share = (busyOf(metrics) / cores / busyAim) * slow;
  return rounded(trialUs * Math.min(8, Math.max(0.2, share)));
}

export interface PacedWindow {
  readonly windowMs: number;
  readonly paceUs: number;
  readonly cores: number;
}

/**
 * Explains why the machine, and not the pace, limited a window. Returns null if the window is
 * valid.
 */
export function tooFast(
  metrics: WindowMetrics,
  { windowMs, paceUs, cores }: PacedWindow,
): string | null {
  const busy = busyOf(metrics) / cores;
  if (busy > busyMax) {
    return `all processes together used ${percent(busy)} of the machine, and the limit is ${percent(busyMax)}`;
  }
  const { nodes, throughput } = metrics;
  for (const { name, pacedLostMs, messagesPerCommand } of nodes) {
    const lost = pacedLostMs / windowMs;
    const slack = 1 - lost - (messagesPerCommand * throughput * paceUs) / 1e6;
    // A process with idle time can catch up.
    if (lost - Math.max(0, slack) > lostMax) {
      return `${name} was kept from running for ${percent(lost)} of the time`;
    }
  }
  return null;
}

/** Returns the next slower pace, or null at the limit. */
export function widened(paceUs: number): number | null {
  const wider = rounded(paceUs * 1.5);
  return wider > paceMaxUs ? null : wider;
}

/**
 * Returns the factor for timer periods when a command takes `latencyMs`. Programs expect commands
 * to take tens of milliseconds at most and time out after hundreds. The factor keeps that
 * proportion.
 */
export function timerScaleFor(latencyMs: number): number {
  return Math.max(10, Math.ceil(latencyMs / ordinaryMs));
}

/** Enough clients for a queue at every process, so that none that could be busy is idle. */
export function clientsFor(machines: number): number {
  return Math.min(512, Math.max(32, 8 * machines));
}

/** Lengthens client timeouts for a system that answers only `perSecond` commands per second. */
export function stretchRetryPolicy(policy: RetryPolicy, perSecond: number): RetryPolicy {
  const waitMs = (1000 / perSecond) * 512 * 4;
  return {
    retryMs: policy.retryMs === null ? null : Math.max(policy.retryMs, waitMs),
    timeoutMs: Math.max(policy.timeoutMs, 4 * waitMs),
  };
}

function busyOf({ cores, generator }: WindowMetrics): number {
  return cores + generator;
}

/** Rounds up to two significant digits, so that the pace is easy to pass to `--pace`. */
function rounded(us: number): number {
  const bounded = Math.min(paceMaxUs * 2, Math.max(paceMinUs, us));
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(bounded)) - 1);
  return Math.ceil(bounded / unit) * unit;
}

function percent(share: number): string {
  return `${Math.round(share * 100)} %`;
}
