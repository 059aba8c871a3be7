/** One damaged folder never loses an acknowledged write. `bench/` runs a longer campaign. */
import { expect, test } from 'vitest';
import { compiledPath } from '../../../support/compiled.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { damageCampaign } from './damage-campaign.ts';

const seed = 53;
const entry = compiledPath('src/service/runtime/host-process.ts');

for (const [engines, tier, faults] of [
  ['node', soak, 60],
  ['dfir', integration, 200],
  ['both', integration, 40],
] as const) {
  test(`random damage loses no write on ${engines} (seed ${seed})`, tier, async () => {
    const injections = await damageCampaign({ engines, entry, faults, seed });
    const isWrong = ({ outcome }: { outcome: string }) => ['lost', 'false alarm'].includes(outcome);
    expect(injections.filter(isWrong)).toEqual([]);
    const details = injections.map(({ detail }) => detail).join('\n');
    expect(details).toMatch(/has lost data: the log ends at tick \d+, but tick \d+ was durable/);
    expect(details).not.toMatch(/restore|from a copy/);
  });
}
