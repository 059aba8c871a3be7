/** `prove --rules` on all shipped rules. */

import { expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { soak } from '../support/tiers.ts';
import { freshFolder, run } from './support.ts';

test(
  'the obligations of every rule hold on its examples, and every condition is necessary',
  soak,
  async () => {
    freshFolder();
    const { status, out, err } = await run('prove', '--rules', '--programs', '2', '--json');
    expect(status).toBe(0);
    const { obligations } = JSON.parse(out);
    for (const rule of rules) {
      const own = obligations.filter((each: { rule: string }) => each.rule === rule.name);
      const kinds = new Set(own.map((each: { kind: string }) => each.kind));
      expect([rule.name, ...kinds]).toContain('argued');
      if (rule.kind === 'equation') continue;
      expect(err).toMatch(new RegExp(`${rule.name}: its examples and [1-9]\\d* generated`));
      expect([rule.name, ...kinds]).toContain('bounded');
      expect([rule.name, ...kinds]).toContain('syntactic');
    }
    expect(
      obligations.filter(({ at }: { at: string }) => at.startsWith('generated')).length,
    ).toBeGreaterThan(20);
    for (const { kind, loadBearing } of obligations) {
      for (const each of loadBearing) expect(each.withoutIt).toBe('refuted');
      if (kind === 'bounded') expect(loadBearing.length).toBeGreaterThan(0);
    }
  },
);
