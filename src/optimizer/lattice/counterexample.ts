/**
 * Finds values on which a declared merge breaks a lattice law, by running it. The search is random
 * testing with values of growing size, as in QuickCheck (Claessen and Hughes, ICFP 2000).
 */

import { at, defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { Prng } from '../../base/prng.ts';
import { EvaluationAbort } from '../../engine/exec/fault.ts';
import { type ExternalFunctions, functionTable } from '../../engine/exec/functions.ts';
import type { Merge } from '../../engine/exec/lattice.ts';
import { equalValues, printValue, type Value } from '../../engine/exec/value.ts';
import type { LatticeDeclaration, Program } from '../../language/ir/program.ts';
import type { Checked } from '../../language/syntax/load.ts';
import type { Value as ModelValue } from '../../proof/smt/model.ts';
import { latticeMessages } from './messages.ts';
import { Sampler } from './samples.ts';

/** An equation over `arity` values. It is generic, so that it can be printed as well as run. */
export interface Law {
  readonly name: string;
  readonly arity: number;
  readonly sides: <T>(merge: (a: T, b: T) => T, value: (index: number) => T) => readonly [T, T];
}

/** In the order of `lawsOf`. */
export const laws: readonly Law[] = [
  { name: 'commutative', arity: 2, sides: (merge, x) => [merge(x(0), x(1)), merge(x(1), x(0))] },
  {
    name: 'associative',
    arity: 3,
    sides: (merge, x) => [merge(merge(x(0), x(1)), x(2)), merge(x(0), merge(x(1), x(2)))],
  },
  { name: 'idempotent', arity: 1, sides: (merge, x) => [merge(x(0), x(0)), x(0)] },
];

const sizes = [2, 3, 4, 6, 10, 16, Number.POSITIVE_INFINITY];
const trialsPerSize = 200;

/** Returns an error for each law of a declared lattice that testing refutes. It needs no solver. */
export function testLaws(checked: Checked, functions: ExternalFunctions): readonly Diagnostic[] {
  return checked.program.lattices.flatMap((lattice) =>
    laws.flatMap((law) => refute(checked, lattice, law, { functions, model: [] }) ?? []),
  );
}

/**
 * Returns an error with values that break the law, or null if none are found. The values follow
 * `model`, a solver's counterexample, unless it is empty.
 */
export function refute(
  { program, types, spans }: Checked,
  lattice: LatticeDeclaration,
  law: Law,
  {
    functions,
    model,
  }: { readonly functions: ExternalFunctions; readonly model: readonly ModelValue[] },
): Diagnostic | null {
  const type = defined(types.lattices.get(lattice.name), 'a declared lattice');
  const sampler = new Sampler(program, types, lattice.merge, Prng.fromSeed(0));
  const merge = compileMerge(program, lattice, functions);
  const print = (value: Value): string => printValue(value, lattice.element);
  for (let trial = 0; trial < sizes.length * trialsPerSize; trial++) {
    sampler.size = at(sizes, Math.floor(trial / trialsPerSize));
    const named = new Map<string, Value>();
    const values = Array.from({ length: law.arity }, (_, index) =>
      model.length === 0 ? sampler.draw(type) : sampler.concretize(at(model, index), type, named),
    );
    const results = evaluate(law, merge, values);
    if (results === null || equalValues(...results)) continue;
    const calls = law.sides<string>(
      (a, b) => `${lattice.name}(${a}, ${b})`,
      (index) => print(at(values, index)),
    );
    const [left, right] = results.map(print);
    const other = law.arity === 1 ? `not ${right}` : `but ${calls[1]} = ${right}`;
    const example = `${calls[0]} = ${left}, ${other}`;
    return latticeMessages.report('RW0001', spans.node(lattice), {
      lattice: lattice.name,
      law: law.name,
      example,
    });
  }
  return null;
}

/** Returns null where the merge is undefined. A run that merges these values reports a fault. */
function evaluate(
  law: Law,
  merge: Merge,
  values: readonly Value[],
): readonly [Value, Value] | null {
  try {
    return law.sides(merge, (index) => at(values, index));
  } catch (thrown) {
    if (thrown instanceof EvaluationAbort) return null;
    throw thrown;
  }
}

function compileMerge(
  program: Program,
  { element, parameters, merge }: LatticeDeclaration,
  external: ExternalFunctions,
): Merge {
  // No identifier of a program contains a space.
  const name = 'the merge';
  const columns = parameters.map((each) => ({ name: each, type: element }));
  const declared = { name, parameters: columns, result: element, body: merge, dependencies: [] };
  // An editor checks each file that it opens, which must not run the file's JavaScript.
  const functions = program.functions.map(({ code: _, ...rest }) => rest);
  const apply = functionTable({ ...program, functions: [...functions, declared] }, external)(name);
  return (a, b) => apply([a, b]);
}
