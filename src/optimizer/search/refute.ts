/**
 * Decides whether a step whose argument fails is also wrong. A false obligation does not
 * show that: its counterexample may be unreachable, or the witness may relate the wrong states. Only
 * a run does.
 */

import type { Counterexample } from '../../engine/verify/counterexample.ts';
import { defaultScope, type Scope } from '../../engine/verify/model/scope.ts';
import { defaultVerifyOptions, type VerifyOptions } from '../../engine/verify/verify.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Link } from '../../proof/certify/chain.ts';

type Bounds = VerifyOptions & { readonly scope: Scope };

/** A small part of the default bounds of `verify`, which takes seconds. */
const bounds: Bounds = {
  ...defaultVerifyOptions,
  scope: { ...defaultScope, statesMax: 3000, originalStepsMax: 100_000 },
  seeds: 6,
  comparedSeeds: 1,
  comparedCommands: 20,
};

/** Runs `verify`, in this process or in another. Returns the violation that it found, if any. */
export type Verifier = (
  original: Program,
  plan: Program,
  options: Bounds,
) => Promise<Pick<Counterexample, 'kind' | 'claim' | 'culprit'> | null>;

/** Says why a step is wrong, or returns null if a brief search finds no run that shows it. */
export async function findRefutation(link: Link, verify: Verifier): Promise<string | null> {
  const { before, after, original, isDesign } = link;
  if (after.kind === 'err') return 'It yields no program.';
  if (before.kind === 'err') return null;
  const specification = isDesign && original ? original.specification : before.value;
  // An edited text may have other client channels, and an external function may be missing.
  const found = await verify(specification, after.value, bounds).catch(() => null);
  return found?.culprit === 'plan' && found.kind !== 'unknown' ? found.claim : null;
}
