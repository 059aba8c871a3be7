/** `optimize prove`: checks the certificate of a plan, the contract of a log, or declared invariants. */

import { join } from 'node:path';
import { counted } from '../../../base/counted.ts';
import { jsonText } from '../../../base/json-document.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { droppedInvariants } from '../../../language/ir/schema.ts';
import { hasOnlyLogs } from '../../../language/syntax/load.ts';
import { loadOpenTemplates } from '../../../language/syntax/open-templates.ts';
import { makeFolder } from '../../../service/runtime/make-folder.ts';
import { declaredProofs } from '../../api/invariant-proofs.ts';
import { planProofs } from '../../api/plan-proofs.ts';
import { PROOFS_SCHEMA, type ProofOptions, type Proofs, scriptFiles } from '../../api/proofs.ts';
import { isTemplateProof, proveTemplates } from '../../api/template-proofs.ts';
import { templateErrors } from '../../api/templates.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, reportFailure, sourceError } from '../failure.ts';
import { checkWritableFolder, writeAtomically, writeFailure } from '../input/files.ts';
import { planOf, rejectPlanFlags } from '../input/obtain-plan.ts';
import { localRecords, recordFiles, recordsFolder } from '../input/proof-records.ts';
import { type PlanOrProgram, readPlanOrProgram } from '../input/read-plan.ts';
import { loadInput, selectContract } from '../input/read-program.ts';
import { commandMessages } from '../messages.ts';
import { type PlanFlags, planningWords } from '../options/planning.ts';
import { readFunctionsFlag, readSettings } from '../options/values.ts';
import { droppedTexts, field, reportStream, textOf } from '../report/common.ts';
import { invariantsReport, planReport } from '../report/prove-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';
import type { Stream } from '../terminal/terminal.ts';

export interface ProveFlags extends PlanFlags {
  readonly all: boolean;
  readonly invariants: boolean;
  readonly contract?: string;
  readonly smt2?: string;
  readonly verbose: boolean;
  readonly json: boolean;
}

/** The result of either mode. */
interface ModeResult {
  readonly proofs: Proofs;
  readonly report: (verbose: boolean, stream: Stream) => readonly string[];
  readonly interrupted: ExitStatus | null;
}

const statuses = { proved: EXIT.yes, refuted: EXIT.no, unknown: EXIT.unknown } as const;

export async function proveCommand(
  context: Context,
  file: string,
  flags: ProveFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const folder = flags.smt2 ?? null;
  const writable = folder === null ? null : checkWritableFolder(folder);
  if (writable?.kind === 'err') return fail(writable.error);

  const input = await readPlanOrProgram(file, context.replication);
  if (input.kind === 'err') return fail(input.error);
  // A file that holds only logs has no plan worth certifying.
  const isLog = input.value.kind === 'program' && hasOnlyLogs(input.value.source);
  const isDeclared = flags.invariants || flags.contract !== undefined || isLog;
  const prove = isDeclared ? proveInvariants : provePlan;
  const result =
    input.value.kind === 'program' && isTemplateProof(input.value.source)
      ? await proveTemplateFile(context, input.value.source)
      : await prove(context, file, input.value, flags);
  if (result.kind === 'err') return fail(result.error);
  const { proofs, report, interrupted } = result.value;
  const { answered, verdict, obligations, records = [], ...details } = proofs;
  if (records.length > 0 && writeFiles(recordsFolder, recordFiles(records)).kind === 'err') {
    terminal.err.write(`warning: cannot record the proof in ${recordsFolder}\n`);
  }

  const scripts = scriptFiles(answered);
  const written = folder === null ? null : writeFiles(folder, scripts);
  if (written?.kind === 'err') return fail(written.error);
  if (flags.json) {
    const document = { schema: PROOFS_SCHEMA, verdict, ...details, obligations };
    terminal.out.write(jsonText(document));
  } else {
    const stream = reportStream(terminal.out);
    const saved =
      folder === null ? [] : [`${counted(scripts.size, 'SMT-LIB script')} in ${folder}`];
    const lines = report(flags.verbose, stream);
    terminal.out.write(textOf([...lines, ...field('Scripts', saved, stream.columns)]));
  }
  return interrupted ?? statuses[verdict];
}

