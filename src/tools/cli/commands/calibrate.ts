/** `optimize calibrate`: fits the cost model of the engine to this machine. */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { publishedModel } from '../../../../cost-models/index.ts';
import { invariant } from '../../../base/assert.ts';
import { microseconds, percent } from '../../../base/figures.ts';
import { sortedStrings } from '../../../base/order.ts';
import type { Program } from '../../../language/ir/program.ts';
import { loadProgram } from '../../../language/syntax/load.ts';
import type { CostModel } from '../../../optimizer/extract/cost-model.ts';
import { writeCostModel } from '../../../optimizer/extract/cost-model-file.ts';
import { MeasurementFailure } from '../../../service/measure/window.ts';
import { defaultDeploymentOptions } from '../../../service/runtime/supervisor/deployment-options.ts';
import { fitModel, observe, type Residual } from '../../api/calibrate.ts';
import { calibrationFolder } from '../../api/shipped-folder.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { inputError, reportFailure } from '../failure.ts';
import { obtainBinaries } from '../input/dfir-engine.ts';
import { checkWritable, writeAtomically } from '../input/files.ts';
import { readEngine } from '../options/engine.ts';
import { readInteger } from '../options/values.ts';
import { field, reportStream, textOf, verdictLines } from '../report/common.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';
import { table } from '../terminal/layout.ts';
import { Countdown, localHost } from '../terminal/measurement-host.ts';
import type { Stream } from '../terminal/terminal.ts';

export interface CalibrateFlags {
  readonly engine?: string;
  readonly out: string;
  readonly repeats: string;
}

/** A fit with a larger error of gains says more about the machine's other work than about it. */
const errorMax = 0.7;

export async function calibrateCommand(
  context: Context,
  flags: CalibrateFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const engine = readEngine(flags.engine);
  if (engine.kind === 'err') return reportFailure(terminal, inputError(...engine.error), false);
  const rounds = readInteger('--repeats', flags.repeats, 1, 1000);
  if (rounds.kind === 'err') return reportFailure(terminal, inputError(...rounds.error), false);
  const writable = checkWritable(flags.out);
  if (writable.kind === 'err') return reportFailure(terminal, writable.error, false);
  const programs = calibrationPrograms();
  const binaryOf = await obtainBinaries(context, engine.value, programs, null);
  if (binaryOf.kind === 'err') return reportFailure(terminal, binaryOf.error, false);
  const fail = (message: string, status: ExitStatus): ExitStatus => {
    terminal.err.write(`error: ${message}; ${flags.out} was not written\n`);
    return status;
  };
  const folder = mkdtempSync(join(tmpdir(), 'compart-calibrate-'));
  const interrupt = watchInterrupts(terminal, null, 'stopping all processes');
  const countdown = new Countdown(terminal);
  const settings = {
    share: null,
    clients: null,
    warmupMs: 15_000,
    windowMs: 2_000,
    rounds: rounds.value,
    budgetMs: Number.POSITIVE_INFINITY,
    measuresLatency: true,
    deployment: { ...defaultDeploymentOptions, folder, binaryOf: binaryOf.value },
  };
  try {
    const host = localHost(interrupt.signal, countdown.step);
    const observed = await observe(programs, settings, host).finally(() => countdown.end());
    if (observed === null) return fail('interrupted', interrupt.status() ?? EXIT.interrupted);
    const software = engine.value === 'node' ? `Node ${process.versions.node}` : 'DFIR';
    const machine = `${cpus()[0]?.model.trim() ?? 'unknown processor'}, ${software}`;
    const fit = fitModel(observed, machine, publishedModel.dollarsPerMachineHour);
    const model = { ...fit.model, name: engine.value };
    if (model.tolerance > errorMax) {
      return fail('the measurements do not fit; try again on a quieter machine', EXIT.environment);
    }
    const written = writeAtomically(flags.out, writeCostModel(model));
    if (written.kind === 'err') return reportFailure(terminal, written.error, false);
    terminal.out.write(
      textOf(reportLines(model, fit.residuals, flags.out, reportStream(terminal.out))),
    );
    return EXIT.yes;
  } catch (thrown) {
    if (!(thrown instanceof MeasurementFailure)) throw thrown;
    return fail(thrown.message, EXIT.environment);
  } finally {
    interrupt.dispose();
    rmSync(folder, { recursive: true, force: true });
  }
}

function calibrationPrograms(): readonly Program[] {
  return sortedStrings(readdirSync(calibrationFolder)).map((name) => {
    const loaded = loadProgram({ name, text: readFileSync(join(calibrationFolder, name), 'utf8') });
    invariant(loaded.kind === 'ok', 'the calibration programs load');
    return loaded.value.program;
  });
}

function reportLines(
  model: CostModel,
  residuals: readonly Residual[],
  file: string,
  stream: Stream,
): readonly string[] {
  const error = `${Math.round(100 * model.tolerance)} %`;
  const sentence = `${file} fits this machine's processes. Its error in a gain is about ${error}.`;
  const rows = residuals.map(({ program, role, measured, predicted }) => [
    `  ${program}: ${role}`,
    microseconds(measured),
    microseconds(predicted),
    percent(measured, predicted),
  ]);
  const header = ['  CPU per command', 'measured', 'fitted', ''];
  return [
    ...verdictLines('ok', 'good', sentence, stream),
    '',
    ...table([header, ...rows], ['left', 'right', 'right', 'right']),
    '',
    ...field('Next', [`optimize paxos.ir --model ${file}`], stream.columns),
  ];
}
