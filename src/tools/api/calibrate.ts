/** Fits a cost model of the Node engine to a machine by measuring programs on it. */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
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
import { roleTimes } from '../../service/measure/comparison.ts';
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
}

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
    const { windows, unloaded } = at(trials, index);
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
    const samples = [...loads].map(([role, { work }]) => {
      return { role, work, microseconds: timeInWindows(role, windows) };
    });
    observed.push({
      program: program.name,
      samples: samples.filter(({ microseconds }) => microseconds > 0),
      latencyMs,
      path: profile.value.path ?? { hops: 2, flushes: 0 },
    });
  }
  return observed;
}

/**
 * Returns the microseconds per command of a role's busiest process, over the commands of all windows. A
 * full garbage collection or a snapshot of the log falls into few windows, but every command has a part
 * in it.
 */
function timeInWindows(role: string, windows: readonly WindowMetrics[]): number {
  const times = windows.map((window) => window.commands * (roleTimes(window).get(role) ?? 0));
  return sum(times) / sum(windows.map(({ commands }) => commands));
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
    for (const sample of samples) {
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
