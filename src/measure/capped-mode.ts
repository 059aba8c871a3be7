/**
 * Parameters of capped mode, in which every process is limited to the same fraction of a core. The
 * limit makes the busiest process saturate as it would on a machine of its own.
 */

import { busyMax } from './paced-mode.ts';
import { type BothSides, sides } from './sides.ts';
import type { SystemUnderTest } from './system-under-test.ts';
import type { WindowMetrics } from './window.ts';

/**
 * The largest default share, as a fraction of a core. On a busy machine a process might not get
 * more than this.
 */
const shareMax = 0.1;

/**
 * The number of commands that a system answers to warm up the JIT compiler, before it is capped or
 * measured in wall-clock mode.
 *
 * V8 compiles hot code in several tiers. With a tenth of a core that takes most of a minute and
 * distorts the result: a plan of 15 processes used three times the CPU time per command.
 */
export const jitWarmupCommands = 20_000;

/** The maximum number of warm-up trials, which bounds the warm-up on a busy machine. */
export const jitWarmupTrialsMax = 6;

/** Returns the fraction of a core that the machine can give to every process of either side. */
export function defaultCpuShare(both: BothSides<SystemUnderTest>, cores: number): number {
  const most = Math.max(...sides.map((side) => both[side].supervisor.nodes.length));
  return Math.min(shareMax, (busyMax * cores) / most);
}

/**
 * Estimates the commands per second when the busiest process is limited to `share` of a core.
 * Returns null if the window has no answered commands or no CPU time.
 */
export function cappedRate({ nodes, throughput }: WindowMetrics, share: number): number | null {
  const cpuMs = Math.max(...nodes.map(({ cpuMsPerCommand }) => cpuMsPerCommand));
  return throughput === 0 || cpuMs === 0 ? null : (1000 * share) / cpuMs;
}
