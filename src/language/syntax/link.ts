/**
 * Resolves imports by appending each imported file to the program's text, once. The files
 * of logs and templates that the program uses are appended too. Linking a linked text reads nothing,
 * so a plan that holds this text is self-contained.
 */

import { posix } from 'node:path';
import { at, defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { stronglyConnected } from '../../base/graph.ts';
import { filesOf, pathBeside, withFile } from '../../base/linked-source.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import { nearestName } from '../../base/suggest.ts';
import type { TemplateName } from '../replication/expand.ts';
import type { Ast, Item, LogItem, Name, ReplicateItem } from './ast.ts';
import { syntaxMessages } from './messages.ts';
import { parse } from './parse/parser.ts';
import { logRequests, OPTIONS_FILE, templatesFor } from './services.ts';

/**
 * Returns the text of an imported file. `path` is relative to the folder of the main file, unless
 * it is absolute. A failure may list the names in the same folder, from which a spelling is
 * suggested.
 */
export type ImportReader = (path: string) => Result<string, ReadFailure>;

type ReadFailure = { readonly reason: string; readonly siblings?: readonly string[] };

/** Returns the linked text. Fails if an import is missing or cyclic. */
export function linkImports(
  source: Source,
  read: ImportReader,
): Result<Source, readonly Diagnostic[]> {
  if (!/import|once|replicate|log/.test(source.text)) return ok(source);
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

/** A linked text, and its declarations. */
export interface Linked {
  readonly source: Source;
  /** The declarations of the main file and its imports, and the spans and errors of all files. */
  readonly ast: Ast;
  /** The logs that the program declares or uses, each with the declarations that it imports. */
  readonly logs: readonly LogItem[];
  /** The name of the log in the file that `replicate all by "PATH"` names, if any. */
  readonly logInFile: string | null;
  readonly templates: ReadonlyMap<TemplateName, readonly Item[]>;
  /** Empty unless a file is missing or an import is cyclic. It then includes the syntax errors. */
  readonly errors: readonly Diagnostic[];
}

/** Links and parses the files that can be read. */
export function parseWithImports(main: Source, read: ImportReader): Linked {
  const linker = new Linker(main, read);
  const roots = filesOf(main).filter(({ path }) => path === MAIN || path === OPTIONS_FILE);
  const declarations = linker.withImports(roots.flatMap(({ path }) => linker.itemsOf(path)));
  const items = declarations.map(({ item }) => item);

  const logs = declarations.flatMap((each) => linker.logOf(each) ?? []);
  let logInFile: string | null = null;
  for (const request of logRequests(items)) {
    const declares = ({ name }: LogItem): boolean => name.text === request.text;
    const log = (request.isPath ? undefined : logs.find(declares)) ?? linker.findLog(request);
    if (log === null) continue;
    if (request.isPath) logInFile = log.name.text;
    if (!logs.some(({ span }) => span === log.span)) logs.push(log);
  }
  const templates = new Map<TemplateName, readonly Item[]>();
  for (const [name, span] of templatesFor(items, main)) {
    const path = `std/${name}.ir`;
    const failure = linker.link(path);
    if (failure === null)
      templates.set(
        name,
        linker.itemsOf(path).map(({ item }) => item),
      );
    else linker.errors.push(unreadable({ text: path, span }, failure));
  }

  const { source, trees, edges, errors, mainPath } = linker;
  errors.push(...cycles(edges, mainPath));
  const ast = { ...merged([...trees.values()]), items };
  if (errors.length > 0) errors.push(...ast.diagnostics);
  return { source, ast, logs, logInFile, templates, errors: inLinkedText(errors, source) };
}

/** A declaration, with the path of its file. */
interface Located {
  readonly item: Item;
  readonly path: string;
}

class Linker {
  source: Source;
  readonly mainPath: string;
  readonly trees = new Map<string, Ast>();
  readonly edges: Edge[] = [];
  readonly errors: Diagnostic[] = [];
  readonly #read: ImportReader;

  constructor(main: Source, read: ImportReader) {
    this.source = main;
    this.mainPath = posix.basename(main.name);
    this.#read = read;
  }

  /** Appends a file unless the text has it. Returns null, or why it cannot be read. */
  link(path: string): ReadFailure | null {
    if (this.#isLinked(path)) return null;
    const text = this.#read(path);
    if (text.kind === 'err') return text.error;
    this.source = withFile(this.source, path, text.value);
    return null;
  }

  /** Each file is parsed alone, so that an unfinished declaration cannot continue in the next. */
  itemsOf(path: string): readonly Located[] {
    const file = defined(
      filesOf(this.source).find((each) => each.path === path),
      'linked',
    );
    const tree = this.trees.get(path) ?? parse(this.source, file);
    this.trees.set(path, tree);
    return tree.items.map((item) => ({ item, path }));
  }

  /** Adds the declarations of the files that are imported, directly or not, breadth first. */
  withImports(start: readonly Located[]): readonly Located[] {
    const all = [...start];
    const included = new Set([MAIN, ...start.map(({ path }) => path)]);
    // The list grows while it is read.
    for (const { item, path: from } of all) {
      if (item.kind !== 'import') continue;
      const path = pathBeside(from, item.path.text);
      const to = !this.#isLinked(path) && path === this.mainPath ? MAIN : path;
      this.edges.push({ from, to, span: item.path.span });
      if (included.has(to)) continue;
      const failure = this.link(to);
      if (failure !== null) {
        this.errors.push(unreadable(item.path, failure));
        continue;
      }
      included.add(to);
      for (const each of this.itemsOf(to)) all.push(each);
    }
    return all;
  }

  /** Returns a log with the declarations that it imports, or null for any other declaration. */
  logOf({ item, path }: Located): LogItem | null {
    if (item.kind !== 'log') return null;
    const inner = this.withImports(item.items.map((each) => ({ item: each, path })));
    return { ...item, items: inner.map((each) => each.item) };
  }

  /** Finds a log by its name, in the file of that name, or as the only log of a file. */
  findLog({ text, span, isPath }: NonNullable<ReplicateItem['log']>): LogItem | null {
    const path = pathBeside(MAIN, isPath ? text : `${text}.ir`);
    const failure = this.link(path);
    const fits = ({ item }: Located) => item.kind === 'log' && (isPath || item.name.text === text);
    const found = failure === null ? this.itemsOf(path).filter(fits) : [];
    if (found.length === 1) return this.logOf(at(found, 0));
    const parameters = { name: isPath ? null : text, path, unreadable: failure?.reason ?? null };
    this.errors.push(syntaxMessages.report('IR0802', span, parameters));
    return null;
  }

  #isLinked(path: string): boolean {
    return filesOf(this.source).some((each) => each.path === path);
  }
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
  { reason, siblings = [] }: ReadFailure,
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
