/**
 * The state of a process between ticks, and the inputs and outputs of a tick. All are immutable. A
 * new state shares unchanged relations with the old one, so the model checker can keep millions.
 */
import type { FactSet } from './fact-set.ts';
import type { RuntimeFault } from './fault.ts';
import type { Fact } from './value.ts';

export interface NodeState {
  /** The member's number, which is the value of `me`. */
  readonly me: number;
  /** By relation, in declaration order: the facts carried into the next tick. */
  readonly carried: readonly FactSet[];
  /** By durable relation: the facts on disk, which are `stable` in the next tick. */
  readonly disk: readonly FactSet[];
  /** By durable relation: the facts on disk one tick earlier. Null before the first flush. */
  readonly diskBefore: readonly FactSet[] | null;
  /**
   * By send clause over state: the messages that it derived in the last tick, which it will not
   * send again.
   */
  readonly held: readonly FactSet[];
  /**
   * By `after D since r`: the facts with an armed timer. Any of them may expire in the next tick.
   */
  readonly armed: readonly FactSet[];
  /** By `after D since r`: the facts that have expired and still hold. */
  readonly expired: readonly FactSet[];
  /** `fresh` or `restarted` until the first tick, in which the initial facts hold. */
  readonly phase: 'fresh' | 'restarted' | 'running';
  /** Whether an empty tick would change and send nothing. */
  readonly settled: boolean;
}

export type NodeInput =
  | { readonly kind: 'message'; readonly channel: string; readonly fact: Fact }
  | { readonly kind: 'timer'; readonly timer: string }
  /** The timer of `fact` in `armed[site]` expires. */
  | { readonly kind: 'expiry'; readonly site: number; readonly fact: Fact };

/** A message that a tick sends. */
export interface Outgoing {
  readonly channel: string;
  /** The logical id of the addressed member. */
  readonly destination: number;
  readonly fact: Fact;
  /** The id of the first send clause that derived the message. */
  readonly clause: string;
}

/**
 * The facts of a durable relation that were written and erased. A fact in both lists is on disk.
 */
export interface DiskChange {
  readonly added: readonly Fact[];
  readonly removed: readonly Fact[];
}

export interface TickStats {
  /**
   * By clause: the number of head facts not derived in the previous tick (all, for an event
   * clause).
   */
  readonly derived: readonly number[];
  /** Whether some durable relation has new facts to write. */
  readonly flushed: boolean;
}

export interface Stepped {
  readonly kind: 'stepped';
  readonly state: NodeState;
  /** The messages of the tick, without duplicates and in a deterministic order. */
  readonly outbox: readonly Outgoing[];
  /** Null unless the code was compiled to measure. */
  readonly stats: TickStats | null;
  /** The first few faults that the tick skipped. */
  readonly skipped: readonly RuntimeFault[];
}

export type StepResult = Stepped | { readonly kind: 'fault'; readonly fault: RuntimeFault };
