/** `optimize prove`: checks the obligations of a plan, the rules, or declared invariants. */

import { join } from 'node:path';
import { rules } from '../../../rules/index.ts';
import { invariantProofs } from '../../api/invariant-proofs.ts';
import { planProofs, replaySettings } from '../../api/plan-proofs.ts';
import {
  concatProofs,
  overallVerdict,
  PROOFS_SCHEMA,
  type Proofs,
  scriptFiles,
} from '../../api/proofs.ts';
import { ruleProofs } from '../../api/rule-proofs.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { PlanDocument } from '../../plan/document.ts';
import { makeFolder } from '../../runtime/make-folder.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, reportFailure } from '../failure.ts';
import { checkWritableFolder, writeAtomically, writeFailure } from '../input/files.ts';
import { obtainPlan, type PlanFlags } from '../input/obtain-plan.ts';
import { readAsProgram } from '../input/read-program.ts';
import { commandMessages } from '../messages.ts';
import { type JobResult, runJob } from '../optimizer-job.ts';
import { defaultJobFlags, readJob } from '../options/optimizer.ts';
import { readInteger, readSettings } from '../options/values.ts';
import { type ClauseLocator, planClauseLocator } from '../report/clause-locations.ts';
import { proveReport } from '../report/prove-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';

export interface ProveFlags extends PlanFlags {
  readonly rules: boolean;
  readonly invariants: boolean;
  readonly programs: string;
  readonly smt2?: string;
  readonly verbose: boolean;
  readonly json: boolean;
}

/** The result of one mode. `--rules` may be combined with either of the other two. */
interface ModeResult extends Proofs {
  readonly interrupted: ExitStatus | null;
  readonly locate?: ClauseLocator;
}

const statuses = { proved: EXIT.yes, refuted: EXIT.no, unknown: EXIT.unknown } as const;

export async function proveCommand(
  context: Context,
  file: string | undefined,
  flags: ProveFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const isRulesOnly = file === undefined && !flags.invariants;
  const [flag] = isRulesOnly ? givenPlanFlags(flags) : [];
  if (flag !== undefined)
    return fail(inputError(commandMessages.report('CF0021', undefined, { flag })));
  const programs = readInteger('--programs', flags.programs, 0);
  if (programs.kind === 'err') return fail(inputError(...programs.error));
  const folder = flags.smt2 ?? null;
  const writable = folder === null ? null : checkWritableFolder(folder);
  if (writable?.kind === 'err') return fail(writable.error);

  const results: ModeResult[] = [];
  if (!isRulesOnly) {
    if (file === undefined)
      return fail(inputError(commandMessages.report('CF0023', undefined, {})));
    const result = await (flags.invariants ? proveInvariants : provePlan)(context, file, flags);
    if (result.kind === 'err') return fail(result.error);
    results.push(result.value);
  }
  if (flags.rules || isRulesOnly) results.push(await proveRules(context, programs.value));

  const proofs = concatProofs(results);
  const written = folder === null ? null : writeScripts(folder, proofs);
  if (written?.kind === 'err') return fail(written.error);
  if (flags.json) {
    const document = { schema: PROOFS_SCHEMA, obligations: proofs.obligations };
    terminal.out.write(`${JSON.stringify(document, null, 2)}\n`);
  } else {
    const locate = results[0]?.locate ?? ((text) => text);
    const obligations = proofs.obligations.map((each) => ({ ...each, claim: locate(each.claim) }));
    const view = { folder, isInvariants: flags.invariants && !flags.rules, verbose: flags.verbose };
    terminal.out.write(proveReport({ ...proofs, obligations }, view, terminal.out));
  }
  const interrupted = results.find((each) => each.interrupted !== null)?.interrupted;
  return interrupted ?? statuses[overallVerdict(proofs.obligations)];
}

function givenPlanFlags({ machines, set, functions }: PlanFlags): readonly string[] {
  return [
    ...(machines === undefined ? [] : [`--machines ${machines}`]),
    ...set.map((each) => `--set ${each}`),
    ...(functions === undefined ? [] : [`--functions ${functions}`]),
  ];
}

async function proveInvariants(
  context: Context,
  file: string,
  { machines, functions, set }: PlanFlags,
): Promise<Result<ModeResult, Failure>> {
  if (machines !== undefined || functions !== undefined) {
    const flag = machines === undefined ? '--functions' : '--machines';
    return err(inputError(commandMessages.report('CF0022', undefined, { flag })));
  }
  const settings = readSettings(set);
  if (settings.kind === 'err') return err(inputError(...settings.error));
  const program = await readAsProgram(context, file, settings.value);
  if (program.kind === 'err') return program;
  return ok(await interruptibly(context, (signal) => invariantProofs(program.value, signal)));
}

async function provePlan(
  context: Context,
  file: string,
  flags: PlanFlags,
): Promise<Result<ModeResult, Failure>> {
  const input = await obtainPlan(context, file, flags);
  if (input.kind === 'err') return input;
  const { plan, finished } = input.value;
  const { document } = plan;
  const search = finished === null ? await replay(context, document, flags) : ok(finished);
  if (search.kind === 'err') return search;
  const { saturated } = search.value.optimized;
  const result = await interruptibly(context, (signal) => planProofs(document, saturated, signal));
  const interrupted = search.value.interrupted ?? result.interrupted;
  return ok({ ...result, interrupted, locate: planClauseLocator(document) });
}

/** Repeats the search that produced a plan. */
async function replay(
  context: Context,
  document: PlanDocument,
  { functions }: PlanFlags,
): Promise<Result<JobResult, Failure>> {
  const job = await readJob({
    ...defaultJobFlags,
    ...(functions === undefined ? {} : { functions }),
  });
  if (job.kind === 'err') return job;
  const { source, ...settings } = replaySettings(document, rules);
  return runJob(context, source, { ...job.value, ...settings });
}

function proveRules(context: Context, programs: number): Promise<ModeResult> {
  const onRule = (name: string, generated: number): void =>
    context.terminal.err.write(`  ${name}: its examples and ${generated} generated programs\n`);
  return interruptibly(context, (signal) => ruleProofs(rules, rules, { programs, signal, onRule }));
}

async function interruptibly(
  { terminal }: Context,
  prove: (signal: AbortSignal) => Promise<Proofs>,
): Promise<ModeResult> {
  const interrupt = watchInterrupts(terminal, null, 'reporting the results so far');
  const proofs = await prove(interrupt.signal).finally(interrupt.dispose);
  return { ...proofs, interrupted: interrupt.status() };
}

function writeScripts(folder: string, proofs: Proofs): Result<void, Failure> {
  try {
    makeFolder(folder);
  } catch (thrown) {
    return err(writeFailure(folder, thrown));
  }
  for (const [name, text] of scriptFiles(proofs)) {
    const written = writeAtomically(join(folder, name), text);
    if (written.kind === 'err') return written;
  }
  return ok(undefined);
}
