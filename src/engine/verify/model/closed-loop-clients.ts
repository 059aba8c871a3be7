/**
 * Recognizes runs with closed-loop clients, which wait for the response to one command (`until` in
 * the workload) before they send the next.
 *
 * Refinement is checked for the most general clients. A program's own invariants may rely on its
 * workload, so they are checked only on closed-loop runs without a command from outside the
 * workload. A retry may still arrive at any time.
 */

import type { Program } from '../../../language/ir/program.ts';
import { equalValues, type Value } from '../../exec/value.ts';
import { rejectionOf } from '../../sim/workload.ts';
import type { ClientInterface, ClientOutput } from './client-interface.ts';
import type { ClientCommand, CommandSet } from './command-set.ts';
import type { GlobalState } from './global-state.ts';

type IsAnswer = (output: ClientOutput) => boolean;

/**
 * The ordering constraints of one command, which is identified by its bit in `GlobalState.sent`.
 */
interface CommandOrder {
  readonly bit: number;
  /** The bits of the same client's later commands. */
  readonly later: number;
  /** The same client's earlier commands, which must be answered first. */
  readonly earlier: readonly AwaitedCommand[];
}

interface AwaitedCommand {
  readonly bit: number;
  readonly isAnswer: IsAnswer;
}

export class ClosedLoopClients {
  readonly #clients: ClientInterface;
  readonly #orders: readonly CommandOrder[];
  /** The bits of the commands that the workload excludes. */
  readonly #excluded: number = 0;

  constructor(clients: ClientInterface, { commands }: CommandSet) {
    this.#clients = clients;
    for (const [index, command] of commands.entries()) {
      if (command.isUndeclared) this.#excluded |= 1 << index;
    }
    this.#orders = commands.map((_, index) => orderOf(clients.program, commands, index));
  }

  /**
   * Returns whether closed-loop clients could send the commands that are sent between the two
   * states.
   */
  allowsStep({ sent, emitted }: GlobalState, next: GlobalState): boolean {
    if (sent === next.sent) return true;
    if ((next.sent & this.#excluded) !== 0) return false;
    const outputs = emitted.map((id) => this.#clients.output(id));
    const hasWaited = ({ later, earlier }: CommandOrder): boolean =>
      (next.sent & later) === 0 &&
      earlier.every(({ bit, isAnswer }) => (next.sent & bit) === 0 || outputs.some(isAnswer));
    const fresh = next.sent & ~sent;
    return this.#orders.every((order) => (fresh & order.bit) === 0 || hasWaited(order));
  }
}

function orderOf(
  program: Program,
  commands: readonly ClientCommand[],
  index: number,
): CommandOrder {
  let later = 0;
  const earlier: AwaitedCommand[] = [];
  for (const [position, other] of commands.entries()) {
    if (other.client !== commands[index]?.client) continue;
    const bit = 1 << position;
    if (position > index) later |= bit;
    const isAnswer = position < index ? answerTo(program, other) : null;
    if (isAnswer !== null) earlier.push({ bit, isAnswer });
  }
  return { bit: 1 << index, later, earlier };
}

/**
 * Returns a predicate for the response to a command. Null means that the workload has no such
 * command, so clients do not wait for it.
 */
function answerTo(program: Program, command: ClientCommand): IsAnswer | null {
  const kind = program.workload?.commands.find(({ send }) => send.relation === command.channel);
  if (kind === undefined) return null;
  const { send, until } = kind;
  // The value of each column of the response, or undefined if any value will do.
  const expected = until.args.map((arg): Value | undefined => {
    if (arg.kind === 'me') return command.client;
    if (arg.kind !== 'variable') return undefined;
    const column = send.args.findIndex(
      (sent) => sent.kind === 'variable' && sent.name === arg.name,
    );
    return column < 0 ? undefined : command.fact[column];
  });
  return ({ channel, client, fact }) => {
    if (client !== command.client) return false;
    if (channel !== until.relation) return rejectionOf(program, command, channel, fact) !== null;
    return expected.every(
      (value, at) => value === undefined || equalValues(value, fact[at] as Value),
    );
  };
}
