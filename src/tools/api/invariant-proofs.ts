/**
 * Proves the declared invariants of a program by induction. Those without a proof are model-checked
 * within bounds.
 */

import { counted } from '../../base/counted.ts';
import type { Program } from '../../language/ir/program.ts';
import {
  type InvariantProof,
  proveInvariants,
} from '../../proof/prove/invariants/prove-invariants.ts';
import { type BoundedResult, modelCheckInvariants } from './bounded-invariants.ts';
import { type CheckedObligation, overallVerdict, type Proofs } from './proofs.ts';
import { withSolver } from './with-solver.ts';

/** Checks every declared invariant and lemma. Only invariants fall back to model checking. */
export async function invariantProofs(program: Program, signal: AbortSignal): Promise<Proofs> {
  const proofs = await withSolver((solver) => proveInvariants(program, solver, signal));
  // Lemmas only support the proofs of invariants, so they are not model-checked.
  const open = proofs
    .filter(({ outcome }) => outcome.kind === 'not shown')
    .map(({ invariant }) => invariant)
    .filter((invariant) => program.invariants.includes(invariant));
  const bounded = await modelCheckInvariants(program, open, signal);
  const obligations = proofs.map((each) => toObligation(each, bounded.get(each.invariant) ?? null));
  return {
    verdict: overallVerdict(obligations),
    obligations,
    answered: proofs.flatMap(({ outcome }) => (outcome.kind === 'proved' ? outcome.answered : [])),
  };
}

function toObligation(
  { invariant, outcome }: InvariantProof,
  bounded: BoundedResult | null,
): CheckedObligation {
  const { name } = invariant;
  const about = { id: name, rule: 'invariants', lemma: name } as const;
  if (outcome.kind === 'not shown') {
    const { reason } = outcome;
    // Only a search that took place makes an obligation one of the kind `run`.
    if (bounded === null || bounded.searched === null) {
      const claim = bounded?.text ?? 'not proved for every run';
      return { ...about, kind: 'instance', verdict: 'unknown', claim, at: 'declared', reason };
    }
    const { verdict, text, searched } = bounded;
    return {
      ...about,
      kind: 'run',
      verdict,
      claim: text,
      at: 'bounded',
      reason: `not proved for every run: ${reason}`,
      searched,
    };
  }
  const others = outcome.restsOn.length;
  const isByTicks = outcome.by === 'ticks';
  const induction = isByTicks ? 'on the ticks of a run' : 'on the derivation of facts';
  const lemmas = isByTicks
    ? counted(others, 'other statement')
    : `${counted(others, 'claim')} about earlier facts`;
  return {
    ...about,
    kind: 'instance',
    verdict: 'proved',
    claim: `holds in every run, by induction ${induction}`,
    at: others === 0 ? 'without lemmas' : `with ${lemmas}`,
    satisfiable: true,
  };
}
