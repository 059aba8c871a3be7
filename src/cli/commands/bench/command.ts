/** `optimize bench PROGRAM|PLAN`: measures a plan against its original on real processes. */

import { rmSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import type { LoadedPlan } from '../../../api/load.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { checkedPrediction } from '../../../extract/predict.ts';
import type { Program } from '../../../ir/program.ts';
import type { BenchMode, ModeResult, Predicted } from '../../../measure/mode-result.ts';
import { runMode } from '../../../measure/mode-run.ts';
import { type BothSides, sides } from '../../../measure/sides.ts';
import { countVisits, type Visits } from '../../../measure/visits.ts';
import { makeFolder } from '../../../runtime/make-folder.ts';
import { defaultDeploymentOptions } from '../../../runtime/supervisor/deployment-options.ts';
import { measureWorkload } from '../../../sim/profile/measure-workload.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { errorDocument, type Failure, inputError, reportFailure } from '../../failure.ts';
import { checkWritable, writeAtomically } from '../../input/files.ts';
import { obtainPlan } from '../../input/obtain-plan.ts';
import { benchPlot } from '../../report/bench-plot.ts';
import { benchReport } from '../../report/bench-report.ts';
import { describeSystemError } from '../../system-error.ts';
import { type Shutdown, watchShutdown } from '../../terminal/shutdown.ts';
import {
  type BenchPrediction,
  type BenchSetting,
  benchCsv,
  benchDocument,
  predictionDocument,
} from './document.ts';
import { type BenchFlags, type BenchOptions, readBenchFlags } from './options.ts';
import { BenchProgress } from './progress.ts';

export async function benchCommand(
  context: Context,
  file: string,
  flags: BenchFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const options = await readBenchFlags(flags);
  if (options.kind === 'err') return reportFailure(terminal, options.error, flags.json);
  for (const path of [flags.csv, flags.plot]) {
    const writable = path === undefined ? null : checkWritable(path);
    if (writable?.kind === 'err') return reportFailure(terminal, writable.error, flags.json);
  }
  const input = await obtainPlan(context, file, flags);
  if (input.kind === 'err') return reportFailure(terminal, input.error, flags.json);
  const { plan, interrupted } = input.value;
  if (interrupted !== null) return reportInterrupted(context, interrupted, flags.json);
  const predicted = await predictBoth(plan, options.value);
  if (predicted.kind === 'err') return reportFailure(terminal, predicted.error, flags.json);
  const folder = flags.folder ?? freshFolder(plan.original.name);
  try {
    makeFolder(folder);
  } catch (thrown) {
    return failed(context, `${folder} can't be used: ${describeSystemError(thrown)}`, flags.json);
  }
  const stop = watchShutdown();
  try {
    const subject = { plan, predicted: predicted.value };
    return await new Bench(context, subject, flags, options.value, folder, stop).run();
  } finally {
    stop.dispose();
  }
}

interface Subject {
  readonly plan: LoadedPlan;
  readonly predicted: BothSides<Predicted>;
}

/** Predicts the performance of both programs from a simulated run of each. */
async function predictBoth(
  { original, program }: LoadedPlan,
  options: BenchOptions,
): Promise<Result<BothSides<Predicted>, Failure>> {
  const of = async (side: Program): Promise<Result<Predicted, Failure>> => {
    const profile = await measureWorkload(side, options);
    if (profile.kind === 'err') return err(inputError(...profile.error));
    const forecast = checkedPrediction({ program: side, profile: profile.value }, options.model);
    if (forecast.kind === 'err') return err(inputError(...forecast.error));
    const { throughput, bottleneck, latencyMs } = forecast.value.prediction;
    return ok({ throughput, bottleneck, ...(latencyMs === undefined ? {} : { latencyMs }) });
  };
  const before = await of(original);
  if (before.kind === 'err') return before;
  const after = await of(program);
  return after.kind === 'err' ? after : ok({ original: before.value, optimized: after.value });
}

class Bench {
  readonly #context: Context;
  readonly #plan: LoadedPlan;
  readonly #byModel: BothSides<Predicted>;
  readonly #flags: BenchFlags;
  readonly #options: BenchOptions;
  readonly #folder: string;
  readonly #stop: Shutdown;
  readonly #view: BenchProgress;
  readonly #setting: BenchSetting;

  constructor(
    context: Context,
    { plan, predicted }: Subject,
    flags: BenchFlags,
    options: BenchOptions,
    folder: string,
    stop: Shutdown,
  ) {
    this.#context = context;
    this.#plan = plan;
    this.#byModel = predicted;
    this.#flags = flags;
    this.#options = options;
    this.#folder = folder;
    this.#stop = stop;
    this.#view = new BenchProgress(context.terminal);
    this.#setting = {
      program: plan.original.name,
      parameters: plan.document.program.parameters,
      engine: flags.engine,
      seed: options.seed,
      model: options.model.name,
    };
  }

  async run(): Promise<ExitStatus> {
    const { terminal } = this.#context;
    const results: ModeResult[] = [];
    for (const mode of this.#options.modes) {
      if (this.#stop.isRequested()) break;
      const result = await this.#runMode(mode);
      if (result.kind === 'err') {
        this.#view.end();
        // A signal to the process group also kills the nodes, which is not a failure.
        if (this.#stop.isRequested()) break;
        return failed(this.#context, result.error, this.#flags.json);
      }
      this.#view.end();
      if (result.value === null) break;
      results.push(result.value);
      if (!this.#flags.json) terminal.out.write(benchReport(result.value, terminal.out));
    }
    return this.#writeResults(results);
  }

  async #runMode(mode: BenchMode): Promise<Result<ModeResult | null, string>> {
    const { modes: _, batching, durability, model: __, ...options } = this.#options;
    const { original, program } = this.#plan;
    const visits = this.#countVisits(mode);
    if (visits.kind === 'err') return visits;
    const result = await runMode(
      {
        ...options,
        mode,
        programs: { original, optimized: program },
        predicted: this.#byModel,
        visits: visits.value,
        batching: batching ?? (mode === 'paced' ? 'tick' : 'none'),
        // Where each process stands for a machine, syncing would measure the one shared disk.
        durability: durability ?? (mode === 'wall' ? 'group' : 'none'),
        folder: this.#folder,
        cores: availableParallelism(),
        machineBusyMs,
        deployment: () => ({ ...defaultDeploymentOptions, onEvent: this.#view.onEvent }),
      },
      {
        onStep: (text) => this.#view.step(mode, text),
        onWindow: (side, round, figures) =>
          this.#view.window(mode, { side, round, repeats: options.repeats }, figures),
        onPredicted: (predicted, paceUs) =>
          this.#savePrediction({ mode, predicted, paceUs, visits: visits.value }),
        onKill: (kill) => this.#stop.onSecondSignal(kill),
        isStopped: () => this.#stop.isRequested(),
      },
    );
    for (const side of sides) {
      rmSync(join(this.#folder, `${mode}-${side}`, 'data'), { recursive: true, force: true });
    }
    return result;
  }

  #countVisits(mode: BenchMode): Result<BothSides<readonly Visits[]>, string> {
    this.#view.step(mode, 'counting messages per command in the simulator');
    const { functions, seed } = this.#options;
    const original = countVisits(this.#plan.original, { functions, seed });
    const optimized = countVisits(this.#plan.program, { functions, seed });
    if (original.kind === 'err') return err(original.error.message);
    if (optimized.kind === 'err') return err(optimized.error.message);
    return ok({ original: original.value, optimized: optimized.value });
  }

  /** Saves the prediction before anything is measured. */
  #savePrediction(prediction: BenchPrediction): void {
    const { mode, predicted, paceUs } = prediction;
    const document = predictionDocument(this.#setting, prediction);
    const file = join(this.#folder, `${mode}-prediction.json`);
    const written = writeAtomically(file, `${JSON.stringify(document, null, 2)}\n`);
    const { terminal } = this.#context;
    if (written.kind === 'err') {
      terminal.err.write(`warning: the prediction was not saved: ${file} can't be written\n`);
    }
    const by =
      paceUs === null ? `by the model ${this.#setting.model}` : `at ${paceUs} µs a message`;
    this.#view.predicted(mode, predicted, by);
  }

  #writeResults(results: readonly ModeResult[]): ExitStatus {
    const { terminal } = this.#context;
    const { csv, plot, json } = this.#flags;
    if (results.length > 0) {
      const text = `${JSON.stringify(benchDocument(this.#setting, results), null, 2)}\n`;
      const files: (readonly [string, string])[] = [[join(this.#folder, 'bench.json'), text]];
      if (csv !== undefined) files.push([csv, benchCsv(results)]);
      if (plot !== undefined) files.push([plot, benchPlot(this.#setting.program, results)]);
      for (const [file, content] of files) {
        const written = writeAtomically(file, content);
        if (written.kind === 'err') return reportFailure(terminal, written.error, json);
      }
      if (json) terminal.out.write(text);
      else terminal.out.write(`predictions, histories and logs are in ${this.#folder}\n`);
    }
    if (this.#stop.isRequested()) {
      const status = this.#stop.status();
      return results.length > 0 ? status : reportInterrupted(this.#context, status, json);
    }
    const isCorrect = results.every((result) =>
      sides.every((side) => {
        const { lost, duplicated, verdict } = result[side].history;
        return lost === 0 && duplicated === 0 && verdict !== 'violated';
      }),
    );
    return isCorrect ? EXIT.yes : EXIT.no;
  }
}

function machineBusyMs(): number {
  return cpus().reduce(
    (sum, { times }) => sum + times.user + times.nice + times.sys + times.irq,
    0,
  );
}

function freshFolder(program: string): string {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  return join('.compart', 'bench', `${time}-${program}-${process.pid}`);
}

/** Reports an interrupt before the first mode finished. `--json` still prints a document. */
function reportInterrupted({ terminal }: Context, status: ExitStatus, json: boolean): ExitStatus {
  const message = 'interrupted before anything was measured';
  terminal.err.write(`${message}\n`);
  if (json) terminal.out.write(errorDocument([], message));
  return status;
}

function failed({ terminal }: Context, message: string, json: boolean): ExitStatus {
  terminal.err.write(`error: ${message}\n`);
  if (json) terminal.out.write(errorDocument([], message));
  return EXIT.environment;
}
