/**
 * Attacks on the certificate checker: the harmful mutants of the rules, edited plans and random
 * programs (docs/testing.md#fuzzing). bench/certify.ts runs more of the last two.
 */
import { afterAll, describe, expect, test } from 'vitest';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { checkEdits } from './support/edits.ts';
import { fuzzSteps } from './support/fuzz.ts';
import { harmfulMutants } from './support/mutants.ts';
import { differenceOf, ruleNamed, steppingRules } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const representative = 'partition/co-hashing';

describe('the checker alone rejects a harmful mutant', () => {
  for (const { kind, rule, what, check } of harmfulMutants) {
    // The other tests in this folder have the condition mutants of the passes and monotonic cuts.
    if (kind === 'condition' && /^normalize|monotonic/.test(rule)) continue;
    test(`${rule}: ${what}`, soakUnless(rule === representative && kind === 'plan'), async () => {
      expect(await check(solver)).not.toBe('certified');
    });
  }
});

describe('an edit of a plan is certified only if it keeps the behaviour', () => {
  const expectSound = async (name: string, editsMax: number): Promise<void> => {
    const edits = await checkEdits(ruleNamed(name), solver, editsMax);
    expect(edits.filter(({ difference }) => difference !== null)).toEqual([]);
    expect(edits.filter(({ status }) => status === 'refuted').length).toBeGreaterThan(editsMax / 3);
  };

  test('a small sample', () => expectSound(representative, 4));
  for (const { name } of steppingRules) test(name, soak, () => expectSound(name, 20));

  test('the comparison finds an edit that changes the behaviour', () => {
    const text = ruleNamed(representative).examples.fires[0]?.program ?? '';
    // The edit adds an answer. A missing one could pass for a lost or overtaken message.
    const edited = text.replace('get(c, k), cell(k, x)', 'get(c, k), cell(_, x)');
    expect(differenceOf(load(text), load(edited))).not.toBeNull();
  });
});

describe('a step on a random program is not refuted, and refines it if it is certified', () => {
  for (const rule of steppingRules) {
    test(rule.name, soak, async () => {
      for (let seed = 0, steps = 0; steps < 3; seed++) {
        for (const { before, failure } of await fuzzSteps(rule, seed, solver)) {
          expect(failure, printProgram(before)).toBeNull();
          steps += 1;
        }
      }
    });
  }
});
