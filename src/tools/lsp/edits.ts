/** Formatting and quick fixes. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import type { Source } from '../../base/source.ts';
import { format } from '../../language/syntax/format.ts';
import { type Model, placeOf } from './model.ts';
import type { Edit } from './rename.ts';

/** Formats a text, and keeps its line ends and byte order mark. Returns null if it does not parse. */
export function formatted(source: Source): string | null {
  const result = format(source);
  if (result.kind === 'err') return null;
  const mark = source.text.startsWith('\uFEFF') ? '\uFEFF' : '';
  return mark + result.value.replaceAll('\n', source.text.includes('\r\n') ? '\r\n' : '\n');
}

/** Returns the edit that corrects a misspelled name or path as the diagnostic suggests. */
export function quickFix(model: Model, { help, span, parameters }: Diagnostic): Edit | null {
  const text = /did you mean `([^`]+)`\?/.exec(help.join())?.[1];
  const { name, found, word, path } = parameters;
  const wrong = name ?? found ?? word ?? path;
  if (text === undefined || span === undefined || typeof wrong !== 'string') return null;
  // The span may also cover the arguments of a call, the enum of a variant or the quotes of a path.
  const covered = model.source.text.slice(span.start, span.end);
  const index = covered.endsWith(wrong) ? covered.length - wrong.length : covered.indexOf(wrong);
  const start = span.start + index;
  return index < 0 ? null : { ...placeOf(model, { start, end: start + wrong.length }), text };
}
