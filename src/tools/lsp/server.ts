/** Connects the language features to the Language Server Protocol. */

import { fileURLToPath, pathToFileURL } from 'node:url';
import * as lsp from 'vscode-languageserver/node';
import { TextDocument } from 'vscode-languageserver-textdocument';
import { groupBy } from '../../base/collections.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { pathBeside } from '../../base/linked-source.ts';
import { memoized } from '../../base/memoized.ts';
import type { Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import type { Name } from '../../language/syntax/ast.ts';
import { type Completion, completionsAt } from './completion.ts';
import { formatted, quickFix } from './edits.ts';
import { hoverAt } from './hover.ts';
import { type Model, type Place, placeOf } from './model.ts';
import { namesOf } from './names.ts';
import { definitionsAt, referencesAt } from './navigation.ts';
import { type Edit, rename, renameTarget } from './rename.ts';
import { Workspace } from './workspace.ts';

/** Changes that arrive within this time are checked together. */
const debounceMs = 15;

const capabilities: lsp.ServerCapabilities = {
  textDocumentSync: { openClose: true, change: lsp.TextDocumentSyncKind.Incremental, save: true },
  hoverProvider: true,
  definitionProvider: true,
  referencesProvider: true,
  documentHighlightProvider: true,
  documentSymbolProvider: true,
  renameProvider: { prepareProvider: true },
  completionProvider: { triggerCharacters: ['.'] },
  documentFormattingProvider: true,
  codeActionProvider: { codeActionKinds: [lsp.CodeActionKind.QuickFix] },
};

/** Serves one client. The process ends when the client exits or closes `input`. */
export function serve(input: NodeJS.ReadableStream, output: NodeJS.WritableStream): void {
  const connection = lsp.createConnection(input, output);
  const workspace = new Workspace();
  connection.onInitialize(({ workspaceFolders, rootUri }) => {
    const uris = workspaceFolders?.map(({ uri }) => uri) ?? (rootUri ? [rootUri] : []);
    workspace.folders = uris.map(nameOf);
    return { capabilities, serverInfo: { name: 'compart' } };
  });
  const documents = new lsp.TextDocuments(TextDocument);
  const session = new Session(documents, workspace);
  publishDiagnostics(connection, session);
  answerRequests(connection, session);
  documents.listen(connection);
  connection.listen();
}

/** Converts between the protocol's URIs and positions, and the features' names and offsets. */
class Session {
  readonly documents: lsp.TextDocuments<TextDocument>;
  readonly workspace: Workspace;

  constructor(documents: lsp.TextDocuments<TextDocument>, workspace: Workspace) {
    this.documents = documents;
    this.workspace = workspace;
  }

  /** Returns the program of a document, and the offset of a position in its linked text. */
  locate({ textDocument, position }: Request): { name: string; model: Model; offset: number } {
    const name = nameOf(textDocument.uri);
    const model = this.workspace.modelFor(name);
    const file = model.files.find((each) => each.name === name);
    const offset = file && position ? file.start + documentOf(file).offsetAt(position) : 0;
    return { name, model, offset };
  }

  /** Clients spell URIs differently, so an open file keeps the one that the client gave it. */
  uriOf(name: string): string {
    return this.documents.keys().find((uri) => nameOf(uri) === name) ?? pathToFileURL(name).href;
  }

  location(place: Place): lsp.Location {
    return { uri: this.uriOf(place.file.name), range: rangeOf(place) };
  }

  workspaceEdit(edits: readonly Edit[]): lsp.WorkspaceEdit {
    const changes: Record<string, lsp.TextEdit[]> = {};
    for (const [uri, group] of groupBy(edits, ({ file }) => this.uriOf(file.name))) {
      changes[uri] = group.map((edit) => lsp.TextEdit.replace(rangeOf(edit), edit.text));
    }
    return { changes };
  }

  diagnostic(model: Model, found: Diagnostic): lsp.Diagnostic {
    const { code, severity, message, label, labels, notes, help } = found;
    const remarks = notes.filter(({ span }) => span === undefined).map((note) => note.message);
    return {
      source: 'compart',
      code,
      severity: severities[severity],
      range: rangeOf(placeOfDiagnostic(model, found)),
      message: [message, label, ...remarks, ...help].filter((line) => line !== '').join('\n'),
      relatedInformation: [...labels, ...notes].flatMap(({ span, message }) =>
        span === undefined ? [] : [{ location: this.location(placeOf(model, span)), message }],
      ),
    };
  }
}

interface Request {
  readonly textDocument: lsp.TextDocumentIdentifier;
  readonly position?: lsp.Position;
}

/** After each change, checks the programs of all open files, and reports on all their files. */
function publishDiagnostics(connection: lsp.Connection, session: Session): void {
  const { documents, workspace } = session;
  /** The last report on each file, which is not repeated. */
  let published = new Map<string, string>();
  let needsScan = false;
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    if (needsScan) workspace.scan();
    needsScan = false;
    // A file that had a report gets an empty one, which clears its diagnostics in the editor.
    const reports = diagnosticsByUri(session, [...published.keys(), ...documents.keys()]);
    const before = published;
    published = new Map();
    for (const [uri, diagnostics] of reports) {
      const version = documents.get(uri)?.version;
      const report = { uri, diagnostics, ...(version !== undefined && { version }) };
      const json = JSON.stringify(report);
      if (before.get(uri) !== json) void connection.sendDiagnostics(report);
      if (diagnostics.length > 0 || version !== undefined) published.set(uri, json);
    }
  };
  const schedule = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      try {
        check();
      } catch (thrown) {
        connection.console.error(
          `internal error: ${thrown instanceof Error ? thrown.stack : thrown}`,
        );
      }
    }, debounceMs);
  };
  const rescan = (): void => {
    needsScan = true;
    schedule();
  };
  documents.onDidOpen(({ document }) => {
    // A request may follow at once, and must know the importing files.
    workspace.buffers.set(nameOf(document.uri), document.getText());
    workspace.scan();
  });
  documents.onDidChangeContent(({ document }) => {
    workspace.buffers.set(nameOf(document.uri), document.getText());
    schedule();
  });
  documents.onDidClose(({ document }) => {
    workspace.buffers.delete(nameOf(document.uri));
    rescan();
  });
  documents.onDidSave(rescan);
  connection.onDidChangeWatchedFiles(rescan);
}

