/** Warnings about conditions that make a measurement unreliable. */
import type { ModeResult, SideResult } from './mode-result.ts';
import { sides } from './sides.ts';

/** The fraction of a core above which the load generator may be the bottleneck. */
const generatorMax = 0.7;
/**
 * The largest acceptable throughput gap between windows of one side, relative to the best window.
 */
const spreadMax = 0.3;
/** The fraction of the machine that other work may use before it distorts timings. */
const othersMax = 0.1;
/** The fraction of its CPU share that the busiest capped process must use to count as saturated. */
const cappedBusyMin = 0.9;
/**
 * The utilization, as a fraction of a core, below which capacity is underestimated. A mostly idle
 * process wakes up for each message, and waking up costs more than handling the message.
 */
const wallBusyMin = 0.25;

/**
 * Returns one sentence for each problem with `result`, measured on a machine with `cores` cores.
 */
export function measurementWarnings(
  result: Omit<ModeResult, 'doubts'>,
  cores: number,
): readonly string[] {
  const { mode, share } = result;
  const both = sides.map((side) => result[side]);
  const machines = Math.max(...both.map((each) => each.machines));
  const warnings: string[] = [];
  const others = Math.max(...both.flatMap(({ windows }) => windows.map((each) => each.others)));
  if (mode !== 'paced' && others > othersMax * cores) {
    warnings.push(
      `other work on the machine used up to ${others.toFixed(1)} of its ${cores} cores, so throughput is too low and CPU times are too high`,
    );
  }
  if (mode === 'wall' && machines > cores) {
    warnings.push(
      `wall clock: ${machines} processes share ${cores} cores, so throughput reflects their total work and not the bottleneck. A plan with more processes can look slower here and still be faster on separate machines. Capacity, computed from the CPU time of each process, is a better guide`,
    );
  }
  for (const { side, nodes } of both) {
    const busiest = Math.max(0, ...nodes.map(({ utilization }) => utilization));
    if (mode === 'wall' && busiest < wallBusyMin) {
      warnings.push(
        `${side}: capacity is underestimated, because no process used more than ${percent(busiest)} of a core and a mostly idle process pays for a wake-up with each message. Use --mode capped to keep processes busy`,
      );
    }
    if (mode === 'capped' && share !== null && busiest < cappedBusyMin * share) {
      warnings.push(
        `capped: no process of the ${side} program used up its share (${percent(busiest)} of a core, of ${percent(share)}), so the bottleneck was elsewhere: the disk, the clients, or other work on the machine`,
      );
    }
  }
  return [...warnings, ...both.flatMap(sideWarnings)];
}

function sideWarnings({ side, windows, throughput }: SideResult): readonly string[] {
  const warnings: string[] = [];
  const generator = Math.max(0, ...windows.map((window) => window.generator));
  if (generator > generatorMax) {
    warnings.push(
      `${side}: the load generator used ${percent(generator)} of a core and may have been the bottleneck`,
    );
  }
  const spread = throughput.max === 0 ? 0 : (throughput.max - throughput.min) / throughput.max;
  if (windows.length > 1 && spread > spreadMax) {
    warnings.push(
      `${side}: the best and the worst window differ by ${percent(spread)}; the machine is busy or the windows are too short`,
    );
  }
  const retried = windows.reduce((sum, window) => sum + window.retried, 0);
  if (retried > 0) {
    warnings.push(`${side}: ${retried} requests were retried because no reply arrived in time`);
  }
  return warnings;
}

function percent(share: number): string {
  return `${Math.round(share * 100)} %`;
}
