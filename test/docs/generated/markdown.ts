/** The Markdown of the generated pages. */

import { paragraph } from '../../../src/tools/cli/help.ts';

export function page(title: string, source: string, blocks: readonly string[]): string {
  const notice = `<!-- Generated from ${source} by \`npm run reference\`. Do not edit. -->`;
  return `${[`# ${title}`, notice, ...blocks].filter((block) => block !== '').join('\n\n')}\n`;
}

export function prose(text: string): string {
  return paragraph(flagsAsCode(text), 100).join('\n');
}

/** Sets the first column as code. A table without rows is left out. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const body = rows.map(([term, ...cells]) => [`\`${term}\``, ...cells.map(flagsAsCode)]);
  return [head, head.map(() => '---'), ...body]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');
}

function flagsAsCode(text: string): string {
  return text.replace(/`[^`]*`|--[\w-]+/g, (found) =>
    found.startsWith('`') ? found : `\`${found}\``,
  );
}
