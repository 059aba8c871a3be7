/** Converts diagnostics to JSON for tools, with spans resolved to lines and columns. */
import { type Diagnostic, inSourceOrder, type Severity } from './diagnostic.ts';
import {
  type LineIndex,
  lineIndex,
  type Position,
  positionAt,
  type Source,
  type Span,
  shownSpan,
} from './source.ts';

/**
 * A source range with an exclusive `end`. Lines and columns are 1-based and count code points;
 * offsets are 0-based and count UTF-16 code units.
 */
export type RangeJson = {
  readonly start: Position & { readonly offset: number };
  readonly end: Position & { readonly offset: number };
};

export type DiagnosticJson = {
  readonly code: string;
  readonly severity: Severity;
  readonly message: string;
  readonly file?: string;
  readonly range?: RangeJson;
  readonly label?: string;
  readonly labels: readonly { readonly message: string; readonly range?: RangeJson }[];
  readonly notes: readonly { readonly message: string; readonly range?: RangeJson }[];
  readonly help: readonly string[];
};

/** Returns the diagnostics in source order. Without a `source`, files and ranges are omitted. */
export function diagnosticsJson(
  diagnostics: readonly Diagnostic[],
  source: Source | undefined,
): readonly DiagnosticJson[] {
  const index = source === undefined ? undefined : lineIndex(source.text);
  return inSourceOrder(diagnostics).map((diagnostic) => ({
    code: diagnostic.code,
    severity: diagnostic.severity,
    message: diagnostic.message,
    ...(source === undefined ? {} : { file: source.name }),
    ...rangeOf(index, diagnostic.span),
    ...(diagnostic.label === '' ? {} : { label: diagnostic.label }),
    labels: diagnostic.labels.map(({ message, span }) => ({ message, ...rangeOf(index, span) })),
    notes: diagnostic.notes.map(({ message, span }) => ({ message, ...rangeOf(index, span) })),
    help: diagnostic.help,
  }));
}

function rangeOf(
  index: LineIndex | undefined,
  span: Span | undefined,
): { readonly range?: RangeJson } {
  if (index === undefined || span === undefined) return {};
  const { start, end } = shownSpan(index, span);
  return {
    range: {
      start: { ...positionAt(index, start), offset: start },
      end: { ...positionAt(index, end), offset: end },
    },
  };
}
