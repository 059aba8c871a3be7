/** Lays out help text. Descriptions go beside their terms, or below them in a narrow terminal. */

import type { HelpConfiguration, Option } from 'commander';
import { wrap } from './layout.ts';

/** The minimum number of columns that a description needs to go beside its term. */
const besideMin = 40;

export const helpLayout: HelpConfiguration = {
  optionDescription: describeOption,
  formatItem(term, termWidth, description) {
    const columns = this.helpWidth ?? 80;
    const room = columns - termWidth - 4;
    if (description === '') return `  ${term}`;
    const isBeside = room >= besideMin;
    const lines = wrap(description, isBeside ? room : columns - 6);
    const indent = ' '.repeat(isBeside ? termWidth + 4 : 6);
    const below = lines.map((line) => `${indent}${line}`).join('\n');
    return isBeside ? `  ${term.padEnd(termWidth + 2)}${below.trimStart()}` : `  ${term}\n${below}`;
  },
  boxWrap: reflow,
};

/** Reflows paragraphs to a width. Indented lines are examples and are kept verbatim. */
export function reflow(text: string, columns: number): string {
  const paragraphs: string[] = [];
  for (const line of text.split('\n')) {
    const last = paragraphs.at(-1);
    if (last !== undefined && isProse(last) && isProse(line)) {
      paragraphs[paragraphs.length - 1] = `${last} ${line}`;
    } else paragraphs.push(line);
  }
  return paragraphs.flatMap((line) => (isProse(line) ? wrap(line, columns) : [line])).join('\n');
}

function isProse(line: string): boolean {
  return /^\S/.test(line);
}

function describeOption({ description, defaultValue }: Option): string {
  return typeof defaultValue === 'string' ? `${description} [${defaultValue}]` : description;
}
