/** The consistency verdict of each output: the static analysis, and then the search for a witness. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import { type Divergence, findDivergence } from '../../engine/verify/divergence.ts';
import { clausesReachedBy, dataflowOf } from '../../language/analysis/consistency/dataflow.ts';
import {
  type Cause,
  type Remedy,
  remedies,
} from '../../language/analysis/consistency/properties.ts';
import { staticVerdicts } from '../../language/analysis/consistency/verdicts.ts';
import type { Program } from '../../language/ir/program.ts';
import { machinesOf } from '../../language/ir/size.ts';

export interface OutputVerdict {
  readonly channel: string;
  /** docs/reference/lattices.md#consistency-verdicts defines the verdicts. */
  readonly consistency: 'confluent' | 'convergent' | 'order-dependent' | 'unknown';
  readonly reason: string;
  /** The clauses at which timing may matter. It is empty for a confluent or convergent output. */
  readonly causes: readonly Omit<Cause, 'remedies'>[];
  /** The changes that address the first cause. */
  readonly remedies: readonly Remedy[];
  /** Two executed runs. It is null unless the output is order-dependent. */
  readonly witness: Divergence | null;
}

/** No run of a larger deployment is short enough to be a witness. */
const processesMax = 200;

/**
 * Returns the consistency of each channel to clients. It needs no workload and no solver, and its
 * result is deterministic.
 */
export const consistency: (program: Program) => readonly OutputVerdict[] = memoized((program) =>
  staticVerdicts(program).map((verdict) => withWitness(program, verdict)),
);

function withWitness(
  program: Program,
  { causes: found, ...verdict }: ReturnType<typeof staticVerdicts>[number],
): OutputVerdict {
  if (found.length === 0) return { ...verdict, causes: [], remedies: [], witness: null };
  const isTooLarge = machinesOf(program) > processesMax;
  const witness = isTooLarge ? null : findDivergence(program, verdict.channel);
  // The causes that the witness's messages reach come first, because they explain it.
  const reached = clausesReachedBy(dataflowOf(program), witness?.channels ?? []);
  const causes = sortedBy(found, ({ clause }) => (reached.has(clause) ? 0 : 1));
  const first = at(causes, 0);
  const remediesByKind = groupBy([...first.remedies, remedies.coordinate()], ({ kind }) => kind);
  return {
    ...verdict,
    consistency: witness === null ? 'unknown' : 'order-dependent',
    reason: first.text,
    causes: causes.map(({ remedies: _, ...cause }) => cause),
    remedies: [...remediesByKind.values()].map((sameKind) => at(sameKind, 0)),
    witness,
  };
}
