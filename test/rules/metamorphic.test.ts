/**
 * The gain of a protocol must not depend on its spelling. Each case applies every kind of edit of
 * `support/respell.ts` once, at random places.
 *
 * An edit that derives more facts makes the original slower, which would inflate the ratio. Both
 * plans are therefore compared with the original as shipped, that is, with each other.
 */
import { expect, test } from 'vitest';
import { optimizeText } from '../../bench/shipped.ts';
import { Prng } from '../../src/base/prng.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import { load } from '../engine/verify/support.ts';
import { shipped, shippedServiceNames } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { findAnswerDifference } from './support/compare-answers.ts';
import { editNames, respell } from './support/respell.ts';

const seed = 1;

for (const name of shippedServiceNames()) {
  test(`${name} keeps its gain under random edits (seed ${seed})`, soak, async () => {
    const original = shipped(name);
    const prng = Prng.fromSeed(seed);
    const applied: string[] = [];
    let edited = original;
    for (const edit of editNames) {
      const found = respell(edited, edit, prng);
      if (found === null) continue;
      edited = load(printProgram(found.program));
      applied.push(found.text);
    }
    const edits = applied.join('\n');
    expect(applied.length).toBeGreaterThanOrEqual(6);
    expect(findAnswerDifference(original, edited, { seed, functions: {} }), edits).toBeNull();

    const planOf = async (program: typeof original) =>
      (await optimizeText({ name, machines: 20 }, printProgram(program))).document;
    const [before, after] = [await planOf(original), await planOf(edited)];
    expect(after.certificate.verdict, edits).toBe('certified');
    const ratio = after.plan.predicted.throughput / before.plan.predicted.throughput;
    expect(Math.abs(ratio - 1), edits).toBeLessThan(0.05);
  });
}
