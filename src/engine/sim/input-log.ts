/**
 * The inputs of every tick and the fate of every message of a simulated run. Ticks are
 * deterministic, so this log suffices to replay any process. Times are in simulated
 * microseconds, and the ticks of a process are numbered from 0 across its restarts.
 */

import { at } from '../../base/assert.ts';
import { isFaultChannel } from '../../language/ir/rejection.ts';
import type { NodeInput } from '../exec/node-state.ts';
import type { Fact } from '../exec/value.ts';
import type { SentMessage } from './cluster.ts';
import type { LossReason, TraceEvent } from './trace.ts';

export interface ProcessLog {
  readonly ticks: { readonly at: number; readonly inputs: readonly NodeInput[] }[];
  /** `before` is the number of the first tick after the crash, which may never have run. */
  readonly crashes: {
    readonly at: number;
    readonly before: number;
    readonly lastFlush: 'kept' | 'lost';
  }[];
  /** The message of the run-time fault that ended the process. */
  fault?: string;
}

export interface LoggedMessage {
  readonly channel: string;
  readonly fact: Fact;
  readonly from: string;
  readonly to: string;
  readonly at: number;
  /** The sender's tick, its clause's id, and the addressed member. Null for a client's request. */
  readonly origin: {
    readonly tick: number;
    readonly clause: string;
    readonly destination: number;
  } | null;
  /** One entry for each copy that was read. Clients have no ticks. */
  readonly reads: { readonly at: number; readonly tick?: number }[];
  /** What became of the last copy that was not read. `unread` means a crash emptied the inbox. */
  loss:
    | { readonly at: number; readonly reason: LossReason | 'unread' }
    | { readonly at: number; readonly reason: 'failed'; readonly fault: string }
    | null;
}

export class InputLog {
  readonly processes: Map<string, ProcessLog> = new Map();
  /** By message id. */
  readonly messages: LoggedMessage[] = [];
  readonly #inboxes = new Map<string, LoggedMessage[]>();
  /** The messages of the latest tick whose `send` events are still to come, last first. */
  #outbox: SentMessage[] = [];

  tick(
    node: string,
    now: number,
    inputs: readonly NodeInput[],
    sent: readonly SentMessage[],
  ): void {
    const log = this.processes.get(node) ?? { ticks: [], crashes: [] };
    this.processes.set(node, log);
    const tick = log.ticks.push({ at: now, inputs }) - 1;
    this.#outbox = sent.filter(({ channel }) => !isFaultChannel(channel)).reverse();
    for (const { reads } of this.#take(node, inputs)) reads.push({ at: now, tick });
  }

  crash(node: string, now: number, lastFlush: 'kept' | 'lost'): void {
    const log = this.processes.get(node);
    log?.crashes.push({ at: now, before: log.ticks.length, lastFlush });
    for (const message of this.#inbox(node).splice(0)) message.loss = { at: now, reason: 'unread' };
  }

  /** Records a run-time fault. `unread` are the inputs that no logged tick has read. */
  fail(node: string, now: number, unread: readonly NodeInput[], fault: string): void {
    const log = this.processes.get(node);
    if (log !== undefined) log.fault = fault;
    for (const message of this.#take(node, unread))
      message.loss = { at: now, reason: 'failed', fault };
  }

  add(event: TraceEvent): void {
    if (event.kind === 'send') {
      const { channel, fact, node: from } = event;
      const sent = this.#outbox.pop();
      const tick = (this.processes.get(from)?.ticks.length ?? 0) - 1;
      const origin =
        sent === undefined ? null : { tick, clause: sent.clause, destination: sent.destination };
      const to =
        sent?.address.kind === 'client' ? `${sent.channel.to}:${sent.destination}` : event.to;
      this.messages.push({ channel, fact, from, to, at: event.at, origin, reads: [], loss: null });
    } else if (event.kind === 'lost') {
      at(this.messages, event.message).loss = { at: event.at, reason: event.reason ?? 'network' };
    } else if (event.kind === 'receive') {
      const message = at(this.messages, event.message);
      if (this.processes.has(event.node)) this.#inbox(event.node).push(message);
      else message.reads.push({ at: event.at });
    }
  }

  /** Removes the oldest messages, one for each input. A sequential role leaves the others waiting. */
  #take(node: string, inputs: readonly NodeInput[]): readonly LoggedMessage[] {
    return this.#inbox(node).splice(0, inputs.filter(({ kind }) => kind === 'message').length);
  }

  #inbox(node: string): LoggedMessage[] {
    const inbox = this.#inboxes.get(node) ?? [];
    this.#inboxes.set(node, inbox);
    return inbox;
  }
}
