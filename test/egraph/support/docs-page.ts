/** The examples of docs/egraph.md, and the files that they are. */
import { readFileSync } from 'node:fs';

export const page: string = readFileSync(
  new URL('../../../docs/egraph.md', import.meta.url),
  'utf8',
);

/** The first block of a language in a section of the page. */
export function blockOf(section: string, language: string): string {
  const text = page.split(`## ${section}\n`)[1] ?? '';
  return text.split(`\`\`\`${language}\n`)[1]?.split('\n```')[0] ?? '';
}

/** An example as the page prints it, from a file below `test/egraph`. */
export function exampleIn(file: string): string {
  const text = readFileSync(new URL(`../${file}`, import.meta.url), 'utf8');
  const code = text.split('// example: begin\n')[1]?.split('\n// example: end')[0] ?? '';
  return code.replaceAll(/'(\.\.\/)+src\/egraph\/index\.ts'/g, "'compart/egraph'");
}
