/** Client histories: the messages that clients sent and received, in real-time order. */
import type { Fact } from '../exec/value.ts';

export interface ClientEvent {
  readonly kind: 'send' | 'recv';
  readonly client: number;
  readonly channel: string;
  /** The receiving member as `role:number`, or null for a receipt. */
  readonly to: string | null;
  readonly fact: Fact;
  /** Simulated time in microseconds. Events with equal times happened in list order. */
  readonly at: number;
  /**
   * The id of the command that was sent or answered. Null for a receipt that answers no command.
   */
  readonly command: number | null;
  /**
   * The attempt number of the pending command: 1 at first, more after retries, 0 if none is
   * pending.
   */
  readonly attempt: number;
}

export type History = readonly ClientEvent[];
