/** The predictions in docs/results.md are those that the code makes today. */

import { expect, test } from 'vitest';
import { locate, sections } from '../../bench/results/tables.ts';
import { soakUnless } from '../support/tiers.ts';

// test/optimizer/experts/experts.test.ts checks the table `experts`.
for (const section of sections) {
  if (!['plans', 'published'].includes(section.name)) continue;
  const isQuick = section.name === 'published';
  test(`\`npm run results -- ${section.name}\` changes nothing`, soakUnless(isQuick), async () => {
    expect(locate(section).content).toBe(await section.compute());
  });
}
