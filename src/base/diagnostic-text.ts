/**
 * Formats diagnostics for the terminal: a header, the location, a source snippet with labels, then
 * notes and help.
 */

import { counted } from './counted.ts';
import { type Diagnostic, inSourceOrder, type Note, type Severity } from './diagnostic.ts';
import { defaultLimits } from './limits.ts';
import { type Location, locationOf } from './linked-source.ts';
import {
  drawSnippet,
  emptyGutter,
  lastLineShown,
  type Mark,
  type Palette,
  type SnippetStyle,
  visible,
} from './snippet.ts';
import { positionAt, type Source, shownSpan } from './source.ts';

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
  const blocks = shown.map((diagnostic) => `${renderDiagnostic(diagnostic, source, options)}\n`);
  return `${blocks.join('\n')}\n${summary(ordered, shown.length, source)}\n`;
}

/** Renders one diagnostic, without a trailing newline. */
export function renderDiagnostic(
  diagnostic: Diagnostic,
  source: Source | undefined,
  options: RenderOptions = defaultRenderOptions,
): string {
  return renderOne(diagnostic, diagnostic.source ?? source, options).join('\n');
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

function renderOne(
  diagnostic: Diagnostic,
  source: Source | undefined,
  options: RenderOptions,
): readonly string[] {
  const style = styleOf(diagnostic, source, options.palette);
  const at = source && diagnostic.span && locationOf(source, diagnostic.span);
  const marks: Mark[] = at ? [{ span: at.span, message: diagnostic.label, rank: 'primary' }] : [];
  // A label in another file cannot share the snippet, so it becomes a note.
  const notes = [...diagnostic.notes];
  for (const label of diagnostic.labels) {
    const other = source && locationOf(source, label.span);
    if (at === undefined || other === undefined) continue;
    if (other.index === at.index) marks.push({ ...label, span: other.span, rank: 'secondary' });
    else notes.push(label);
  }
  const snippet = at === undefined ? [] : renderSnippet(at, marks, style);
  const remarks = [
    ...diagnostic.notes
      .filter((note) => !hasSnippet(note, source))
      .map((note) => renderRemark('note', note.message, style, options)),
    ...diagnostic.help.map((help) => renderRemark('help', help, style, options)),
  ].flat();
  const separator = snippet.length > 0 && remarks.length > 0 ? [emptyGutter(style)] : [];
  return [
    header(diagnostic, options.palette),
    ...snippet,
    ...separator,
    ...remarks,
    ...renderNotesWithSpans(notes, source, style, options.palette),
  ];
}

function header(diagnostic: Diagnostic, palette: Palette): string {
  const kind = palette[diagnostic.severity](`${diagnostic.severity}[${diagnostic.code}]`);
  return `${kind}${palette.strong(`: ${visible(diagnostic.message)}`)}`;
}

/** Renders the `--> file:line:column` line and the snippet below it. */
function renderSnippet(
  at: Location,
  marks: readonly Mark[],
  style: SnippetStyle,
): readonly string[] {
  const arrow = `${' '.repeat(style.gutter)}${style.frame('-->')} ${location(at)}`;
  return [arrow, emptyGutter(style), ...drawSnippet(at.index, marks, style)];
}

function renderNotesWithSpans(
  notes: readonly Note[],
  source: Source | undefined,
  style: SnippetStyle,
  palette: Palette,
): readonly string[] {
  if (source === undefined) return [];
  return notes.flatMap(({ message, span }) => {
    if (span === undefined) return [];
    const at = locationOf(source, span);
    const marks: readonly Mark[] = [{ span: at.span, message: '', rank: 'secondary' }];
    const title = `${palette.note('note')}${palette.strong(`: ${visible(message)}`)}`;
    return [title, ...renderSnippet(at, marks, style)];
  });
}

function hasSnippet(note: Note, source: Source | undefined): boolean {
  return note.span !== undefined && source !== undefined;
}

function styleOf(
  diagnostic: Diagnostic,
  source: Source | undefined,
  palette: Palette,
): SnippetStyle {
  const locations = [diagnostic, ...diagnostic.labels, ...diagnostic.notes].flatMap(({ span }) =>
    span === undefined || source === undefined ? [] : [locationOf(source, span)],
  );
  const last = Math.max(1, ...locations.map(({ index, span }) => lastLineShown(index, [span])));
  return {
    gutter: String(last).length,
    frame: palette.frame,
    primary: palette[diagnostic.severity],
  };
}

function location({ name, index, span }: Location): string {
  const { line, column } = positionAt(index, shownSpan(index, span).start);
  return `${name}:${line}:${column}`;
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
