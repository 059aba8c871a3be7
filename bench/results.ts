/**
 * Writes the figures of `docs/results.md` and the README. It measures nothing: it presents the runs
 * in `bench/results`, and computes the predictions again.
 *
 *     npm run results                   the plots and all sections, in a few minutes
 *     npm run results -- gains summary  the plots and these sections
 */

import { writeFileSync } from 'node:fs';
import { plots } from './results/plot.ts';
import { locate, sections } from './results/sections.ts';

const names = process.argv.slice(2);
const known = sections.map(({ name }) => name);
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) {
  console.error(`There is no section "${unknown}". The sections are: ${known.join(', ')}.`);
  process.exitCode = 2;
} else {
  for (const [path, draw] of Object.entries(plots)) {
    writeFileSync(new URL(`../${path}`, import.meta.url), draw());
  }
  for (const section of sections) {
    if (names.length > 0 && !names.includes(section.name)) continue;
    const content = await section.compute();
    const { before, after } = locate(section);
    writeFileSync(new URL(`../${section.document}`, import.meta.url), before + content + after);
    console.log(`${section.document}: ${section.name}\n${content}\n`);
  }
}
