/** Compares how the memory of a plan and of its original grows in a long simulated run. */

import { sum } from '../../src/base/collections.ts';
import { defaultSimulationOptions, simulate } from '../../src/engine/sim/simulate.ts';
import type { Program } from '../../src/language/ir/program.ts';

/** Returns the most facts that each relation of each process keeps between two ticks (seed 0). */
function peaks(program: Program, commands: number): ReadonlyMap<string, number> {
  const found = new Map<string, number>();
  const { figures, stop } = simulate(program, {
    ...defaultSimulationOptions,
    commands,
    onTick: ({ name, code }, machine) => {
      for (const [slot, relation] of code.names.slice(0, code.relationCount).entries()) {
        const count = machine.carriedCount(slot);
        const key = `${name}.${relation}`;
        if (count > 0 && count > (found.get(key) ?? 0)) found.set(key, count);
      }
    },
  });
  if (figures.answered < commands) throw new Error(`the run of ${program.name} ended: ${stop}`);
  return found;
}

/** Returns by how many facts each peak rises if the run has `commands` instead of a third of them. */
function growthOf(program: Program, commands: number): ReadonlyMap<string, number> {
  const early = peaks(program, Math.floor(commands / 3));
  return new Map([...peaks(program, commands)].map(([key, n]) => [key, n - (early.get(key) ?? 0)]));
}

/**
 * Lists the relations of a plan that grow faster than the whole original explains. A plan may hold
 * a second copy of the original's state, and a longer run may meet a somewhat fuller buffer.
 */
export function excessGrowth(original: Program, plan: Program, commands: number): string[] {
  const allowed = 2 * sum([...growthOf(original, commands).values()]) + commands / 20;
  return [...growthOf(plan, commands)]
    .filter(([, growth]) => growth > allowed)
    .map(([relation, growth]) => `${relation} grows by ${growth} facts`);
}
