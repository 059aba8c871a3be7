/** What the front end knows about a program, which may have errors. All features start from it. */

import { at } from '../../base/assert.ts';
import { type Diagnostic, inSourceOrder } from '../../base/diagnostic.ts';
import { filesOf } from '../../base/linked-source.ts';
import { ok, type Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Ast, Item, LogItem } from '../../language/syntax/ast.ts';
import type { Term } from '../../language/syntax/check/unification.ts';
import { parseWithImports } from '../../language/syntax/link.ts';
import { checkLinked } from '../../language/syntax/load.ts';
import type { Scope } from '../../language/syntax/lower/scope.ts';

/** A file of a program. */
export interface File extends Source {
  /** True if the file was found among the shipped protocols instead of beside the program. */
  readonly isShipped: boolean;
}

/** Supplies an imported file, like an `ImportReader`. */
export type FileReader = (
  path: string,
) => Result<File, { readonly reason: string; readonly siblings?: readonly string[] }>;

/** Declarations that see each other: those of the main program, or those of one log. */
export interface Namespace {
  readonly log: LogItem | null;
  /** They include the declarations of imported files. */
  readonly items: readonly Item[];
  readonly scope: Scope;
  /** The declarations as written, with inferred column types. */
  readonly typed: Program;
}

/** A program and its imports. Unless stated otherwise, offsets refer to the linked text `source`. */
export interface Model {
  readonly source: Source;
  /** The main file and the imported ones, with their offsets and the paths that import them. */
  readonly files: readonly (File & { readonly start: number; readonly path: string })[];
  readonly ast: Ast;
  /** The namespace of the main program comes first. */
  readonly namespaces: readonly Namespace[];
  /** The checked program, or null if there are errors. */
  readonly program: Program | null;
  readonly diagnostics: readonly Diagnostic[];
  /** Returns the type of the outermost expression that ends at `end`, or of the one at `start`. */
  readonly typeAt: (end: number, start?: number) => Term | undefined;
}

/** Parses and checks a program. Without `read`, the text must be linked already. */
export function modelOf(main: Source, read?: FileReader): Model {
  const imported = new Map<string, File>();
  const linked = parseWithImports(main, (path) => {
    const file = read?.(path) ?? { kind: 'err', error: { reason: 'there is no such file' } };
    if (file.kind === 'err') return file;
    imported.set(path, file.value);
    return ok(file.value.text);
  });
  const { source, ast, errors } = linked;
  /** The type of each expression, by the end of its span and then by the start. */
  const types = new Map<number, Map<number, Term>>();
  const { loaded, scope, typed, logs } = checkLinked(linked, {}, (span, type) => {
    if (span === undefined) return;
    const byStart = types.get(span.end) ?? new Map<number, Term>();
    byStart.set(span.start, type);
    types.set(span.end, byStart);
  });
  const files = filesOf(source).flatMap(({ path, start }) => {
    const file = start === 0 ? { ...main, isShipped: false } : imported.get(path);
    return file === undefined ? [] : [{ ...file, start, path }];
  });
  const found = loaded.kind === 'ok' ? loaded.value.warnings : loaded.error;
  return {
    source,
    files,
    ast,
    namespaces: [
      { log: null, items: ast.items, scope, typed },
      ...[...logs].map(([log, unit]) => ({ ...unit, log, items: log.items })),
    ],
    program: loaded.kind === 'ok' && errors.length === 0 ? loaded.value.program : null,
    // A missing file would make each use of its declarations an error too.
    diagnostics: errors.length > 0 ? inSourceOrder(errors) : found,
    typeAt: (end, start) => {
      const ending = types.get(end);
      return ending?.get(start ?? Math.min(...ending.keys()));
    },
  };
}

/** Returns the namespace of the log that contains an offset, or else that of the main program. */
export function namespaceAt({ namespaces }: Model, offset: number): Namespace {
  const contains = ({ log, items }: Namespace): boolean =>
    log !== null &&
    ((log.name.span.end < offset && offset < log.span.end) ||
      items.some(({ span }) => touches(span, offset)));
  return namespaces.find(contains) ?? at(namespaces, 0);
}

/** A span within one file. */
export interface Place {
  readonly file: File;
  readonly span: Span;
}

/** Converts a span of the linked text to a span within its file. */
export function placeOf({ files }: Model, span: Span): Place {
  const file = files.findLast(({ start }) => start <= span.start) ?? at(files, 0);
  return { file, span: { start: span.start - file.start, end: span.end - file.start } };
}

/** Returns true if the offset is in the span or at its end, where the cursor is after typing. */
export function touches({ start, end }: Span, offset: number): boolean {
  return start <= offset && offset <= end;
}
