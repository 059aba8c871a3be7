/**
 * The templates in `protocols/std` are part of the compiler, and so are their proofs. A text may hold
 * another copy: from a file beside the program, from an edit, or from another version of compart.
 */

import { join } from 'node:path';
import { at, invariant } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { filesOf, withFile } from '../../base/linked-source.ts';
import { err, type Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import { parameterValues } from '../../language/ir/constant.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import type { TemplateName } from '../../language/replication/expand.ts';
import { bucketsOf } from '../../language/replication/movable.ts';
import { type ImportReader, linkImports } from '../../language/syntax/link.ts';
import { type Checked, loadProgram } from '../../language/syntax/load.ts';
import { moveTemplates } from '../../language/syntax/services.ts';
import { readShipped, readText } from './import-files.ts';
import { apiMessages } from './messages.ts';
import { shippedFolders } from './shipped-folder.ts';

/** Like `linkImports`, and also fails if a template differs from the shipped one (CF0100). */
export function linkProgram(
  main: Source,
  read: ImportReader,
): Result<Source, readonly Diagnostic[]> {
  const linked = linkImports(main, read);
  const errors = linked.kind === 'ok' ? templateErrors(linked.value) : [];
  return errors.length === 0 ? linked : err(errors);
}

/** Links the templates of moves to a program that can have buckets. A log has linked them already. */
export function withMoveTemplates(checked: Checked): Checked {
  return bucketsOf(checked.written, {}).kind === 'err'
    ? checked
    : withTemplates(checked, moveTemplates);
}

/** Links templates that no declaration of the program asks for. */
export function withTemplates(checked: Checked, names: readonly TemplateName[]): Checked {
  if (names.every((name) => checked.library.templates.has(name))) return checked;
  let { source } = checked;
  for (const path of names.map((name) => `std/${name}.ir`)) {
    const text = readShipped(path);
    invariant(text.kind === 'ok', 'the templates are shipped');
    source = withFile(source, path, text.value);
  }
  const loaded = loadProgram(source, { set: Object.fromEntries(parameterValues(checked.program)) });
  invariant(loaded.kind === 'ok', 'a program that has loaded loads with the templates too');
  return loaded.value;
}

/** Reports each template of a linked text that differs from the shipped one. */
export function templateErrors(source: Source): readonly Diagnostic[] {
  return replacedTemplates(source).map(({ path, span }) => ({
    ...apiMessages.report('CF0100', span, { path }),
    source,
  }));
}

/** Says which templates of a plan differ from the shipped ones, or returns null. */
export function findReplacedTemplate({ program }: PlanDocument): string | null {
  const paths = replacedTemplates(program).map(({ path }) => path);
  if (paths.length === 0) return null;
  return `its copy of ${paths.join(' and ')} differs from the template that this compiler ships`;
}

/** `span` is the first character that differs. */
function replacedTemplates(source: Source): readonly { path: string; span: Span }[] {
  return filesOf(source).flatMap(({ path, start, end }) => {
    if (!path.startsWith('std/')) return [];
    const copy = source.text.slice(start, end).trimEnd();
    const shipped = readText(join(at(shippedFolders, 0), path))?.trimEnd();
    if (shipped === undefined || shipped === copy) return [];
    let equal = 0;
    while (copy[equal] === shipped[equal]) equal += 1;
    return { path, span: { start: start + equal, end: Math.min(start + equal + 1, end) } };
  });
}
