/**
 * Closed-loop clients. Each client has at most one pending command, and retries it at the next
 * member of the receiving role.
 */
import { Prng } from '../../base/prng.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Rejection } from '../../language/ir/sessions.ts';
import { memberCount } from '../exec/topology.ts';
import type { Fact } from '../exec/value.ts';
import type { ClientEvent } from './history.ts';
import { type Command, drawCommand, rejectionOf } from './workload.ts';

export interface ClientOptions {
  readonly clients: number;
  /** Total number of commands, over all clients. */
  readonly commands: number;
}

/** A client's message, which the caller must put on the network. */
export interface ClientMessage {
  readonly client: number;
  readonly channel: string;
  readonly destination: number;
  readonly fact: Fact;
  readonly command: number;
}

interface PendingCommand {
  readonly command: Command;
  attempt: number;
}

/** Issues the workload's commands, matches answers to them, and records the client history. */
export class Clients {
  readonly #program: Program;
  readonly #options: ClientOptions;
  #prng: Prng;
  readonly #pending = new Map<number, PendingCommand>();
  /**
   * The member that each client sends to, unless a command has its own. It changes only on a retry
   * or with `targetAll`.
   */
  readonly #target = new Map<number, number>();
  readonly #history: ClientEvent[] = [];
  #issued = 0;
  #answered = 0;
  /** The answered commands whose answer was `session_error`. */
  readonly rejected: Record<Rejection, number> = { expired: 0, fault: 0 };

  constructor(program: Program, options: ClientOptions, prng: Prng) {
    this.#program = program;
    this.#options = options;
    this.#prng = prng;
  }

  get issued(): number {
    return this.#issued;
  }

  get answered(): number {
    return this.#answered;
  }

  get isDone(): boolean {
    return this.#answered === this.#options.commands;
  }

  get history(): readonly ClientEvent[] {
    return this.#history;
  }

  /** Returns the ids of the unanswered commands, in the order in which they were issued. */
  unanswered(): readonly number[] {
    return [...this.#pending.values()].map(({ command }) => command.id).sort((a, b) => a - b);
  }

  /** The number of members of the largest role that clients pick one member of. */
  get membersMax(): number {
    const commands = this.#program.workload?.commands.filter(({ toAny }) => !toAny) ?? [];
    const members = commands.map(({ to }) => memberCount(this.#program, to, this.#options.clients));
    return Math.max(0, ...members);
  }

  /** The state of the command generator. Passing it to `restorePrng` repeats the same draws. */
  get prngState(): readonly number[] {
    return this.#prng.state();
  }

  restorePrng(prngState: readonly number[]): void {
    this.#prng = Prng.fromState(prngState);
  }

  /** Directs every client to `member` until its next retry. */
  targetAll(member: number): void {
    for (let client = 0; client < this.#options.clients; client++) this.#target.set(client, member);
  }

  /**
   * Issues the client's next command. Returns null if all commands have been issued or the workload
   * has none. `stratum` is that of `DrawContext`.
   */
  issue(client: number, now: number, stratum?: number): ClientMessage | null {
    if (this.#issued >= this.#options.commands) return null;
    const command = drawCommand(this.#program, {
      client,
      id: this.#issued,
      prng: this.#prng,
      stratum,
      nowMs: () => now / 1000,
      members: (role) => memberCount(this.#program, role, this.#options.clients),
    });
    if (command === null) return null;
    this.#issued += 1;
    this.#pending.set(client, { command, attempt: 0 });
    return this.#send(client, now);
  }

  /** Resends command `id` to the next member. Returns null if the command is no longer pending. */
  retry(client: number, id: number, now: number): ClientMessage | null {
    const pending = this.#pending.get(client);
    if (pending === undefined || pending.command.id !== id) return null;
    const { member, members } = pending.command;
    if (member === null) this.#target.set(client, (this.#targetOf(client) + 1) % members);
    return this.#send(client, now);
  }

  /** Records a received message. Returns true if it answers the client's pending command. */
  receive(client: number, channel: string, fact: Fact, now: number): boolean {
    const pending = this.#pending.get(client);
    const isAnswer = pending?.command.isAnswer(channel, fact) === true;
    this.#history.push({
      kind: 'recv',
      client,
      channel,
      to: null,
      fact,
      at: now,
      command: isAnswer && pending !== undefined ? pending.command.id : null,
      attempt: pending?.attempt ?? 0,
    });
    if (pending === undefined || !isAnswer) return false;
    const rejection = rejectionOf(this.#program, pending.command, channel, fact);
    if (rejection !== null) this.rejected[rejection] += 1;
    this.#pending.delete(client);
    this.#answered += 1;
    return true;
  }

  #targetOf(client: number): number {
    return this.#target.get(client) ?? 0;
  }

  #send(client: number, now: number): ClientMessage | null {
    const pending = this.#pending.get(client);
    if (pending === undefined) return null;
    pending.attempt += 1;
    const { channel, fact, id, member, members } = pending.command;
    const target = member === null ? this.#targetOf(client) : member + pending.attempt - 1;
    const destination = target % members;
    this.#history.push({
      kind: 'send',
      client,
      channel,
      to: `${this.#receiver(channel)}:${destination}`,
      fact,
      at: now,
      command: id,
      attempt: pending.attempt,
    });
    return { client, channel, destination, fact, command: id };
  }

  #receiver(channel: string): string {
    return this.#program.channels.find((each) => each.name === channel)?.to ?? '';
  }
}
