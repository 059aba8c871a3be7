/** What `prove --invariants` reports: the declared invariants of a program, or of a plan as a program. */

import { counted } from '../cli/terminal/figures.ts';
import type { Program } from '../ir/program.ts';
import { type InvariantProof, proveInvariants } from '../prove/invariants/prove-invariants.ts';
import type { Solver } from '../smt/solver.ts';
import { type Bounded, searchInvariants } from './bounded-invariants.ts';
import type { Proofs, ProvedObligation } from './proofs.ts';

export async function invariantProofs(
  program: Program,
  solver: Solver,
  signal: AbortSignal,
): Promise<Proofs> {
  const proofs = await proveInvariants(program, solver, signal);
  const open = proofs.flatMap(({ invariant, outcome }) =>
    outcome.kind === 'not shown' && program.invariants.includes(invariant) ? [invariant] : [],
  );
  const bounded = await searchInvariants(program, open, signal);
  return {
    obligations: proofs.map((each) => described(each, bounded.get(each.invariant) ?? null)),
    answered: proofs.flatMap(({ outcome }) => (outcome.kind === 'proved' ? outcome.answered : [])),
  };
}

function described(
  { invariant, outcome }: InvariantProof,
  bounded: Bounded | null,
): ProvedObligation {
  const { name } = invariant;
  const about = { id: name, rule: 'invariants', lemma: name, loadBearing: [] } as const;
  if (outcome.kind === 'not shown') {
    const { reason } = outcome;
    if (bounded === null) {
      const claim = 'not shown for every run';
      return { ...about, kind: 'instance', verdict: 'unknown', claim, at: 'declared', reason };
    }
    const { verdict, text, searched } = bounded;
    return {
      ...about,
      kind: 'run',
      verdict,
      claim: text,
      at: 'bounded',
      reason: `not shown for every run: ${reason}`,
      ...(searched === null ? {} : { searched }),
    };
  }
  const others = outcome.restsOn.length;
  const [how, what] =
    outcome.by === 'ticks'
      ? ['on the ticks of a run', counted(others, 'other statement')]
      : ['on how facts come about', `${counted(others, 'claim')} about earlier facts`];
  return {
    ...about,
    kind: 'instance',
    verdict: 'proved',
    claim: `holds in every run, by induction ${how}`,
    at: others === 0 ? 'by itself' : `with ${what}`,
    satisfiable: true,
  };
}
