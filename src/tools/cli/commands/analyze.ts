/** `optimize analyze PROGRAM`: reports the consistency of each output, and the legal rewrites. */

import { jsonText } from '../../../base/json-document.ts';
import type { Program } from '../../../language/ir/program.ts';
import { consistency } from '../../api/consistency.ts';
import { loadLawful } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import {
  type Failure,
  inputError,
  loadFailure,
  reportFailure,
  showDiagnostics,
} from '../failure.ts';
import { noteShipped } from '../input/files.ts';
import { readProgramText } from '../input/program-text.ts';
import { oneOf, optional, readSettings } from '../options/values.ts';
import { type Columns, roleDetails } from '../report/analyze-details.ts';
import { analyzeReport } from '../report/analyze-report.ts';
import { clauseLocator } from '../report/clause-locations.ts';
import { textOf } from '../report/common.ts';
import { consistencyLines } from '../report/consistency-report.ts';
import { watchInterrupts } from '../terminal/interrupt.ts';

export interface AnalyzeFlags {
  readonly set: readonly string[];
  readonly verbose: boolean;
  readonly json: boolean;
}

export async function analyzeCommand(
  { terminal, replication }: Context,
  file: string,
  wantedRole: string | undefined,
  flags: AnalyzeFlags,
): Promise<ExitStatus> {
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const set = readSettings(flags.set);
  if (set.kind === 'err') return fail(inputError(...set.error));
  const text = await readProgramText(file, 'analyze', replication);
  if (text.kind === 'err') return fail(text.error);
  const { source, isShipped } = text.value;
  if (isShipped) noteShipped(terminal, file);
  const loaded = await loadLawful(source, set.value);
  if (loaded.kind === 'err') return fail(loadFailure(loaded.error));
  const { program, spans, written, writtenSpans, warnings } = loaded.value;
  showDiagnostics(terminal.err, warnings, source);
  const roleNames = program.roles.filter(({ external }) => !external).map(({ name }) => name);
  const roleName = optional(wantedRole, (name) => oneOf('role', name, roleNames));
  if (roleName.kind === 'err') return fail(inputError(...roleName.error));

  const { out } = terminal;
  const isWritten = (name: string | null) => written.roles.some((each) => each.name === name);
  // A role of a log exists only in the expansion, whose clauses have other ids.
  const subject = isWritten(roleName.value) ? written : program;
  const locateWritten = clauseLocator(source, writtenSpans);
  const locate = subject === written ? locateWritten : clauseLocator(source, spans);
  const names = { columnsOf: columnsIn(subject), locate };
  const view = { file, names, verbose: flags.verbose, isExpanded: subject !== written };
  const interrupt = watchInterrupts(terminal, null, 'reporting the results so far');
  const isSummary = !flags.json && wantedRole === undefined;
  const writtenView = { ...view, names: { columnsOf: columnsIn(written), locate: locateWritten } };
  const verdicts = isSummary ? consistencyLines(consistency(written), writtenView, out) : [];
  if (isSummary) out.write(textOf(verdicts));

  // The verdicts do not wait for the rules and the solver, not even for their modules to load.
  const { rules } = await import('../../../../rules/index.ts');
  const { analyzeWithRules } = await import('../../api/analyze.ts');
  const analysis = await analyzeWithRules(subject, rules, interrupt.signal);
  interrupt.dispose();

  const role = analysis.roles.find(({ name }) => name === roleName.value);
  const outputs = analysis.outputs.map((each) => ({
    ...each,
    causes: each.causes.map((cause) => ({ ...cause, place: locateWritten(cause.clause) })),
  }));
  if (!flags.json && subject !== program) {
    out.write('This is the role as written. The optimizer rewrites its expansion.\n\n');
  }
  if (flags.json) out.write(jsonText({ ...analysis, outputs }));
  else if (role !== undefined) out.write(roleDetails(role, analysis, names, out));
  else out.write(analyzeReport(analysis, view, verdicts.length, out));
  return interrupt.status() ?? EXIT.yes;
}

function columnsIn(program: Program): Columns {
  return (roleName, name) => {
    const role = program.roles.find((each) => each.name === roleName);
    const found =
      role?.relations.find((each) => each.name === name) ??
      role?.statics.find((each) => each.name === name) ??
      program.channels.find((each) => each.name === name);
    return (found?.columns ?? []).map((column) => column.name);
  };
}
