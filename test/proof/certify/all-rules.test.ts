/** `prove --rules` on all shipped rules. */

import { expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import type { CheckedRule } from '../../../src/index.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';

test('no rule makes a refuted step on its examples or on generated programs', soak, async () => {
  freshFolder();
  const { status, out } = await run('prove', '--rules', '--programs', '2', '--json');
  const found: readonly CheckedRule[] = JSON.parse(out).rules;
  const stepping = rules.filter(({ kind }) => kind !== 'equation');
  expect(found.map(({ rule }) => rule)).toEqual(stepping.map(({ name }) => name));
  expect(found.filter((each) => each.status === 'refuted')).toEqual([]);
  for (const each of found) {
    expect(each.steps, each.rule).toBeGreaterThan(1);
    expect(each.problems.length === 0, each.rule).toBe(each.status === 'certified');
  }
  expect(found.find(({ rule }) => rule === 'relay')).toMatchObject({ status: 'certified' });
  expect(status).toBe(found.every((each) => each.status === 'certified') ? 0 : 3);
});
