/** Reads a command's input as a program. A plan is read as its rewritten program. */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { err, map, ok, type Result } from '../../../base/result.ts';
import type { ExternalFunctions } from '../../../engine/exec/functions.ts';
import { wireTopology } from '../../../engine/exec/topology.ts';
import type { Program } from '../../../language/ir/program.ts';
import { isReplicated } from '../../../language/ir/schema.ts';
import type { SourceTypes } from '../../../language/ir/type.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { type Checked, contractOf } from '../../../language/syntax/load.ts';
import { type Colocation, colocate } from '../../../service/runtime/supervisor/colocation.ts';
import type { Lineage } from '../../../service/runtime/volume.ts';
import { missingFunctions } from '../../api/external-functions.ts';
import { loadLawful, type Texts } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { type Failure, inputError, loadFailure, showDiagnostics } from '../failure.ts';
import { commandMessages } from '../messages.ts';
import { warnIfUncertified } from '../report/certificate.ts';
import { noteGuarantee, noteShipped } from './files.ts';
import { readAsRequested } from './obtain-plan.ts';
import type { PlanOrProgram } from './read-plan.ts';

/** A program with its lineage, and with the records and enums of its source. */
interface Loaded extends Lineage {
  readonly types: SourceTypes;
  readonly texts: Texts;
  /** Present if the input was a plan. */
  readonly document?: PlanDocument;
}

export interface RunnableOptions {
  readonly set: Readonly<Record<string, number>>;
  readonly functions: ExternalFunctions;
}

/** Like `readWithTypes`, and also checks that every `extern` function is implemented. */
export async function readRunnable(
  context: Context,
  file: string,
  options: RunnableOptions,
): Promise<Result<Program, Failure>> {
  return map(await readDeployable(context, file, options), ({ program }) => program);
}

/** Like `readRunnable`, and also returns the original and the steps that lead from it. */
export async function readDeployable(
  context: Context,
  file: string,
  { set, functions }: RunnableOptions,
): Promise<Result<Loaded, Failure>> {
  const read = await readWithTypes(context, file, set, functions);
  if (read.kind === 'err') return read;
  const missing = missingFunctions(read.value.program, functions);
  return missing === null ? read : err(inputError(missing));
}

/** Returns the texts, or with `--contract` the contract program of that log of the original. */
export function selectContract(texts: Texts, log: string | undefined): Result<Texts, Failure> {
  if (log === undefined) return ok(texts);
  const { declaredLogs } = texts.original;
  if (!declaredLogs.includes(log)) {
    const unknown = { kind: 'declared log', name: log, candidates: declaredLogs };
    return err(inputError(commandMessages.report('CF0006', undefined, unknown)));
  }
  const contract = { ...contractOf(texts.original, log), declaredLogs: [log] };
  return ok({ running: contract, original: contract });
}

/** Reads a program or a plan. Prints warnings, and the path of a shipped protocol, on stderr. */
export async function readWithTypes(
  context: Context,
  file: string,
  set: Readonly<Record<string, number>>,
  functions: ExternalFunctions = {},
): Promise<Result<Loaded, Failure>> {
  const settings = Object.entries(set).map(([name, value]) => `${name}=${value}`);
  const read = await readAsRequested(context, file, settings);
  return read.kind === 'err' ? read : loadInput(context, file, read.value, set, functions);
}

/** Like `readWithTypes`, for a file that has been read. */
export async function loadInput(
  { terminal }: Context,
  file: string,
  input: PlanOrProgram,
  set: Readonly<Record<string, number>>,
  functions: ExternalFunctions = {},
): Promise<Result<Loaded, Failure>> {
  if (input.kind === 'plan') {
    const { plan } = input;
    warnIfUncertified(terminal, plan.document);
    return ok({ ...plan, steps: plan.document.trace });
  }
  const { source, isShipped } = input;
  if (isShipped) noteShipped(terminal, file);
  noteGuarantee(terminal, input.guarantee);
  const loaded = await loadLawful(source, set, functions);
  if (loaded.kind === 'err') return err(loadFailure(loaded.error));
  showDiagnostics(terminal.err, loaded.value.warnings, source);
  const hosted = withHosts(loaded.value);
  const texts = { running: hosted, original: hosted };
  return ok({ ...hosted, texts, original: hosted.program, steps: [] });
}

/** The nodes of a replicated program share hosts without a plan, in every command. */
export function withHosts(checked: Checked): Checked {
  const { program, written } = checked;
  if (!isReplicated(written)) return checked;
  const colocation = colocate(program);
  const byHost = groupBy(wireTopology(program, {}).nodes, ({ index }) => at(colocation, index));
  const hosts = [...byHost.values()].map((nodes) => nodes.map(({ name }) => name));
  return { ...checked, program: { ...program, hosts } };
}

export function colocationOf({ program }: Pick<Loaded, 'program'>): Colocation {
  return program.hosts === undefined ? [] : colocate(program);
}
