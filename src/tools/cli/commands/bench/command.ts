/** `optimize bench PROGRAM|PLAN`: measures a plan against its original on real processes. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { jsonText } from '../../../../base/json-document.ts';
import { ok } from '../../../../base/result.ts';
import type { PlanDocument } from '../../../../language/plan/document.ts';
import type { Target } from '../../../../service/manage/release.ts';
import { type BenchDocument, benchDocument } from '../../../../service/measure/bench-document.ts';
import { type CapacitySettings, measureCapacity } from '../../../../service/measure/capacity.ts';
import { compare } from '../../../../service/measure/comparison.ts';
import { isWrong } from '../../../../service/measure/load-protocol.ts';
import type { Launcher } from '../../../../service/measure/system-under-test.ts';
import { MeasurementFailure } from '../../../../service/measure/window.ts';
import { makeFolder } from '../../../../service/runtime/make-folder.ts';
import type { LoadedPlan } from '../../../api/load.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { printError, reportFailure } from '../../failure.ts';
import { obtainBinaries } from '../../input/dfir-engine.ts';
import { writeAtomically } from '../../input/files.ts';
import { noPlan, obtainPlan } from '../../input/obtain-plan.ts';
import { benchFolder, timestamp } from '../../input/saved-runs.ts';
import { targetOf } from '../../input/target.ts';
import { benchPlot } from '../../report/bench-plot.ts';
import { benchReport } from '../../report/bench-report.ts';
import { warnIfUncertified } from '../../report/certificate.ts';
import { reportStream, textOf } from '../../report/common.ts';
import { describeSystemError } from '../../system-error.ts';
import { watchInterrupts } from '../../terminal/interrupt.ts';
import { Countdown, localHost } from '../../terminal/measurement-host.ts';
import { ManagedRun } from '../run/managed.ts';
import { benchDeployed } from './deployed.ts';
import { type BenchFlags, type BenchOptions, readBenchFlags } from './options.ts';

/** The time of a default run, with the optimizer but without cargo, that ends it within 3 minutes. */
const defaultBudgetMs = 165_000;

export async function benchCommand(
  context: Context,
  file: string,
  flags: BenchFlags,
): Promise<ExitStatus> {
  const began = performance.now();
  const { terminal } = context;
  const fail = (message: string, status: ExitStatus = EXIT.environment): ExitStatus => {
    printError(terminal, message, flags.json);
    return status;
  };
  const options = await readBenchFlags(flags);
  if (options.kind === 'err') return reportFailure(terminal, options.error, flags.json);
  if (flags.peers !== undefined) {
    const folderOf = (program: string): string => flags.folder ?? freshFolder(program);
    const run = { file, peersFile: flags.peers, flags, options: options.value, folderOf, fail };
    return benchDeployed(context, run);
  }
  if (flags.credentials !== undefined || flags.insecure) {
    return fail('--credentials and --insecure need --peers', EXIT.input);
  }
  // Each engine has a cost model of its name.
  const planning = { ...flags, plannedClients: flags.clients };
  const input = await obtainPlan(context, file, planning, options.value.engine);
  if (input.kind === 'err') return reportFailure(terminal, input.error, flags.json);
  const { plan, finished, interrupted } = input.value;
  const tooEarly = 'interrupted before anything was measured';
  if (interrupted !== null) return fail(tooEarly, interrupted);
  warnIfUncertified(terminal, plan.document);
  if (finished?.optimized.reached === false)
    return reportFailure(terminal, noPlan(finished), flags.json);
  if ((plan.original.workload?.commands.length ?? 0) === 0) {
    return fail(`${file} has no commands to send; add a \`workload\` block`, EXIT.input);
  }
  const spentMs = performance.now() - began;
  const { engine, deployment } = options.value;
  const programs = [plan.original, plan.program];
  const binaryOf = await obtainBinaries(context, engine, programs, deployment.functionsFile);
  if (binaryOf.kind === 'err') return reportFailure(terminal, binaryOf.error, flags.json);
  const isFixed = flags.fixed === true || engine === 'dfir';
  const target = isFixed ? ok('') : await targetOf(plan, file);
  if (target.kind === 'err') return reportFailure(terminal, target.error, flags.json);
  const folder = flags.folder ?? freshFolder(plan.original.name);
  try {
    makeFolder(folder);
  } catch (thrown) {
    return fail(`${folder} can't be used: ${describeSystemError(thrown)}`);
  }
  const isDefault = flags.repeats === undefined && flags.duration === undefined;
  const settings = {
    ...options.value,
    ...plannedLoad(plan.document, options.value),
    budgetMs: isDefault ? defaultBudgetMs - spentMs : Number.POSITIVE_INFINITY,
    deployment: { ...deployment, folder, binaryOf: binaryOf.value },
    launchers: launchersOf(target.value),
  };
  const interrupt = watchInterrupts(terminal, null, 'stopping all processes');
  try {
    const document = await measure(context, plan, settings, interrupt.signal);
    if (document === null) return fail(tooEarly, interrupt.status() ?? EXIT.interrupted);
    return report(context, document, folder, flags) ?? interrupt.status() ?? statusOf(document);
  } catch (thrown) {
    if (!(thrown instanceof MeasurementFailure)) throw thrown;
    return fail(`${thrown.message}; the logs are in ${folder}`);
  } finally {
    interrupt.dispose();
  }
}