/** Collects the distinct diagnostics of the open programs. Each of `uris` gets an entry. */
function diagnosticsByUri(
  session: Session,
  uris: readonly string[],
): Map<string, lsp.Diagnostic[]> {
  const { workspace } = session;
  const reports = new Map<string, lsp.Diagnostic[]>(uris.map((uri) => [uri, []]));
  const models = new Set([...workspace.buffers.keys()].map((name) => workspace.modelFor(name)));
  const seen = new Set<string>();
  for (const model of models) {
    for (const found of [...model.diagnostics, ...importErrors(model)]) {
      const uri = session.uriOf(placeOfDiagnostic(model, found).file.name);
      const diagnostic = session.diagnostic(model, found);
      const key = JSON.stringify([uri, diagnostic]);
      if (!seen.has(key)) reports.set(uri, [...(reports.get(uri) ?? []), diagnostic]);
      seen.add(key);
    }
  }
  return reports;
}

/** The protocol library turns an exception in a handler into an error response. */
function answerRequests(connection: lsp.Connection, session: Session): void {
  const { workspace } = session;
  connection.onHover((request) => {
    const { model, offset } = session.locate(request);
    const hover = hoverAt(model, offset);
    if (hover === null) return null;
    const range = rangeOf(placeOf(model, hover.span));
    return { range, contents: { kind: lsp.MarkupKind.Markdown, value: hover.markdown } };
  });
  connection.onDefinition((request) => {
    const { model, offset } = session.locate(request);
    return definitionsAt(model, offset).map((place) => session.location(place));
  });
  connection.onReferences((request) => {
    const { name, model, offset } = session.locate(request);
    const models = workspace.relatedModels(name);
    const places = referencesAt(model, offset, models, request.context);
    return places.map((place) => session.location(place));
  });
  connection.onDocumentHighlight((request) => {
    const { name, model, offset } = session.locate(request);
    const places = referencesAt(model, offset, [model], { includeDeclaration: true });
    const inFile = places.filter(({ file }) => file.name === name);
    return inFile.map((place) => ({ range: rangeOf(place) }));
  });
  connection.onPrepareRename((request) => {
    const { model, offset } = session.locate(request);
    return rangeOf(placeOf(model, orRefuse(renameTarget(model, offset)).occurrence.span));
  });
  connection.onRenameRequest((request) => {
    const models = workspace.relatedModels(nameOf(request.textDocument.uri));
    const { model, offset } = session.locate(request);
    return session.workspaceEdit(orRefuse(rename(model, offset, request.newName, models)));
  });
  connection.onCompletion((request) => {
    const { model, offset } = session.locate(request);
    return completionsAt(model, offset).map((each) => ({ ...each, kind: icons[each.kind].item }));
  });
  connection.onDocumentSymbol((request) => {
    const { name, model } = session.locate(request);
    return outline(model, name);
  });
  connection.onDocumentFormatting(({ textDocument }) => {
    const name = nameOf(textDocument.uri);
    const file = { name, text: workspace.buffers.get(name) ?? '' };
    const text = formatted(file);
    if (text === null || text === file.text) return [];
    const whole = rangeOf({ file, span: { start: 0, end: file.text.length } });
    return [lsp.TextEdit.replace(whole, text)];
  });
  connection.onCodeAction(({ textDocument, range }) => {
    const { name, model } = session.locate({ textDocument });
    return model.diagnostics.flatMap((found) => {
      const fix = quickFix(model, found);
      if (fix?.file.name !== name) return [];
      const diagnostic = session.diagnostic(model, found);
      const { start, end } = diagnostic.range;
      if (end.line < range.start.line || range.end.line < start.line) return [];
      const kind = lsp.CodeActionKind.QuickFix;
      const edit = session.workspaceEdit([fix]);
      return [{ title: `Change to ${fix.text}`, kind, edit, diagnostics: [diagnostic] }];
    });
  });
}

