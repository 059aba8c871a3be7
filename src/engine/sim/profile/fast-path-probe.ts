/**
 * Finds how much of each role's work leaves the engine's fast path (ADR 6). The code that counts
 * facts has no fast path, so every process of a profiling run has a copy with the code of `run`.
 */

import { at } from '../../../base/assert.ts';
import { Machine } from '../../exec/machine.ts';
import type { NodeInput } from '../../exec/node-state.ts';
import type { Deployment } from '../deployment.ts';

export class FastPathProbe {
  readonly #machines: readonly Machine[];
  readonly #facts = new Map<string, { all: number; slow: number }>();

  /** `deployment` must be compiled without measuring. */
  constructor({ processes }: Deployment) {
    this.#machines = processes.map(({ code, member }) => new Machine(code, member));
  }

  /**
   * Repeats the reaction of a process, which took `ticks` ticks without a fault and derived `facts`
   * facts.
   */
  repeat(process: number, inputs: readonly NodeInput[], ticks: number, facts: number): void {
    const machine = at(this.#machines, process);
    const isFast = inputs.length > 0 && machine.runFastPath(inputs, 0) > 0;
    if (!isFast) machine.tick(inputs);
    for (let left = ticks; left > 0 && !machine.settled; left--) machine.tick([]);
    const { role } = machine.code;
    const sums = this.#facts.get(role) ?? { all: 0, slow: 0 };
    this.#facts.set(role, { all: sums.all + facts, slow: sums.slow + (isFast ? 0 : facts) });
  }

  startCounting(): void {
    this.#facts.clear();
  }

  /** Returns, by role, the fraction of its facts that full ticks derived. */
  fullTickShares(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      [...this.#facts].map(([role, { all, slow }]) => [role, all === 0 ? 0 : slow / all]),
    );
  }
}
