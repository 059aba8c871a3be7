/**
 * Formats diagnostics for the terminal: a header, the location, a source snippet with labels, then
 * notes and help. `renderShort` gives a one-line form for editors.
 */
import { counted } from './counted.ts';
import { type Diagnostic, inSourceOrder, type Note, type Severity } from './diagnostic.ts';
import { defaultLimits } from './limits.ts';
import {
  drawSnippet,
  emptyGutter,
  lastLineShown,
  type Mark,
  type Palette,
  type SnippetStyle,
  visible,
} from './snippet.ts';
import {
  type LineIndex,
  lineIndex,
  positionAt,
  type Source,
  type Span,
  shownSpan,
} from './source.ts';

export type RenderOptions = {
  readonly palette: Palette;
  /** Notes and help are wrapped to this many columns. */
  readonly columns: number;
  /** The number of diagnostics shown in full. The rest are only counted. */
  readonly shownMax: number;
};

const plain = (text: string): string => text;

export const plainPalette: Palette = {
  error: plain,
  warning: plain,
  note: plain,
  frame: plain,
  strong: plain,
};

export const defaultRenderOptions: RenderOptions = {
  palette: plainPalette,
  columns: 100,
  shownMax: defaultLimits.diagnosticsShownMax,
};

/**
 * Renders diagnostics in source order, followed by a summary line. Every line ends in a line feed,
 * and no diagnostics give the empty string. `source` is undefined if the diagnostics do not refer
 * to a file.
 */
export function renderDiagnostics(
  diagnostics: readonly Diagnostic[],
  source: Source | undefined,
  options: RenderOptions = defaultRenderOptions,
): string {
  if (diagnostics.length === 0) return '';
  const ordered = inSourceOrder(diagnostics);
  const shown = ordered.slice(0, options.shownMax);
  const text = source === undefined ? undefined : indexSource(source);
  const blocks = shown.map((diagnostic) => `${renderOne(diagnostic, text, options).join('\n')}\n`);
  return `${blocks.join('\n')}\n${summary(ordered, shown.length, source)}\n`;
}

/** Renders one diagnostic, without a trailing newline. */
export function renderDiagnostic(
  diagnostic: Diagnostic,
  source: Source | undefined,
  options: RenderOptions = defaultRenderOptions,
): string {
  return renderOne(
    diagnostic,
    source === undefined ? undefined : indexSource(source),
    options,
  ).join('\n');
}

/** Renders one diagnostic as `file:line:column: severity[CODE]: message (first help)`. */
export function renderShort(diagnostic: Diagnostic, source: Source | undefined): string {
  const text = source === undefined ? undefined : indexSource(source);
  const position =
    text === undefined || diagnostic.span === undefined ? '' : location(text, diagnostic.span);
  const file = position === '' && source !== undefined ? source.name : position;
  const help =
    diagnostic.help[0] === undefined ? '' : ` (${diagnostic.help[0].split('\n').join(' ')})`;
  const prefix = file === '' ? '' : `${file}: `;
  return visible(
    `${prefix}${diagnostic.severity}[${diagnostic.code}]: ${diagnostic.message}${help}`,
  );
}

/** Formats the summary line, such as `paxos.ir: 2 errors, 1 warning (1 more not shown)`. */
function summary(
  diagnostics: readonly Diagnostic[],
  shown: number,
  source: Source | undefined,
): string {
  const count = (severity: Severity) =>
    diagnostics.filter((diagnostic) => diagnostic.severity === severity).length;
  const counts = `${counted(count('error'), 'error')}, ${counted(count('warning'), 'warning')}`;
  const hidden = diagnostics.length - shown;
  const rest = hidden > 0 ? ` (${hidden} more not shown)` : '';
  return `${source === undefined ? '' : `${source.name}: `}${counts}${rest}`;
}

type IndexedSource = { readonly name: string; readonly index: LineIndex };

function indexSource(source: Source): IndexedSource {
  return { name: source.name, index: lineIndex(source.text) };
}

