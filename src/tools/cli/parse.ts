/** Parses a command line against the catalog of commands, without running anything. */

import { Command, CommanderError, Option, type OptionValues } from 'commander';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { allFlags, type CommandFlag, type CommandSpec, flagSyntax } from './catalog/command.ts';
import { commandNamed, commands } from './catalog/index.ts';
import { locate, shippedNames } from './input/files.ts';
import { commandMessages } from './messages.ts';

export type Invocation =
  | { readonly kind: 'version' }
  | { readonly kind: 'help'; readonly command: CommandSpec | null; readonly showsAll: boolean }
  | {
      readonly kind: 'command';
      readonly command: CommandSpec;
      readonly arguments: readonly unknown[];
      readonly flags: OptionValues;
    };

const helpFlags = ['--help', '-h'];

export function parseCommandLine(argv: readonly string[]): Result<Invocation, Diagnostic> {
  const words = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  if (words.includes('--version')) return ok({ kind: 'version' });
  const wantsHelp = words[0] === 'help' || words.some((word) => helpFlags.includes(word));
  const showsAll = words.includes('--all');
  const isTopic = (word: string): boolean => !['help', '--all', ...helpFlags].includes(word);
  const first = wantsHelp ? words.find(isTopic) : argv[0];
  if (first === undefined) return ok({ kind: 'help', command: null, showsAll });

  const named = commandNamed(first);
  const command = named ?? (isFlagOrFile(first) ? commandNamed('optimize') : undefined);
  if (command === undefined) {
    const candidates = [...commands.map(({ name }) => name), 'help', ...shippedNames()];
    return err(commandMessages.report('CF0011', undefined, { word: first, candidates }));
  }
  if (wantsHelp) return ok({ kind: 'help', command, showsAll });
  const rest = named === undefined ? argv : argv.slice(1);
  try {
    const parser = parserOf(command);
    parser.parse(respelled(command, rest), { from: 'user' });
    checkNeeds(parser, command);
    return ok({ kind: 'command', command, arguments: parser.processedArgs, flags: parser.opts() });
  } catch (thrown) {
    if (!(thrown instanceof CommanderError)) throw thrown;
    return err(usageError(thrown, command.name));
  }
}

function isFlagOrFile(word: string): boolean {
  return /^-|\/|\.(ir|ts)$/.test(word) || locate(word) !== null;
}

/** The former name of a flag, for each command that still accepts one. */
const renamedFlags = new Map([
  ['run', { former: /^--load(?==|$)/, current: '--clients' }],
  ['import', { former: /^--from(?==|$)/, current: '--format' }],
]);

/** Translates the unlisted spellings that scripts rely on. */
function respelled({ name }: CommandSpec, words: readonly string[]): readonly string[] {
  if (name === 'emit') return withFormat(words);
  const flag = renamedFlags.get(name);
  return flag === undefined ? words : words.map((word) => word.replace(flag.former, flag.current));
}

/** Translates `emit --target FORMAT`. A rate starts with a digit, and a format never does. */
function withFormat(words: readonly string[]): readonly string[] {
  if (words.some((word) => /^--format(=|$)/.test(word))) return words;
  return words.map((word, index) =>
    /^--target[= ]\D/.test(`${word} ${words[index + 1] ?? ''}`)
      ? word.replace('--target', '--format')
      : word,
  );
}

function parserOf(command: CommandSpec): Command {
  const parser = new Command(command.name)
    .helpOption(false)
    .exitOverride()
    .configureOutput({ outputError: () => undefined });
  for (const name of Object.keys(command.arguments ?? {})) parser.argument(name);
  for (const flag of allFlags(command)) {
    parser.addOption(optionOf(flag));
    if (flag.value !== undefined && !flag.isRepeatable) rejectRepetition(parser, flag);
  }
  return parser;
}

function checkNeeds(parser: Command, command: CommandSpec): void {
  const isGiven = (name: string) => parser.getOptionValueSource(attributeOf(name)) === 'cli';
  for (const { name, needs } of allFlags(command)) {
    if (needs && isGiven(name) && !isGiven(needs)) parser.error(`'--${name}' needs '--${needs}'`);
  }
}

function attributeOf(name: string): string {
  return new Option(`--${name}`).attributeName();
}

function optionOf(flag: CommandFlag): Option {
  const conflicts = (flag.conflicts ?? []).map(attributeOf);
  const option = new Option(flagSyntax(flag))
    .makeOptionMandatory(flag.isRequired === true)
    .conflicts(conflicts);
  if (flag.isRepeatable) {
    return option.argParser((value, before: readonly string[]) => [...before, value]).default([]);
  }
  return option.default(option.isBoolean() ? false : flag.default);
}

/** By default, commander would silently keep the last value. */
function rejectRepetition(parser: Command, flag: CommandFlag): void {
  let isGiven = false;
  parser.on(`option:${flag.name}`, () => {
    if (isGiven) parser.error(`error: option '${flagSyntax(flag)}' is given twice`);
    isGiven = true;
  });
}

/** Converts commander's message, such as `error: unknown option '--x'`, to a diagnostic. */
function usageError({ message }: CommanderError, command: string): Diagnostic {
  const [first = '', ...rest] = message.split('\n');
  const guesses = rest.join().match(/--[\w-]+/g) ?? [];
  const problem = first
    .replace(/^error: /, '')
    .replace(/\.$/, '')
    .replaceAll("'", '`');
  return commandMessages.report('CF0019', undefined, { problem, guesses, command });
}
