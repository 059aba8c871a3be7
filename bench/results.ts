/**
 * Regenerates the figures in `docs/results.md` and the README.
 *
 *     npm run results                  all sections, in about two hours
 *     npm run results -- plans experts only these sections
 *
 * The sections `measured`, `larger`, `replicas`, `expansion`, `groups`, `unreplicated`, `class`,
 * `instances` and `peers` need an idle machine. `peers` also needs Go and root. `storage` needs cargo,
 * and runs real processes. All others are deterministic, except for dates and the seconds in
 * `certificates`. The sections `paxos`, `repeated` and `summary` present the runs that
 * `record-runs.ts` has recorded.
 */

import { writeFileSync } from 'node:fs';
import { locate, sections } from './results/tables.ts';

const names = process.argv.slice(2);
const known = sections.map(({ name }) => name);
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) {
  console.error(`There is no section "${unknown}". The sections are: ${known.join(', ')}.`);
  process.exitCode = 2;
} else {
  for (const section of sections) {
    if (names.length > 0 && !names.includes(section.name)) continue;
    const content = await section.compute();
    const { before, after } = locate(section);
    writeFileSync(new URL(`../${section.document}`, import.meta.url), before + content + after);
    console.log(`${section.document}: ${section.name}\n${content}\n`);
  }
}
