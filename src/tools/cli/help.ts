/** Writes the help. Without `--all`, each text fits a screen of 24 lines and 80 columns. */

import {
  allFlags,
  type CommandFlag,
  type CommandSpec,
  flagSyntax,
  ownFlags,
  resolveFlag,
} from './catalog/command.ts';
import { mainSection, namedSections, type Section, sections } from './catalog/index.ts';
import { exitMeanings } from './exit-status.ts';
import { wrap } from './terminal/layout.ts';

export interface HelpView {
  readonly showsAll: boolean;
  readonly columns: number;
}

type Row = readonly [term: string, description: string];

/** A paragraph, lines that are printed as they are, or a list of terms. */
type Block =
  | string
  | { readonly lines: readonly string[] }
  | { readonly title: string; readonly rows: readonly Row[] };

const columnsMax = 80;

/** With less room than this, a description goes below its term. */
const besideColumnsMin = 40;

export function generalHelp({ showsAll, columns }: HelpView): string {
  const head = [
    { lines: ['Usage: optimize [options] <program>', '       optimize <command> [options]'] },
    'Rewrites a distributed protocol into a plan: a faster or cheaper deployment.',
  ];
  const summaries = ({ title, commands }: Section): Block => ({
    title,
    rows: commands.map(({ name, summary }) => [name, summary]),
  });
  if (showsAll) {
    const about: readonly Row[] = [
      ['help COMMAND', 'show the everyday options of a command, or all with --all'],
      ['--version', 'print the version'],
    ];
    const tail = [
      { title: 'Help', rows: about },
      { title: 'Exit status', rows: exitMeanings },
    ];
    return layOut([...head, ...sections.map(summaries), ...tail], columns);
  }
  const names = namedSections.map(
    ({ title, commands }): Row => [title, commands.map(({ name }) => name).join(', ')],
  );
  return layOut(
    [
      ...head,
      summaries(mainSection),
      { title: 'More commands', rows: names },
      'Start with `optimize paxos.ir`, then `optimize trace latest`. For more, see `optimize help COMMAND` and `optimize help --all`.',
    ],
    columns,
  );
}

export function commandHelp(command: CommandSpec, { showsAll, columns }: HelpView): string {
  const { name, description, details, everyday = [], groups = [], examples } = command;
  const shown = showsAll ? ownFlags(command) : everyday.map(resolveFlag);
  const shared = groups.map(({ title, flags }) => ({
    title,
    rows: flags.map(resolveFlag).map(flagRow),
  }));
  const hasMore = !showsAll && allFlags(command).length > shown.length;
  return layOut(
    [
      { lines: [`Usage: ${usageOf(command)}`] },
      description,
      ...(showsAll && details !== undefined ? [details] : []),
      { title: 'Arguments', rows: Object.entries(command.arguments ?? {}) },
      { title: 'Options', rows: shown.map(flagRow) },
      ...(showsAll ? shared : []),
      { lines: ['Examples:', ...examples.map((example) => `  ${example}`)] },
      ...(hasMore ? [`\`optimize help ${name} --all\` lists every option.`] : []),
    ],
    columns,
  );
}

export function usageOf(command: CommandSpec): string {
  // The default command is called without its name.
  const name = command.name === 'optimize' ? [] : [command.name];
  const options = allFlags(command).length > 0 ? ['[options]'] : [];
  return ['optimize', ...name, ...options, ...Object.keys(command.arguments ?? {})].join(' ');
}

export function flagRow(flag: CommandFlag): Row {
  const parts = [flag.help, flag.detail, flag.default && `(default: ${flag.default})`];
  const remarks = [flag.isRequired && 'required', flag.isRepeatable && 'repeatable'];
  const text = parts.filter(Boolean).join(' ');
  return [flagSyntax(flag), [text, ...remarks].filter(Boolean).join('; ')];
}

/** Wraps a text, and ignores its own line breaks and indentation. */
export function paragraph(text: string, columns: number): readonly string[] {
  return wrap(text.replace(/\s+/g, ' '), columns);
}

function layOut(blocks: readonly Block[], available: number): string {
  const columns = Math.min(available, columnsMax);
  const linesOf = (block: Block): readonly string[] => {
    if (typeof block === 'string') return paragraph(block, columns);
    if ('lines' in block) return block.lines;
    return block.rows.length === 0 ? [] : [`${block.title}:`, ...termLines(block.rows, columns)];
  };
  const texts = blocks.map((block) => linesOf(block).join('\n')).filter((text) => text !== '');
  return `${texts.join('\n\n')}\n`;
}

function termLines(rows: readonly Row[], columns: number): readonly string[] {
  const margin = Math.max(...rows.map(([term]) => term.length)) + 4;
  return rows.flatMap(([term, description]) => {
    if (columns - margin < besideColumnsMin) {
      return [`  ${term}`, ...wrap(description, columns - 6).map((line) => `      ${line}`)];
    }
    const lines = wrap(description, columns - margin);
    return lines.map((line, index) => (index === 0 ? `  ${term}` : '').padEnd(margin) + line);
  });
}
