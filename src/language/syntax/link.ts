/**
 * Resolves imports by appending each imported file to the program's text, once (ADR 25). Linking a
 * linked text reads nothing, so a plan that holds this text is self-contained.
 */

import { posix } from 'node:path';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { stronglyConnected } from '../../base/graph.ts';
import { filesOf, pathBeside, withFile } from '../../base/linked-source.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import { nearestName } from '../../base/suggest.ts';
import type { Ast, Name } from './ast.ts';
import { syntaxMessages } from './messages.ts';
import { parse } from './parse/parser.ts';

/**
 * Returns the text of an imported file. `path` is relative to the folder of the main file, unless
 * it is absolute. A failure may list the names in the same folder, from which a spelling is
 * suggested.
 */
export type ImportReader = (
  path: string,
) => Result<string, { readonly reason: string; readonly siblings?: readonly string[] }>;

/** Returns the linked text. Fails if an import is missing or cyclic. */
export function linkImports(
  source: Source,
  read: ImportReader,
): Result<Source, readonly Diagnostic[]> {
  if (!source.text.includes('import')) return ok(source);
  const linked = parseWithImports(source, read);
  return linked.errors.length === 0 ? ok(linked.source) : err(linked.errors);
}

/** The path that a linked text gives to its main file. */
const MAIN = '';

/** An import, with the paths of both files. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly span: Span;
}

/** A linked text, and the declarations of all its files as one tree. */
export interface Linked {
  readonly source: Source;
  readonly ast: Ast;
  /** Empty unless an import is missing or cyclic. It then includes the syntax errors. */
  readonly errors: readonly Diagnostic[];
}

/** Links and parses the files that can be read. */
export function parseWithImports(main: Source, read: ImportReader): Linked {
  let source = main;
  const trees: Ast[] = [];
  const edges: Edge[] = [];
  const errors: Diagnostic[] = [];
  const mainPath = posix.basename(main.name);
  // Each file is parsed alone, so that an unfinished declaration cannot continue in the next one.
  // The list of files grows as imports are appended.
  for (let file = filesOf(source)[0]; file !== undefined; file = filesOf(source)[trees.length]) {
    const tree = parse(source, file);
    trees.push(tree);
    for (const item of tree.items) {
      if (item.kind !== 'import') continue;
      const path = pathBeside(file.path, item.path.text);
      const isLinked = filesOf(source).some((each) => each.path === path);
      const to = !isLinked && path === mainPath ? MAIN : path;
      edges.push({ from: file.path, to, span: item.path.span });
      if (isLinked || to === MAIN) continue;
      const text = read(path);
      if (text.kind === 'ok') source = withFile(source, path, text.value);
      else errors.push(unreadable(item.path, text.error));
    }
  }
  errors.push(...cycles(edges, mainPath));
  const ast = merged(trees);
  if (errors.length > 0) errors.push(...ast.diagnostics);
  return { source, ast, errors: inLinkedText(errors, source) };
}

/**
 * Attaches a linked text to its diagnostics, because their receiver may hold only the main file.
 */
export function inLinkedText(
  diagnostics: readonly Diagnostic[],
  source: Source,
): readonly Diagnostic[] {
  return filesOf(source).length === 1
    ? diagnostics
    : diagnostics.map((each) => ({ ...each, source }));
}

function unreadable(
  { text: path, span }: Name,
  { reason, siblings = [] }: { readonly reason: string; readonly siblings?: readonly string[] },
): Diagnostic {
  const name = posix.basename(path);
  const near = nearestName(name.includes('.') ? name : `${name}.ir`, siblings);
  const meant = siblings.includes(`${name}.ir`) ? `${name}.ir` : near;
  const nearest = meant === undefined ? null : pathBeside(path, meant);
  return syntaxMessages.report('IR0217', span, { path, reason, nearest });
}

/** Reports each group of files that import each other, at the last of its imports. */
function cycles(edges: readonly Edge[], mainPath: string): readonly Diagnostic[] {
  const imported = (path: string): readonly string[] =>
    edges.filter(({ from }) => from === path).map(({ to }) => to);
  const shown = (path: string): string => (path === MAIN ? mainPath : path);
  const importers = [...new Set(edges.map(({ from }) => from))];
  return stronglyConnected(importers, imported).flatMap(({ nodes }) => {
    const inner = edges.filter(({ from, to }) => nodes.includes(from) && nodes.includes(to));
    const imports = inner.map(({ from, to }) => `${shown(from)} imports ${shown(to)}`);
    const last = inner.at(-1);
    if (last === undefined) return [];
    return [syntaxMessages.report('IR0218', last.span, { path: shown(last.to), imports })];
  });
}

function merged(trees: readonly Ast[]): Ast {
  const [only] = trees;
  if (only !== undefined && trees.length === 1) return only;
  return {
    items: trees.flatMap((tree) => tree.items),
    spans: new Map(trees.flatMap((tree) => [...tree.spans])),
    comments: trees.flatMap((tree) => tree.comments),
    unparsedNames: new Set(trees.flatMap((tree) => [...tree.unparsedNames])),
    diagnostics: trees.flatMap((tree) => tree.diagnostics),
  };
}
