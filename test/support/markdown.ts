/** Reads code blocks from the project's documents, so that tests can run them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './files.ts';

/** A fenced code block. */
export interface CodeBlock {
  /** The words after the opening fence, such as `['ir', 'board.ir']`. */
  readonly info: readonly string[];
  readonly text: string;
}

/** The fenced code blocks of a document in order. `path` starts at the repository root. */
export function codeBlocks(path: string): readonly CodeBlock[] {
  const page = readFileSync(join(root, path), 'utf8');
  return [...page.matchAll(/^```(.*)\n([\s\S]*?)^```$/gm)].map(([, info = '', text = '']) => ({
    info: info.split(' '),
    text,
  }));
}

/** A command of a `console` block, with the output that the document shows for it. */
export interface ShownCommand {
  readonly command: string;
  /** The words after `$ npx optimize`, or none if the command starts otherwise. */
  readonly argv: readonly string[];
  readonly lines: readonly string[];
}

/** Splits a `console` block into its commands. A backslash continues a command on the next line. */
export function shownCommands(block: CodeBlock): readonly ShownCommand[] {
  return block.text
    .replaceAll('\\\n', '')
    .split(/^\$ /m)
    .slice(1)
    .map((text) => {
      const [command = '', ...lines] = text.trimEnd().split('\n');
      const [npx, optimize, ...argv] = (command.match(/'[^']*'|\S+/g) ?? []).map((word) =>
        word.replaceAll("'", ''),
      );
      return { command, argv: npx === 'npx' && optimize === 'optimize' ? argv : [], lines };
    });
}

/**
 * The shown lines that do not occur in `output` in the same order. A document may leave lines out,
 * and `...` stands for any text within a line. The amount of white space is ignored.
 */
export function missingLines(shown: readonly string[], output: string): readonly string[] {
  const collapse = (line: string): string => line.trim().replace(/\s+/g, ' ');
  const quote = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  const printed = output.split('\n').map(collapse);
  let next = 0;
  return shown.map(collapse).filter((line) => {
    if (line === '' || line === '...') return false;
    const pattern = new RegExp(`^${line.split('...').map(quote).join('.*')}$`);
    const found = printed.findIndex((each, index) => index >= next && pattern.test(each));
    if (found >= 0) next = found + 1;
    return found < 0;
  });
}
