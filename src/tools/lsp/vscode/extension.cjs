/** The VS Code extension. It starts the language server for `.ir` files. */

const { workspace } = require('vscode');
const { LanguageClient } = require('vscode-languageclient/node');

let client;

/** Starts the server. The client library reports a failure to the user. */
exports.activate = async (context) => {
  const [command, ...args] = workspace.getConfiguration('compart').get('command');
  // On Windows, npm installs commands as batch files, which need a shell.
  const server = { command, args, options: { shell: process.platform === 'win32' } };
  const fileEvents = workspace.createFileSystemWatcher('**/*.ir');
  context.subscriptions.push(fileEvents);
  client = new LanguageClient('compart', 'compart', server, {
    documentSelector: ['file', 'untitled'].map((scheme) => ({ scheme, language: 'compart' })),
    synchronize: { fileEvents },
  });
  await client.start();
};

/** Stops the server. */
exports.deactivate = () => (client?.isRunning() ? client.stop() : undefined);
