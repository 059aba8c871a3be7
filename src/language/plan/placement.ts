/**
 * Placements, the result of extraction as plain data: which clauses run together, and on how many
 * processes.
 */

import type { Clause } from '../ir/clause.ts';
import type { Keys } from '../ir/partition-key.ts';
import type { Channel, Relation } from '../ir/program.ts';

/** A set of clauses that run together, with its number of processes. */
export interface PlacedComponent {
  /** The role of the original program that the clauses come from. */
  readonly role: string;
  /** True for the one component of a role that keeps the role's name and address. */
  readonly home: boolean;
  /** The rule that created the component, or `original`. */
  readonly by: string;
  readonly clauses: readonly Clause[];
  /** Channels of the original that reach this component through a relay. */
  readonly relayed: readonly string[];
  /**
   * The partitioning key of each relation and channel, or null if the component is not partitioned.
   * An empty key means that partitioning does not divide the facts, and that a message's first
   * column selects its partition.
   */
  readonly policy: Keys | null;
  /** Processes per member. */
  readonly instances: number;
}

/** A channel between two components of one member. */
export interface PlacedForward {
  readonly channel: Channel;
  /** The channel that it relays unchanged, or null if it is not a relay's output. */
  readonly relays: string | null;
  /** The name of the parameter that holds the reader's number of partitions. */
  readonly counts?: string;
}

export interface Placement {
  readonly components: readonly PlacedComponent[];
  readonly forwards: readonly PlacedForward[];
  /** Relations that persist forwarded facts. */
  readonly kept: readonly Relation[];
}
