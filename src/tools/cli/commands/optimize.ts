/** `optimize PROGRAM`: the main job. Optimizes a program, saves the run and prints the plan. */

import { resolve } from 'node:path';
import type { Result } from '../../../base/result.ts';
import type { ExternalFunctions } from '../../../engine/exec/functions.ts';
import { writePlan } from '../../../language/plan/codec.ts';
import { printEGraph } from '../../../optimizer/search/print-egraph.ts';
import { explorerDocument, sampleRun } from '../../explorer/assemble.ts';
import { pageText } from '../../explorer/html.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { reportFailure } from '../failure.ts';
import { checkWritable, noteShipped, writeAtomically } from '../input/files.ts';
import { runRequestedJob } from '../input/obtain-plan.ts';
import { readProgramText } from '../input/program-text.ts';
import { saveRun } from '../input/saved-runs.ts';
import type { JobResult } from '../optimizer-job.ts';
import { type JobFlags, readJob } from '../options/optimizer.ts';
import { optimizeReport, planName } from '../report/optimize-report.ts';

export interface OptimizeFlags extends JobFlags {
  readonly clients?: string;
  readonly out?: string;
  readonly save: boolean;
  readonly verbose: boolean;
  readonly json: boolean;
}

export async function optimizeCommand(
  context: Context,
  file: string,
  flags: OptimizeFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const job = await readJob({ ...flags, plannedClients: flags.clients });
  if (job.kind === 'err') return reportFailure(terminal, job.error, flags.json);
  const text = await readProgramText(file, 'optimize', context.replication);
  if (text.kind === 'err') return reportFailure(terminal, text.error, flags.json);
  if (text.value.isShipped) noteShipped(terminal, file);
  if (flags.out !== undefined) {
    const writable = checkWritable(flags.out, file);
    if (writable.kind === 'err') return reportFailure(terminal, writable.error, flags.json);
  }
  const finished = await runRequestedJob(context, text.value, job.value, flags);
  if (finished.kind === 'err') return reportFailure(terminal, finished.error, flags.json);
  return writeResults(context, file, flags, finished.value, job.value.functions);
}

/** Writes the files first and prints the report last, so that it names only files that exist. */
async function writeResults(
  { terminal, argv }: Context,
  file: string,
  flags: OptimizeFlags,
  { optimized, document, original, interrupted }: JobResult,
  functions: ExternalFunctions,
): Promise<ExitStatus> {
  const written =
    flags.out === undefined ? null : writeAtomically(resolve(flags.out), writePlan(document));
  // The result of a long search is still saved and printed if `--out` fails.
  if (written?.kind === 'err') reportFailure(terminal, written.error, false);
  const answer = interrupted ?? (optimized.reached ? EXIT.yes : EXIT.no);
  const status = written?.kind === 'err' ? written.error.status : answer;
  const name = planName(document);
  const save = async (): Promise<Result<string, string>> => {
    const egraph = printEGraph(optimized);
    // Compiling the plan as well would make the command noticeably slower.
    const title = 'The original (optimize explore adds runs of the plan)';
    const runs = interrupted === null ? await sampleRun(title, original, functions) : [];
    const page = pageText(explorerDocument(document, { egraph: JSON.parse(egraph), runs }));
    return saveRun({ document, optimized, name, argv, exitStatus: status, egraph, page });
  };
  const saved = flags.save ? await save() : null;
  if (saved?.kind === 'err') terminal.err.write(`warning: the run was not saved: ${saved.error}\n`);
  if (flags.json) terminal.out.write(writePlan(document));
  else {
    const view = {
      file,
      isDefaultLimit: flags.machines === undefined,
      reached: optimized.reached,
      saved: saved?.kind === 'ok' ? saved.value : null,
      commandLine: shellCommand(argv),
      verbose: flags.verbose,
    };
    terminal.out.write(optimizeReport(document, view, terminal.out));
  }
  return status;
}

/** Quotes the command line for a POSIX shell. */
function shellCommand(argv: readonly string[]): string {
  const words = argv.map((word) =>
    /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`,
  );
  return ['optimize', ...words].join(' ');
}
