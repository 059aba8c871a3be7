/**
 * The inputs and steps of a single process. Inputs, outputs and local states are referred to by
 * their ids in the `System`.
 */

import type { Channel } from '../../../language/ir/program.ts';
import type { Fact } from '../../exec/value.ts';

/**
 * An input of a process: a message, the firing of a periodic timer, or the expiry of a per-fact
 * timer.
 */
export type InputInfo =
  | {
      readonly kind: 'message';
      readonly process: number;
      readonly channel: Channel;
      readonly fact: Fact;
      /**
       * The id of the message's FIFO stream (one channel, sender and receiver), or -1 on an
       * unordered channel.
       */
      readonly stream: number;
      /** The index of the sending member, or -1 for a client. */
      readonly from: number;
      /** The name of the sending process or client. */
      readonly sender: string;
      /** True for a message within one member. It is lost when the member restarts. */
      readonly internal: boolean;
      /** True if the message can be delivered as soon as it is sent (eager-channels.ts). */
      readonly eager: boolean;
    }
  | { readonly kind: 'timer'; readonly process: number; readonly timer: string }
  | {
      readonly kind: 'expiry';
      readonly process: number;
      readonly site: number;
      readonly fact: Fact;
    };

/** The messages and outputs that a process sends in one step. */
export interface Emission {
  /** Messages on unordered channels, ascending. */
  readonly flight: readonly number[];
  /** Messages on ordered channels, in sending order. */
  readonly queued: readonly number[];
  /** Outputs to clients, ascending. */
  readonly outputs: readonly number[];
}

export function sendsNothing({ flight, queued, outputs }: Emission): boolean {
  return flight.length === 0 && queued.length === 0 && outputs.length === 0;
}

export interface LocalStep extends Emission {
  readonly next: number;
  /** Describes the first fault that the step has skipped, if any. */
  readonly skipped?: string | undefined;
}

/**
 * The ticks that one process executes from a local state with a batch. `ticks` is null if it runs
 * until it settles.
 */
export interface LocalRun {
  readonly process: number;
  readonly local: number;
  readonly batch: readonly number[];
  readonly ticks: number | null;
}

/** How a local state was first reached. Symmetry reduction replays this to permute the state. */
export type Derivation =
  | { readonly kind: 'fresh' }
  /** By consuming a batch and ticking until settled. */
  | { readonly kind: 'settled'; readonly from: number; readonly batch: readonly number[] }
  | { readonly kind: 'tick'; readonly from: number; readonly batch: readonly number[] }
  | { readonly kind: 'crashing'; readonly from: number; readonly flush: 'kept' | 'lost' }
  | { readonly kind: 'restarted'; readonly from: number };
