/**
 * Clients that wait for the answer to a command before they send the next one, as the declared workload says (`until`).
 *
 * Histories are compared for the most general clients, which send anything at any time. What a program declares of itself may
 * rest on clients that wait, so invariants are only asked of their runs. A command that is sent again may arrive at any time.
 */
import { equalValues, type Value } from '../../exec/value.ts';
import type { Program } from '../../ir/program.ts';
import type { ClientInterface, ClientOutput } from './client-interface.ts';
import type { ClientCommand, ClientPool } from './client-pool.ts';
import type { WorldState } from './world-state.ts';

type IsAnswer = (output: ClientOutput) => boolean;

/** A command of the pool, by its bit among those that were sent. */
interface Turn {
  readonly bit: number;
  /** Commands of the same client: those that are sent after it, and those that must have been answered before. */
  readonly later: number;
  readonly earlier: readonly { readonly bit: number; readonly isAnswer: IsAnswer }[];
}

export class WaitingClients {
  readonly #clients: ClientInterface;
  readonly #turns: readonly Turn[];

  constructor(clients: ClientInterface, { commands }: ClientPool) {
    this.#clients = clients;
    this.#turns = commands.map((command, place) => {
      const own = commands.map((each) => each.client === command.client);
      return {
        bit: 1 << place,
        later: own.reduce((bits, isOwn, at) => (isOwn && at > place ? bits | (1 << at) : bits), 0),
        earlier: commands.slice(0, place).flatMap((each, at) => {
          const isAnswer = own[at] === true ? answerTo(clients.program, each) : null;
          return isAnswer === null ? [] : [{ bit: 1 << at, isAnswer }];
        }),
      };
    });
  }

  /** Whether clients that wait may send, from this world on, what was sent by the next. */
  haveWaited({ sent, emitted }: WorldState, next: WorldState): boolean {
    if (sent === next.sent) return true;
    const outputs = emitted.map((id) => this.#clients.output(id));
    const hasWaited = ({ later, earlier }: Turn): boolean =>
      (next.sent & later) === 0 &&
      earlier.every(({ bit, isAnswer }) => (next.sent & bit) === 0 || outputs.some(isAnswer));
    const fresh = next.sent & ~sent;
    return this.#turns.every((turn) => (fresh & turn.bit) === 0 || hasWaited(turn));
  }
}

/** What ends the command; null where the workload has none of the kind, and nothing is waited for. */
function answerTo({ workload }: Program, command: ClientCommand): IsAnswer | null {
  const kind = workload?.commands.find(({ send }) => send.relation === command.channel);
  if (kind === undefined) return null;
  const { send, until } = kind;
  const expected = until.args.map((arg): Value | undefined => {
    if (arg.kind === 'me') return command.client;
    const place = send.args.findIndex(
      (each) => each.kind === 'variable' && arg.kind === 'variable' && each.name === arg.name,
    );
    return command.fact[place];
  });
  return ({ channel, client, fact }) =>
    channel === until.relation &&
    client === command.client &&
    expected.every((value, at) => value === undefined || equalValues(value, fact[at] as Value));
}
