/** Decides whether the merge functions that a program declares are those of lattices. */

import { at } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { externalFunctions, lawsOf } from '../../proof/prove/lattice-laws.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { describeVerdict } from '../../proof/smt/verdict.ts';
import { laws, refute, testLaws } from './counterexample.ts';
import { latticeMessages } from './messages.ts';

/**
 * Tests the laws, and then asks the solver to prove them. A merge with an external function is only
 * tested, if `functions` implements it.
 *
 * An error always has values on which the merge ran. The solver abstracts from strings, collections
 * and enums, so its counterexample may be spurious. A law without a proof or such values is a warning.
 */
export async function checkLaws(
  checked: Checked,
  solver: Solver,
  functions: ExternalFunctions = {},
  signal?: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const { program, spans } = checked;
  const found = [...testLaws(checked, functions)];
  if (found.length > 0) return found;
  for (const lattice of program.lattices) {
    if (externalFunctions(program, lattice).length > 0) continue;
    const verdicts = await solver.checkMany(
      lawsOf(program, lattice),
      signal === undefined ? {} : { signal },
    );
    for (const [index, verdict] of verdicts.entries()) {
      if (verdict.kind === 'proved') continue;
      const law = at(laws, index);
      let why = describeVerdict(verdict);
      let counterexample: Diagnostic | null = null;
      if (verdict.kind === 'refuted') {
        const model = verdict.values.map(({ value }) => value);
        counterexample = refute(checked, lattice, law, { functions, model });
        why = 'it depends on functions or values that the solver does not model';
      }
      const unproved = { lattice: lattice.name, law: law.name, why };
      found.push(counterexample ?? latticeMessages.report('RW0002', spans.node(lattice), unproved));
    }
  }
  return found;
}
