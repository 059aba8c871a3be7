/** Converts diagnostics to JSON for tools, with spans resolved to lines and columns. */

import { type Diagnostic, inSourceOrder, type Note, type Severity } from './diagnostic.ts';
import { locationOf } from './linked-source.ts';
import { type Position, positionAt, type Source, type Span, shownSpan } from './source.ts';

/**
 * A source range with an exclusive `end`. Lines and columns are 1-based and count code points;
 * offsets are 0-based and count UTF-16 code units.
 */
export type RangeJson = {
  readonly start: Position & { readonly offset: number };
  readonly end: Position & { readonly offset: number };
};

/** A label or note. It has a `file` only if that differs from the diagnostic's. */
type RemarkJson = { readonly message: string; readonly file?: string; readonly range?: RangeJson };

export type DiagnosticJson = {
  readonly code: string;
  readonly severity: Severity;
  readonly message: string;
  readonly file?: string;
  readonly range?: RangeJson;
  readonly label?: string;
  readonly labels: readonly RemarkJson[];
  readonly notes: readonly RemarkJson[];
  readonly help: readonly string[];
};

/** Returns the diagnostics in source order. Without a `source`, files and ranges are omitted. */
export function diagnosticsJson(
  diagnostics: readonly Diagnostic[],
  source: Source | undefined,
): readonly DiagnosticJson[] {
  return inSourceOrder(diagnostics).map((diagnostic) => {
    const place = placeOf(diagnostic.source ?? source, diagnostic.span);
    const remark = ({ message, span }: Note): RemarkJson => {
      const { file, range } = placeOf(diagnostic.source ?? source, span);
      if (file === undefined || range === undefined) return { message };
      return file === place.file ? { message, range } : { message, file, range };
    };
    return {
      code: diagnostic.code,
      severity: diagnostic.severity,
      message: diagnostic.message,
      ...place,
      ...(diagnostic.label === '' ? {} : { label: diagnostic.label }),
      labels: diagnostic.labels.map(remark),
      notes: diagnostic.notes.map(remark),
      help: diagnostic.help,
    };
  });
}

function placeOf(source: Source | undefined, at: Span | undefined): Omit<RemarkJson, 'message'> {
  if (source === undefined) return {};
  if (at === undefined) return { file: source.name };
  const { name, index, span } = locationOf(source, at);
  const { start, end } = shownSpan(index, span);
  return {
    file: name,
    range: {
      start: { ...positionAt(index, start), offset: start },
      end: { ...positionAt(index, end), offset: end },
    },
  };
}
