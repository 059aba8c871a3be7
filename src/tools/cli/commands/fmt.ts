/** `optimize fmt PROGRAM... [--check]`: formats files in place, or stdin to stdout. */

import { type DiagnosticJson, diagnosticsJson } from '../../../base/diagnostic-json.ts';
import { jsonText } from '../../../base/json-document.ts';
import { format } from '../../../language/syntax/format.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, reportFailure, sourceError } from '../failure.ts';
import { noteShipped, writeAtomically } from '../input/files.ts';
import { readProgramFile } from '../input/program-text.ts';
import { commandMessages } from '../messages.ts';

export interface FmtFlags {
  readonly check: boolean;
  readonly json: boolean;
}

type Outcome = 'formatted' | 'changed' | 'differs' | 'unusable';

interface FileResult {
  readonly file: string;
  readonly outcome: Outcome;
  readonly status: ExitStatus;
  /** The errors, if the outcome is `unusable`. */
  readonly diagnostics: readonly DiagnosticJson[];
}

export async function fmtCommand(
  context: Context,
  files: readonly string[],
  flags: FmtFlags,
): Promise<ExitStatus> {
  const { out } = context.terminal;
  const results: FileResult[] = [];
  for (const file of files) results.push(await formatOne(context, file, flags));
  if (flags.json) {
    const outcomes = results.map(({ status: _, ...each }) => each);
    out.write(jsonText({ schema: 'compart/fmt@1', files: outcomes }));
  } else {
    for (const { file, outcome } of results) {
      if (outcome === 'changed') out.write(`${file}\n`);
      if (outcome === 'differs' && flags.check) out.write(`${file} is not formatted\n`);
    }
  }
  return results.reduce<ExitStatus>((worst, { status }) => (status > worst ? status : worst), 0);
}

async function formatOne(
  { terminal }: Context,
  file: string,
  { check, json }: FmtFlags,
): Promise<FileResult> {
  const fail = (failure: Failure): FileResult => {
    const diagnostics = diagnosticsJson(failure.diagnostics, failure.source ?? undefined);
    return {
      file,
      outcome: 'unusable',
      status: reportFailure(terminal, failure, false),
      diagnostics,
    };
  };
  if (file.endsWith('.ts')) {
    return fail(inputError(commandMessages.report('CF0076', undefined, { file })));
  }
  const text = await readProgramFile(file, 'fmt');
  if (text.kind === 'err') return fail(text.error);
  const { source, path, isShipped } = text.value;
  const formatted = format(source);
  if (formatted.kind === 'err') return fail(sourceError(formatted.error, source));
  if (isShipped) noteShipped(terminal, file);
  if (path === null && !check && !json) terminal.out.write(formatted.value);
  const result = (outcome: Outcome, status: ExitStatus): FileResult => {
    return { file, outcome, status, diagnostics: [] };
  };
  if (formatted.value === source.text) return result('formatted', EXIT.yes);
  if (check) return result('differs', EXIT.no);
  if (path === null) return result('differs', EXIT.yes);
  const written = writeAtomically(path, formatted.value);
  return written.kind === 'ok' ? result('changed', EXIT.yes) : fail(written.error);
}
