/** Expected failures of a command, and how they are printed. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { type DiagnosticJson, diagnosticsJson } from '../../base/diagnostic-json.ts';
import {
  defaultRenderOptions,
  renderDiagnostic,
  renderDiagnostics,
} from '../../base/diagnostic-text.ts';
import { jsonText } from '../../base/json-document.ts';
import { err, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { LoadError } from '../api/load.ts';
import { EXIT, type ExitStatus } from './exit-status.ts';
import { commandMessages } from './messages.ts';
import { paletteOf, type Stream, type Terminal } from './terminal/terminal.ts';

export interface Failure extends LoadError {
  readonly status: ExitStatus;
}

const ERROR_SCHEMA = 'compart/error@1';

/** A failure caused by invalid input that has no source text, such as a flag. */
export function inputError(...diagnostics: readonly Diagnostic[]): Failure {
  return { status: EXIT.input, diagnostics, source: null };
}

/** Refuses a file or a flag that cannot be used. */
export function unusable(
  what: string,
  problem: string,
  help: readonly string[] = [],
): Result<never, Failure> {
  return err(inputError(commandMessages.report('CF0090', undefined, { what, problem, help })));
}

/** A failure caused by errors in `source`. */
export function sourceError(diagnostics: readonly Diagnostic[], source: Source): Failure {
  return { status: EXIT.input, diagnostics, source };
}

/** A failure caused by a program or plan that does not load. */
export function loadFailure(error: LoadError): Failure {
  return { ...error, status: EXIT.input };
}

/** Prints the diagnostics on stderr, and with `json` also on stdout. Returns the exit status. */
export function reportFailure(terminal: Terminal, failure: Failure, json: boolean): ExitStatus {
  const { diagnostics, source, status } = failure;
  showDiagnostics(terminal.err, diagnostics, source);
  if (json) terminal.out.write(errorDocument(diagnosticsJson(diagnostics, source ?? undefined)));
  return status;
}

/** Prints an error that has no diagnostic on stderr, and with `json` also on stdout. */
export function printError({ out, err }: Terminal, message: string, json: boolean): void {
  err.write(`error: ${message}\n`);
  if (json) out.write(errorDocument([], message));
}

/** Formats a `compart/error@1` document. `message` describes a failure without diagnostics. */
export function errorDocument(diagnostics: readonly DiagnosticJson[], message?: string): string {
  const document = {
    schema: ERROR_SCHEMA,
    ...(message === undefined ? {} : { message }),
    diagnostics,
  };
  return jsonText(document);
}

export function showDiagnostics(
  { write, style, columns }: Stream,
  diagnostics: readonly Diagnostic[],
  source: Source | null,
): void {
  const options = { ...defaultRenderOptions, palette: paletteOf(style), columns };
  if (source !== null) {
    write(renderDiagnostics(diagnostics, source, options));
    return;
  }
  for (const each of diagnostics) write(`${renderDiagnostic(each, undefined, options)}\n`);
}

/** A requirement that no plan meets. */
export function unmet(problem: string, help: string): Failure {
  return {
    ...inputError(commandMessages.report('CF0064', undefined, { problem, help })),
    status: EXIT.no,
  };
}
