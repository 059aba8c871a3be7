/** Fits a cost model of the Node engine to a machine by measuring programs on it. */

import { at, defined } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { measureWorkload } from '../../engine/sim/profile/measure-workload.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import type { CriticalPath } from '../../language/plan/load-profile.ts';
import { roleLoads } from '../../optimizer/extract/component-load.ts';
import { type CostModel, mapWork, timeOf } from '../../optimizer/extract/cost-model.ts';
import { fitCosts, type Sample } from '../../optimizer/extract/fit-cost-model.ts';
import {
  type CapacitySettings,
  type Host,
  measureCapacity,
} from '../../service/measure/capacity.ts';
import { median } from '../../service/measure/statistics.ts';
import { MeasurementFailure, type WindowMetrics } from '../../service/measure/window.ts';

/** The measurements of one calibration program. */
export interface Observed {
  readonly program: string;
  readonly samples: readonly RoleSample[];
  /** The median latency of a single client, and the chain of messages that it waited for. */
  readonly latencyMs: number;
  readonly path: Pick<CriticalPath, 'hops' | 'flushes'>;
}

interface RoleSample extends Sample {
  readonly role: string;
  readonly isSaturated: boolean;
}

/** Windows below saturation only serve to tell the cost of a batch from that of its messages. */
const sweepWeight = 0.1;

/**
 * Measures the programs side by side. Returns null if the host's signal aborted the run.
 *
 * @throws MeasurementFailure
 */
export async function observe(
  programs: readonly Program[],
  settings: CapacitySettings,
  host: Host,
): Promise<readonly Observed[] | null> {
  const named = new Map(programs.map((program) => [`${program.name} program`, program]));
  const { trials } = await measureCapacity(named, { ...settings, areUnrelated: true }, host);
  if (host.signal.aborted) return null;
  const observed: Observed[] = [];
  for (const [index, program] of programs.entries()) {
    const { sweep, windows, unloaded } = at(trials, index);
    const profile = await measureWorkload(program, {
      ...settings.deployment,
      saturates: true,
      hasBursts: program.channels.some(isPacking),
    });
    const latencyMs = unloaded?.latencyMs?.p50;
    if (profile.kind === 'err' || latencyMs === undefined || windows.some((w) => !w.commands)) {
      throw new MeasurementFailure(`${program.name} answered no command; the machine is too busy`);
    }
    const loads = roleLoads({ program, profile: profile.value });
    const saturated = pooled(windows, (window) =>
      roleSamples(window, loads, { isSaturated: true }),
    );
    const rising = sweep.flatMap((window) => roleSamples(window, loads, { isSaturated: false }));
    observed.push({
      program: program.name,
      samples: [...saturated, ...rising].filter(({ microseconds }) => microseconds > 0),
      latencyMs,
      path: profile.value.path ?? { hops: 2, flushes: 0 },
    });
  }
  return observed;
}

/** Returns one sample per role, taken from its busiest process in the window. */
function roleSamples(
  { nodes }: WindowMetrics,
  loads: ReturnType<typeof roleLoads>,
  { isSaturated }: Pick<RoleSample, 'isSaturated'>,
): readonly RoleSample[] {
  return [...groupBy(nodes, ({ role }) => role)].map(([role, group]) => {
    const busiest = group.reduce((a, b) => (b.cpuMsPerCommand > a.cpuMsPerCommand ? b : a));
    return {
      role,
      isSaturated,
      work: defined(loads.get(role), 'every role has a load').work,
      batches: busiest.batchesPerCommand,
      flushes: busiest.flushesPerCommand,
      microseconds: 1000 * busiest.cpuMsPerCommand,
      weight: isSaturated ? 1 : sweepWeight,
    };
  });
}

/**
 * Averages each role's samples over the commands of all windows. A full garbage collection or a
 * snapshot of the log falls into few windows, but every command has a part in it.
 */
function pooled(
  windows: readonly WindowMetrics[],
  samplesOf: (window: WindowMetrics) => readonly RoleSample[],
): readonly RoleSample[] {
  const all = windows.flatMap((window) =>
    samplesOf(window).map((sample) => ({ commands: window.commands, sample })),
  );
  return Array.from(groupBy(all, ({ sample }) => sample.role).values(), (group) => {
    const mean = (of: 'batches' | 'flushes' | 'microseconds'): number =>
      sum(group.map(({ commands, sample }) => commands * sample[of])) /
      sum(group.map(({ commands }) => commands));
    const [batches, flushes] = [mean('batches'), mean('flushes')];
    return { ...at(group, 0).sample, batches, flushes, microseconds: mean('microseconds') };
  });
}

/** The measured and the fitted CPU time per command of a role at saturation, in microseconds. */
export interface Residual {
  readonly program: string;
  readonly role: string;
  readonly measured: number;
  readonly predicted: number;
}

/** Fits a model to the observations. */
export function fitModel(
  observed: readonly Observed[],
  machine: string,
  dollarsPerMachineHour: number,
): { readonly model: CostModel; readonly residuals: readonly Residual[] } {
  const fitted = fitCosts(observed.flatMap(({ samples }) => samples));
  const work = mapWork((term) => rounded(fitted[term]));
  const residuals: Residual[] = [];
  for (const { program, samples } of observed) {
    for (const sample of samples.filter(({ isSaturated }) => isSaturated)) {
      const predicted = timeOf(sample.work, work);
      residuals.push({ program, role: sample.role, measured: sample.microseconds, predicted });
    }
  }
  const squares = residuals.map(({ measured, predicted }) => (predicted / measured - 1) ** 2);
  const inMemory = observed.filter(({ path }) => path.flushes === 0);
  const hopMs = median(inMemory.map(({ latencyMs, path }) => latencyMs / path.hops));
  // The latency that the hops do not explain is spent on flushes.
  const onDisk = observed.filter(({ path }) => path.flushes > 0);
  const syncMs = median(
    onDisk.map(({ latencyMs, path }) => Math.max(0, latencyMs - hopMs * path.hops) / path.flushes),
  );
  const names = observed.map(({ program }) => `${program}.ir`).join(', ');
  const model: CostModel = {
    name: 'node',
    machine,
    work,
    latency: { hopMs: rounded(hopMs), jitterMs: 0, syncMs: rounded(syncMs) },
    dollarsPerMachineHour,
    // A gain is the ratio of two predictions, and each has the error of the fit.
    tolerance: rounded(Math.SQRT2 * Math.sqrt(sum(squares) / squares.length)),
    spendsWholeCap: false,
    provenance: {
      work: `microseconds; fitted by \`optimize calibrate\` to the CPU time of the processes of ${names}`,
      latency: 'milliseconds; from the median latency of a single client on loopback',
      dollarsPerMachineHour: 'the price in the model `published`',
      tolerance:
        'a fraction; the root-mean-square relative error of a ratio of two fitted CPU times',
    },
  };
  return { model, residuals };
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

function isPacking({ columns }: Channel): boolean {
  return columns.some(({ type }) => type.kind === 'string' && type.packs !== undefined);
}
