/** Parses a command line, runs the command and returns its exit status. */

import { CommanderError } from 'commander';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { EXIT, type ExitStatus } from './exit-status.ts';
import { inputError, reportFailure } from './failure.ts';
import { locate, shippedNames } from './input/files.ts';
import { commandMessages } from './messages.ts';
import { commandProgram, isSuccessExit, type Outcome } from './program.ts';
import type { Terminal } from './terminal/terminal.ts';

export async function runCli(argv: readonly string[], terminal: Terminal): Promise<ExitStatus> {
  const outcome: Outcome = { status: EXIT.yes };
  const program = commandProgram({ terminal, argv }, outcome);
  const known = [...program.commands.map((command) => command.name()), 'help'];
  const words = resolveCommand(argv, known);
  if (words.kind === 'none') {
    terminal.err.write(program.helpInformation());
    return EXIT.input;
  }
  if (words.kind === 'unknown') {
    const { word } = words;
    const candidates = [...known, ...shippedNames()];
    const found = commandMessages.report('CF0011', undefined, { word, candidates });
    return reportFailure(terminal, inputError(found), argv.includes('--json'));
  }
  try {
    await program.parseAsync([...words.argv], { from: 'user' });
    return outcome.status;
  } catch (thrown) {
    if (!(thrown instanceof CommanderError)) throw thrown;
    if (isSuccessExit(thrown)) return EXIT.yes;
    const command = words.argv.find((word) => known.includes(word));
    return reportFailure(
      terminal,
      inputError(usageError(thrown, command)),
      argv.includes('--json'),
    );
  }
}

/** Converts commander's message, such as `error: unknown option '--x'`, to a diagnostic. */
function usageError({ message }: CommanderError, command: string | undefined): Diagnostic {
  const [first = '', ...rest] = message.split('\n');
  const guesses = rest.flatMap((line) => /^\(Did you mean (.*)\?\)$/.exec(line)?.[1] ?? []);
  const problem = first
    .replace(/^error: /, '')
    .replace(/\.$/, '')
    .replaceAll("'", '`');
  return commandMessages.report('CF0019', undefined, { problem, guesses, command });
}

type Invocation =
  | { readonly kind: 'words'; readonly argv: readonly string[] }
  | { readonly kind: 'none' }
  | { readonly kind: 'unknown'; readonly word: string };

/** Inserts the default command `optimize` if the first argument is a flag or a file. */
function resolveCommand(argv: readonly string[], known: readonly string[]): Invocation {
  const words = argv.filter((word) => word !== '--debug');
  const [first] = words;
  if (first === undefined) return { kind: 'none' };
  if (first === 'help') return resolveHelp(words, known);
  if (known.includes(first) || ['-h', '--help', '--version'].includes(first)) {
    return { kind: 'words', argv: words };
  }
  if (first.startsWith('-') || looksLikeFile(first)) {
    return { kind: 'words', argv: ['optimize', ...words] };
  }
  return { kind: 'unknown', word: first };
}

function resolveHelp(words: readonly string[], known: readonly string[]): Invocation {
  const [, about] = words;
  if (about === undefined || about.startsWith('-')) return { kind: 'words', argv: words };
  if (about === 'help') return { kind: 'words', argv: ['--help'] };
  return known.includes(about) ? { kind: 'words', argv: words } : { kind: 'unknown', word: about };
}

function looksLikeFile(word: string): boolean {
  return /\.(ir|ts)$/.test(word) || word.includes('/') || locate(word) !== null;
}
