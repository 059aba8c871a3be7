/**
 * Counts messages per command in the simulator, and derives the throughput bound for the case that
 * every message costs the same time. The counts are the visit ratios of bottleneck analysis
 * (Denning and Buzen, "The Operational Analysis of Queueing Network Models", 1978).
 */
import { err, ok, type Result } from '../base/result.ts';
import type { RuntimeFault } from '../exec/fault.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Program } from '../ir/program.ts';
import type { RoleLoad } from '../plan/load-profile.ts';
import { defaultLoadOptions, measureLoad } from '../sim/profile/profiler.ts';
import type { BothSides } from './sides.ts';

export interface Visits {
  readonly role: string;
  /** The messages per command that the busiest process of the role receives and sends. */
  readonly messages: number;
}

export interface VisitOptions {
  readonly functions: ExternalFunctions;
  readonly seed: number;
}

/** Enough commands for the random loads of partitions to be within a few percent of each other. */
const commands = 600;

/** A rate in commands per second so high that timer-driven messages are negligible. */
const busyRate = 1e6;

/** Simulates the program's workload and returns one entry per role. */
export function countVisits(
  program: Program,
  { functions, seed }: VisitOptions,
): Result<readonly Visits[], RuntimeFault> {
  const options = { ...defaultLoadOptions, commands, functions, seed, nominalRate: busyRate };
  const profile = measureLoad(program, options);
  if (profile.kind === 'err') return err(profile.error);
  return ok(profile.value.roles.map((load) => ({ role: load.role, messages: messagesOf(load) })));
}

export interface Bottleneck {
  readonly role: string;
  /** Commands per second. */
  readonly throughput: number;
}

/** Returns the messages per command at the busiest process of any role. */
export function mostMessages(visits: readonly Visits[]): number {
  return Math.max(...visits.map(({ messages }) => messages));
}

export interface ComparedMessages extends BothSides<number> {
  /** Original divided by optimized. */
  readonly ratio: number;
}

export function compareMessages(visits: BothSides<readonly Visits[]>): ComparedMessages {
  const original = mostMessages(visits.original);
  const optimized = mostMessages(visits.optimized);
  return { original, optimized, ratio: original / optimized };
}

/**
 * Predicts the bottleneck in paced mode, where a process handles `1e6 / paceUs` messages per
 * second. Timers are stretched with the pace, so their messages are negligible.
 */
export function pacedBottleneck(visits: readonly Visits[], paceUs: number): Bottleneck {
  return visits
    .map(({ role, messages }) => {
      return {
        role,
        throughput: messages <= 0 ? Number.POSITIVE_INFINITY : 1e6 / paceUs / messages,
      };
    })
    .reduce((least, each) => (each.throughput < least.throughput ? each : least));
}

function messagesOf({ received, sent }: RoleLoad): number {
  const flows = [...Object.values(received), ...Object.values(sent)];
  return flows.reduce((sum, { messages }) => sum + messages, 0);
}
