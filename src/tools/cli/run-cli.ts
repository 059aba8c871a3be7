/** Runs a command line and returns its exit status. */

import { VERSION } from '../../language/plan/document.ts';
import { planning } from './catalog/command.ts';
import type { Context } from './context.ts';
import { EXIT, type ExitStatus } from './exit-status.ts';
import { inputError, reportFailure } from './failure.ts';
import { commandHelp, generalHelp } from './help.ts';
import type { PlanFlags } from './options/planning.ts';
import { parseCommandLine } from './parse.ts';
import type { Terminal } from './terminal/terminal.ts';

export async function runCli(argv: readonly string[], terminal: Terminal): Promise<ExitStatus> {
  const parsed = parseCommandLine(argv);
  if (parsed.kind === 'err') {
    return reportFailure(terminal, inputError(parsed.error), argv.includes('--json'));
  }
  const invocation = parsed.value;
  if (invocation.kind === 'version') {
    terminal.out.write(`${VERSION}\n`);
    return EXIT.yes;
  }
  if (invocation.kind === 'help') {
    const { command, showsAll } = invocation;
    const isRequested = argv.length > 0;
    const stream = isRequested ? terminal.out : terminal.err;
    const view = { showsAll, columns: stream.columns };
    stream.write(command === null ? generalHelp(view) : commandHelp(command, view));
    return isRequested ? EXIT.yes : EXIT.input;
  }
  const { command, flags } = invocation;
  const context: Context = {
    terminal,
    argv,
    replication: flags,
    planning: command.groups?.includes(planning) ? (flags as PlanFlags) : null,
  };
  const implementation = await command.load();
  // Each implementation declares the types of the arguments and flags that its command lists.
  return implementation(context, ...([...invocation.arguments, flags] as never[]));
}
