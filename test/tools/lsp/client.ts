/** A minimal client that talks to `optimize lsp` in a child process. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { pathToFileURL } from 'node:url';
import * as lsp from 'vscode-languageserver/node';

/** `open` and `insert` resolve with the diagnostics of the version that they create. */
export interface Client {
  readonly connection: lsp.MessageConnection;
  readonly open: (uri: string, text: string) => Promise<lsp.Diagnostic[]>;
  readonly insert: (uri: string, at: lsp.Position, text: string) => Promise<lsp.Diagnostic[]>;
  /** Resolves with the next diagnostics of a file. */
  readonly diagnostics: (uri: string) => Promise<lsp.Diagnostic[]>;
  readonly request: (
    method: string,
    uri: string,
    at: lsp.Position,
    more?: object,
  ) => Promise<unknown>;
  /** Shuts the server down, and returns its exit status. */
  readonly stop: () => Promise<number>;
}

/** Starts and initializes the server. `main` is the compiled entry point of the command line. */
export async function startServer(main: string, folder: string): Promise<Client> {
  const argv = [main, 'lsp', '--stdio', `--clientProcessId=${process.pid}`];
  const child = spawn(process.execPath, argv, { stdio: ['pipe', 'pipe', 'inherit'] });
  const connection = lsp.createMessageConnection(child.stdout, child.stdin);
  const waiting = new Map<string, (found: lsp.Diagnostic[]) => void>();
  connection.onNotification(lsp.PublishDiagnosticsNotification.type, ({ uri, diagnostics }) =>
    waiting.get(uri)?.(diagnostics),
  );
  connection.onClose(() => connection.dispose());
  connection.listen();
  const rootUri = pathToFileURL(folder).href;
  await connection.sendRequest('initialize', { processId: process.pid, rootUri, capabilities: {} });
  let version = 0;
  const diagnostics: Client['diagnostics'] = (uri) => new Promise((done) => waiting.set(uri, done));
  const notify = (method: string, uri: string, document: object, more: object = {}) => {
    const textDocument = { uri, version: ++version, ...document };
    void connection.sendNotification(`textDocument/${method}`, { textDocument, ...more });
    return diagnostics(uri);
  };
  return {
    connection,
    diagnostics,
    open: (uri, text) => notify('didOpen', uri, { languageId: 'compart', text }),
    insert: (uri, at, text) =>
      notify('didChange', uri, {}, { contentChanges: [{ range: { start: at, end: at }, text }] }),
    request: (method, uri, position, more) =>
      connection.sendRequest(`textDocument/${method}`, {
        textDocument: { uri },
        position,
        context: { includeDeclaration: true, diagnostics: [] },
        ...more,
      }),
    stop: async () => {
      await connection.sendRequest('shutdown');
      const [[status]] = await Promise.all([
        once(child, 'exit'),
        connection.sendNotification('exit'),
      ]);
      return status;
    },
  };
}
