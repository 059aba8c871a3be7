/** Reads the examples from docs/reference/egraph.md and from their source files. */
import { readFileSync } from 'node:fs';

export const page: string = readFileSync(
  new URL('../../../docs/reference/egraph.md', import.meta.url),
  'utf8',
);

/** The first code block in the given language within a section of the page. */
export function blockOf(section: string, language: string): string {
  const text = page.split(`## ${section}\n`)[1] ?? '';
  return text.split(`\`\`\`${language}\n`)[1]?.split('\n```')[0] ?? '';
}

/** The example in a file below `test/egraph`, with its import written as on the page. */
export function exampleIn(file: string): string {
  const text = readFileSync(new URL(`../${file}`, import.meta.url), 'utf8');
  const code = text.split('// example: begin\n')[1]?.split('\n// example: end')[0] ?? '';
  return code.replaceAll(/'(\.\.\/)+src\/egraph\/index\.ts'/g, "'compart/egraph'");
}
