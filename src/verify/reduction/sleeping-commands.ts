/**
 * Commands that a search needn't take now, since it has taken them a moment sooner, to the same end (sleep sets, for what clients do).
 *
 * A client may send a command at any time, so it comes at every point of whatever else goes on. But what others do between two
 * steps of its receiver, without a word to clients, changes nothing about taking it: a run that takes it after them is the same as
 * one that takes it before, with the same history. So where the search takes a command alone, that command *sleeps* in everything else
 * that may come next. It wakes when its receiver does something, or a client is sent something: an output before the
 * command tells more than one after it. A tick that takes the command with messages is a step of its own, and never sleeps; one that
 * takes nothing but commands sleeps when all of them do.
 *
 * Where nothing can wake a command any more, no run that is left to follow has it. So nobody waits for what it would bring
 * (arrivals.ts).
 *
 * A state is searched with those that sleep there. Which runs are left out by that doesn't depend on what goes first
 * (independence.ts): putting a step of another process first leaves the command as near to what woke it, and a step that wakes it
 * comes no later. All processes do the same in the same local states, so all steps are known as before.
 */
import { bitOf, type SendChoice } from '../model/client-interface.ts';
import type { System } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';

/** Bit by bit, in the order of the choices. */
export type Sleeping = number;

export const nobodySleeps: Sleeping = 0;

interface Command {
  readonly bit: Sleeping;
  readonly choice: SendChoice;
  readonly receiver: number;
}

/** Commands that have a bit. */
const commandsMax = 30;

/** The command at this place of the choices sleeps. */
export function sleepsAt(asleep: Sleeping, place: number): boolean {
  return place < commandsMax && (asleep & (1 << place)) !== 0;
}

export class SleepingCommands {
  readonly #commands: readonly Command[];

  constructor(system: System, choices: readonly SendChoice[]) {
    const all = system.reduces ? choices.slice(0, commandsMax) : [];
    this.#commands = all.flatMap((choice, place) => {
      const input = system.inputOfSend(choice.send);
      return input === null
        ? []
        : [{ bit: 1 << place, choice, receiver: system.input(input).process }];
    });
  }

  /** For each step what sleeps after it, null for a step that isn't taken: all that may happen in a world in which some sleep. */
  after(
    asleep: Sleeping,
    world: WorldState,
    steps: readonly Transition[],
  ): readonly (Sleeping | null)[] {
    if (this.#commands.length === 0) return steps.map(() => nobodySleeps);
    const taken = steps.map((step) => this.#taken(step));
    const alone = taken.filter((_, place) => steps[place]?.sends.length === 1);
    const all = alone.reduce((bits, bit) => bits | bit, asleep);
    return steps.map((step, place) => {
      const own = taken[place] ?? nobodySleeps;
      if (own !== nobodySleeps && (own & asleep) === own) return null;
      return this.#stillAsleep(own === nobodySleeps ? all : asleep, world, step);
    });
  }

  /** The commands of a tick that takes nothing else. */
  #taken({ move, sends }: Transition): Sleeping {
    const isAll = move.kind === 'take' && move.inputs.length === sends.length;
    if (!isAll || move.crash !== null || move.duplicated >= 0) return nobodySleeps;
    const own = this.#commands.filter(({ choice }) => sends.includes(choice.send));
    return own.length < sends.length ? nobodySleeps : own.reduce((bits, { bit }) => bits | bit, 0);
  }

  #stillAsleep(asleep: Sleeping, world: WorldState, { move, next }: Transition): Sleeping {
    const isHeard = next.emitted.length > world.emitted.length;
    if (asleep === nobodySleeps || isHeard || move.kind !== 'take' || move.crash !== null) {
      return nobodySleeps;
    }
    return this.#commands.reduce((bits, { bit, choice, receiver }) => {
      const sleeps = (asleep & bit) !== 0 && receiver !== move.process;
      return sleeps && bitOf(next.sent, choice) !== 0 ? bits | bit : bits;
    }, nobodySleeps);
  }
}
