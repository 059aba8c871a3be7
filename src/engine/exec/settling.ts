/**
 * Decides when to give up on a process that keeps ticking without input. The simulator and the
 * runtime share this decision.
 */
import type { FactSet } from './fact-set.ts';
import type { RuntimeFault } from './fault.ts';
import type { Machine } from './machine.ts';
import type { NodeState } from './node-state.ts';
import { keyOfFact } from './value.ts';

/** The number of ticks between two looks at the state. Most reactions end before the first. */
const ticksPerSample = 256;

/**
 * Watches the ticks that follow one batch of inputs. It finds a repeated state by Brent's cycle
 * detection, which compares each sample with the one at the last power of two.
 */
export class SettlingWatch {
  readonly #machine: Machine;
  /** The facts that the reference tick added. Only a tick that adds the same ones is compared. */
  #added = '';
  /** The reference state. Saving is slow, so it waits until `#added` has repeated once. */
  #state: NodeState | null = null;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Returns the fault, if any, of a process that is not settled after this many ticks. */
  faultAfter(ticks: number): RuntimeFault | null {
    const { limits, eventSendClause: clause } = this.#machine.code;
    if (ticks % ticksPerSample === 0 && this.#repeats(ticks / ticksPerSample)) {
      const message = 'the process never settles: its ticks without input repeat a state';
      return { kind: 'never-settles', message, clause, node: null };
    }
    if (ticks < limits.settleTicksMax) return null;
    const message = `the process reached the limit of ${ticks} ticks without input; \`--limit-ticks\` raises it`;
    return { kind: 'tick-limit', message, clause: null, node: null };
  }

  #repeats(sample: number): boolean {
    const machine = this.#machine;
    const addedTo = (slot: number): readonly string[] => machine.added(slot).map(keyOfFact).sort();
    const added = JSON.stringify(Array.from(machine.code.carried, addedTo));
    if (added === this.#added) {
      const state = machine.save();
      if (this.#state !== null && isSameState(this.#state, state)) return true;
      this.#state ??= state;
    }
    if (Number.isInteger(Math.log2(sample))) {
      this.#added = added;
      this.#state = null;
    }
    return false;
  }
}

/** The parts of a running process's state that determine its future without a crash. */
export const stateParts = ['carried', 'disk', 'held', 'armed', 'expired'] as const;

function isSameState(a: NodeState, b: NodeState): boolean {
  const isSame = (facts: FactSet, others: FactSet | undefined): boolean =>
    facts.size === others?.size && facts.values().every((fact) => others.has(fact));
  return stateParts.every((part) => a[part].every((facts, at) => isSame(facts, b[part][at])));
}
