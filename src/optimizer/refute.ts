/**
 * Decides whether a step whose argument fails is also wrong (ADR 54). A false obligation does not
 * show that: its counterexample may be unreachable, or the witness may relate the wrong states. Only
 * a run does.
 */

import type { ExternalFunctions } from '../engine/exec/functions.ts';
import { defaultScope } from '../engine/verify/model/scope.ts';
import { defaultVerifyOptions, verify } from '../engine/verify/verify.ts';
import type { Link } from '../proof/certify/chain.ts';

/** A small part of the default bounds of `verify`, which takes seconds. */
const bounds = {
  ...defaultVerifyOptions,
  scope: { ...defaultScope, statesMax: 3000, originalStepsMax: 100_000 },
  seeds: 6,
  comparedSeeds: 1,
  comparedCommands: 20,
};

/** Says why a step is wrong, or returns null if a brief search finds no run that shows it. */
export function findRefutation(link: Link, functions: ExternalFunctions): string | null {
  const { before, after, original, isDesign } = link;
  if (after.kind === 'err') return 'It yields no program.';
  if (before.kind === 'err') return null;
  const specification = isDesign && original ? original.specification : before.value;
  try {
    const { verdict, counterexample } = verify(specification, after.value, {
      ...bounds,
      functions,
    });
    return verdict !== 'unknown' && counterexample?.culprit === 'plan'
      ? counterexample.claim
      : null;
  } catch {
    // An edited text may have other client channels, and an external function may be missing.
    return null;
  }
}
