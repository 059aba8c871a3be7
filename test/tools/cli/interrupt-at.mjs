/**
 * `interrupt-at RUN_CLI TERMINAL TEXT ARGUMENTS...` runs the command line and sends itself SIGINT
 * when the progress line first contains TEXT. RUN_CLI and TERMINAL are the paths of compiled
 * modules.
 */

const [cliModule, terminalModule, text, ...argv] = process.argv.slice(2);
const { runCli } = await import(cliModule);
const { processTerminal } = await import(terminalModule);
const terminal = processTerminal();
let isSent = false;
// On a terminal, a phase is printed when it begins instead of when it ends.
const err = {
  ...terminal.err,
  isTerminal: true,
  write: (written) => {
    terminal.err.write(written);
    if (isSent || !written.includes(text)) return;
    isSent = true;
    process.kill(process.pid, 'SIGINT');
  },
};
let now = 0;
// The clock advances one second per reading, so that every progress event is painted.
process.exitCode = await runCli(argv, { ...terminal, err, clock: () => (now += 1000) });
