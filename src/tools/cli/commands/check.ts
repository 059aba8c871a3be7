/** `optimize check PROGRAM...`: reports all errors and warnings in each program. */

import { counted } from '../../../base/counted.ts';
import { type Diagnostic, hasErrors, inSourceOrder } from '../../../base/diagnostic.ts';
import { type DiagnosticJson, diagnosticsJson } from '../../../base/diagnostic-json.ts';
import { jsonText } from '../../../base/json-document.ts';
import type { Source } from '../../../base/source.ts';
import { loadProgram } from '../../../language/syntax/load.ts';
import { findBorrowedIds } from '../../api/borrowed-ids.ts';
import { checkLattices } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { inputError, reportFailure, showDiagnostics } from '../failure.ts';
import { noteGuarantee, noteShipped } from '../input/files.ts';
import { readProgramText } from '../input/program-text.ts';
import { readSettings } from '../options/values.ts';
import { wrap } from '../terminal/layout.ts';

export interface CheckFlags {
  readonly set: readonly string[];
  readonly json: boolean;
}

interface CheckedFile {
  readonly file: string;
  readonly ok: boolean;
  readonly diagnostics: readonly DiagnosticJson[];
}

export async function checkCommand(
  { terminal, replication }: Context,
  files: readonly string[],
  flags: CheckFlags,
): Promise<ExitStatus> {
  const set = readSettings(flags.set);
  if (set.kind === 'err') return reportFailure(terminal, inputError(...set.error), flags.json);
  const checked: CheckedFile[] = [];
  const record = (source: Source, diagnostics: readonly Diagnostic[]): void => {
    showDiagnostics(terminal.err, diagnostics, source);
    const ok = !hasErrors(diagnostics);
    checked.push({ file: source.name, ok, diagnostics: diagnosticsJson(diagnostics, source) });
  };
  for (const file of files) {
    const text = await readProgramText(file, 'check', replication);
    if (text.kind === 'err') {
      showDiagnostics(terminal.err, text.error.diagnostics, text.error.source);
      const diagnostics = diagnosticsJson(text.error.diagnostics, text.error.source ?? undefined);
      checked.push({ file, ok: false, diagnostics });
      continue;
    }
    if (text.value.isShipped) noteShipped(terminal, file);
    noteGuarantee(terminal, text.value.guarantee);
    const { source } = text.value;
    const loaded = loadProgram(source, { set: set.value });
    const laws = loaded.kind === 'ok' ? await checkLattices(loaded.value) : [];
    const found =
      loaded.kind === 'ok'
        ? [...loaded.value.warnings, ...laws, ...findBorrowedIds(loaded.value)]
        : loaded.error;
    record(source, inSourceOrder(found));
    if (loaded.kind === 'err' || hasErrors(laws) || flags.json) continue;
    const { roles, channels } = loaded.value.written;
    const clauses = roles.reduce((sum, role) => sum + role.clauses.length, 0);
    const end = found.length === 0 ? 'no problems' : counted(found.length, 'warning');
    const sizes = [
      counted(roles.length, 'role'),
      counted(channels.length, 'channel'),
      counted(clauses, 'clause'),
      ...roles.flatMap(({ name, log }) => (log ? [`${name} replicated by ${log}`] : [])),
    ];
    const { out } = terminal;
    const line = `${file.endsWith('.ts') ? file : source.name}: ${sizes.join(', ')}: ${end}`;
    out.write(`${wrap(line, out.columns, 2).join('\n')}\n`);
  }
  if (flags.json) {
    terminal.out.write(jsonText({ schema: 'compart/check@1', files: checked }));
  }
  return checked.every((each) => each.ok) ? EXIT.yes : EXIT.input;
}