/** Returns the first given flag that only makes sense if the program is optimized. */
function optimizerFlagIn(flags: PlanFlags): string | null {
  if (flags.functions !== undefined) return '--functions';
  return planningWords(flags)[0]?.flag.split(' ')[0] ?? null;
}

async function proveInvariants(
  context: Context,
  file: string,
  input: PlanOrProgram,
  flags: ProveFlags,
): Promise<Result<ModeResult, Failure>> {
  const flag = optimizerFlagIn(flags);
  if (flag !== null) {
    return err(inputError(commandMessages.report('CF0022', undefined, { flag })));
  }
  const settings = readSettings(flags.set);
  if (settings.kind === 'err') return err(inputError(...settings.error));
  const fixed = input.kind === 'plan' ? rejectPlanFlags(file, flags) : null;
  if (fixed !== null) return err(fixed);
  const read = await loadInput(context, file, input, settings.value);
  const texts = read.kind === 'err' ? read : selectContract(read.value.texts, flags.contract);
  if (texts.kind === 'err') return texts;
  const { original, running } = texts.value;
  const replaced = templateErrors(original.source);
  if (replaced.length > 0) return err(inputError(...replaced));
  const dropped = droppedTexts(droppedInvariants(original.program, running.program));
  const prove = async ({ signal }: ProofOptions): Promise<Proofs> => {
    const { notChecked = [], ...proofs } = await declaredProofs(running, signal);
    return { ...proofs, notChecked: [...dropped, ...notChecked] };
  };
  return ok(await runMode(context, prove, invariantsReport));
}

async function proveTemplateFile(
  context: Context,
  source: Source,
): Promise<Result<ModeResult, Failure>> {
  const loaded = loadOpenTemplates(source);
  if (loaded.kind === 'err') return err(sourceError(loaded.error, source));
  return ok(
    await runMode(context, ({ signal }) => proveTemplates(loaded.value, signal), invariantsReport),
  );
}

async function provePlan(
  context: Context,
  file: string,
  input: PlanOrProgram,
  flags: ProveFlags,
): Promise<Result<ModeResult, Failure>> {
  const obtained = await planOf(context, file, input, flags);
  if (obtained.kind === 'err') return obtained;
  const { plan, interrupted } = obtained.value;
  const functions = await readFunctionsFlag(flags.functions);
  if (functions.kind === 'err') return err(inputError(...functions.error));
  const prove = (options: ProofOptions): ReturnType<typeof planProofs> =>
    planProofs(
      plan.document,
      interrupted === null ? { ...options, redoesAll: flags.all } : { signal: AbortSignal.abort() },
      {
        functionsFile: flags.functions ?? null,
        startLimit: startRefutationLimit,
      },
    );
  const result = await runMode(context, prove, planReport);
  return ok({ ...result, interrupted: interrupted ?? result.interrupted });
}

/** The longest search for a run that refutes a step. */
const refutationMs = 30_000;

function startRefutationLimit(): AbortSignal {
  const limit = new AbortController();
  setTimeout(() => limit.abort(), refutationMs).unref();
  return limit.signal;
}

/** Runs one mode. A signal ends it early with the results so far. */
async function runMode<P extends Proofs>(
  { terminal }: Context,
  prove: (options: ProofOptions) => Promise<P>,
  report: (proofs: P, verbose: boolean, stream: Stream) => readonly string[],
): Promise<ModeResult> {
  const { signal, dispose, status } = watchInterrupts(
    terminal,
    null,
    'reporting the results so far',
  );
  const options = { signal, clock: terminal.clock, localRecords: localRecords() };
  const proofs = await prove(options).finally(dispose);
  return {
    proofs,
    report: (verbose, stream) => report(proofs, verbose, stream),
    interrupted: status(),
  };
}

function writeFiles(folder: string, files: ReadonlyMap<string, string>): Result<void, Failure> {
  try {
    makeFolder(folder);
  } catch (thrown) {
    return err(writeFailure(folder, thrown));
  }
  for (const [name, text] of files) {
    const written = writeAtomically(join(folder, name), text);
    if (written.kind === 'err') return written;
  }
  return ok(undefined);
}
