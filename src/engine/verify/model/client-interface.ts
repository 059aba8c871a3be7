/**
 * The client-visible alphabet: commands and outputs. A plan and its original share one table, so
 * that their histories can be compared by id.
 */

import { defined } from '../../../base/assert.ts';
import type { Program } from '../../../language/ir/program.ts';
import { type Fact, keyOfFact } from '../../exec/value.ts';
import { printMessage } from '../../sim/trace.ts';
import type { ClientCommand, CommandSet } from './command-set.ts';
import { Interner } from './packed-numbers.ts';

export interface ClientOutput {
  readonly channel: string;
  readonly client: number;
  readonly fact: Fact;
  /** True if repeated outputs count as separate events. */
  readonly bag: boolean;
}

/** A command addressed to one member. */
export interface ClientSend {
  readonly command: ClientCommand;
  readonly member: number;
}

/**
 * The prefix of the pseudo-channels that report runtime errors. A real channel name cannot contain
 * a space.
 */
const failurePrefix = 'fault in ';

/** Returns the program whose members the clients address. A specification lacks the replicas. */
export function addressedProgram(original: Program, plan: Program): Program {
  return original.groups === undefined ? original : plan;
}

/** Interns sends and outputs for all systems that are compared. */
export class ClientInterface {
  readonly program: Program;
  readonly #outputs = new Interner<ClientOutput>();
  readonly #failures = new Set<number>();
  readonly #sends = new Interner<ClientSend>();

  constructor(program: Program) {
    this.program = program;
  }

  outputOf(
    channel: string,
    client: number,
    fact: Fact,
    options: { readonly bag: boolean },
  ): number {
    const make = (): ClientOutput => ({ channel, client, fact, ...options });
    return this.#outputs.idOf(`${channel} ${client} ${keyOfFact(fact)}`, make);
  }

  /** True if a process has stopped with a runtime error in any run so far. */
  get hasFailures(): boolean {
    return this.#failures.size > 0;
  }

  /** Returns whether one of the outputs reports a runtime error. */
  includesFailure(outputs: readonly number[]): boolean {
    return this.hasFailures && outputs.some((id) => this.#failures.has(id));
  }

  /** Returns the pseudo-output that makes a runtime error visible in the history. */
  failureOf(role: string, cause: string): number {
    const id = this.outputOf(`${failurePrefix}${role}`, 0, [cause], { bag: false });
    this.#failures.add(id);
    return id;
  }

  output(id: number): ClientOutput {
    return this.#outputs.at(id);
  }

  sendOf(command: ClientCommand, member: number): number {
    const { client, channel, fact } = command;
    const key = `${client} ${channel} ${member} ${keyOfFact(fact)}`;
    return this.#sends.idOf(key, () => ({ command, member }));
  }

  send(id: number): ClientSend {
    return this.#sends.at(id);
  }

  printSend(id: number): string {
    const { command, member } = this.send(id);
    const fact = this.printFact(command.channel, command.fact);
    return `client:${command.client} sends ${fact} to ${this.#receiver(command.channel)}:${member}`;
  }

  printOutput(id: number): string {
    const { channel, client, fact } = this.output(id);
    if (this.#failures.has(id)) return `runtime ${channel} (${fact.join()})`;
    return `client:${client} is sent ${this.printFact(channel, fact)}`;
  }

  printFact(channel: string, fact: Fact): string {
    return printMessage(this.program, channel, fact);
  }

  #receiver(channel: string): string {
    const found = this.program.channels.find((each) => each.name === channel);
    return defined(found, 'a command names a channel').to;
  }
}

/** A send that a command set allows, with the bits of `GlobalState.sent` that it consumes. */
export interface SendChoice {
  readonly send: number;
  /** The bit consumed by the first attempt. */
  readonly bit: number;
  /** The bit consumed by the retry, or 0 if retries are not allowed. */
  readonly retryBit: number;
}

/**
 * Returns one choice per command and possible receiver. All choices share the retry bit, so at most
 * one command is retried.
 */
export function sendChoices(
  clients: ClientInterface,
  commandSet: CommandSet,
  members: (channel: string) => number,
): readonly SendChoice[] {
  const retryBit = commandSet.retries > 0 ? 1 << commandSet.commands.length : 0;
  return commandSet.commands.flatMap((command, at) => {
    const count = command.member === null ? members(command.channel) : 1;
    return Array.from({ length: count }, (_, member) => ({
      send: clients.sendOf(command, command.member ?? member),
      bit: 1 << at,
      retryBit,
    }));
  });
}

/**
 * Returns the bit that sending the command would consume, or 0 if the command cannot be sent again.
 */
export function bitOf(sent: number, choice: SendChoice): number {
  if ((sent & choice.bit) === 0) return choice.bit;
  return (sent & choice.retryBit) === 0 ? choice.retryBit : 0;
}
