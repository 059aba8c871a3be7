/**
 * Sleep sets (Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems", 1996),
 * applied to client commands.
 *
 * A client can send a command at any time, so it would be interleaved at every point of a run. But
 * a command commutes with steps of other processes that produce no output. Once the search has
 * followed a tick that consumes only that command, the command *sleeps* in the sibling transitions.
 * It wakes when its receiver takes a step, or when an output is sent, because an output before the
 * command constrains the history more. A tick that mixes commands with other inputs is never
 * pruned. A tick of commands only is pruned if all of them sleep.
 *
 * A command that can no longer wake occurs in no remaining run, so the may-arrive analysis ignores
 * it (may-arrive.ts).
 *
 * Sleep sets are compatible with ample sets (ample-sets.ts). Moving another process's step to the
 * front keeps a command next to the step that woke it, and a waking step comes no later. Every
 * process still takes the same local steps, so all steps still become known.
 */
import { bitOf, type SendChoice } from '../../model/client-interface.ts';
import type { GlobalState } from '../../model/global-state.ts';
import type { System } from '../../model/system.ts';
import type { Transition } from '../../model/transitions.ts';

/** A bit set over the send choices. */
export type SleepSet = number;

export const emptySleepSet: SleepSet = 0;

interface Command {
  readonly bit: SleepSet;
  readonly choice: SendChoice;
  readonly receiver: number;
}

/** Only the first 30 choices have a bit and can sleep. */
const commandsMax = 30;

/** Returns whether the choice with this index is asleep. */
export function sleepsAt(asleep: SleepSet, index: number): boolean {
  return index < commandsMax && (asleep & (1 << index)) !== 0;
}

export class SleepSets {
  readonly #commands: readonly Command[];

  constructor(system: System, choices: readonly SendChoice[]) {
    const all = system.reduces ? choices.slice(0, commandsMax) : [];
    this.#commands = all.flatMap((choice, index) => {
      const input = system.inputOfSend(choice.send);
      return input === null
        ? []
        : [{ bit: 1 << index, choice, receiver: system.input(input).process }];
    });
  }

  /**
   * Returns the sleep set after each of a state's transitions, or null for a transition that is
   * pruned.
   */
  after(
    asleep: SleepSet,
    state: GlobalState,
    steps: readonly Transition[],
  ): readonly (SleepSet | null)[] {
    if (this.#commands.length === 0) return steps.map(() => emptySleepSet);
    const taken = steps.map((step) => this.#taken(step));
    const alone = taken.filter((_, index) => steps[index]?.sends.length === 1);
    const all = alone.reduce((bits, bit) => bits | bit, asleep);
    return steps.map((step, index) => {
      const own = taken[index] ?? emptySleepSet;
      if (own !== emptySleepSet && (own & asleep) === own) return null;
      return this.#stillAsleep(own === emptySleepSet ? all : asleep, state, step);
    });
  }

  /** Returns the commands of a tick that consumes nothing else, or the empty set. */
  #taken({ move, sends }: Transition): SleepSet {
    const isAll = move.kind === 'take' && move.inputs.length === sends.length;
    if (!isAll || move.crash !== null || move.duplicated >= 0) return emptySleepSet;
    const own = this.#commands.filter(({ choice }) => sends.includes(choice.send));
    return own.length < sends.length ? emptySleepSet : own.reduce((bits, { bit }) => bits | bit, 0);
  }

  #stillAsleep(asleep: SleepSet, state: GlobalState, { move, next }: Transition): SleepSet {
    const hasNewOutput = next.emitted.length > state.emitted.length;
    if (asleep === emptySleepSet || hasNewOutput || move.kind !== 'take' || move.crash !== null) {
      return emptySleepSet;
    }
    return this.#commands.reduce((bits, { bit, choice, receiver }) => {
      const sleeps = (asleep & bit) !== 0 && receiver !== move.process;
      return sleeps && bitOf(next.sent, choice) !== 0 ? bits | bit : bits;
    }, emptySleepSet);
  }
}
