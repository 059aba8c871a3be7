/** Traces of simulated runs: the sends, receipts, timers and faults at each node. */

import type { Program } from '../../language/ir/program.ts';
import { channelNamed, shownColumns } from '../../language/ir/schema.ts';
import type { Column } from '../../language/ir/type.ts';
import type { Fact } from '../exec/value.ts';
import { printValue } from '../exec/value.ts';
import type { Partition } from './faults.ts';

/**
 * Why a message was lost: the network dropped it, a partition cut its link, its receiver was down,
 * or it was sent within a member that has restarted since.
 */
export type LossReason = 'network' | 'partition' | 'down' | 'restarted';

/** One event at `node`. `at` is simulated time in microseconds. */
export type TraceEvent =
  | {
      readonly kind: 'send';
      readonly at: number;
      readonly node: string;
      readonly to: string;
      readonly channel: string;
      readonly fact: Fact;
      /** The message id, shared by its send, its receipts and its loss. */
      readonly message: number;
    }
  | {
      readonly kind: 'receive' | 'lost';
      readonly at: number;
      readonly node: string;
      readonly channel: string;
      readonly fact: Fact;
      readonly message: number;
      /** Present for a loss. */
      readonly reason?: LossReason;
    }
  | {
      readonly kind: 'timer' | 'expiry';
      readonly at: number;
      readonly node: string;
      /** The timer, or the relation whose fact expires. */
      readonly name: string;
      readonly fact: Fact;
    }
  | {
      readonly kind: 'crash' | 'restart' | 'isolate' | 'heal';
      readonly at: number;
      readonly node: string;
      /** What a one-way partition blocks, such as `send to acceptor:0`. */
      readonly blocked?: string;
    };

/** Returns the fields of the events with which a partition starts and ends. */
export function describePartition({ members, others, blocks }: Partition): {
  readonly node: string;
  readonly blocked?: string;
} {
  const node = members.join(', ');
  if (blocks === 'both') return { node };
  const verb = blocks === 'sending' ? 'send to' : 'receive from';
  return { node, blocked: `${verb} ${others.join(', ')}` };
}

/** A bounded buffer of the last `max` events of a run. */
export class Trace {
  readonly #events: TraceEvent[] = [];
  readonly #max: number;
  /** Called for every event, before it takes effect. */
  listener: ((event: TraceEvent) => void) | null = null;

  constructor(max: number) {
    this.#max = max;
  }

  add(event: TraceEvent): void {
    this.listener?.(event);
    this.#events.push(event);
    // Trimming only once per `max` events keeps the amortized cost constant.
    if (this.#events.length >= 2 * this.#max) this.#events.splice(0, this.#max);
  }

  last(): readonly TraceEvent[] {
    return this.#events.slice(-this.#max);
  }
}

/** Prints an event of a run of `program` on one line. */
export function printTraceEvent(event: TraceEvent, program: Program): string {
  const time = `${(event.at / 1000).toFixed(3)} ms`.padStart(14);
  const message = 'channel' in event ? printMessage(program, event.channel, event.fact) : '';
  switch (event.kind) {
    case 'send':
      return `${time}  ${event.node} -> ${event.to}: ${message}`;
    case 'receive':
      return `${time}  ${event.node} receives ${message}`;
    case 'lost':
      return `${time}  lost on the way to ${event.node}: ${message}`;
    case 'timer':
      return `${time}  ${event.node}: timer ${event.name}`;
    case 'expiry':
      return `${time}  ${event.node}: time-out of ${printFact(event.name, event.fact, [])}`;
    case 'crash':
      return `${time}  ${event.node} crashes`;
    case 'restart':
      return `${time}  ${event.node} restarts`;
    case 'isolate':
      if (event.blocked !== undefined) return `${time}  ${event.node} cannot ${event.blocked}`;
      return `${time}  ${event.node} is isolated`;
    case 'heal':
      if (event.blocked !== undefined) return `${time}  ${event.node} can ${event.blocked} again`;
      return `${time}  ${event.node} is reachable again`;
  }
}

/** Prints a message. A command in it is shown as the message of which it is made. */
export function printMessage(program: Program, channel: string, fact: Fact): string {
  const columns = channelNamed(program, channel)?.columns ?? [];
  return printFact(channel, fact, shownColumns(program, channel, columns));
}

/** Prints a fact in the form `relation(1, acceptor:2)`. */
export function printFact(relation: string, fact: Fact, columns: readonly Column[]): string {
  return `${relation}(${fact.map((value, at) => printValue(value, columns[at]?.type)).join(', ')})`;
}