/** Returns the declarations of one file as a tree, without variables and columns. */
function outline(model: Model, file: string): lsp.DocumentSymbol[] {
  const shown = [...namesOf(model).definitions.values()].filter(
    ({ kind, span }) =>
      kind !== 'variable' && kind !== 'column' && placeOf(model, span).file.name === file,
  );
  const members = groupBy(shown, ({ parent }) => parent);
  const range = (span: Span): lsp.Range => rangeOf(placeOf(model, span));
  const under = (parent: Name | null): lsp.DocumentSymbol[] =>
    (members.get(parent) ?? []).map(({ kind, name, span }) => ({
      name: name.text,
      detail: kind,
      kind: icons[kind].symbol,
      range: range(span),
      selectionRange: range(name.span),
      children: under(name),
    }));
  return under(null);
}

function orRefuse<Value>(result: Result<Value, string>): Value {
  if (result.kind === 'ok') return result.value;
  throw new lsp.ResponseError(lsp.LSPErrorCodes.RequestFailed, result.error);
}

/** Returns the path of a `file:` URI. Any other URI, such as that of a new buffer, is its own name. */
function nameOf(uri: string): string {
  try {
    return fileURLToPath(uri);
  } catch {
    return uri;
  }
}

const documentOf = memoized(({ name, text }: Source) => TextDocument.create(name, '', 0, text));

function rangeOf({ file, span }: { readonly file: Source; readonly span: Span }): lsp.Range {
  const document = documentOf(file);
  return { start: document.positionAt(span.start), end: document.positionAt(span.end) };
}

/** Repeats the first error of each imported file at its import, where the user can see it. */
function importErrors(model: Model): readonly Diagnostic[] {
  const items = model.namespaces.flatMap((namespace) => namespace.items);
  return items.flatMap((item) => {
    if (item.kind !== 'import') return [];
    const { text, span } = item.path;
    const importer = placeOf(model, span).file.name;
    const path = pathBeside(model.files.find(({ name }) => name === importer)?.path ?? '', text);
    const imported = model.files.find((file) => file.path === path)?.name;
    const first = model.diagnostics.find(
      (each) => each.severity === 'error' && placeOfDiagnostic(model, each).file.name === imported,
    );
    if (first === undefined) return [];
    const labels = first.span === undefined ? [] : [{ span: first.span, message: first.message }];
    return [{ ...first, span, labels, message: `${text} has an error: ${first.message}` }];
  });
}

function placeOfDiagnostic(model: Model, { span }: Diagnostic): Place {
  return placeOf(model, span ?? { start: 0, end: 0 });
}

const severities = {
  error: lsp.DiagnosticSeverity.Error,
  warning: lsp.DiagnosticSeverity.Warning,
  note: lsp.DiagnosticSeverity.Information,
};

const { CompletionItemKind: Item, SymbolKind: Outline } = lsp;

/** The icon of each kind of name, in completions and in the outline. */
const icons: Record<Completion['kind'], { item: lsp.CompletionItemKind; symbol: lsp.SymbolKind }> =
  {
    log: { item: Item.Module, symbol: Outline.Module },
    replicate: { item: Item.Keyword, symbol: Outline.Key },
    role: { item: Item.Class, symbol: Outline.Class },
    channel: { item: Item.Event, symbol: Outline.Event },
    timer: { item: Item.Event, symbol: Outline.Event },
    relation: { item: Item.Struct, symbol: Outline.Struct },
    static: { item: Item.Struct, symbol: Outline.Struct },
    parameter: { item: Item.Constant, symbol: Outline.Constant },
    type: { item: Item.Interface, symbol: Outline.Interface },
    lattice: { item: Item.Interface, symbol: Outline.Interface },
    function: { item: Item.Function, symbol: Outline.Function },
    invariant: { item: Item.Property, symbol: Outline.Property },
    lemma: { item: Item.Property, symbol: Outline.Property },
    history: { item: Item.Property, symbol: Outline.Property },
    field: { item: Item.Field, symbol: Outline.Field },
    column: { item: Item.Field, symbol: Outline.Field },
    variant: { item: Item.EnumMember, symbol: Outline.EnumMember },
    variable: { item: Item.Variable, symbol: Outline.Variable },
    keyword: { item: Item.Keyword, symbol: Outline.Key },
  };
