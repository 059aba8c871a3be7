/** The last step of every import: checks, tries out and formats the translation. */

import { type Diagnostic, hasErrors } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { Program } from '../../language/ir/program.ts';
import { format } from '../../language/syntax/format.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import { type Fragment, located, type Translation } from './importer.ts';
import { tryOut } from './trial.ts';

export interface Imported {
  /** The program in the layout of `optimize fmt`. */
  readonly text: string;
  readonly program: Program;
  /** The warnings of the importer, and those of `optimize check` and of a trial run. */
  readonly warnings: readonly Diagnostic[];
}

/**
 * Checks, tries out and formats a translation. Each diagnostic points at the origin of the fragment
 * that it concerns, and quotes its translation. Returns the errors if there are any.
 */
export function finish({
  fragments,
  warnings,
}: Translation): Result<Imported, readonly Diagnostic[]> {
  const source: Source = {
    name: '<translation>',
    text: fragments.map(({ text }) => `${text}\n`).join(''),
  };
  const atOrigins = (diagnostics: readonly Diagnostic[]): readonly Diagnostic[] =>
    diagnostics.map((diagnostic) => atOrigin(diagnostic, fragments, source));
  const loaded = loadProgram(source);
  if (loaded.kind === 'err') {
    // An error can cause warnings, such as an unused relation, that would only distract.
    return err(atOrigins(loaded.error.filter((diagnostic) => hasErrors([diagnostic]))));
  }
  const findings = atOrigins(tryOut(loaded.value));
  if (hasErrors(findings)) return err(findings);
  const formatted = format(source);
  if (formatted.kind === 'err') return err(atOrigins(formatted.error));
  return ok({
    text: formatted.value,
    program: loaded.value.program,
    warnings: [...warnings, ...atOrigins(loaded.value.warnings), ...findings],
  });
}

function atOrigin(
  diagnostic: Diagnostic,
  fragments: readonly Fragment[],
  translation: Source,
): Diagnostic {
  const fragment = diagnostic.span && fragmentAt(fragments, diagnostic.span.start);
  if (fragment?.origin === undefined) return { ...diagnostic, source: translation };
  // The secondary spans refer to the translation, which the user does not have.
  const notes = [
    { message: `this translates to \`${fragment.text.trim()}\`` },
    ...diagnostic.notes.map(({ message }) => ({ message })),
  ];
  return located({ ...diagnostic, labels: [], notes }, fragment.origin);
}

function fragmentAt(fragments: readonly Fragment[], offset: number): Fragment | undefined {
  let end = 0;
  for (const fragment of fragments) {
    end += fragment.text.length + '\n'.length;
    if (offset < end) return fragment;
  }
  return undefined;
}
