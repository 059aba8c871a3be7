/** What the expansion of a design (`ir/design.ts`) has added to a program. */

/** The copies of a replicated role, with its log and batchers, that divide its buckets. */
export interface Family {
  readonly role: string;
  /** The roles of one group, and the one of them that senders address. */
  readonly roles: readonly string[];
  readonly front: string;
  /** The parameter that holds the number of groups. */
  readonly groups: string;
}

/** A role with sessions whose partitions divide its keys. `parts` is the parameter for their number. */
export interface PartitionedRole {
  readonly role: string;
  readonly parts: string;
}

/** The parts of a batched log. */
export interface ServiceParts {
  /** The replicated role, which hosts the replicas. */
  readonly role: string;
  /** The roles that clients address, and that the batchers address. */
  readonly batcher: string;
  readonly entry: string;
  /** The parameter that holds the number of batchers in a group. */
  readonly batchers: string;
  /** The fewest batchers, of which one outlasts the log. */
  readonly batchersMin: number;
  /** By the tag of each command: its channel, and the relation through which the role reads it. */
  readonly inputs: readonly string[];
  readonly commands: readonly string[];
  /** The tags of the commands that travel in markers. */
  readonly reads: readonly number[];
  /** The relations that all replicas must keep equal. */
  readonly state: readonly string[];
  /** Returns the name that a declaration of `std/batched.ir` has in the program. */
  readonly name: (declared: string) => string;
}