/**
 * A plan for few clients waits for messages and disks, and saturates no core. A throttle would measure
 * the CPU time of its small batches instead.
 */
function plannedLoad(
  { cost, original, plan }: PlanDocument,
  { clients, share }: BenchOptions,
): Pick<CapacitySettings, 'clients' | 'share' | 'isLatencyBound'> {
  const planned = cost.clients ?? null;
  if (planned === null || (clients ?? planned) !== planned) return { clients, share };
  const isLatencyBound = [original, plan].every(({ predicted: { throughput, latencyMs = 0 } }) => {
    const inTransit = (throughput * latencyMs) / 1000;
    return share === null && 2 * inTransit > planned;
  });
  return { clients: planned, share: isLatencyBound ? 1 : share, isLatencyBound };
}

/** The plan starts as it does under `run --folder`. The original is always fixed. */
function launchersOf(first: Target | string): ReadonlyMap<string, Launcher> {
  if (typeof first === 'string') return new Map();
  const launch: Launcher = (program, deployment) =>
    new ManagedRun(program, { ...deployment, first, autoscaling: null });
  return new Map([['plan', launch]]);
}

/** Returns null if the signal aborted the run before its first round was complete. */
async function measure(
  { terminal }: Context,
  plan: LoadedPlan,
  settings: CapacitySettings & Pick<BenchDocument, 'engine'>,
  signal: AbortSignal,
): Promise<BenchDocument | null> {
  const programs = new Map([
    ['original', plan.original],
    ['plan', plan.program],
  ]);
  const countdown = new Countdown(terminal);
  const host = localHost(signal, countdown.step);
  const { deployment, engine } = settings;
  // A deployment resumes from the data in its folder, which would contradict the new history.
  const removeData = (): void => {
    for (const name of programs.keys()) {
      for (const part of ['data', 'deployment.json', 'groups', 'peers.json', 'started']) {
        rmSync(join(deployment.folder, name, part), { recursive: true, force: true });
      }
    }
  };
  try {
    const run = await measureCapacity(programs, settings, host);
    const comparison = compare(run, host.cores);
    if (comparison === null) return null;
    return benchDocument(plan.document, run, comparison, {
      ...deployment,
      engine,
      isManaged: settings.launchers?.has('plan') === true,
      cores: host.cores,
    });
  } finally {
    countdown.end();
    removeData();
  }
}

/** Prints the result and saves it. Returns an exit status if a file could not be written. */
function report(
  { terminal }: Context,
  document: BenchDocument,
  folder: string,
  { json }: BenchFlags,
): ExitStatus | null {
  const plot = join(folder, 'plot.svg');
  const text = jsonText(document);
  terminal.out.write(json ? text : textOf(benchReport(document, plot, reportStream(terminal.out))));
  for (const [file, content] of [
    [join(folder, 'bench.json'), text],
    [plot, benchPlot(document)],
  ] as const) {
    const written = writeAtomically(file, content);
    if (written.kind === 'err') return reportFailure(terminal, written.error, false);
  }
  return null;
}

function statusOf({ original, optimized }: BenchDocument): ExitStatus {
  return [original, optimized].some(({ history }) => isWrong(history)) ? EXIT.no : EXIT.yes;
}

function freshFolder(program: string): string {
  return join(benchFolder, `${timestamp()}-${program}-${process.pid}`);
}
