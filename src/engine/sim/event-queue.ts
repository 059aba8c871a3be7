/**
 * The event queue and clock of the discrete-event simulator. Events are ordered by time, and events
 * with equal times by the order in which they were scheduled.
 */
import TinyQueue from 'tinyqueue';
import { defined } from '../../base/assert.ts';
import type { Channel } from '../../language/ir/program.ts';
import type { Fact } from '../exec/value.ts';
import type { Address } from './deployment.ts';
import type { FaultName, Partition } from './faults.ts';

/** A message in flight. */
export interface Message {
  readonly id: number;
  readonly channel: Channel;
  readonly fact: Fact;
  /** Name of the sending process or client. */
  readonly from: string;
  /** The sender's fault domain, or null for a client. */
  readonly domain: number | null;
  /** The incarnation of the sender's fault domain when the message was sent. */
  readonly incarnation: number;
  readonly address: Exclude<Address, { readonly kind: 'nowhere' }>;
}

/**
 * A scheduled event. `epoch` is the crash count of the process at scheduling time, so that events
 * from before a crash can be discarded. `inject` starts a crash, restart or network partition,
 * `follow` stops a process that has outlived another of its member, `restore` brings stopped
 * processes back up, as a new incarnation of each of `domains`. `cut` starts a given network
 * partition, and `heal` ends one.
 */
export type SimulationEvent =
  | { readonly kind: 'arrive'; readonly message: Message }
  | { readonly kind: 'wake'; readonly process: number; readonly epoch: number }
  | {
      readonly kind: 'timer';
      readonly process: number;
      readonly epoch: number;
      readonly timer: string;
    }
  | {
      readonly kind: 'expiry';
      readonly process: number;
      readonly epoch: number;
      readonly site: number;
      readonly fact: Fact;
    }
  | { readonly kind: 'issue'; readonly client: number }
  | { readonly kind: 'retry'; readonly client: number; readonly command: number }
  | { readonly kind: 'inject'; readonly fault: FaultName }
  | { readonly kind: 'follow'; readonly process: number }
  | {
      readonly kind: 'restore';
      readonly processes: readonly number[];
      readonly domains: readonly number[];
    }
  | { readonly kind: 'cut' | 'heal'; readonly partition: Partition };

interface ScheduledEvent {
  readonly at: number;
  readonly sequence: number;
  readonly event: SimulationEvent;
}

export class EventQueue {
  readonly #queue: TinyQueue<ScheduledEvent>;
  #nextSequence = 0;
  #now = 0;
  #cancelled: readonly SimulationEvent['kind'][] = [];

  constructor() {
    this.#queue = new TinyQueue<ScheduledEvent>(
      [],
      (a, b) => a.at - b.at || a.sequence - b.sequence,
    );
  }

  /** Simulated time, in microseconds. */
  get now(): number {
    return this.#now;
  }

  after(delayUs: number, event: SimulationEvent): void {
    this.at(this.#now + delayUs, event);
  }

  at(time: number, event: SimulationEvent): void {
    if (this.#cancelled.includes(event.kind)) return;
    this.#queue.push({ at: time, sequence: this.#nextSequence++, event });
  }

  /** Drops all present and future events of these kinds. */
  cancel(kinds: readonly SimulationEvent['kind'][]): void {
    this.#cancelled = kinds;
    // The heap cannot delete, so it is emptied and filled again. `at` skips the cancelled kinds.
    const scheduled: ScheduledEvent[] = [];
    while (this.#queue.length > 0) scheduled.push(defined(this.#queue.pop(), 'an event'));
    for (const { at, event } of scheduled) this.at(at, event);
  }

  /** Returns the next event without advancing the clock, or null if the queue is empty. */
  peek(): SimulationEvent | null {
    return this.#queue.peek()?.event ?? null;
  }

  /** Removes the next event and advances the clock to it. Returns null if the queue is empty. */
  next(): SimulationEvent | null {
    const next = this.#queue.pop();
    if (next === undefined) return null;
    this.#now = next.at;
    return next.event;
  }
}
