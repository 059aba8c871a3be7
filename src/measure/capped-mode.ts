/** Shares of the capped mode, and what to expect under them. */

import type { Contender } from './contender.ts';
import { busyMax } from './paced-mode.ts';
import { type BothSides, sides } from './sides.ts';
import type { WindowFigures } from './window.ts';

/** Of a core. More would let a process on a busy machine fall short of it. */
const shareMax = 0.1;

/**
 * Commands that a side answers before it is capped, or measured by the clock. V8 compiles what ran often, in several steps; under a tenth of a core
 * that would take most of a minute, and be measured: a plan of 15 processes took three times the time of a command then.
 */
export const compilingCommands = 20_000;

/** Trials that this may take on a busy machine. */
export const compilingTrialsMax = 6;

/** What the machine can give to every process of either side. */
export function shareFor(both: BothSides<Contender>, cores: number): number {
  const most = Math.max(...sides.map((side) => both[side].supervisor.nodes.length));
  return Math.min(shareMax, (busyMax * cores) / most);
}

/** Commands a second, when the busiest process has no more than this share of a core. Null: nothing was answered. */
export function cappedRate({ nodes, throughput }: WindowFigures, share: number): number | null {
  const cpuMs = Math.max(...nodes.map(({ cpuMsPerCommand }) => cpuMsPerCommand));
  return throughput === 0 || cpuMs === 0 ? null : (1000 * share) / cpuMs;
}
