/** The certificate checker on the steps of all shipped rules. */

import { expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { soak } from '../../support/tiers.ts';
import { ruleProofs } from './support/rule-proofs.ts';

const signal = new AbortController().signal;

test(
  'no rule makes a step whose argument fails on its examples or on generated programs',
  soak,
  async () => {
    const { rules: found } = await ruleProofs(rules, rules, { programs: 2, signal });
    const stepping = rules.filter(({ kind }) => kind !== 'equation');
    expect(found.map(({ rule }) => rule)).toEqual(stepping.map(({ name }) => name));
    // A rule for an idiom only proposes, so the checker may refuse its steps (ADR 68).
    const proposing = stepping.flatMap((each) => ('seesThrough' in each ? each.name : []));
    const failed = found.filter((each) => each.status === 'failed');
    expect(failed.filter(({ rule }) => !proposing.includes(rule))).toEqual([]);
    for (const each of found) {
      expect(each.steps, each.rule).toBeGreaterThan(1);
      expect(each.problems.length === 0, each.rule).toBe(each.status === 'certified');
    }
    expect(found.find(({ rule }) => rule === 'relay')).toMatchObject({ status: 'certified' });
  },
);
