/** Runs the simulator and collects the observations that tests assert on. */
import { defined } from '../../src/base/assert.ts';
import type { History } from '../../src/engine/sim/history.ts';
import {
  defaultSimulationOptions,
  type SimulationOptions,
  type SimulationResult,
  simulate,
} from '../../src/engine/sim/simulate.ts';
import type { ClientOperation } from '../../src/engine/verify/history/client-history.ts';
import { observedOperations } from '../../src/engine/verify/random/observed-history.ts';
import type { Program } from '../../src/language/ir/program.ts';

export interface Watched extends SimulationResult {
  /** The names of the violated invariants. */
  readonly violated: readonly string[];
  /**
   * The number of facts that each relation carried over from its process's last tick. Keys look
   * like `replica:1.cell`.
   */
  readonly sizes: ReadonlyMap<string, number>;
  /** The relations that ever held a fact, such as `proposer:1.leading`. */
  readonly held: ReadonlySet<string>;
}

export function watch(program: Program, options: Partial<SimulationOptions>): Watched {
  const sizes = new Map<string, number>();
  const held = new Set<string>();
  const result = simulate(program, {
    ...defaultSimulationOptions,
    ...options,
    onTick: (process, machine) => {
      const { names, relationCount } = process.code;
      for (const [slot, name] of names.entries()) {
        if (slot >= relationCount) break;
        const key = `${process.name}.${name}`;
        sizes.set(key, machine.carriedCount(slot));
        if (machine.count(slot) > 0) held.add(key);
      }
    },
  });
  const violated = result.invariants
    .filter(({ verdict }) => verdict === 'violated')
    .map(({ name }) => name);
  return { ...result, violated, sizes, held };
}

/** Extracts the reads and writes of a history. Throws if the program has no `history` block. */
export function operationsOf(program: Program, history: History): readonly ClientOperation[] {
  return observedOperations(history, defined(program.history, 'the program declares a history'));
}