function renderOne(
  diagnostic: Diagnostic,
  text: IndexedSource | undefined,
  options: RenderOptions,
): readonly string[] {
  const style = styleOf(diagnostic, text, options.palette);
  const snippet =
    text === undefined || diagnostic.span === undefined
      ? []
      : renderSnippet(text, diagnostic.span, marksOf(diagnostic, diagnostic.span), style);
  const remarks = [
    ...diagnostic.notes
      .filter((note) => !hasSnippet(note, text))
      .map((note) => renderRemark('note', note.message, style, options)),
    ...diagnostic.help.map((help) => renderRemark('help', help, style, options)),
  ].flat();
  const separator = snippet.length > 0 && remarks.length > 0 ? [emptyGutter(style)] : [];
  return [
    header(diagnostic, options.palette),
    ...snippet,
    ...separator,
    ...remarks,
    ...renderNotesWithSpans(diagnostic, text, style, options.palette),
  ];
}

function header(diagnostic: Diagnostic, palette: Palette): string {
  const kind = palette[diagnostic.severity](`${diagnostic.severity}[${diagnostic.code}]`);
  return `${kind}${palette.strong(`: ${visible(diagnostic.message)}`)}`;
}

function marksOf(diagnostic: Diagnostic, span: Span): readonly Mark[] {
  const primary: Mark = { span, message: diagnostic.label, rank: 'primary' };
  const secondary = diagnostic.labels.map((label): Mark => ({ ...label, rank: 'secondary' }));
  return [primary, ...secondary];
}

/** Renders the `--> file:line:column` line and the snippet below it. */
function renderSnippet(
  text: IndexedSource,
  span: Span,
  marks: readonly Mark[],
  style: SnippetStyle,
): readonly string[] {
  const arrow = `${' '.repeat(style.gutter)}${style.frame('-->')} ${location(text, span)}`;
  return [arrow, emptyGutter(style), ...drawSnippet(text.index, marks, style)];
}

function renderNotesWithSpans(
  diagnostic: Diagnostic,
  text: IndexedSource | undefined,
  style: SnippetStyle,
  palette: Palette,
): readonly string[] {
  if (text === undefined) return [];
  return diagnostic.notes.flatMap(({ message, span }) => {
    if (span === undefined) return [];
    const marks: readonly Mark[] = [{ span, message: '', rank: 'secondary' }];
    const title = `${palette.note('note')}${palette.strong(`: ${visible(message)}`)}`;
    return [title, ...renderSnippet(text, span, marks, style)];
  });
}

function hasSnippet(note: Note, text: IndexedSource | undefined): boolean {
  return note.span !== undefined && text !== undefined;
}

function styleOf(
  diagnostic: Diagnostic,
  text: IndexedSource | undefined,
  palette: Palette,
): SnippetStyle {
  const spans = [diagnostic, ...diagnostic.labels, ...diagnostic.notes].flatMap(({ span }) =>
    span === undefined ? [] : [span],
  );
  const last = text === undefined ? 1 : lastLineShown(text.index, spans);
  return {
    gutter: String(last).length,
    frame: palette.frame,
    primary: palette[diagnostic.severity],
  };
}

function location(text: IndexedSource, span: Span): string {
  const { line, column } = positionAt(text.index, shownSpan(text.index, span).start);
  return `${text.name}:${line}:${column}`;
}

/** Renders a wrapped `= note: …` or `= help: …` line, with continuation lines indented. */
function renderRemark(
  kind: 'note' | 'help',
  message: string,
  style: SnippetStyle,
  options: RenderOptions,
): readonly string[] {
  const indent = ' '.repeat(style.gutter + 3);
  const lines = `${kind}: ${message}`
    .split('\n')
    .flatMap((line) => wrapWords(visible(line), options.columns - indent.length));
  return lines.map((line, at) =>
    at === 0 ? `${' '.repeat(style.gutter)} ${style.frame('=')} ${line}` : `${indent}${line}`,
  );
}

/** Wraps a line at spaces, but never inside backticks. Keeps the line's indentation. */
function wrapWords(line: string, columns: number): readonly string[] {
  const indent = /^ */.exec(line)?.[0] ?? '';
  const lines: string[] = [];
  let current = '';
  for (const word of line.match(/(?:`[^`]*`|\S)+/g) ?? []) {
    if (current === '') current = indent + word;
    else if (current.length + 1 + word.length <= columns) current += ` ${word}`;
    else {
      lines.push(current);
      current = indent + word;
    }
  }
  return [...lines, current];
}
