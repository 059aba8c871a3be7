#!/usr/bin/env node
/** The entry point of the executables `compart` and `optimize`. */

import { EXIT } from './exit-status.ts';
import { runCli } from './run-cli.ts';
import { processTerminal } from './terminal/terminal.ts';

const argv = process.argv.slice(2);

/** Reports an internal error with its stack trace, which a bug report needs. */
function reportBug(thrown: unknown): void {
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const stack = thrown instanceof Error ? `${thrown.stack ?? ''}\n` : '';
  process.stderr.write(`compart: internal error: ${message}\n${stack}`);
  process.exitCode = EXIT.bug;
}

process.on('uncaughtException', (thrown) => {
  reportBug(thrown);
  process.exit(EXIT.bug);
});

try {
  process.exitCode = await runCli(argv, processTerminal());
} catch (thrown) {
  reportBug(thrown);
}
