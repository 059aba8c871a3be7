/** Shrinks the constants of the templates, so that a short run reaches the clauses behind them. */

import { memoized } from '../../base/memoized.ts';
import type { Program } from '../../language/ir/program.ts';
import { withoutEventualProperties } from '../../language/ir/schema.ts';

/** By template and parameter: its value for even seeds, and for odd seeds. */
const smallValues: Readonly<Record<string, readonly [number, number]>> = {
  sessions_sessionsMax: [2, 1],
  replica_stripes: [1, 3],
  replica_chunkSize: [64, 64],
  replica_turnSlots: [4, 16],
  replica_batchedTurnSlots: [2, 4],
  replica_batchedCheckpointSlots: [8, 16],
  replica_gapMax: [16, 8],
  replica_lagMax: [0, 4],
  batched_batchSize: [128, 64],
  batched_batchGapMax: [16, 8],
};

/** Returns the small values by the names that the program has for them. It is empty without templates. */
export function smallConstants({
  display,
  parameters,
}: Program): ReadonlyMap<string, readonly number[]> {
  const names = new Map(display?.templateParameters);
  return new Map(
    parameters.flatMap(({ name }) => {
      const values = smallValues[names.get(name) ?? ''];
      return values === undefined ? [] : [[name, values] as const];
    }),
  );
}

/** Requests then expire, which an eventual property need not allow for, so the result has none. */
export function withSmallConstants(program: Program, seed: number): Program {
  return variantsOf(program)[seed % 2] ?? program;
}

/** Generated code is cached by the identity of the parameters. */
const variantsOf = memoized((program: Program): readonly Program[] => {
  const small = smallConstants(program);
  return (small.size === 0 ? [] : [0, 1]).map((variant) => ({
    ...withoutEventualProperties(program),
    parameters: program.parameters.map((each) => ({
      ...each,
      value: small.get(each.name)?.[variant] ?? each.value,
    })),
  }));
});
